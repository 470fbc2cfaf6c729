import { join } from 'node:path';
import { Producer, stringSerializers } from '@platformatic/kafka';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { readAccess } from '../../../../gateways/kafka/access.ts';
import { connect } from '../../../../gateways/kafka/client/cluster.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { waitForSameHead } from '../../../e2e/network.ts';
import { filesWith, startCollection } from '../../../modules/collections/e2e/network.ts';
import { TOKEN } from '../../../support/funded-network.ts';
import { type Kafka, startKafka } from '../../../support/kafka.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import { startExporter } from '../../follower/e2e/exporter.ts';
import { type Ledger, putting, startLedger, writeHistory } from '../../follower/e2e/history.ts';
import { ledgerEvents } from '../../follower/e2e/ledger-events.ts';
import { adminOf, clientOptions, committedEvents, createTopic, deleteTopic } from './topics.ts';

const home = temporaryDirectory();
let ledger: Ledger;
let kafka: Kafka;

beforeAll(async () => {
  ledger = await startLedger(join(home, 'net'));
  await writeHistory(ledger);
  const settings = {
    'log.cleaner.backoff.ms': 200,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
  };
  kafka = await startKafka(home, { settings });
});
afterAll(() => Promise.all([ledger?.stop(), kafka?.kill()]));

const command = (topic: string) => [
  'export',
  'kafka',
  '--brokers',
  kafka.address,
  '--topic',
  topic,
  '--rpc',
  ledger.rpcUrl,
];
const run = (topic: string, ...more: string[]) => spawnCli([...command(topic), ...more, '--json']);
const refusalOf = async (topic: string, ...more: string[]) => JSON.parse((await run(topic, ...more)).stdout).error;
const pay = () =>
  ledger.send(ledger.alice, operationOf(transfer, { token: TOKEN, to: ledger.bob.address, amount: 7n }));
const configure = (topic: string, settings: string) =>
  kafka.tool('org.apache.kafka.tools.ConfigCommand', `--alter --topic ${topic} --add-config ${settings}`);

function producerWith(options = {}) {
  const producer = new Producer({
    ...clientOptions(kafka),
    serializers: stringSerializers,
    retryDelay: 20,
    ...options,
  });
  onTestFinished(() => producer.close());
  return producer;
}

/** Has the id of the export to `topic`, and fences it. */
const predecessorFor = (topic: string) =>
  producerWith({
    transactionalId: `quorate-export-${topic}`,
    idempotent: true,
    producerId: -1n,
    producerEpoch: -1,
    timeout: 600_000,
  });

it('writes every event once and in order, continues, and is read by the consumers of Apache', async () => {
  const first = await run('all');
  const expected = await ledgerEvents(ledger.rpc);
  expect(first.json()).toMatchObject({ to: 'all', from: '1:0', events: expected.length });
  expect(await committedEvents(kafka, 'all')).toEqual(expected);
  const { height } = await pay();
  expect((await run('all')).json()).toMatchObject({ from: `${height}:0`, height, events: 1 });
  expect((await run('all')).json()).toMatchObject({ height, events: 0 });
  const options = `--topic all --from-beginning --isolation-level read_committed --max-messages ${expected.length + 1}`;
  const printed = await kafka.tool('org.apache.kafka.tools.consumer.ConsoleConsumer', options);
  const lines = printed.split('\n').filter(line => line.startsWith('{'));
  expect(lines.map(line => JSON.parse(line))).toEqual(await ledgerEvents(ledger.rpc));
});

it('keeps the order in a topic with several partitions, and advances while nothing matches', async () => {
  await createTopic(kafka, 'kv', 3);
  const [, second, ...rest] = await ledgerEvents(ledger.rpc, { modules: ['kv'] });
  const options = ['--module', 'kv', '--from', `${second!.data.height}:${second!.data.index}`];
  (await run('kv', ...options)).json();
  const { height } = await pay();
  expect((await run('kv', ...options)).json()).toMatchObject({ height, events: 0 });
  expect((await run('kv', ...options)).json()).toMatchObject({ from: `${height + 1}:0` });
  expect((await refusalOf('kv')).code).toBe('OTHER_FILTER');
  expect((await refusalOf('kv', '--module', 'kv', '--from', '1')).code).toBe('OTHER_START');
  const other = await startLedger(join(home, 'other'));
  onTestFinished(async () => void (await other.stop()));
  const elsewhere = await spawnCli([...command('kv').slice(0, -1), other.rpcUrl, ...options]);
  expect(elsewhere.stderr).toMatch(/^error: OTHER_NETWORK/m);
  expect(await committedEvents(kafka, 'kv')).toEqual([second, ...rest]);
});

