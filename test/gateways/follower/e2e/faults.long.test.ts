import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, type TestContext } from 'vitest';
import { createCertificate } from '../../../support/certificates.ts';
import { startKafka } from '../../../support/kafka.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { PASSWORD, secureSettings } from '../../kafka/e2e/security.ts';
import { committedEvents } from '../../kafka/e2e/topics.ts';
import { startReceiver } from '../../webhook/e2e/receiver.ts';
import { campaign, type Plan, ROUNDS } from './campaign.ts';
import { ledgerEvents } from './ledger-events.ts';

/** Returns all events of the ledger. */
async function eventsAfter(context: TestContext, plan: Plan) {
  const { rpc, height, sentIds } = await campaign(context, plan);
  const events = await ledgerEvents(rpc);
  expect(events.map(({ subject }) => subject).sort()).toEqual(sentIds);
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
  const events = await eventsAfter(context, {
    commands: () => [['kafka', '--brokers', kafka.addressOf('SECURE'), '--topic', 'ledger', ...access]],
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
  const events = await eventsAfter(context, {
    commands: () => [['webhook', '--url', receiver.url, '--state', join(temporaryDirectory(), 'state')]],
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
