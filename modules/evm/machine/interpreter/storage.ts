/** The instructions for storage, transient storage and logs. */
import { wordOf } from '../../rules/native/abi.ts';
import type { Hex } from '../../rules/port.ts';
import { WARM_GAS } from './accounts.ts';
import type { Frame } from './frame.ts';
import { OUT_OF_GAS } from './halt.ts';
import type { Slot } from './substate.ts';
import { logWeight, NEW_SLOT_WEIGHT, TRANSIENT_WRITE_WEIGHT } from './weights.ts';

const COLD_SLOT_GAS = 2_100;
const SET_GAS = 20_000;
const RESET_GAS = 2_900;
const CLEAR_REFUND = 4_800;
/** What a call with a value gets for nothing. It must not be enough for a write (EIP-2200). */
export const STIPEND_GAS = 2_300;
const LOG_BYTE_GAS = 8;

export function loadSlot(frame: Frame): void {
  const { substate } = frame.context;
  const key = wordOf(frame.pop());
  frame.useGas(substate.warmUpSlot(frame.call.account, key) ? COLD_SLOT_GAS : WARM_GAS);
  frame.push(substate.slot(frame.call.account, key).value);
}

const firstWriteGas = ({ original }: Slot): number => (original === 0n ? SET_GAS : RESET_GAS);

/** For a write that changes the value (EIP-3529). */
function refundOf(slot: Slot, value: bigint): number {
  const restored = value === slot.original ? firstWriteGas(slot) - WARM_GAS : 0;
  if (slot.original === 0n) return restored;
  if (slot.value === 0n) return restored - CLEAR_REFUND;
  return value === 0n ? CLEAR_REFUND : restored;
}

export function storeSlot(frame: Frame): void {
  const { substate } = frame.context;
  frame.checkWritable();
  if (frame.gas <= STIPEND_GAS) throw OUT_OF_GAS;
  const key = wordOf(frame.pop());
  const value = frame.pop();
  if (substate.warmUpSlot(frame.call.account, key)) frame.useGas(COLD_SLOT_GAS);
  const slot = substate.slot(frame.call.account, key);
  const isFirstWrite = value !== slot.value && slot.value === slot.original;
  frame.useGas(isFirstWrite ? firstWriteGas(slot) : WARM_GAS);
  if (value === slot.value) return;
  if (isFirstWrite && slot.original === 0n) frame.weigh(NEW_SLOT_WEIGHT);
  substate.refund += refundOf(slot, value);
  substate.write(slot, value);
}

export function loadTransient(frame: Frame): void {
  frame.push(frame.call.account.transientSlots.get(wordOf(frame.pop()))?.value ?? 0n);
}

export function storeTransient(frame: Frame): void {
  const { substate } = frame.context;
  frame.checkWritable();
  frame.weigh(TRANSIENT_WRITE_WEIGHT);
  const slot = substate.transientSlot(frame.call.account, wordOf(frame.pop()));
  substate.write(slot, frame.pop());
}

export function log(frame: Frame, topicCount: number): void {
  frame.checkWritable();
  const data = frame.popBytes();
  frame.useGas(LOG_BYTE_GAS * data.length);
  frame.weigh(logWeight(topicCount, data.length));
  const topics: Hex[] = [];
  while (topics.length < topicCount) topics.push(wordOf(frame.pop()));
  frame.log({ address: frame.call.account.address, topics, data: data.slice() });
}
