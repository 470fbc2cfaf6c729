/** The EventSource of undici, which follows the HTML standard, gets every event once through all that may pass. */
import { Agent, EventSource } from 'undici';
import { expect, it, onTestFinished } from 'vitest';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { runCommand, startUserNetwork } from '../../../e2e/command-line.ts';
import { eventually } from '../../../support/wait-until.ts';
import { createAuthHome, startGateway, tokenFor } from './gateway.ts';

it('goes on after too many streams, a restart of the gateway, and an outage of the node', async () => {
  const network = await startUserNetwork(1);
  onTestFinished(() => network.close());
  const { directory: home, passphraseFile, urls, scratch, homes } = network;
  const plan = { home, wallet: 'org0', passphraseFile, urls, authHome: createAuthHome(scratch) };
  let gateway = await startGateway(plan);
  onTestFinished(async () => void (await gateway.kill()));
  const url = `${gateway.url}/v1/events?module=kv`;
  const authorization = `Bearer ${await tokenFor(plan.authHome, 'read')}`;
  const signing = [
    '--wallet',
    'org0',
    '--home',
    home,
    '--rpc',
    urls[0]!,
    '--passphrase-file',
    passphraseFile,
    '--json',
  ];
  const put = async (key: string) => (await runCommand(['kv', 'put', key, '1', ...signing])).json();

  const others = await Promise.all(Array.from({ length: 100 }, () => fetch(url, { headers: { authorization } })));
  expect((await fetch(url, { headers: { authorization } })).status).toBe(429);
  const dispatcher = new Agent().compose(
    dispatch => (options, handler) => dispatch({ ...options, headers: { ...options.headers, authorization } }, handler),
  );
  const source = new EventSource(`${url}&from=1`, { node: { dispatcher, reconnectionTime: 200 } });
  onTestFinished(() => source.close());
  const keys: string[] = [];
  const problems: string[] = [];
  source.onmessage = ({ data }) => keys.push(JSON.parse(data).data.attributes.key);
  source.addEventListener('problem', event => problems.push(JSON.parse((event as MessageEvent).data).code));
  await eventually('it is told of the overload', () => problems.includes('TOO_MANY_SUBSCRIPTIONS'));
  await Promise.all(others.map(({ body }) => body!.cancel()));
  await put('org0/first');
  await eventually('the first event has arrived', () => keys.length > 0);

  await gateway.kill('SIGTERM');
  await put('org0/second');
  await stopNode(homes[0]!);
  gateway = await startGateway(plan, '--port', new URL(url).port);
  await eventually('it is told of the outage', () => problems.includes('UNREACHABLE'));
  await networkUp(home);
  await put('org0/third');
  await eventually('the last event has arrived', () => keys.includes('org0/third'));
  expect(keys).toEqual(['org0/first', 'org0/second', 'org0/third']);

  // What cannot pass keeps its status, so that an EventSource gives up.
  const headers = { authorization, accept: 'text/event-stream', 'last-event-id': `1:0:${'0'.repeat(64)}` };
  expect((await fetch(url, { headers })).status).toBe(409);
});
