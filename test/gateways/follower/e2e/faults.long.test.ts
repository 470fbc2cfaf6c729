import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, type TestContext } from 'vitest';
import { startLoad } from '../../../e2e/load.ts';
import { finalHeight, kill, start, startTestNetwork, waitForSameHead } from '../../../e2e/network.ts';
import { createCertificate } from '../../../support/certificates.ts';
import { startKafka } from '../../../support/kafka.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { PASSWORD, secureSettings } from '../../kafka/e2e/security.ts';
import { committedEvents } from '../../kafka/e2e/topics.ts';
import { startReceiver } from '../../webhook/e2e/receiver.ts';
import { startExporter } from './exporter.ts';
import { ledgerEvents } from './ledger-events.ts';

const ROUNDS = 4;

/** Kills an export, its target and its nodes in turn under load. Returns all events once the export has them. */
async function campaign(
  context: TestContext,
  target: { args: string[]; env: Record<string, string>; everyMs: number; crash(): Promise<void> },
) {
  // The export reads from the observers, so the ledger goes on while it or its nodes are down.
  const network = await startTestNetwork(context, {
    validators: 1,
    observers: [1, 1],
    senders: 20,
    params: { heartbeatMs: 3_600_000 },
  });
  const [validator, ...observers] = network.nodes;
  const begin = () =>
    startExporter(['export', ...target.args, '--rpc', observers.map(({ url }) => url).join()], target.env);
  let exporter = begin();
  const load = startLoad({ ...network, nodes: [validator!] }, target.everyMs);

  /** Lets it export more, and returns at a random moment of its work. */
  async function advance(): Promise<void> {
    await exporter.reach((await finalHeight(validator!)) + 3);
    await sleep(Math.random() * 300);
  }

  for (let round = 0; round < ROUNDS; round++) {
    for (let kills = 0; kills < 3; kills++) {
      await advance();
      await exporter.kill();
      exporter = begin();
    }
    await advance();
    await target.crash();
    for (const node of observers) {
      await advance();
      await kill(node);
      await advance();
      await start(node);
    }
    await Promise.all(observers.map(kill));
    await Promise.all(observers.map(node => start(node)));
  }

  const sent = await load.finish();
  const height = await waitForSameHead(network.nodes);
  await exporter.reach(height);
  const events = await ledgerEvents(validator!.rpc);
  expect(events.map(({ subject }) => subject).sort()).toEqual(sent.map(({ transaction }) => transaction.id).sort());
  await context.annotate(`${events.length} events in ${height} blocks`);
  return events;
}

it('Kafka has every event once and in order after the exporter, the broker and the nodes were killed', async context => {
  const home = temporaryDirectory();
  const authority = createCertificate(home, 'authority');
  const listeners = { SECURE: { protocol: 'SASL_SSL' } };
  const kafka = await startKafka(home, { listeners, settings: secureSettings(home, authority, 'secure') });
  context.onTestFinished(() => kafka.kill());
  const access = ['--broker-ca', authority.cert, '--sasl', 'plain', '--user', 'exporter'];
  const events = await campaign(context, {
    args: ['kafka', '--brokers', kafka.addressOf('SECURE'), '--topic', 'ledger', ...access],
    // The package has no native CRC-32C, unlike a checkout.
    env: { QUORATE_KAFKA_PASSWORD: PASSWORD, NAPI_RS_NATIVE_LIBRARY_PATH: 'absent' },
    everyMs: 10,
    async crash() {
      await kafka.kill();
      await kafka.start();
    },
  });
  expect(await committedEvents(kafka, 'ledger')).toEqual(events);
});

it('a webhook has every event in order after the exporter, its receiver and the nodes were killed', async context => {
  const receiver = await startReceiver();
  const events = await campaign(context, {
    args: ['webhook', '--url', receiver.url, '--state', join(temporaryDirectory(), 'state')],
    env: { QUORATE_WEBHOOK_SECRET: receiver.secret },
    everyMs: 25,
    // It goes down after it has stored an event, and before it has answered. Then it drops what comes.
    async crash() {
      const { promise: hasCrashed, resolve } = Promise.withResolvers<void>();
      receiver.refuse = (response, event) => {
        receiver.events.push(event);
        receiver.refuse = response => response.destroy();
        resolve();
        return response.destroy();
      };
      await hasCrashed;
      await sleep(1_000);
      receiver.refuse = () => null;
    },
  });
  // A map keeps the order of first arrivals.
  expect([...new Map(receiver.events.map(event => [event.id, event])).values()]).toEqual(events);
  expect(receiver.events.length).toBeGreaterThanOrEqual(events.length + ROUNDS);
  await context.annotate(`${receiver.events.length - events.length} were repeated`);
});
