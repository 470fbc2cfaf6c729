/** Reads the end of a partition. It joins no group, so it needs no rights for one, and waits for no other member. */
import {
  type Consumer,
  FetchIsolationLevels,
  IS_CONTROL,
  IS_TRANSACTIONAL,
  ListOffsetTimestamps,
  type RecordsBatch,
} from '@platformatic/kafka';
import type { KafkaRecord, LastRecord, Topic } from '../port.ts';
import { unavailable } from './faults.ts';

/** The markers of transactions are read too, to tell one that is open from none. */
const isolationLevel = FetchIsolationLevels.READ_UNCOMMITTED;
/** In the key of a marker, after the version. */
const COMMIT = 1;
const FIRST_WINDOW = 8n;
const FETCH_BYTES = 2 ** 20;

export async function lastRecord(consumer: Consumer, topic: Topic): Promise<LastRecord> {
  const offsetAt = async (timestamp: bigint): Promise<bigint> =>
    (await consumer.listOffsets({ topics: [topic.name], timestamp, isolationLevel })).get(topic.name)![0]!;
  const start = await offsetAt(ListOffsetTimestamps.EARLIEST);
  const end = await offsetAt(ListOffsetTimestamps.LATEST);
  // Any number of aborted transactions may follow the last committed one.
  for (let window = FIRST_WINDOW; ; window *= 8n) {
    const isWhole = window >= end - start;
    const open = new Map<bigint, RecordsBatch>();
    let last: RecordsBatch | undefined;
    for await (const batch of batchesIn(consumer, topic, isWhole ? start : end - window, end)) {
      const { attributes, producerId, records } = batch;
      // Compaction leaves empty batches.
      if (records.length === 0) continue;
      if (attributes & IS_CONTROL) {
        if (records[0]!.key!.readInt16BE(2) === COMMIT) last = open.get(producerId) ?? last;
        open.delete(producerId);
      } else if (attributes & IS_TRANSACTIONAL) open.set(producerId, batch);
      else last = batch;
    }
    if (last || isWhole) return { committed: last ? lastIn(last) : null, isInDoubt: open.size > 0 };
  }
}

function lastIn({ records }: RecordsBatch): KafkaRecord | null {
  const { key, value, headers } = records.at(-1)!;
  if (value === null) return null;
  return { key: String(key), value: String(value), headers: Object.fromEntries(headers.map(each => each.map(String))) };
}

async function* batchesIn(consumer: Consumer, topic: Topic, from: bigint, end: bigint): AsyncGenerator<RecordsBatch> {
  const { topics } = await consumer.metadata({ topics: [topic.name] });
  const { leader: node, leaderEpoch: currentLeaderEpoch } = topics.get(topic.name)!.partitions[0]!;
  const partition = { partition: 0, currentLeaderEpoch, lastFetchedEpoch: -1, partitionMaxBytes: FETCH_BYTES };
  for (let fetchOffset = from; fetchOffset < end;) {
    const wanted = [{ topicId: topic.id, partitions: [{ ...partition, fetchOffset }] }];
    const { responses } = await consumer.fetch({ node, topics: wanted, isolationLevel, maxWaitTime: 1_000 });
    const batches = responses[0]?.partitions[0]?.records ?? [];
    const last = batches.at(-1);
    if (last === undefined) throw unavailable(`the end of ${topic.name} cannot be read`);
    yield* batches;
    fetchOffset = last.firstOffset + BigInt(last.lastOffsetDelta + 1);
  }
}
