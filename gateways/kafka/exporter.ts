/**
 * Writes events and their cursor in one transaction. After any outage it fences its earlier connection, and begins again
 * at the cursor that Kafka has.
 */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { FaultError } from '../../ledger/types/errors.ts';
import { copyInBatches, type Pace, type PartBatch, reconnecting } from '../follower/batches.ts';
import { type Checkpoint, firstCheckpoint, parseCheckpoint } from '../follower/checkpoint.ts';
import { CLOUD_EVENT_TYPE, type CloudEvent, cursorAfterEvent, eventsIn } from '../follower/events.ts';
import { type Cursor, cursorAfter, type FinalBlock } from '../follower/follower.ts';
import type { EventExport } from '../follower/run.ts';
import { type Cluster, type KafkaRecord, type Topic, UNAVAILABLE } from './port.ts';

export const CURSOR_SUFFIX = '.cursor';
/** Compaction keeps the last cursor for ever. It leaves out the newest segment, so that is kept small. */
const CURSOR_CONFIGS = { 'cleanup.policy': 'compact', 'segment.bytes': String(64 * 2 ** 20) };
const EVENT_HEADERS = { 'content-type': CLOUD_EVENT_TYPE };
export const ANEW = 'begin a new export with another --topic';

interface Stored {
  readonly checkpoint: Checkpoint;
  /** Of the run that has written it. */
  readonly runId: string | undefined;
}

interface Part {
  /** Null for a block in which nothing matches. */
  readonly event: CloudEvent | null;
  readonly next: Cursor;
}

class Batch implements PartBatch<Part> {
  readonly records: KafkaRecord[] = [];
  bytes = 0;
  next: Cursor;

  constructor(next: Cursor) {
    this.next = next;
  }

  add({ event, next }: Part): void {
    this.next = next;
    if (event === null) return;
    const value = JSON.stringify(event);
    // No two have the same key, so compaction drops none.
    this.records.push({ key: event.id, value, headers: EVENT_HEADERS });
    this.bytes += value.length;
  }
}

function partsOf({ follower, selection }: EventExport, block: FinalBlock, from: Cursor): Part[] {
  const events = eventsIn(block, follower.genesisId, selection.filter, from);
  const last = { event: events.pop() ?? null, next: cursorAfter(block) };
  return [...events.map(event => ({ event, next: cursorAfterEvent(event.id)! })), last];
}

export function exportToKafka(eventExport: EventExport, name: string, connect: () => Promise<Cluster>): Promise<void> {
  const { follower, selection, begin, report } = eventExport;
  const cursorName = name + CURSOR_SUFFIX;
  const runId = randomUUID();
  /** This run and the one that it replaces. Any other has begun later. Null until the cursor is read. */
  let knownRunIds: readonly (string | undefined)[] | null = null;
  let hasBegun = false;
  /** Sent, but not reported. */
  let unconfirmed: Batch | null = null;

  /** Throws unless this run may go on with what Kafka has. Returns null for a new export. */
  async function check(cluster: Cluster, events: Topic | null, record: KafkaRecord | null): Promise<Stored | null> {
    if (record === null) {
      if (hasBegun || (events !== null && (await cluster.hasHadRecords(events)))) throw cursorMissing(name);
      knownRunIds ??= [runId];
      return null;
    }
    // After the first reading, the cursor may be the one that this run has created.
    const asked = knownRunIds === null ? selection : { ...selection, from: undefined };
    const checkpoint = parseCheckpoint(record.value, follower, asked, { name: cursorName, anew: ANEW });
    if (record.headers['topic-id'] !== events?.id) throw otherTopic(name);
    knownRunIds ??= [runId, record.headers.run];
    if (!knownRunIds.includes(record.headers.run)) throw fenced(name);
    return { checkpoint, runId: record.headers.run };
  }

  /** Comes before fencing, so that neither a mistaken command nor a replaced run disturbs the export that runs. */
  async function openTopics(cluster: Cluster): Promise<{ readonly events: Topic; readonly cursors: Topic }> {
    const cursors = await cluster.findTopic(cursorName);
    if (cursors !== null && cursors.cleanupPolicy !== 'compact') throw cursorUnsafe(cursors);
    const record = cursors && (await cluster.lastRecord(cursors)).committed;
    const events = await cluster.findTopic(name);
    await check(cluster, events, record);
    return {
      events: events ?? (await cluster.createTopic(name, {})),
      cursors: cursors ?? (await cluster.createTopic(cursorName, CURSOR_CONFIGS)),
    };
  }

  async function copyTo(cluster: Cluster, pace: Pace): Promise<void> {
    const { events, cursors } = await openTopics(cluster);
    const transact = await cluster.fence(`quorate-export-${name}`);
    const { committed, isInDoubt } = await cluster.lastRecord(cursors);
    if (isInDoubt)
      throw new FaultError({ code: UNAVAILABLE, message: `a transaction in ${cursorName} has not ended`, hint: '' });
    const stored = await check(cluster, events, committed);
    const checkpoint = stored?.checkpoint ?? firstCheckpoint(follower, selection);
    begin(checkpoint.next, stored === null);

    function write({ records, next }: Batch): Promise<void> {
      const value = JSON.stringify({ ...checkpoint, next });
      const cursor = { key: 'cursor', value, headers: { 'topic-id': events.id, run: runId } };
      return transact([
        { topic: events, records },
        { topic: cursors, records: [cursor] },
      ]);
    }

    async function confirm(next: Cursor): Promise<void> {
      const count = isDeepStrictEqual(unconfirmed?.next, next) ? unconfirmed!.records.length : 0;
      unconfirmed = null;
      await report(next, count);
    }

    async function commit(batch: Batch): Promise<void> {
      unconfirmed = batch;
      await write(batch);
      await confirm(batch.next);
    }

    // Write the cursor first: its run id ends a replaced run, and no events, even aborted ones, may come before it.
    if (stored?.runId !== runId) await write(new Batch(checkpoint.next));
    hasBegun = true;
    await confirm(checkpoint.next);
    await copyInBatches(follower, checkpoint.next, {
      partsOf: block => partsOf(eventExport, block, checkpoint.next),
      first: new Batch(checkpoint.next),
      after: ({ next }) => new Batch(next),
      commit,
      pace,
    });
  }

  return reconnecting(follower, { connect, outage: UNAVAILABLE }, copyTo);
}

const fenced = (topic: string): FaultError =>
  new FaultError({
    code: 'FENCED',
    message: `another export to ${topic} has taken over`,
    hint: 'run one export for each topic; nothing is lost or repeated',
  });

const cursorMissing = (topic: string): FaultError =>
  new FaultError({
    code: 'CURSOR_MISSING',
    message: `${topic} is or was in use, but ${topic}${CURSOR_SUFFIX} has no cursor, so events could be repeated`,
    hint: `${ANEW}, and with --from after the last event that has arrived`,
  });

const otherTopic = (topic: string): FaultError =>
  new FaultError({
    code: 'OTHER_TOPIC',
    message: `the cursor in ${topic}${CURSOR_SUFFIX} is of a topic ${topic} that was deleted, so events would be missing`,
    hint: `delete ${topic}${CURSOR_SUFFIX} too, or ${ANEW}`,
  });

const cursorUnsafe = ({ name, cleanupPolicy }: Topic): FaultError =>
  new FaultError({
    code: 'CURSOR_UNSAFE',
    message: `${name} has cleanup.policy=${cleanupPolicy}, so retention would delete the cursor`,
    hint: 'set cleanup.policy=compact for that topic',
  });
