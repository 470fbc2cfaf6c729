/** Votes that no command has checked, on networks whose validators are not all ready. */
import { expect, test } from 'vitest';
import { stopNode } from '../../../../cli/network/process.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { parsePublicKey } from '../../../../ledger/crypto/keys.ts';
import { READINESS_DECLARED } from '../../../../ledger/rules-version.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { callNode, start, startTestNetwork, type TestNode } from '../../../e2e/network.ts';
import { createVoters } from '../../../support/voters.ts';
import { eventually } from '../../../support/wait-until.ts';
import { adding, install, pack, packSource, proposing } from '../../installed/e2e/operating.ts';

const removing = ({ validatorKey }: TestNode) =>
  operationOf(propose, { change: { type: 'remove', key: parsePublicKey(validatorKey)! } });

const runningAt = async (node: TestNode) => (await callNode(node, 'module_get', { name: 'tally' })).active?.hash;

/** It reads every total below 1,000. */
const narrowed = () =>
  packSource(`
import { done, entry, ledgerModule, migration, operation, struct, uint } from 'quorate/module';
const total = entry(uint(999), () => 'tally/total');
const add = operation({ kind: 'tally.add', schema: struct({ count: uint() }), apply: () => done });
const migrations = [migration(uint(), sum => sum)];
export default ledgerModule({ name: 'tally', operations: [add], state: { 'tally/total': { entry: total, migrations } } });
`);

test('a change that has passed waits for the validators, which say why, and is made when they are ready', async context => {
  const voters = createVoters(3);
  const plan = { senders: 4, validators: 3, engine: 'raft', moreAccounts: voters.moreAccounts };
  const { nodes, senders } = await startTestNetwork(context, plan);
  const [node, second, third] = nodes as [TestNode, TestNode, TestNode];
  const [first, unsafe, next] = [pack(1), narrowed(), pack(2)];
  const add = async (count: number, sender = 0) =>
    expect(unwrap(await sendTransaction(node.rpc, senders[sender]!, [adding(count)]))).toMatchObject({
      succeeded: true,
    });
  const shows = (text: string) =>
    eventually(text, async () =>
      (await runCommand(['validators', 'proposals', '--rpc', node.url])).stdout.includes(text),
    );

  await install(first, node);
  await voters.pass(node.rpc, proposing(first));
  await shows('to be ready, and 1 have declared');
  await shows('node1 of org1 has not installed the bundle of tally');
  for (const bundle of [first, unsafe, next]) await install(bundle, ...nodes);
  await eventually('the module runs', async () => (await runningAt(node)) === first.hash);

  // The value that it cannot read is stored after the vote.
  const from = (await callNode(node, 'chain_getStatus', {})).finalHeight + 12;
  await voters.pass(node.rpc, proposing(unsafe, from));
  await add(1_000);
  while ((await callNode(node, 'chain_getStatus', {})).finalHeight <= from) await add(1);
  await shows('node0 of org0 has found that migration 1 fails on the value of tally/total');
  expect(await runningAt(node)).toBe(first.hash);

  // An upgrade comes into force although the module writes in every block.
  const writers = senders.map(async (_, i) => {
    while ((await runningAt(node)) !== next.hash) await add(1, i);
  });
  await Promise.all([voters.pass(node.rpc, proposing(next)), ...writers]);

  await stopNode(third.home);
  await voters.pass(node.rpc, removing(second));
  await shows('node2 of org2 is not connected');
  await add(1);
  await start(third);
  await eventually('it is removed', async () => (await callNode(node, 'validator_list', {})).items.length === 2);
  await add(1);
});

test('under earlier rules, a node admits no vote that the validators are not ready for', async context => {
  const voters = createVoters(2);
  const plan = { senders: 1, validators: 2, rulesVersion: READINESS_DECLARED - 1, moreAccounts: voters.moreAccounts };
  const { nodes, senders } = await startTestNetwork(context, plan);
  const [node, other] = nodes as [TestNode, TestNode];
  const [first, unsafe] = [pack(1), narrowed()];
  const refusal = (code: string) => expect.objectContaining({ code });

  await install(first, node);
  await expect(voters.pass(other.rpc, proposing(first, 1))).rejects.toEqual(refusal('MODULE_NOT_INSTALLED'));
  for (const bundle of [first, unsafe]) await install(bundle, ...nodes);
  await voters.pass(node.rpc, proposing(first));
  unwrap(await sendTransaction(node.rpc, senders[0]!, [adding(1_000)]));
  await expect(voters.pass(node.rpc, proposing(unsafe))).rejects.toEqual(refusal('UPGRADE_UNSAFE'));
  await voters.pass(node.rpc, operationOf(propose, { change: { type: 'rules', version: READINESS_DECLARED } }));
  expect(await callNode(node, 'chain_getStatus', {})).toMatchObject({ rulesVersion: READINESS_DECLARED });
});
