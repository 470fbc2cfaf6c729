/** Member folders on real nodes, while accounts move and members join and leave. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publicKeyOf, sign } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { consentPayload } from '../../../../ledger/system/members/consent.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { fromUtf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { type Fault, ok, type Result, unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import {
  type CollectionClient,
  collectionClient,
  consent,
  createWithFolders,
} from '../../../../modules/collections/client/index.ts';
import { replicaNodes } from '../../../../modules/collections/client/replica-node.ts';
import { readVersions } from '../../../../modules/collections/client/versions.ts';
import { version } from '../../../../modules/collections/rules/version.ts';
import { start } from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';
import { eventually } from '../../../support/wait-until.ts';
import { filesWith, startCollection } from './network.ts';

const [ORG0, ORG1, ORG2] = ['org0', 'org1', 'org2'] as [MemberId, MemberId, MemberId];
const REFUSED = 'NOT_YOUR_FOLDER';

const codeOf = (result: Result<unknown, Fault>): string => (result.ok ? 'ok' : result.error.code);
const shownBy = async (client: CollectionClient, key: string): Promise<string[]> =>
  unwrap(await client.get(key)).versions.map(({ value, member }) => `${fromUtf8(value)} by ${member}`);

it('only its member changes a folder, under any spelling, and all read it', async context => {
  const { clientOf, nodes, signers } = await startCollection(context, 2, createWithFolders);
  const [owner, other] = [clientOf(0), clientOf(1)];
  unwrap(await owner.put('org0/J\u00fcrg', '1.85'));
  for (const client of [other, clientOf(1, 0)])
    for (const key of ['org0/J\u00fcrg', 'org0/Ju\u0308rg']) {
      const attempts = [
        client.put(key, 'x'),
        client.put(key, 'x', { ttlMs: 1 }),
        client.delete(key),
        client.purge(key),
      ];
      expect((await Promise.all(attempts)).map(codeOf)).toEqual([REFUSED, REFUSED, REFUSED, REFUSED]);
    }
  for (const key of ['\u043erg1/a', 'Org1/a', '/org1/a', 'org10/a', 'org1 /a'])
    expect(codeOf(await other.put(key, 'x')), key).toBe(REFUSED);
  expect(await shownBy(other, 'org0/Ju\u0308rg')).toEqual(['1.85 by org0']);
  for (const client of [owner, other]) unwrap(await client.put('org0', 'shared'));
  expect(await shownBy(owner, 'org0')).toEqual(['shared by org1']);

  // A client does not believe a node that shows a version of another member in a folder.
  const { signed } = unwrap(await other.peek('org0/J\u00fcrg')).versions[0]!;
  const node = unwrap(await replicaNodes('prices', signers[1]!, { urls: [nodes[1]!.url] })(async each => ok(each)));
  const answered = { signed: toBase64(encode(version, signed)), isErased: false, body: null };
  const codes = [ORG0, ORG1].map(member => codeOf(readVersions(node, 'prices', null, [{ ...answered, member }])));
  expect(codes).toEqual(['ok', 'BAD_ANSWER']);

  unwrap(await owner.purge('org0/J\u00fcrg'));
  expect(await shownBy(other, 'org0/J\u00fcrg')).toEqual([]);
});

it('a folder outlasts the move of an account, a lost disk, and its member', async context => {
  const { clientOf, nodes, genesis, send } = await startCollection(context, 3, createWithFolders);
  const key = newKey();
  const holders = { threshold: 1, keys: [publicKeyOf(key)] };
  const account = plannedAddress({ ...holders, roles: ['submit'] });
  await send(0, operationOf(addAccount, { member: ORG0, holders, roles: ['submit'] }));
  const mover = collectionClient('prices', { address: account, key }, { urls: [nodes[0]!.url] });
  unwrap(await mover.put('org0/juice', '1.85'));
  expect([await mover.put('org1/juice', 'x'), await mover.put('org2/juice', 'x')].map(codeOf)).toEqual([
    REFUSED,
    REFUSED,
  ]);

  const until = Date.now() + 3_600_000;
  const signature = sign(key, consentPayload(genesis.chainId, { account, to: ORG1, moves: 0, until }));
  const consents = [{ key: publicKeyOf(key), until, signature }];
  await send(1, operationOf(moveAccount, { account, member: ORG1, roles: ['submit'], consents }));
  expect([await mover.put('org0/juice', 'x'), await mover.purge('org0/juice')].map(codeOf)).toEqual([REFUSED, REFUSED]);
  unwrap(await mover.put('org1/juice', '1.80'));

  // A listing at a quorum of all succeeds only if no replica refuses what another holds.
  async function expectAllAt(member: number): Promise<void> {
    const client = clientOf(member);
    const listing = () => Array.fromAsync(client.keys('', { readQuorum: 'all' })).catch(() => []);
    await eventually('it has all that the others have', async () => (await listing()).length === 2);
    expect(await shownBy(client, 'org0/juice')).toEqual(['1.85 by org0']);
    expect(await shownBy(client, 'org1/juice')).toEqual(['1.80 by org1']);
  }
  await stopNode(nodes[1]!.home);
  rmSync(join(nodes[1]!.home, 'data', 'module-collections'), { recursive: true });
  await start(nodes[1]!);
  await expectAllAt(1);

  await send(0, operationOf(consent, { name: 'prices', member: ORG0, joins: false }));
  await send(1, operationOf(consent, { name: 'prices', member: ORG2, joins: true }));
  await expectAllAt(2);
  unwrap(await clientOf(2).put('org2/juice', '1.75'));

  // The others can purge the folder of a member that is out, and do nothing else there.
  const attempts = [
    clientOf(2).put('org0/juice', 'x'),
    clientOf(2).delete('org0/juice'),
    clientOf(2).purge('org1/juice'),
  ];
  expect((await Promise.all(attempts)).map(codeOf)).toEqual([REFUSED, REFUSED, REFUSED]);
  expect(unwrap(await clientOf(2).purge('org0/juice')).members).toHaveLength(2);
  for (const { home } of nodes.slice(1))
    expect(filesWith(join(home, 'data', 'module-collections'), '1.85')).toEqual([]);

  // The purge stays valid for a replica that gets it after the member's return.
  for (const member of [1, 2]) await send(member, operationOf(consent, { name: 'prices', member: ORG0, joins: true }));
  const history = () => Array.fromAsync(clientOf(0).history('org0/juice', { readQuorum: 'all' })).catch(() => []);
  await eventually('it has all that the others have', async () => (await history()).length > 0);
  expect(await history()).toMatchObject([{ erasesAt: 0, member: 'org2' }]);
  expect(codeOf(await clientOf(2).purge('org0/juice'))).toBe(REFUSED);
});
