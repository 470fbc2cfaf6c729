/** Performs the effect `ask`. */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { onAbort } from '../../../ledger/types/support/on-abort.ts';
import type { ServicePorts } from '../../../node/module.ts';
import { TokenBucket } from '../../../server/scheduling/limiter.ts';
import { createPermits } from '../../../server/scheduling/scheduler.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import { BYTES_PER_MS_MIN } from '../protocol/versions.ts';
import { question } from '../replication/messages.ts';
import type { Effect } from '../replication/replica.ts';
import { VALUE_BYTES_MAX } from '../rules/version.ts';

/** A request ends after this long without a large frame, plus the time for the peer to fetch at the slowest rate. */
const IDLE_MS = 5_000;
const ANSWER_BYTES_MAX = VALUE_BYTES_MAX + 2 * 1024 * 1024;
const FRAMES_MAX = 512;

export type Ask = Extract<Effect, { type: 'ask' }>;
export type Asker = (effect: Ask) => Promise<readonly Bytes[]>;

/** Includes the wait for its turn. */
export const timeLimitOf = ({ bytes = 0 }: Ask): Millis => IDLE_MS + bytes / BYTES_PER_MS_MIN;

export function createAsker({ request, config }: ServicePorts, stopped: AbortSignal): Asker {
  const perSecond = (config.collections.repairMegabits * 1e6) / 8;
  const repairs = new TokenBucket({ perSecond, burst: perSecond });
  // A peer answers an offer by fetching, so the two must not wait for each other. Both leave requests for blocks.
  const offers = createPermits({ total: 16, perCaller: 2 });
  const others = createPermits({ total: 8, perCaller: 2 });

  return async effect => {
    const { peer, isRepair } = effect;
    while (isRepair && repairs.left() < 0 && !stopped.aborted) await sleep(repairs.msUntil(0), stopped);
    const ended = new AbortController();
    const { signal } = ended;
    const stopListening = onAbort(stopped, () => ended.abort());
    const timer = setTimeout(() => ended.abort(), timeLimitOf(effect));
    if (stopped.aborted) ended.abort();
    const frames: Bytes[] = [];
    await (effect.question.type === 'offer' ? offers : others)({ caller: peer, signal }, async () => {
      for await (const frame of request(peer, encode(question, effect.question), signal, ANSWER_BYTES_MAX)) {
        if (!frame.ok) break;
        frames.push(frame.value);
        if (frames.length === FRAMES_MAX) break;
        if (isRepair) repairs.borrow(frame.value.length);
        // Tiny frames must not keep a request open.
        if (frame.value.length >= (IDLE_MS * BYTES_PER_MS_MIN) / 2) timer.refresh();
      }
    });
    clearTimeout(timer);
    stopListening();
    return frames;
  };
}