it('takes --from next only to create an export', async () => {
  expect((await run('next', '--from', 'next')).json()).toMatchObject({ isNew: true, events: 0 });
  await pay();
  expect((await refusalOf('next', '--from', 'next')).code).toBe('EXPORT_EXISTS');
  expect((await run('next')).json()).toMatchObject({ isNew: false, events: 1 });
});

it('takes no cursor and no event of a transaction that was aborted or left open', async () => {
  (await run('open')).json();
  const producer = predecessorFor('open');
  for (let left = 30; left >= 0; left--) {
    const transaction = await producer.beginTransaction();
    const messages = ['open', 'open.cursor'].map(topic => ({ topic, key: 'cursor', value: 'uncommitted' }));
    await transaction.send({ messages });
    if (left > 0) await transaction.abort();
  }
  await pay();
  expect((await run('open')).json().events).toBe(1);
  expect(await committedEvents(kafka, 'open')).toEqual(await ledgerEvents(ledger.rpc));
});

it('ends when another has taken over, but not for a mistaken command or a lost epoch', async () => {
  const first = startExporter(command('fenced'));
  await first.reach((await pay()).height);
  expect((await refusalOf('fenced', '--module', 'kv')).code).toBe('OTHER_FILTER');
  await first.reach((await pay()).height);
  expect(first.stderr).toBe('');
  // The broker does the same to a producer whose transaction has timed out.
  await predecessorFor('fenced').beginTransaction();
  await first.reach((await pay()).height);

  const second = startExporter(command('fenced'));
  await second.reach(0);
  await second.reach((await pay()).height);
  expect(await first.ended).toBe(1);
  expect(first.last).toMatchObject({ error: { code: 'FENCED' } });
  await second.reach((await pay()).height);
  expect(second.stderr).toBe('');
  expect(await committedEvents(kafka, 'fenced')).toEqual(await ledgerEvents(ledger.rpc));
});

it('does not fence the export that has taken over while it had no connection', async () => {
  const first = startExporter(command('away'));
  await first.reach((await pay()).height);
  first.signal('SIGSTOP');
  await kafka.kill();
  await kafka.start();
  const second = startExporter(command('away'));
  await second.reach((await pay()).height);
  const { stderr } = second;
  first.signal('SIGCONT');
  expect([await first.ended, first.last]).toMatchObject([1, { error: { code: 'FENCED' } }]);
  await second.reach((await pay()).height);
  expect(second.stderr).toBe(stderr);
  expect(await committedEvents(kafka, 'away')).toEqual(await ledgerEvents(ledger.rpc));
});

