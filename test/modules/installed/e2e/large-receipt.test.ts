/** Version 7 of the rules records receipts that are larger than any other answer of a node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { installedPayload } from '../../../../ledger/module/installed.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { proposeModule } from '../../../../ledger/system/validators/propose-module.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { packFolder } from '../../../../modules/installed/bundle/pack.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { startTestNetwork } from '../../../e2e/network.ts';
import { newSqlite } from '../../../gateways/sql/e2e/databases.ts';
import { sized } from '../../../support/long.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { createVoters } from '../../../support/voters.ts';
import { install } from './operating.ts';

/** The long run has the most that the rules allow. JSON takes six bytes for each character of these. */
const EVENTS = sized(180, 2_000);

const SOURCE = `
import { done, ledgerModule, operation, struct, uint } from 'quorate/module';
const NAMES = [...'abcdefghijklmnop'].map(letter => letter.repeat(64));
const attributes = value => Object.fromEntries(NAMES.map(name => [name, value]));
const notify = operation({ kind: 'post.notify', schema: struct({ count: uint() }), apply({ emit }, { count }) {
  const notice = attributes('\\u0001'.repeat(1024));
  for (let i = 0; i < count; i++) emit('post.notified', notice);
  return done;
} });
export default ledgerModule({ name: 'post', operations: [notify], events: { 'post.notified': attributes('text') } });
`;

test('every reader gets past a receipt of version 7 that is larger than a response', async context => {
  const voters = createVoters(1);
  const plan = { senders: 2, validators: 1, rulesVersion: 7, moreAccounts: voters.moreAccounts };
  const network = await startTestNetwork(context, plan);
  const [node] = network.nodes;
  const [sender, payee] = network.senders;
  const scratch = temporaryDirectory();
  const quorate = async (...args) => (await runCommand([...args, '--home', network.directory, '--json'])).json();
  writeFileSync(join(scratch, 'module.ts'), SOURCE);
  const { bundle, hash } = packFolder(scratch);
  const file = join(scratch, 'post.js');
  writeFileSync(file, bundle);
  await install({ file, hash }, node);
  await voters.decide(node.rpc, operationOf(proposeModule, { name: 'post', hash, from: 0 }));

  // Sent together, they share a request, whose response cannot hold the large receipt.
  const [large, small] = (
    await Promise.all(
      [EVENTS, 1].map(count =>
        sendTransaction(node.rpc, sender, [{ kind: 'post.notify', payload: encode(installedPayload, { count }) }]),
      ),
    )
  ).map(unwrap);
  expect([large.events.length, small.events.length]).toEqual([EVENTS, 1]);
  const payment = operationOf(transfer, { token: 'QRT', to: payee.address, amount: 1n });
  const later = unwrap(await sendTransaction(node.rpc, sender, [payment]));

  const known = await node.rpc.callMany('tx_get', [{ id: large.transaction }, { id: small.transaction }]);
  expect(known.map(each => unwrap(each).receipt.events.length)).toEqual([EVENTS, 1]);

  const rpc = ['--rpc', node.url];
  const db = newSqlite();
  await quorate('export', 'sql', '--to', db.to, ...rpc);
  expect(await db.query("select count(*) as n from events where kind = 'post.notified'")).toEqual([{ n: EVENTS + 1 }]);
  expect(JSON.stringify(await quorate('wallet', 'statement', sender.address, ...rpc))).toContain(later.transaction);

  const proof = join(scratch, 'large.proof');
  await quorate('tx', 'proof', large.transaction, '--out', proof, ...rpc);
  const verified = await runCommand(['verify', proof, '--genesis', join(network.directory, 'genesis.json')]);
  expect(verified).toMatchObject({ code: 0, stderr: '' });
  expect((await fetch(`${node.url}/tx/${large.transaction}`)).status).toBe(200);
});
