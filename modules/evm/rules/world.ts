/** The ledger's state as the machine sees it, with a limit on the work that is done with it. */

import type { Overlay, StateReader } from '../../../ledger/state/overlay.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import { LEDGER_ADDRESS, tokenAt } from './addresses.ts';
import type { NativeContext } from './native/abi.ts';
import { callLedger } from './native/ledger.ts';
import { callToken } from './native/token.ts';
import type { Hex, World } from './port.ts';
import { codes, evmAccounts, slots } from './state.ts';

/** Crossing into the machine and back, besides the access itself. It also keeps a run below the limit on accesses. */
const ACCESS_WEIGHT = 2;
const NATIVE_CALL_WEIGHT = 100;
/** A new slot or account, and each byte of code, stay on the disks of all nodes for good. */
const NEW_ENTRY_WEIGHT = 128;

export function isNative(state: StateReader, address: Hex): boolean {
  const token = tokenAt(address);
  return token === null ? address === LEDGER_ADDRESS : tokens.get(state, token) !== null;
}

export const hasCode = (state: StateReader, address: Hex): boolean =>
  isNative(state, address) || Boolean(evmAccounts.get(state, address)?.codeHash);

export class OutOfWork extends Error {}

export interface MeteredWorld extends World {
  /** The weight that the state's own meter has not counted. */
  extraWeight(): number;
}

/** Its functions throw {@link OutOfWork} beyond `weightMax`. */
export function createWorld(context: NativeContext, state: Overlay, weightMax: number): MeteredWorld {
  const start = state.meter.weight;
  let extra = 0;

  function spend(weight: number): number {
    const left = weightMax - (state.meter.weight - start) - extra - weight;
    // Nobody is charged for the work beyond the limit, which is not done.
    extra += weight + Math.min(left, 0);
    if (left < 0) throw new OutOfWork();
    return left;
  }

  const accessing = <T>(result: T, weight = 0): T => {
    spend(ACCESS_WEIGHT + weight);
    return result;
  };

  return {
    account: address => accessing(evmAccounts.get(state, address)),
    putAccount: (address, account) => accessing(evmAccounts.set(state, account, address)),
    code: hash => accessing(codes.get(state, hash)!),
    putCode: (hash, code) => accessing(codes.set(state, code, hash), NEW_ENTRY_WEIGHT + code.length),
    slot: (address, slot) => accessing(slots.get(state, address, slot) ?? 0n),
    putSlot(address, slot, value) {
      spend(ACCESS_WEIGHT + (value !== 0n && slots.get(state, address, slot) === null ? NEW_ENTRY_WEIGHT : 0));
      slots.set(state, value === 0n ? null : value, address, slot);
    },
    checkpoint: () => state.checkpoint(),
    rollback: checkpoint => state.rollback(checkpoint),
    spend,
    isNative: address => accessing(isNative(state, address)),
    callNative(call) {
      spend(NATIVE_CALL_WEIGHT + Math.floor(call.data.length / 4));
      const token = tokenAt(call.address);
      return token === null ? callLedger(context, spend, call) : callToken(context, token, call);
    },
    extraWeight: () => extra,
  };
}
