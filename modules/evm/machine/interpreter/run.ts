/** Runs a message. A call returns to the loop here instead of recursing, so the host's stack limits nothing. */

import { LRUCache } from 'lru-cache';
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { hexOf } from '../../rules/addresses.ts';
import { CODE_BYTE_GAS, GAS_PER_WEIGHT } from '../../rules/gas.ts';
import { errorOutput } from '../../rules/native/abi.ts';
import { type Hex, type Machine, type Message, type RunOptions, StepTooHeavy } from '../../rules/port.ts';
import { isPointEvaluation, PRECOMPILES, type Precompile } from '../precompiles/index.ts';
import { codeOf, delegateOf } from './accounts.ts';
import { nextContract, resume } from './calls.ts';
import { type DecodedCode, Frame, type RunContext } from './frame.ts';
import {
  ADDRESS_COLLISION,
  CODE_TOO_LARGE,
  Halt,
  INDIRECT_NATIVE_CALL,
  INVALID_INPUT,
  LedgerHalt,
  MAY_NOT_DEPLOY,
  NO_POINT_EVALUATION,
  OUT_OF_GAS,
  OUT_OF_GAS_BY_WEIGHT,
  RESERVED_CODE,
} from './halt.ts';
import { interpret } from './interpret.ts';
import { Program } from './program.ts';
import { NATIVE_ACCOUNT, Substate } from './substate.ts';
import { codeWeight, nativeWeight } from './weights.ts';

/** About what the same costs in a contract. */
const NATIVE_READ_GAS = 3_000;
const NATIVE_WRITE_GAS = 30_000;

/** By the hash of their code. Neither a result nor a weight depends on what is here. */
const cache = new LRUCache<Hex, Program, Bytes>({
  maxSize: 64 * 1024 * 1024,
  sizeCalculation: ({ stream, code }) => 2 * stream.byteLength + 8 * code.length + 1_024,
  memoMethod: (_hash, _stale, { context: code }) => new Program(code, false),
});

function programOf({ programs, isStepping }: RunContext, hash: Hex, code: Bytes): DecodedCode {
  if (!programs.has(hash))
    programs.set(hash, isStepping ? new Program(code, true) : cache.memo(hash, { context: code }));
  return programs.get(hash)!;
}

/** Pays the value of a call. If that is refused, the frame reverts. */
function tryPay(frame: Frame): boolean {
  const { caller, target, value } = frame.call;
  const refusal = value === 0n ? null : frame.context.world.pay(caller.address, target.address, value);
  if (refusal !== null) frame.end('reverted', errorOutput(refusal));
  return refusal === null;
}

function beginCreation(frame: Frame): void {
  const { world, substate, origin, isStepping } = frame.context;
  const { account, data } = frame.call;
  if (frame.parent && !world.mayCreate(frame.parent.call.target.address, origin.address)) throw MAY_NOT_DEPLOY;
  const { nonce, codeHash } = substate.recordOf(account);
  if (nonce !== 0n || codeHash !== null) throw ADDRESS_COLLISION;
  account.isNew = true;
  substate.update(account, { nonce: 1n });
  if (!tryPay(frame)) return;
  frame.weigh(codeWeight(data.length));
  frame.program = new Program(data, isStepping);
}

function callPrecompile(frame: Frame, precompile: Precompile): void {
  const { data } = frame.call;
  const gas = precompile.gas(data);
  frame.useGas(gas);
  const weight = precompile.weight(gas, data);
  frame.weigh(weight);
  if (weight > frame.context.stepWeightMax) throw new StepTooHeavy();
  const output = precompile.run(data);
  if (output === null) throw isPointEvaluation(precompile, data) ? NO_POINT_EVALUATION : INVALID_INPUT;
  frame.end('success', output);
}

function callNative(frame: Frame): void {
  const { world } = frame.context;
  const { caller, account, target, data, isStatic } = frame.call;
  // Under DELEGATECALL, any contract could spend the tokens of its caller.
  if (account !== target) throw INDIRECT_NATIVE_CALL;
  let weighed = 0;
  function weigh(weight: number): void {
    frame.weigh(weight);
    weighed += weight;
    if (weighed > frame.context.stepWeightMax) throw new StepTooHeavy();
  }
  weigh(nativeWeight(data.length));
  const { isReverted, output, logs } = world.callNative(
    { address: target.address, caller: caller.address, data, isStatic },
    weigh,
  );
  frame.settle();
  frame.mayLackGas = true;
  frame.useGas(logs.length === 0 ? NATIVE_READ_GAS : NATIVE_WRITE_GAS);
  for (const log of logs) frame.log(log);
  frame.end(isReverted ? 'reverted' : 'success', output);
}

function loadCode(frame: Frame): void {
  const { context, call } = frame;
  const owner = delegateOf(frame, call.target) ?? call.target;
  context.substate.warmUp(owner);
  const code = codeOf(frame, owner);
  if (code.length === 0) frame.end('success', EMPTY);
  else frame.program = programOf(context, context.substate.recordOf(owner).codeHash!, code);
}

function beginCall(frame: Frame): void {
  const { substate, environment } = frame.context;
  const { kind, target } = frame.call;
  if (kind === 'CALL' && !tryPay(frame)) return;
  const precompile = PRECOMPILES[environment.fork].get(target.address);
  if (precompile !== undefined) callPrecompile(frame, precompile);
  else if (substate.recordOf(target) === NATIVE_ACCOUNT) callNative(frame);
  else loadCode(frame);
}

