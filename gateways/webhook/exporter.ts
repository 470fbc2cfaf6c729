/** Sends events one at a time. The cursor passes an event only when the receiver has taken it. */
import { RETRY_TIMEOUT_MS } from '../../client/rpc/rpc.ts';
import { type Failure, retry } from '../../client/rpc/timer.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { firstCheckpoint } from '../follower/checkpoint.ts';
import { type CloudEvent, cursorAfterEvent, eventsFrom } from '../follower/events.ts';
import type { EventExport } from '../follower/run.ts';
import type { CursorFolder } from './cursor-folder.ts';
import { NotTaken, WEBHOOK_BACKOFF } from './post.ts';

export interface WebhookPorts {
  readonly folder: CursorFolder;
  /** Makes one attempt. */
  send(event: CloudEvent, signal: AbortSignal): Promise<void>;
  onRetry(fault: Fault): void;
}

/** A write for each event would take longer than its request. What was sent since is sent again after a crash. */
const UNSAVED_MS_MAX = 250;

const receiverFailed = ({ message }: Error, event: CloudEvent): Fault => ({
  code: 'RECEIVER_FAILED',
  message,
  hint: 'check --url, the secret and the log of the receiver; the export goes on with the same event',
  data: { event: event.id },
});

export async function exportToWebhook(run: EventExport, { folder, send, onRetry }: WebhookPorts): Promise<void> {
  const { follower, selection, begin, report } = run;
  const { signal } = follower.callOptions;
  const stored = folder.read(follower, selection);
  const checkpoint = stored ?? firstCheckpoint(follower, selection);
  let { next } = checkpoint;
  begin(next, stored === null);
  let unsaved = 0;
  let savedAt = 0;
  /** As with a database, an export that does not follow gives up on a receiver whose address may be wrong. */
  let mayGiveUp = !follower.follows;

  async function save(failure?: object): Promise<void> {
    await folder.write({ ...checkpoint, next });
    await report(next, unsaved, failure);
    unsaved = 0;
    savedAt = performance.now();
  }

  async function deliver(event: CloudEvent): Promise<void> {
    const began = Date.now();
    async function onFailure({ error, attempts, retryInMs }: Failure): Promise<void> {
      if (!(error instanceof NotTaken)) throw error;
      const fault = receiverFailed(error, event);
      if (mayGiveUp && error.retryAfterMs === 0 && Date.now() + retryInMs - began > RETRY_TIMEOUT_MS)
        throw new FaultError(fault);
      onRetry(fault);
      // This only updates the lag that is shown. An error can be ignored, as reading will meet it again.
      if (follower.follows) await follower.refresh({ signal, totalTimeoutMs: 1_000 }).catch(() => {});
      const { code, message } = fault;
      const since = new Date(began).toISOString();
      await save({ code, message, status: error.status, event: event.id, since, attempts, retryInMs });
    }
    await retry(() => send(event, signal), WEBHOOK_BACKOFF, signal, onFailure);
    mayGiveUp = false;
    next = cursorAfterEvent(event.id)!;
    unsaved++;
  }

  const isDue = (): boolean => performance.now() - savedAt > UNSAVED_MS_MAX;
  await save();
  try {
    for await (const block of eventsFrom(follower, next, selection.filter)) {
      for (const event of block.events) {
        await deliver(event);
        if (isDue()) await save();
      }
      next = block.next;
      if (next.height > follower.finalHeight || isDue()) await save();
    }
  } finally {
    if (unsaved > 0) await save();
  }
}
