import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runCli, spawnCli } from '../unit/cli/run.ts';
import { expectRefusal, runCommand, startUserNetwork } from './command-line.ts';

const DEPTH = 5;
const PARAMS = [`finalityDepth=${DEPTH}`, 'hardnessStartBits=8', 'hardnessMinBits=4', 'viewTimeoutMs=800'];

interface TransactionStatus {
  readonly status: string;
  readonly depth: number | null;
  readonly finalityDepth: number;
}

it('under proof of work, a payment is included, then final after some blocks, and its proof states the depth', async ({
  onTestFinished,
}) => {
  const network = await startUserNetwork(1, ['pow', ...PARAMS]);
  onTestFinished(network.close);
  const { scratch, directory, genesis, passphraseFile, urls } = network;
  const at = ['--rpc', urls[0]!, '--home', directory];
  const payment = join(scratch, 'payment.json');
  const pay = ['wallet', 'send', 'treasury', '--to', 'org0', '--amount', '1.50', '--token', 'QRT'];
  const offline = ['--passphrase-file', passphraseFile, '--offline', payment, ...at, '--json'];
  const { id } = (await runCommand([...pay, ...offline])).json<{ id: string }>();

  const sending = runCommand(['tx', 'submit', payment, ...at], spawnCli);
  const outputs: string[] = [];
  for (let found: TransactionStatus | null = null; found?.status !== 'final';) {
    const result = await runCli(['tx', 'get', id, '--json', ...at]);
    found = result.code === 0 ? result.json<TransactionStatus>() : null;
    if (found?.status !== 'included') continue;
    expect(found.finalityDepth).toBe(DEPTH);
    expect(found.depth).toBeLessThan(DEPTH);
    outputs.push((await runCommand(['tx', 'get', id, ...at])).stdout);
  }
  expect(outputs.join('\n')).toMatch(/^status {2,}included, [0-4] of 5 deep$/m);

  const sent = await sending;
  const depths = [...sent.stderr.matchAll(/^included, (\d) of 5 deep, height \d+$/gm)].map(match => Number(match[1]));
  expect(depths.length, sent.stderr).toBeGreaterThan(0);
  expect(depths).toEqual(depths.toSorted((a, b) => a - b));
  expect(depths.every(depth => depth < DEPTH)).toBe(true);
  expect(sent.stdout).toMatch(/^final {2}height \d+, index 0, 5 blocks deep$/m);
  const again = await runCommand(['tx', 'submit', payment, '--json', ...at]);
  expect(again.json()).toMatchObject({ id, status: 'final', finalityDepth: DEPTH });

  const file = join(scratch, 'payment.proof');
  (await runCommand(['tx', 'proof', id, '--out', file, ...at, '--json'])).json();
  const verify = ['verify', file, '--genesis', genesis];
  const verified = (await runCommand([...verify, '--json'])).json<{ depth: number; work: string; height: number }>();
  expect(verified).toMatchObject({
    valid: true,
    engine: 'pow',
    finality: 'probabilistic',
    faultModel: 'none',
    transaction: { id, succeeded: true },
  });
  expect(verified.depth).toBeGreaterThanOrEqual(DEPTH);
  // With a minimum hardness of 4 bits, a block takes at least 2^4 hashes on average.
  expect(BigInt(verified.work)).toBeGreaterThanOrEqual(16n * BigInt(verified.height + verified.depth));
  const output = (await runCommand(verify)).stdout;
  expect(output).toContain(`included, ${verified.depth} blocks deep`);
  expect(output).not.toMatch(/\bfinal\b/);
  expect((await runCommand([...verify, '--depth', String(verified.depth)])).code).toBe(0);
  expect(await expectRefusal([...verify, '--depth', String(verified.depth + 1)])).toBe('PROOF_TOO_SHALLOW');
  expect(await expectRefusal([...verify, '--depth', 'deep'], 2)).toBe('USAGE');
  expect(readFileSync(file).length).toBeGreaterThan(1_000);
});
