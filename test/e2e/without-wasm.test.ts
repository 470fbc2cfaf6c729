/** A node with `crypto.wasm = false` beside one with the default. Each block needs the votes of both. */

import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { submitMany } from '../../client/transactions/submit-many.ts';
import { eventually } from '../support/wait-until.ts';
import { expectApplied, signTransfer, startLoad } from './load.ts';
import { createTestNetwork, startAll, type TestNode } from './network.ts';

/** Preloaded into each thread of a node: notes each instance of our two modules, by a function that it exports. */
const OBSERVER = `
  const { appendFileSync } = require('node:fs');
  const { getEnvironmentData, isMainThread, setEnvironmentData } = require('node:worker_threads');
  if (isMainThread) setEnvironmentData('home', process.argv[process.argv.indexOf('--home') + 1]);
  WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
    construct(Instance, args) {
      const instance = new Instance(...args);
      const thread = isMainThread ? 'main' : 'worker';
      for (const name of ['compress', 'multiply'].filter(name => name in instance.exports))
        appendFileSync(getEnvironmentData('home') + '/instances', thread + ' ' + name + '\\n');
      return instance;
    },
  });`;

function instancesOf({ home }: TestNode): string[] {
  const path = join(home, 'instances');
  return existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
}

it('instantiates none of our WebAssembly in any thread, and gives the same verdicts and hashes', async context => {
  vi.stubEnv('QUORATE_VERIFICATION_WORKERS', '1');
  context.onTestFinished(() => void vi.unstubAllEnvs());
  const network = await createTestNetwork(context, { validators: 2, senders: 2 });
  const [usual, plain] = network.nodes as [TestNode, TestNode];
  appendFileSync(join(plain.home, 'config.toml'), '\n[crypto]\nwasm = false\n');
  const observer = join(network.directory, 'observer.cjs');
  writeFileSync(observer, OBSERVER);
  vi.stubEnv('NODE_OPTIONS', `${process.env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(observer)}`);
  await startAll(network);

  const load = startLoad(network, 10);
  await eventually('many transfers are final', () => load.acknowledged >= 200);
  const sent = await load.finish();
  const [from, to] = network.senders;
  const forged = { ...signTransfer(network, from!, to!, 1n), signatures: sent[0]!.transaction.signatures };
  for (const { rpc } of network.nodes)
    expect(await submitUntilFinal(rpc, forged)).toMatchObject({ ok: false, error: { code: 'BAD_SIGNATURE' } });

  await expectApplied(network, sent);
  const batch = Array.from({ length: 50 }, () => signTransfer(network, from!, to!, 1n));
  expect(await submitMany([usual.rpc], batch)).toMatchObject({ succeeded: batch.length });
  expect(instancesOf(usual)).toEqual(expect.arrayContaining(['main compress', 'worker multiply']));
  expect(instancesOf(plain)).toEqual([]);
});
