/** Fences earlier producers, and writes in transactions. */
import type { Producer } from '@platformatic/kafka';
import { pause, withTimeout } from '../../../client/rpc/timer.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { KafkaRecord, Topic, Write } from '../port.ts';
import { EPOCH_ENDED, hasProtocolError, unavailable, whenReady } from './faults.ts';

export type TextProducer = Producer<string, string, string, string>;
type Transaction = NonNullable<TextProducer['transaction']>;

/** Upper bounds of what the format adds to a batch, and to a record with its headers. */
const BATCH_OVERHEAD_BYTES = 128;
const RECORD_OVERHEAD_BYTES = 192;
/** Even if a topic takes more, as a request has a limit too. */
const BATCH_BYTES_MAX = 2 ** 20;
const ABORT_MS = 1_000;
/** Gives whoever has fenced this producer the time to say so in the cursor. */
const TAKEOVER_MS = 3_000;

/** The request has had no effect. The first is usual right after a commit. */
const isEarly = (error: unknown): boolean =>
  hasProtocolError(error, /^(CONCURRENT_TRANSACTIONS|COORDINATOR_(LOAD_IN_PROGRESS|NOT_AVAILABLE)|NOT_COORDINATOR)$/);

export function fence(producer: TextProducer, signal: AbortSignal): Promise<unknown> {
  // The library gets an epoch only with its first transaction. By default it would claim to have had one.
  const begin = () =>
    producer.beginTransaction({ producerId: -1n, producerEpoch: -1 }).finally(() => producer.transaction?.cancel());
  return whenReady(begin, isEarly, signal);
}

export async function commit(producer: TextProducer, all: readonly Write[], signal: AbortSignal): Promise<void> {
  const writes = all.filter(({ records }) => records.length > 0);
  const metadata = await producer.metadata({ topics: all.map(({ topic }) => topic.name), forceUpdate: true });
  // Records are addressed by name, so a new topic of that name would take them.
  for (const { topic } of all)
    if (metadata.topics.get(topic.name)?.id !== topic.id) throw unavailable(`${topic.name} was deleted`);
  const transaction = await producer.beginTransaction();
  try {
    const partitions = writes.map(({ topic }) => ({ topic: topic.name, partition: 0, value: Buffer.alloc(0) }));
    await whenReady(() => transaction.addPartitions(metadata, partitions), isEarly, signal);
    for (const { topic, records } of writes)
      for (const batch of batchesOf(records, topic)) await send(transaction, topic, batch);
  } catch (error) {
    // Otherwise consumers wait until the transaction times out.
    await withTimeout(transaction.abort(), ABORT_MS).catch(() => {});
    return fail(error, signal);
  }
  await transaction.commit().catch(error => fail(error, signal));
}

async function fail(error: unknown, signal: AbortSignal): Promise<never> {
  if (hasProtocolError(error, EPOCH_ENDED)) await pause(TAKEOVER_MS, signal);
  throw error;
}

const bytesOf = ({ key, value }: KafkaRecord): number => key.length + Buffer.byteLength(value);

/** The broker's limit is for a batch. A record that may exceed it is sent alone, and the broker decides. */
function* batchesOf(records: readonly KafkaRecord[], topic: Topic): Generator<readonly KafkaRecord[]> {
  const bytesMax = Math.min(topic.batchBytesMax, BATCH_BYTES_MAX) - BATCH_OVERHEAD_BYTES;
  let start = 0;
  let bytes = 0;
  for (const [index, record] of records.entries()) {
    const size = bytesOf(record) + RECORD_OVERHEAD_BYTES;
    if (index > start && bytes + size > bytesMax) {
      yield records.slice(start, index);
      start = index;
      bytes = 0;
    }
    bytes += size;
  }
  yield records.slice(start);
}

async function send(transaction: Transaction, { name }: Topic, records: readonly KafkaRecord[]): Promise<void> {
  try {
    await transaction.send({ messages: records.map(record => ({ topic: name, partition: 0, ...record })) });
  } catch (error) {
    if (!hasProtocolError(error, /^MESSAGE_TOO_LARGE$/)) throw error;
    if (records.length > 1) throw unavailable(`max.message.bytes of ${name} has changed`);
    const record = records[0]!;
    const needed = bytesOf(record) + RECORD_OVERHEAD_BYTES + BATCH_OVERHEAD_BYTES;
    throw new FaultError({
      code: 'RECORD_TOO_LARGE',
      message: `the record ${record.key} is too large for the topic ${name}`,
      hint: `raise max.message.bytes of that topic to at least ${needed}; the export then goes on without a gap`,
    });
  }
}
