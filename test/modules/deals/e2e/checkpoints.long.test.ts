/** Deals with a network of real nodes whose validators have changed so often that its proofs fit into no operation. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { NODE_MODULES } from '../../../../app/node.ts';
import { readGenesis } from '../../../../cli/ledger/chain-info.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import { submitUntilFinal } from '../../../../client/transactions/submit.ts';
import { operationOf, signOperations } from '../../../../client/transactions/transaction.ts';
import { publicKeyOf } from '../../../../ledger/crypto/native.ts';
import { proposeUnchecked } from '../../../../ledger/system/validators/propose-unchecked.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { stateProof } from '../../../../modules/deals/client/terms.ts';
import { REMOTE_PROOF_BYTES_MAX } from '../../../../modules/deals/rules/remote-ledgers.ts';
import { startNode } from '../../../../node/node.ts';
import { createKey, loadKey } from '../../../../server/key-file.ts';
import { runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { eventually } from '../../../support/wait-until.ts';

const CHECKPOINT_STEP = 'records how the validators of the other ledger have changed';

let changing: UserNetwork;
let steady: UserNetwork;

beforeAll(async () => {
  changing = await startUserNetwork(1);
  steady = await startUserNetwork(1, ['raft']);
  await run(changing, 'deal', 'trust', steady.genesis, '--wallet', 'org0');
  await run(steady, 'deal', 'trust', changing.genesis, '--wallet', 'org0');
  for (const name of ['org0', 'treasury']) {
    const shown = await runCommand(['wallet', 'show', name, ...at(changing), '--json']);
    const key = ['--key', shown.json<{ publicKey: string }>().publicKey];
    await run(steady, 'members', 'add-account', 'org0', ...key, '--roles', 'submit', '--wallet', 'org0');
    const to = ['--to', changing.addresses[name]!, '--amount', '100', '--token', 'QRT'];
    await run(steady, 'wallet', 'send', 'treasury', ...to);
  }
  await run(changing, 'wallet', 'send', 'treasury', '--to', 'org0', '--amount', '100', '--token', 'QRT');
  await lengthenProofs(changing);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await changing?.close();
  await steady?.close();
});

const at = ({ urls, directory }: UserNetwork) => ['--rpc', urls.join(','), '--home', directory];
const signing = () => ['--passphrase-file', changing.passphraseFile];
const run = async (network: UserNetwork, ...args: string[]) =>
  (await runCommand([...args, ...signing(), ...at(network), '--json'])).json<{ id: string }>();

/**
 * Replaces the key of the only validator, as proofs would skip mere changes of power. Its node needs a restart for each
 * key, so it runs in this process meanwhile, which is faster.
 */
async function lengthenProofs(network: UserNetwork): Promise<void> {
  const home = network.homes[0]!;
  const keyFile = join(home, 'keys', 'validator.key');
  // Once its key is replaced, the node cannot know that it is current.
  const rpc = rpcClient({ urls: network.urls, consistency: 'local' });
  const wallet = await openWallet(network.directory, 'org0', network);
  await stopNode(home);
  vi.stubEnv('QUORATE_LOG_LEVEL', 'error');
  vi.stubEnv('QUORATE_VERIFICATION_WORKERS', '0');
  for (let bytes = 0; bytes <= 1.05 * REMOTE_PROOF_BYTES_MAX;) {
    const node = await startNode({ modules: NODE_MODULES, home });
    try {
      const key = publicKeyOf(loadKey(keyFile));
      rmSync(keyFile);
      const change = { type: 'replace', key, newKey: publicKeyOf(createKey(keyFile)) } as const;
      const operation = operationOf(proposeUnchecked, { change });
      const signed = signOperations(unwrap(await rpc.call('chain_getStatus', {})), wallet, [operation]);
      expect(unwrap(await submitUntilFinal(rpc, signed))).toMatchObject({ succeeded: true });
      const awaited = async () => unwrap(await rpc.call('validator_listAwaited', {})).items;
      await eventually('the key is replaced', async () => (await awaited()).length === 0);
      bytes = unwrap(await stateProof(rpc, 'any')).length;
    } finally {
      await node.stop();
    }
  }
  await networkUp(network.directory);
}

/** Has org0 offer a deal to treasury. Returns a function with which treasury runs a command for that deal. */
async function offer(decider: UserNetwork, other: UserNetwork) {
  const ledgers = [...at({ ...changing, urls: decider.urls }), '--other', other.urls.join(','), ...signing()];
  const terms = ['treasury', '--give', '10 QRT', '--for', '2.5 QRT', '--wallet', 'org0'];
  const { id } = (await runCommand(['deal', 'offer', ...terms, ...ledgers, '--json'])).json<{ id: string }>();
  const on = ({ genesis }: UserNetwork): string => `on ${readGenesis(genesis).chainId}`;
  const agreed = ['--give', `2.5 QRT ${on(other)}`, '--for', `10 QRT ${on(decider)}`];
  return (command: string, ...args: string[]) =>
    runCommand([
      'deal',
      command,
      id,
      '--wallet',
      'treasury',
      ...ledgers,
      ...(command === 'accept' ? agreed : []),
      ...args,
    ]);
}

it('deals in both directions record the checkpoints that are missing, also by file', async () => {
  const byFile = await offer(changing, steady);
  async function submitFile(name: string): Promise<string> {
    const file = join(changing.scratch, name);
    const { stderr, code } = await byFile('accept', '--offline', file);
    (await runCommand(['tx', 'submit', file, ...at(steady), '--json'])).json();
    return `${code} ${stderr}`;
  }
  expect(await submitFile('checkpoint.json')).toMatch(/^1 .*CHECKPOINT_NEEDED/s);

  const reverse = await offer(steady, changing);
  const accepted = await reverse('accept');
  expect(accepted.stderr).toContain(CHECKPOINT_STEP);
  expect(accepted.stdout).toContain('made: all is paid');

  expect(await submitFile('payment.json')).toMatch(/^0 .*then anybody can run/s);
  const settled = await byFile('settle');
  expect(settled.stderr).not.toContain(CHECKPOINT_STEP);
  expect(settled.stdout).toContain('made: all is paid');
});