it('finds its cursor after compaction, and after retention has deleted all events', async () => {
  await createTopic(kafka, 'old.cursor', 1, {
    'cleanup.policy': 'compact',
    'segment.ms': '1',
    'delete.retention.ms': '0',
    'min.cleanable.dirty.ratio': '0',
  });
  const exporter = startExporter(command('old'));
  for (let i = 0; i < 10; i++) await exporter.reach((await pay()).height);
  await exporter.kill();
  const cursors = '--topic old.cursor --partition 0 --offset earliest --max-messages 1';
  await eventually('the first cursors are compacted', async () => {
    const printed = await kafka.tool('org.apache.kafka.tools.consumer.ConsoleConsumer', cursors);
    return JSON.parse(/^\{.*/m.exec(printed)![0]).next.height > exporter.height - 2;
  });
  await committedEvents(kafka, 'old');
  await adminOf(kafka).deleteRecords({ topics: [{ name: 'old', partitions: [{ partition: 0, offset: -1n }] }] });
  const { transaction } = await pay();
  (await run('old')).json();
  expect(await committedEvents(kafka, 'old')).toMatchObject([{ subject: transaction }]);
});

it('refuses a cursor that is deleted, damaged or subject to retention, and one whose topic is deleted', async () => {
  (await run('lost')).json();
  const producer = producerWith();
  await producer.send({ messages: [{ topic: 'lost.cursor', key: 'cursor', value: '{' }] });
  expect((await refusalOf('lost')).code).toBe('CURSOR_DAMAGED');
  await producer.send({ messages: [{ topic: 'lost.cursor', key: 'cursor' }] });
  expect((await refusalOf('lost')).code).toBe('CURSOR_MISSING');
  await deleteTopic(kafka, 'lost.cursor');
  expect((await refusalOf('lost', '--from', '1')).code).toBe('CURSOR_MISSING');
  await createTopic(kafka, 'lost.cursor', 1, { 'cleanup.policy': 'compact,delete' });
  expect((await refusalOf('lost')).code).toBe('CURSOR_UNSAFE');
  expect(await committedEvents(kafka, 'lost')).toEqual(await ledgerEvents(ledger.rpc));

  const exporter = startExporter(command('replaced'));
  await exporter.reach((await pay()).height);
  await deleteTopic(kafka, 'replaced');
  expect((await refusalOf('replaced')).code).toBe('OTHER_TOPIC');
  await createTopic(kafka, 'replaced');
  await pay();
  expect([await exporter.ended, exporter.last]).toMatchObject([1, { error: { code: 'OTHER_TOPIC' } }]);
  await deleteTopic(kafka, 'replaced.cursor');
  (await run('replaced')).json();
  expect(await committedEvents(kafka, 'replaced')).toEqual(await ledgerEvents(ledger.rpc));
});

it('stops at a record that is too large, and goes on when the topic takes it', async () => {
  const expected = await ledgerEvents(ledger.rpc);
  const bytesOf = (event: object) => Buffer.byteLength(JSON.stringify(event));
  const largest = expected.reduce((a, b) => (bytesOf(b) > bytesOf(a) ? b : a));
  await createTopic(kafka, 'small', 1, { 'max.message.bytes': String(bytesOf(largest) + 150) });
  const { code, message, hint } = await refusalOf('small');
  expect([code, message]).toEqual(['RECORD_TOO_LARGE', `the record ${largest.id} is too large for the topic small`]);
  await configure('small', `max.message.bytes=${/at least (\d+)/.exec(hint)![1]}`);
  (await run('small')).json();
  expect(await committedEvents(kafka, 'small')).toEqual(expected);
});

it('gives the broker the anchor of a private value, and neither the value nor its key', async context => {
  const { nodes, clientOf } = await startCollection(context, 2);
  const { id } = unwrap(await clientOf(0).put('private-key', 'private-value'));
  unwrap(await clientOf(0).anchor(id));
  await waitForSameHead(nodes);
  (await spawnCli([...command('anchors').slice(0, -1), nodes[0]!.url, '--json'])).json();
  const atBroker = (text: string) => filesWith(join(home, 'kafka-data', 'anchors*'), text);
  expect(atBroker('collections.anchored')).toHaveLength(1);
  expect(['private-key', 'private-value'].flatMap(atBroker)).toEqual([]);
});

it('tells an open transaction from none', async () => {
  await createTopic(kafka, 'doubt');
  const transaction = await predecessorFor('doubt').beginTransaction();
  await transaction.send({ messages: [{ topic: 'doubt', key: 'k', value: 'v' }] });
  const cluster = await connect(
    await readAccess({ brokers: kafka.address }, { signal: AbortSignal.abort() }),
    new AbortController().signal,
  );
  onTestFinished(() => cluster.close());
  const topic = (await cluster.findTopic('doubt'))!;
  expect(await cluster.lastRecord(topic)).toEqual({ committed: null, isInDoubt: true });
  await cluster.fence('quorate-export-doubt');
  expect(await cluster.lastRecord(topic)).toEqual({ committed: null, isInDoubt: false });
});

it('commits parts of a block under a quota that the whole block would exceed for minutes', async () => {
  const puts = Array.from({ length: 100 }, (_, i) => putting(`${'long'.repeat(40)}/${i}`, Uint8Array.of(1)));
  const receipts = await Promise.all(Array.from({ length: 10 }, () => ledger.send(ledger.alice, ...puts)));
  const from = Math.min(...receipts.map(({ height }) => height));
  const admin = adminOf(kafka);
  const entities = [{ entityType: 'client-id' as const, entityName: 'quorate-export' }];
  const key = 'producer_byte_rate';
  await admin.alterClientQuotas({ entries: [{ entities, ops: [{ key, value: 1_000, remove: false }] }] });
  const exporter = startExporter([...command('quota'), '--from', String(from)]);
  const isUnderWay = (): boolean => exporter.stderr.includes('Trying again') && Number(exporter.last.events) > 0;
  await vi.waitUntil(isUnderWay, { timeout: 240_000 });
  await exporter.kill();
  expect(exporter.last.events).toBeLessThan(puts.length);

  await admin.alterClientQuotas({ entries: [{ entities, ops: [{ key, remove: true }] }] });
  (await run('quota')).json();
  const expected = (await ledgerEvents(ledger.rpc)).filter(({ data }) => data.height >= from);
  expect(await committedEvents(kafka, 'quota')).toEqual(expected);
}, 400_000);
