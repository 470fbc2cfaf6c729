import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { runClients } from '../../bench/clients.ts';
import { pack } from '../../bench/packed-transactions.ts';
import { holdTimeouts, stopClock } from '../../support/timers.ts';
import { waitUntil } from '../../support/wait-until.ts';

/** Has one client submit two transactions to a node that gives the `answers`, and reports success from then on. */
async function submitTwo(...answers: object[]) {
  const received: string[] = [];
  const server = createServer(async (request, response) => {
    const { params } = (await json(request)) as { params: { tx: string } };
    received.push(params.tx);
    response.end(JSON.stringify(answers.shift() ?? { result: { succeeded: true } }));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const transactions = pack(2, i => Uint8Array.of(i));
  return { received, ...(await runClients([{ url }], transactions, 1)) };
}

it('a client sends the same again to a busy node, and counts the pause', async () => {
  const clock = stopClock();
  const pauses = holdTimeouts(ms => ms === 123);
  const running = submitTwo({ error: { data: { code: 'BUSY', retryAfterMs: 123 } } });
  await waitUntil(() => pauses.delays().length > 0);
  clock.advance(123);
  pauses.fire();
  expect(await running).toMatchObject({ received: ['AA==', 'AA==', 'AQ=='], busyAnswers: 1, maxMs: 123 });
});

it.each([{ result: { succeeded: false } }, { error: { data: { code: 'EXPIRED' } } }])('%j ends the run', answer =>
  expect(submitTwo(answer)).rejects.toThrow('a transaction has failed'),
);
