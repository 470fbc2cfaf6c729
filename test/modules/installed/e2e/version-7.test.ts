/** A bundle that release 0.3.0 has packed, in a network that goes from version 7 of the rules to 8. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { proposeModule } from '../../../../ledger/system/validators/propose-module.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { startTestNetwork } from '../../../e2e/network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { createVoters } from '../../../support/voters.ts';
import { json, load, probe } from '../fixtures.ts';
import { findingsOf } from './operating.ts';

function saved(body: string) {
  const { bundle, hash } = load(probe(body));
  const file = join(temporaryDirectory(), 'probe.js');
  writeFileSync(file, bundle);
  return { file, hash };
}

test('operators learn of a check that never fires, and it does after the vote', async context => {
  const voters = createVoters(1);
  const plan = { senders: 1, validators: 1, rulesVersion: 7, moreAccounts: voters.moreAccounts };
  const network = await startTestNetwork(context, plan);
  const node = network.nodes[0]!;
  const send = () => sendTransaction(node.rpc, network.senders[0]!, [json('probe.run')]);
  const { file, hash } = saved("if (utf8('abc').byteLength > 2) return refuse('NO');");
  const problem = 'module.ts:11: a module cannot use `byteLength`';

  expect((await runCommand(['module', 'install', file, '--home', node.home])).stderr).toContain(problem);
  await voters.decide(node.rpc, operationOf(proposeModule, { name: 'probe', hash, from: 0 }));
  expect(await findingsOf(node)).toMatchObject([{ state: 'warning', message: expect.stringContaining(problem) }]);
  expect(await send()).toMatchObject({ ok: true });

  const later = saved('say(context.operationIndex);');
  await runCommand(['module', 'install', later.file, '--home', node.home]);
  const proposing = operationOf(proposeModule, { name: 'probe', hash: later.hash, from: 0 });
  await expect(voters.decide(node.rpc, proposing)).rejects.toMatchObject({ code: 'RULES_TOO_OLD' });

  await voters.decide(node.rpc, operationOf(propose, { change: { type: 'rules', version: 8 } }));
  expect(await send()).toMatchObject({ ok: false, error: { code: 'NO' } });
});
