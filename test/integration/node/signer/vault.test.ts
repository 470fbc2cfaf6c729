import { once } from 'node:events';
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { publicKeyOf, verify } from '#crypto';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { loadHome } from '../../../../node/home/home.ts';
import { openValidatorKey, saveVaultValidatorKey, validatorKeyPath } from '../../../../node/home/keys.ts';
import { bindingPayload } from '../../../../node/network/hello.ts';
import { leaseFrame } from '../../../../node/signer/lease/wire.ts';
import { loadKey } from '../../../../server/key-file.ts';
import { REFERENCE, SEALED, startFakeVault } from '../../../support/fake-vault.ts';
import { ack, CHAIN, createHome, QUIET, RawNode, start, vote } from '../../../unit/node/signer/fixtures.ts';

const AUTHORISATION = bindingPayload(CHAIN, REFERENCE.publicKey);

async function createVaultHome(engine?: string, isUnused = true): Promise<string> {
  const home = await createHome(engine);
  rmSync(validatorKeyPath(home));
  saveVaultValidatorKey(home, REFERENCE, isUnused);
  return home;
}

async function connect(home: string): Promise<RawNode> {
  const node = new RawNode(home);
  expect(await node.next()).toHaveLength(33);
  return node;
}

it.each([
  ['pbft', (letter: string) => vote('prepare', 7, 0, letter)],
  ['raft', (letter: string) => ack(7, 1, letter)],
])('is bound by a vote of %s whose signature was lost on its way from the vault', async (_, voteFor) => {
  const vault = await startFakeVault();
  // The engine of the genesis is not the one in force.
  const home = await createVaultHome('paxos');
  const first = await start(home, { environment: vault.environment });
  vault.losesSignatures = true;
  const unanswered = await connect(home);
  unanswered.send(voteFor('a'));
  // A refusal would make the node discard its record of votes.
  await once(unanswered.socket, 'close');
  await first.stop();

  vault.losesSignatures = false;
  const second = await start(home, { environment: vault.environment });
  onTestFinished(second.stop);
  const node = await connect(home);
  expect(await node.sign(voteFor('b'))).toContain('that is another block');
  expect(verify(REFERENCE.publicKey, voteFor('a'), (await node.sign(voteFor('a'))) as Uint8Array)).toBe(true);
  expect(vault.signed).not.toContainEqual(voteFor('b'));
});

it('starts while the vault is sealed, tells its node and its log why it does not sign, and goes on', async () => {
  const vault = await startFakeVault();
  const home = await createVaultHome();
  const lines: string[] = [];
  const record = (_: object, message: string): void => void lines.push(message);
  vault.override = SEALED;
  const signer = await start(home, { environment: vault.environment, log: { ...QUIET, warn: record, info: record } });
  onTestFinished(signer.stop);
  const node = await connect(home);
  for (let i = 0; i < 2; i++)
    expect(await node.sign(AUTHORISATION)).toMatch(/^VAULT_SEALED: the vault at .* is sealed$/);
  vault.override = null;
  expect(await node.sign(AUTHORISATION)).toHaveLength(64);
  expect(lines.filter(line => line.includes('vault'))).toEqual([
    `no signatures at present: the vault at ${vault.environment.VAULT_ADDR} is sealed`,
    'the vault signs again',
  ]);
});

it('does not start with another key in the vault, a wrong token, or a key that may have voted', async () => {
  const vault = await startFakeVault();
  const { environment } = vault;
  await expect(start(await createVaultHome('pbft', false), { environment })).rejects.toMatchObject({
    code: 'SIGNATURES_LOST',
  });
  const home = await createVaultHome();
  await expect(start(home, { environment: { ...environment, VAULT_TOKEN: 'other' } })).rejects.toMatchObject({
    code: 'VAULT_TOKEN_INVALID',
  });
  vault.key = { type: 'ed25519', secret: new Uint8Array(32) };
  await expect(start(home, { environment })).rejects.toMatchObject({ code: 'VAULT_KEY_CHANGED' });
});

it('gives a standby pair no signature under a crash engine', async () => {
  const home = await createHome();
  const signer = await start(home);
  onTestFinished(signer.stop);
  const node = await connect(home);
  await node.sign(leaseFrame({ type: 'join' }));
  const claim = leaseFrame({ type: 'claim', claim: { height: 0, hasQuorum: true, hasVotes: true, isUrgent: true } });
  await expect.poll(async () => (await node.sign(claim))[0]).toBe(1);
  expect(await node.sign(vote('prepare', 1, 0, 'a'))).toHaveLength(64);
  node.send(ack(2, 1, 'a'));
  await once(node.socket, 'close');
});

it('a home proves possession of its validator key, in a file or in a vault', async () => {
  const { environment } = await startFakeVault();
  const plain = await createHome();
  const homes = [
    [plain, publicKeyOf(loadKey(validatorKeyPath(plain)))],
    [await createVaultHome(), REFERENCE.publicKey],
  ] as const;
  for (const [home, publicKey] of homes) {
    const key = openValidatorKey(home, { environment });
    expect(key.publicKey).toBe(publicKey);
    expect(verify(publicKey, utf8('proof'), await key.sign(utf8('proof')))).toBe(true);
  }
});

it('a node uses a key in a vault only through the signer of that key', async () => {
  const home = await createVaultHome();
  const codeOf = (environment: Record<string, string>) => expect(() => loadHome(home, environment));
  codeOf({}).toThrow(expect.objectContaining({ code: 'KEY_IN_VAULT' }));
  const other = publicKeyText(publicKeyOf(loadKey(join(home, 'keys', 'node.key'))));
  codeOf({ QUORATE_VALIDATOR_SIGNER: `${other}@s.sock` }).toThrow(
    expect.objectContaining({ code: 'KEY_BESIDE_SIGNER' }),
  );
  appendFileSync(join(home, 'config.toml'), `[validator]\nsigner = "${publicKeyText(REFERENCE.publicKey)}@s.sock"\n`);
  expect(loadHome(home, {}).validator).toEqual({ self: REFERENCE.publicKey, key: { path: join(home, 's.sock') } });
});