function begin(frame: Frame): void {
  const { substate, tracer } = frame.context;
  const { kind, caller, target, value, data, gas } = frame.call;
  frame.checkpoint = substate.checkpoint();
  frame.position = 1;
  const from = (frame.parent?.call.account ?? caller).address;
  tracer?.enter({ kind, from, to: target.address, value, data, gas, callerGas: frame.parent?.gas ?? 0 });
  if (frame.isCreation) beginCreation(frame);
  else beginCall(frame);
  frame.settle();
}

function deploy(frame: Frame): void {
  const code = frame.output;
  if (code.length > frame.context.environment.codeBytesMax) throw CODE_TOO_LARGE;
  if (code[0] === 0xef) throw RESERVED_CODE;
  frame.useGas(CODE_BYTE_GAS * code.length);
  if (code.length > 0) frame.context.substate.deploy(frame.call.account, hexOf(keccak256(code)), code.slice());
  frame.settle();
}

function halt(frame: Frame, error: Halt): void {
  const { context } = frame;
  const isLimited = Number.isFinite(context.workMax);
  if (error instanceof LedgerHalt || (error === OUT_OF_GAS && frame.mayLackGas)) {
    if (isLimited) context.failure = error;
    else context.mayDeviate = true;
  }
  frame.end('halted', EMPTY);
  frame.reason = (error === OUT_OF_GAS && frame.freeWeight <= 0 ? OUT_OF_GAS_BY_WEIGHT : error).message;
  // Receipts of version 7 have this reason.
  if (error === NO_POINT_EVALUATION && !isLimited) frame.reason = INVALID_INPUT.message;
  frame.callee = null;
  frame.gas = 0;
  const unpaid = context.world.takeWeight();
  frame.freeWeight -= unpaid;
  context.work += unpaid * GAS_PER_WEIGHT;
}

/** Runs a frame until it has ended, waits for a callee, or pauses. */
function advance(frame: Frame): void {
  try {
    if (frame.context.failure !== null) throw frame.context.failure;
    if (frame.checkpoint === null) begin(frame);
    else if (frame.callee !== null) resume(frame, frame.callee);
    if (frame.outcome === null) interpret(frame);
    if (frame.outcome === 'success' && frame.isCreation) deploy(frame);
  } catch (error) {
    if (!(error instanceof Halt)) throw error;
    halt(frame, error);
  }
  const { outcome, output, reason } = frame;
  if (outcome === null) return;
  if (outcome !== 'success') frame.context.substate.rollback(frame.checkpoint!);
  frame.context.tracer?.exit({ outcome, reason, output, gasUsed: frame.call.gas - frame.gas });
}

/** Uses the sender's nonce, and warms what a transaction finds warm. */
function firstFrame(context: RunContext, message: Message, { gas, freeWeight }: RunOptions): Frame {
  const { substate, origin } = context;
  const { to, value, data, accessList, isGasCut: mayLackGas = false } = message;
  const account = to === null ? nextContract(substate, origin, data, null) : substate.account(to);
  if (to !== null) substate.update(origin, { nonce: substate.recordOf(origin).nonce + 1n });
  substate.warmUp(origin);
  substate.warmUp(account);
  for (const { address, storageKeys } of accessList) {
    const listed = substate.account(address);
    substate.warmUp(listed);
    for (const key of storageKeys) substate.warmUpSlot(listed, key);
  }
  const kind = to === null ? 'CREATE' : 'CALL';
  return new Frame(
    context,
    { kind, caller: origin, account, target: account, value, data, isStatic: false, gas, freeWeight, mayLackGas },
    null,
  );
}

export const run: Machine['run'] = function* (world, environment, message, options) {
  const precompiles = PRECOMPILES[environment.fork];
  const substate = new Substate(world, address => address === environment.coinbase || precompiles.has(address));
  const origin = substate.account(message.from);
  const context: RunContext = {
    world,
    environment,
    substate,
    origin,
    tracer: options.tracer ?? null,
    codes: new Map(),
    programs: new Map(),
    stepWeightMax: options.stepWeightMax ?? Number.POSITIVE_INFINITY,
    isStepping: options.tracer?.step !== undefined,
    work: 0,
    workMax: (options.weightMax ?? Number.POSITIVE_INFINITY) * GAS_PER_WEIGHT,
    failure: null,
    mayDeviate: false,
  };
  const first = firstFrame(context, message, options);
  for (let frame = first; ; yield) {
    advance(frame);
    if (first.outcome !== null) break;
    frame = frame.outcome === null ? (frame.callee ?? frame) : frame.parent!;
  }
  substate.commit();
  return {
    outcome: first.outcome,
    reason: first.reason,
    gasUsed: options.gas - first.gas,
    gasRefund: substate.refund,
    weight: options.freeWeight - first.freeWeight,
    totalWeight: Math.min(context.work, context.workMax) / GAS_PER_WEIGHT,
    mayDeviate: context.mayDeviate,
    output: first.output,
    created: first.isCreation && first.outcome === 'success' ? first.call.account.address : null,
    logs: substate.logs,
  };
};
