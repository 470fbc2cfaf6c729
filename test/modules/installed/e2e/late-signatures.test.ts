import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stopNode } from '../../../../cli/network/process.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { isHealthy, start, startFromSnapshot, startTestNetwork } from '../../../e2e/network.ts';
import { createVoters } from '../../../support/voters.ts';
import { eventually } from '../../../support/wait-until.ts';
import { adding, install, packSource, proposing } from './operating.ts';

test('a late signature does not run a request of version 7 again, also after a restart and the vote', async context => {
  const voters = createVoters(2);
  const plan = { senders: 1, validators: 2, observers: [2], rulesVersion: 7, moreAccounts: voters.moreAccounts };
  const { nodes } = await startTestNetwork(context, plan);
  const [node, , observer] = nodes;
  const bundle = packSource(`
import { done, ledgerModule, operation, struct, uint } from 'quorate/module';
const signers = () => ({ members: ['org0', 'org1'], needed: 1 });
const add = operation({ kind: 'tally.add', schema: struct({ count: uint() }), signers, apply: () => done });
export default ledgerModule({ name: 'tally', operations: [add] });
`);
  await install(bundle, ...nodes);
  await voters.decide(node.rpc, proposing(bundle));
  async function sign(member: number, count: number, { rpc } = node): Promise<string> {
    const sent = await sendTransaction(rpc, voters.wallets[member], [adding(count)]);
    return sent.ok ? `missing ${sent.value.events[0].attributes.missing}` : sent.error.code;
  }

  expect([await sign(0, 1), await sign(1, 1), await sign(1, 2)]).toEqual(['missing 0', 'ALREADY_RUN', 'missing 0']);
  await voters.decide(node.rpc, operationOf(propose, { change: { type: 'rules', version: 8 } }));
  await stopNode(observer.home);
  rmSync(join(observer.home, 'data'), { recursive: true });
  appendFileSync(join(observer.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 4\n');
  await startFromSnapshot(observer);
  await eventually('the observer is ready', () => isHealthy(observer.url, 'ready'));
  // It lacks those blocks, and asks its peers.
  expect([await sign(1, 1, observer), await sign(1, 4, observer)]).toEqual(['ALREADY_RUN', 'missing 0']);
  await stopNode(node.home);
  await start(node);
  expect([await sign(1, 1), await sign(0, 2), await sign(1, 3)]).toEqual(['ALREADY_RUN', 'ALREADY_RUN', 'missing 0']);
  // Who has signed it can ask for it again, and from then on the ledger has the record.
  expect([await sign(0, 1), await sign(1, 1)]).toEqual(['missing 0', 'missing ']);
  await Promise.all(nodes.slice(0, 2).map(({ home }) => stopNode(home)));
  expect(await sign(1, 5, observer)).toBe('BLOCKS_NEEDED');
});
