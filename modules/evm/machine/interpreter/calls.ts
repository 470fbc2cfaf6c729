/** The instructions that call, create and destroy. They only prepare the callee: `run.ts` runs it. */
import { RLP } from '@ethereumjs/rlp';
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { type Bytes, concatBytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from '../../rules/addresses.ts';
import { wordOf } from '../../rules/native/abi.ts';
import { type CallKind, NONCE_MAX, type TracedCall } from '../../rules/port.ts';
import { wordsIn } from '../words.ts';
import { access, balanceOf, COLD_ACCOUNT_GAS, delegateOf } from './accounts.ts';
import { type Call, Frame } from './frame.ts';
import { INIT_CODE_TOO_LARGE, PAYMENT_REFUSED } from './halt.ts';
import { STIPEND_GAS } from './storage.ts';
import type { Account, Substate } from './substate.ts';
import { CALL_WEIGHT, reservedWeight } from './weights.ts';

const DEPTH_MAX = 1_024;
const VALUE_GAS = 9_000;
const NEW_ACCOUNT_GAS = 25_000;
const INIT_CODE_WORD_GAS = 2;
export const HASH_WORD_GAS = 6;

/** EIP-150. */
const allBut64th = (gas: number): number => gas - Math.floor(gas / 64);

/**
 * A callee gets the free weight but for a reserve, with which its caller can finish whatever the callee does. That must
 * not depend on gas: a higher limit could then make a call fail.
 */
function handOver(frame: Frame, wanted: number): Pick<Call, 'gas' | 'freeWeight' | 'mayLackGas'> {
  const gas = Math.min(wanted, allBut64th(frame.gas));
  const freeWeight = frame.freeWeight - Math.min(reservedWeight(frame.depth), Math.floor(frame.freeWeight / 2));
  frame.gas -= gas;
  frame.freeWeight -= freeWeight;
  return { gas, freeWeight, mayLackGas: frame.mayLackGas && gas < wanted };
}

const canSend = (frame: Frame, value: bigint): boolean =>
  frame.depth < DEPTH_MAX && (value === 0n || value <= balanceOf(frame, frame.call.account));

/** Tells a tracer of a call that runs no code. */
function traceOnly({ context, call, gas }: Frame, traced: Omit<TracedCall, 'from' | 'callerGas'>, reason = ''): void {
  context.tracer?.enter({ ...traced, from: call.account.address, callerGas: gas - traced.gas });
  context.tracer?.exit({ outcome: reason === '' ? 'success' : 'reverted', reason, output: EMPTY, gasUsed: 0 });
}

const whyNotSent = ({ depth }: Frame): string =>
  depth < DEPTH_MAX ? 'insufficient balance for transfer' : 'max call depth exceeded';

export function call(frame: Frame, kind: Exclude<CallKind, 'CREATE' | 'CREATE2'>): void {
  const { context, call: own } = frame;
  const wanted = Number(frame.pop());
  const target = frame.popAccount();
  const sent = kind === 'CALL' || kind === 'CALLCODE' ? frame.pop() : 0n;
  const data = frame.popBytes();
  frame.outputAt = frame.popIndex();
  frame.outputSize = frame.popIndex();
  frame.expand(frame.outputAt, frame.outputSize);
  const delegate = delegateOf(frame, access(frame, target));
  if (delegate !== null) access(frame, delegate);
  if (sent !== 0n) frame.useGas(VALUE_GAS);
  if (sent !== 0n && kind === 'CALL') {
    frame.checkWritable();
    if (context.substate.isEmpty(target)) frame.useGas(NEW_ACCOUNT_GAS);
  }
  frame.weigh(CALL_WEIGHT);
  const stipend = sent === 0n ? 0 : STIPEND_GAS;
  frame.returnData = EMPTY;
  if (!canSend(frame, sent)) {
    const gas = Math.min(wanted, allBut64th(frame.gas)) + stipend;
    frame.gas += stipend;
    traceOnly(frame, { kind, to: target.address, value: sent, data, gas }, whyNotSent(frame));
    frame.push(0n);
    return;
  }
  const { gas, freeWeight, mayLackGas } = handOver(frame, wanted);
  const callee: Call = {
    kind,
    caller: kind === 'DELEGATECALL' ? own.caller : own.account,
    account: kind === 'DELEGATECALL' || kind === 'CALLCODE' ? own.account : target,
    target,
    value: kind === 'DELEGATECALL' ? own.value : sent,
    data,
    isStatic: own.isStatic || kind === 'STATICCALL',
    gas: gas + stipend,
    freeWeight,
    mayLackGas,
  };
  frame.callee = new Frame(context, callee, frame);
}

/** Uses the creator's nonce, and returns the account of its new contract. */
export function nextContract(substate: Substate, creator: Account, initCode: Bytes, salt: bigint | null): Account {
  const { nonce } = substate.recordOf(creator);
  const from = bytesOf(creator.address);
  const seed =
    salt === null
      ? RLP.encode([from, nonce])
      : concatBytes(Uint8Array.of(0xff), from, bytesOf(wordOf(salt)), keccak256(initCode));
  const contract = substate.account(hexOf(keccak256(seed).subarray(12)));
  substate.update(creator, { nonce: nonce + 1n });
  substate.warmUp(contract);
  return contract;
}

export function create(frame: Frame, kind: 'CREATE' | 'CREATE2'): void {
  const { context } = frame;
  const { account: caller } = frame.call;
  frame.checkWritable();
  const value = frame.pop();
  const data = frame.popBytes();
  const salt = kind === 'CREATE2' ? frame.pop() : null;
  if (data.length > 2 * context.environment.codeBytesMax) throw INIT_CODE_TOO_LARGE;
  frame.useGas(wordsIn(data.length) * (INIT_CODE_WORD_GAS + (salt === null ? 0 : HASH_WORD_GAS)));
  frame.weigh(CALL_WEIGHT);
  frame.returnData = EMPTY;
  if (!canSend(frame, value) || context.substate.recordOf(caller).nonce === NONCE_MAX) {
    frame.push(0n);
    return;
  }
  const account = nextContract(context.substate, caller, data, salt);
  const given = handOver(frame, Number.POSITIVE_INFINITY);
  const callee: Call = { kind, caller, account, target: account, value, data, isStatic: false, ...given };
  frame.callee = new Frame(context, callee, frame);
}

/** Continues a frame whose callee has ended. */
export function resume(frame: Frame, callee: Frame): void {
  const hasSucceeded = callee.outcome === 'success';
  frame.callee = null;
  frame.gas += callee.gas;
  frame.freeWeight += callee.freeWeight;
  frame.mayLackGas ||= callee.mayLackGas;
  if (callee.isCreation) {
    frame.returnData = hasSucceeded ? EMPTY : callee.output;
    frame.push(hasSucceeded ? callee.call.account.word : 0n);
  } else {
    frame.returnData = callee.output;
    frame.memory.copyFrom(callee.output, 0, frame.outputAt, Math.min(frame.outputSize, callee.output.length));
    frame.push(hasSucceeded ? 1n : 0n);
  }
  frame.settle();
}

export function selfDestruct(frame: Frame): void {
  const { substate, world } = frame.context;
  const { account } = frame.call;
  frame.checkWritable();
  const heir = frame.popAccount();
  if (substate.warmUp(heir)) frame.useGas(COLD_ACCOUNT_GAS);
  const balance = balanceOf(frame, account);
  if (balance !== 0n && substate.isEmpty(heir)) frame.useGas(NEW_ACCOUNT_GAS);
  if (balance !== 0n && world.pay(account.address, heir.address, balance) !== null) throw PAYMENT_REFUSED;
  traceOnly(frame, { kind: 'SELFDESTRUCT', to: heir.address, value: balance, data: EMPTY, gas: 0 });
  if (account.isNew) substate.destroy(account);
  frame.end('success', EMPTY);
}
