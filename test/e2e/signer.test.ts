/** A validator whose key is with a signer: the signer fails, and a copy of the node's home uses the same signer. */
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { choosePorts } from '../../cli/network/ports.ts';
import { stopNode } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment } from './load.ts';
import {
  createTestNetwork,
  expectNoEvidence,
  finalHeight,
  isVoting,
  kill,
  start,
  startAll,
  type TestNetwork,
  type TestNode,
  waitForSameHead,
} from './network.ts';
import { separateKey, startSigner } from './signer.ts';

/** Copies the home of a stopped node, for a second node with addresses of its own. */
async function copyHome({ directory }: TestNetwork, { home }: TestNode): Promise<TestNode> {
  const copy = join(directory, 'node4');
  cpSync(home, copy, { recursive: true });
  const [ports] = await choosePorts(0, 1);
  const addresses = [ports!.peer, ports!.rpc, ports!.metrics].map(port => `listen = "127.0.0.1:${port}"`);
  const config = join(copy, 'config.toml');
  writeFileSync(
    config,
    readFileSync(config, 'utf8').replace(/^listen = .*$/gm, () => addresses.shift()!),
  );
  const url = `http://127.0.0.1:${ports!.rpc}`;
  return { name: 'node4', home: copy, url, rpc: rpcClient({ urls: [url], retryTimeoutMs: 0 }), validatorKey: '' };
}

const reasonsOf = async ({ url }: TestNode): Promise<string> => (await readiness(url))?.reasons.join() ?? 'no answer';

it('a validator votes only with its signer, and two nodes with one signer never contradict each other', async context => {
  const network = await createTestNetwork(context, { senders: 2 });
  const [signed, ...others] = network.nodes as [TestNode, TestNode, TestNode, TestNode];
  const rpc = rpcClient({ urls: others.map(each => each.url) });
  const pay = () => makePayment(network, rpc);
  const home = separateKey(network, signed);
  let signer = startSigner(home);
  await startAll(network);
  await pay();

  // Without the signer the others go on, and the node says why it does not vote.
  signer.kill('SIGKILL');
  await once(signer, 'exit');
  await pay();
  await eventually('the node misses its signer', async () =>
    (await reasonsOf(signed)).includes('signer does not sign'),
  );
  expect(await isVoting(signed)).toBe(false);
  signer = startSigner(home);
  await eventually('the node is ready again', async () => (await reasonsOf(signed)) === '');
  // Now every block needs its vote.
  await kill(others[2]!);
  await pay();
  await start(others[2]!);

  // A copy of the home, which soon has an old record of votes, gets no signature while the node runs.
  expect(await stopNode(signed.home)).toBe('stopped');
  const copy = await copyHome(network, signed);
  await start(signed);
  for (let i = 0; i < 5; i++) await pay();
  await start(copy, 'live');
  await eventually('the copy is refused', async () => (await reasonsOf(copy)).includes('another node is connected'));

  // It may take the place of the node. If it finds votes that it has forgotten, in a block or because the signer
  // refuses one, it first discards its record and leaves some heights to the others.
  await kill(signed);
  await eventually('the copy votes', async () => {
    await pay();
    const height = await finalHeight(others[0]!);
    return (await finalHeight(copy).catch(() => 0)) >= height && (await reasonsOf(copy)) === '';
  });
  await kill(others[2]!);
  await pay();
  await start(others[2]!);
  await waitForSameHead([...others, copy]);
  await expectNoEvidence([...others, copy]);
});
