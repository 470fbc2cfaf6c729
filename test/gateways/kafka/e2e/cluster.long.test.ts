import { expect, it } from 'vitest';
import { startLoad } from '../../../e2e/load.ts';
import { finalHeight, startTestNetwork } from '../../../e2e/network.ts';
import { type Kafka, type KafkaOptions, startKafka } from '../../../support/kafka.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { startExporter } from '../../follower/e2e/exporter.ts';
import { ledgerEvents } from '../../follower/e2e/ledger-events.ts';
import { adminOf, committedEvents } from './topics.ts';

const settings = {
  'default.replication.factor': 3,
  'min.insync.replicas': 2,
  'transaction.state.log.replication.factor': 3,
  'transaction.state.log.min.isr': 2,
};

it('goes on with the other brokers when the leader of a topic or the coordinator is killed', async context => {
  async function startBroker(options: KafkaOptions = {}): Promise<Kafka> {
    const broker = await startKafka(temporaryDirectory(), { ...options, settings });
    context.onTestFinished(() => broker.kill());
    return broker;
  }
  const first = await startBroker();
  const others = await Promise.all([2, 3].map(nodeId => startBroker({ joins: { cluster: first.cluster, nodeId } })));
  const admin = adminOf(first);
  // The first broker must stay, as it is the controller. So it leads nothing.
  for (const [topic, brokers, policy] of [
    ['__transaction_state', [2, 3, 1], 'compact'],
    ['ledger', [2, 3, 1], 'delete'],
    ['ledger.cursor', [3, 2, 1], 'compact'],
  ] as const) {
    const assignments = [{ partition: 0, brokers: [...brokers] }];
    await admin.createTopics({ topics: [topic], assignments, configs: [{ name: 'cleanup.policy', value: policy }] });
  }

  const network = await startTestNetwork(context, { validators: 1, senders: 20, params: { heartbeatMs: 3_600_000 } });
  const node = network.nodes[0]!;
  const brokers = others.map(({ address }) => address).join();
  const exporter = startExporter(['export', 'kafka', '--brokers', brokers, '--topic', 'ledger', '--rpc', node.url]);
  const load = startLoad(network, 25);
  const advance = async () => exporter.reach((await finalHeight(node)) + 10);
  for (const broker of others) {
    await advance();
    await broker.kill();
    await advance();
    await broker.start();
    await eventually('all replicas are in sync', async () => {
      const options = '--describe --under-replicated-partitions';
      return !(await first.tool('org.apache.kafka.tools.TopicCommand', options)).includes('Partition');
    });
  }
  await load.finish();
  await exporter.reach(await finalHeight(node));
  const events = await ledgerEvents(node.rpc);
  expect(await committedEvents(first, 'ledger')).toEqual(events);
  expect(exporter.last.events).toBe(events.length);
});
