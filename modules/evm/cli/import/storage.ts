/**
 * The storage of a contract. A slot is a string of 64 characters below U+0100, its key and its value, because millions
 * of those take little memory and sort natively.
 */

import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import type { Hex } from '../../rules/port.ts';

export type Slot = string & { readonly slot: unique symbol };

const WORD_BYTES = 32;
const WORD_DIGITS = 2 * WORD_BYTES;

export const packed = (bytes: Bytes): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
export const unpacked = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Both are hex digits, of which leading zeros may be missing. */
export const slotOf = (key: string, value: string): Slot =>
  packed(Buffer.from(key.padStart(WORD_DIGITS, '0') + value.padStart(WORD_DIGITS, '0'), 'hex')) as Slot;

export const keyPart = (slot: Slot): string => slot.slice(0, WORD_BYTES);
export const valuePart = (slot: Slot): string => slot.slice(WORD_BYTES);

const ZERO = '\0'.repeat(WORD_BYTES);
export const isEmpty = (slot: Slot): boolean => slot.endsWith(ZERO);

export const slotKey = (slot: Slot): Hex => `0x${unpacked(slot).toString('hex', 0, WORD_BYTES)}`;
export const slotValue = (slot: Slot): bigint => BigInt(`0x${unpacked(slot).toString('hex', WORD_BYTES)}`);

/** Searches slots that are in ascending order. */
export function findSlot(slots: readonly Slot[], key: Hex): Slot | null {
  const wanted = packed(Buffer.from(key.slice(2), 'hex'));
  const low = lowerBound(slots.length, at => slots[at]! < wanted);
  return slots[low]?.startsWith(wanted) ? slots[low]! : null;
}
