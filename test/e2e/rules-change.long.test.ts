import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { logPath, runningPid } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { signedWithTorsion } from '../support/torsion.ts';
import { createVoters } from '../support/voters.ts';
import { eventually } from '../support/wait-until.ts';
import { expectVerified } from './kill.ts';
import { expectApplied, signTransfer, startLoad } from './load.ts';
import { callNode, expectNoEvidence, startTestNetwork, stopAll } from './network.ts';

it('a network adopts version 7 under load, and a node that is behind blames no peer for the new signatures', async context => {
  const voters = createVoters(3);
  const all = await startTestNetwork(context, {
    senders: 51,
    rulesVersion: 6,
    moreAccounts: voters.moreAccounts,
  });
  const [twister, ...senders] = all.senders;
  const network = { ...all, senders };
  const [first, behind] = [all.nodes[0]!, all.nodes[3]!];
  const twisted = () => signedWithTorsion(signTransfer(all, twister!, twister!, 1n), twister!.key);
  const load = startLoad({ ...network, nodes: all.nodes.slice(0, 3) }, 5);
  await eventually('transfers are final', () => load.acknowledged > 200);
  expect(await submitUntilFinal(first.rpc, twisted())).toMatchObject({ error: { code: 'BAD_SIGNATURE' } });

  process.kill(runningPid(behind.home)!, 'SIGSTOP');
  await voters.decide(first.rpc, operationOf(propose, { change: { type: 'rules', version: 7 } }));
  const otherIds: string[] = [...voters.sent];
  expect((await callNode(first, 'chain_getStatus', {})).rulesVersion).toBe(7);
  // Its peers go on sending such transactions while it works through the blocks of version 6.
  for (let round = 0; round < 20; round++) {
    if (round === 5) process.kill(runningPid(behind.home)!, 'SIGCONT');
    const sent = await Promise.all(all.nodes.slice(0, 3).map(({ rpc }) => submitUntilFinal(rpc, twisted())));
    otherIds.push(...sent.map(each => unwrap(each).transaction));
  }

  const chain = await expectApplied(network, await load.finish(), otherIds);
  await expectNoEvidence(all.nodes);
  for (const { home } of all.nodes) expect(readFileSync(logPath(home), 'utf8')).not.toMatch(/peer cut|a peer failed/);
  await stopAll(all);
  await expectVerified(behind.home, chain);
});
