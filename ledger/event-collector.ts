import { eventBytes } from './budget/measure.ts';
import { fromUtf8, utf8 } from './types/bytes.ts';
import { ATTRIBUTES_MAX, CONCERNS_BYTES_MAX, type LedgerEvent, VALUE_BYTES_MAX } from './types/receipt.ts';

/**
 * Collects the events of one transaction at a time. Events beyond the bounds of a receipt are not kept; then
 * {@link isTooLarge} returns true and the caller must refuse the operation.
 */
export interface EventCollector {
  /** Drops the events of the previous transaction. */
  reset(eventsMax: number, bytesMax: number): void;
  emit(kind: string, attributes: Readonly<Record<string, string>>): void;
  isTooLarge(): boolean;
  events(): readonly LedgerEvent[];
}

/** UTF-8 needs at most this many bytes for a UTF-16 code unit. */
const UTF8_BYTES_PER_UNIT_MAX = 3;

const isTooLong = (value: string): boolean =>
  value.length * UTF8_BYTES_PER_UNIT_MAX > VALUE_BYTES_MAX && utf8(value).length > VALUE_BYTES_MAX;

function fits(attributes: Readonly<Record<string, string>>): boolean {
  let count = 0;
  for (const name in attributes) if (++count > ATTRIBUTES_MAX || isTooLong(attributes[name]!)) return false;
  return true;
}

/**
 * Never modified. Most transactions emit one event, and an array that starts empty and grows by `push` reserves room
 * for many.
 */
const NONE: LedgerEvent[] = [];

export function createEventCollector(): EventCollector {
  let events: LedgerEvent[] = NONE;
  let eventsMax = 0;
  let bytesLeft = 0;
  let tooLarge = false;
  return {
    reset(max, bytesMax) {
      eventsMax = max;
      bytesLeft = bytesMax;
      events = NONE;
      tooLarge = false;
    },
    emit(kind, attributes) {
      const event = { kind, attributes };
      bytesLeft -= eventBytes(event);
      if (events.length >= eventsMax || bytesLeft < 0 || !fits(attributes)) tooLarge = true;
      else if (events.length === 0) events = [event];
      else events.push(event);
    },
    isTooLarge: () => tooLarge,
    events: () => events,
  };
}

/**
 * Truncates the `concerns` of a refusal to the length that a receipt allows, at a character boundary. It may contain
 * anything that the sender wrote.
 */
export function clipConcerns(text: string): string {
  if (text.length * UTF8_BYTES_PER_UNIT_MAX <= CONCERNS_BYTES_MAX) return text;
  const bytes = utf8(text);
  if (bytes.length <= CONCERNS_BYTES_MAX) return text;
  let end = CONCERNS_BYTES_MAX;
  while ((bytes[end]! & 0xc0) === 0x80) end--;
  return fromUtf8(bytes.subarray(0, end))!;
}
