/**
 * OVER_BUDGET for a transaction that nodes had accepted. They have dropped it, but it is valid until it expires: a copy
 * could be recorded on the next day, or after a vote. Nodes and clients say so in the same words.
 */

import type { Fault } from '../types/errors.ts';
import type { Millis } from '../types/ids.ts';

/** Adds the time until which the refused transaction `id` may still be recorded. */
export function asOpenRefusal({ code, message, data }: Fault, id: string, validUntil: Millis): Fault {
  const mayTakeEffectUntil = new Date(validUntil).toISOString();
  return {
    code,
    message,
    hint:
      `the transaction was dropped, but a copy could be recorded until ${mayTakeEffectUntil} if the member has a ` +
      'budget again by then: submit the same transaction again, and sign a new one only after EXPIRED',
    data: { ...data, id, mayTakeEffectUntil },
  };
}

export const isOpenRefusal = ({ data }: Fault): boolean => typeof data?.mayTakeEffectUntil === 'string';

/** Whether the transaction of an open refusal is still valid when the next day begins. */
export const lastsUntilResumed = ({ data }: Fault): boolean =>
  Date.parse(String(data?.mayTakeEffectUntil)) >= Date.parse(String(data?.resumesAt));
