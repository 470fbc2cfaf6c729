/** Each token of the ledger as an ERC-20. Its balances are the ledger's, and its transfers follow the ledger's rule. */

import { sha256Hex } from '#crypto';
import { entry } from '../../../../ledger/module/entry.ts';
import { STATE_IMPORTED } from '../../../../ledger/rules-version.ts';
import { accounts } from '../../../../ledger/system/members/account.ts';
import { aliases } from '../../../../ledger/system/members/alias.ts';
import { tokens } from '../../../../ledger/system/tokens/token.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { bigUint, struct } from '../../../../ledger/types/codec.ts';
import { hash } from '../../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../../ledger/types/receipt.ts';
import { bytesOf, isDeadEnd } from '../addresses.ts';
import { balanceAt, pay } from '../payments.ts';
import type { Hex, Log, NativeCall, NativeResult } from '../port.ts';
import { accountAt, contractOf, evmAccounts } from '../state.ts';
import { dispatch, type NativeContext, returnText, returnWord, revert, wordOf } from './abi.ts';

export const TRANSFER_TOPIC = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef';
export const APPROVAL_TOPIC = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925';
/** An allowance that is never used up. */
const UNLIMITED = 2n ** 256n - 1n;

/** It holds while the owner has the `keys` that it had then, so that replacing a stolen key ends the thief's. */
export const allowances = entry(
  struct({ amount: bigUint(32), keys: hash }),
  (token: string, owner: Hex, spender: Hex) => `evm/allowance/${token}/${owner}/${spender}`,
);

/** The ledger's events travel with the log, so that a revert drops both. */
export interface TokenLog extends Log {
  readonly events?: readonly LedgerEvent[];
}

export function callToken(context: NativeContext, token: string, call: NativeCall): NativeResult {
  const { state } = context;
  const { caller, isStatic } = call;
  const address = context.rulesVersion < STATE_IMPORTED ? call.address : contractOf(state, token);
  const definition = tokens.get(state, token)!;
  const logOf = (topic: Hex, from: Hex, to: Hex, amount: bigint): Log => ({
    address,
    topics: [topic, wordOf(from), wordOf(to)],
    data: bytesOf(wordOf(amount)),
  });

  function move(from: Hex, to: Hex, amount: bigint): NativeResult {
    const events = isDeadEnd(to) || to === address ? 'DEAD_END' : pay(context, token, from, to, amount);
    if (typeof events === 'string') return revert(events);
    const log: TokenLog = { ...logOf(TRANSFER_TOPIC, from, to, amount), events };
    return returnWord(1n, [log]);
  }

  function keysOf(owner: Hex) {
    const account = aliases.get(state, owner);
    return sha256Hex(utf8(account === null ? '' : accounts.get(state, account)!.keys.join()));
  }

  function allowanceOf(owner: Hex, spender: Hex): bigint {
    const allowance = allowances.get(state, token, owner, spender);
    return allowance?.keys === keysOf(owner) ? allowance.amount : 0n;
  }

  const setAllowance = (owner: Hex, spender: Hex, amount: bigint): void =>
    allowances.set(state, amount === 0n ? null : { amount, keys: keysOf(owner) }, token, owner, spender);

  /** Any manager can register the address of a contract, and must not stop its payments that way. */
  function isStopped(owner: Hex): boolean {
    const account = accounts.get(state, accountAt(state, owner));
    if (account === null || (!account.suspended && account.roles.includes('submit'))) return false;
    return !evmAccounts.get(state, owner)?.codeHash;
  }

  function approve(spender: Hex, amount: bigint): NativeResult {
    setAllowance(caller, spender, amount);
    return returnWord(1n, [logOf(APPROVAL_TOPIC, caller, spender, amount)]);
  }

  function transferFrom(from: Hex, to: Hex, amount: bigint): NativeResult {
    const allowed = allowanceOf(from, caller);
    if (allowed < amount) return revert('INSUFFICIENT_ALLOWANCE');
    if (isStopped(from)) return revert('NOT_AUTHORISED');
    if (allowed !== UNLIMITED) setAllowance(from, caller, allowed - amount);
    return move(from, to, amount);
  }

  return dispatch(
    {
      '0x06fdde03': () => returnText(definition.name),
      '0x95d89b41': () => returnText(token),
      '0x313ce567': () => returnWord(BigInt(definition.decimals)),
      '0x18160ddd': () => returnWord(definition.supply),
      '0x70a08231': args => returnWord(balanceAt(state, token, args.address(0))),
      '0xdd62ed3e': args => returnWord(allowanceOf(args.address(0), args.address(1))),
      ...(!isStatic && {
        '0xa9059cbb': args => move(caller, args.address(0), args.number(1)),
        '0x095ea7b3': args => approve(args.address(0), args.number(1)),
        '0x23b872dd': args => transferFrom(args.address(0), args.address(1), args.number(2)),
      }),
    },
    call,
  );
}
