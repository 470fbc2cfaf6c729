/** Successions: which blocks are valid and final without a quorum. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { sign } from '#crypto';
import { MODULES } from '../../../../app/rules.ts';
import { createTransactionBody, signTransaction } from '../../../../client/transactions/transaction.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { createChain } from '../../../../ledger/chain.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { type Genesis, genesisId, rulesOf } from '../../../../ledger/genesis/genesis.ts';
import { successionBlock, unsignedCertificate, verifyFinality } from '../../../../ledger/proof/succession.ts';
import { EARNED_UNIT } from '../../../../ledger/system/staking/stake.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { succeed } from '../../../../ledger/system/validators/succeed.ts';
import { block as blockCodec, type IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { compareText, toHex } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hash, PublicKey } from '../../../../ledger/types/ids.ts';
import type { Succession, Successor } from '../../../../ledger/types/succession.ts';
import type { IdentifiedTransaction, Operation } from '../../../../ledger/types/transaction.ts';
import { executeNextSuccession } from '../../../../node/state/resume.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { openStoredChain } from '../../node/stored-chain.ts';
import {
  alice,
  applyTransactions,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  op,
  readGenesis,
  type TestAccount,
  transaction,
  verdict,
} from '../fixtures.ts';
import { stakeOf, stakingLedger } from '../system/staking-fixtures.ts';

const TIME = GENESIS_TIME + 60_000;
const ALICE: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(1).fill(0, 0, 1) };

const succeeding = (keep: readonly PublicKey[]) => op(succeed, { keep: keep.toSorted(compareText) });
const successor = (i: number, name = `node${i}`): Successor => ({ key: key(100 + i), name });
const sorted = (...successors: Successor[]) => successors.toSorted((a, b) => compareText(a.key, b.key));
const keysOf = (successors: readonly Successor[]) => successors.map(each => each.key);
const two = sorted(successor(0), successor(1));

describe('validators.succeed', () => {
  const play = (
    sender: TestAccount,
    keep: readonly PublicKey[],
    successors: readonly Successor[],
    net = createTestLedger(),
  ) => {
    const transactions = [transaction(sender, [succeeding(keep)], { validUntil: TIME })];
    return applyTransactions(net.rules, net.start, transactions, TIME, successors);
  };

  it('removes the other validators, and does not change the power of the remaining ones', () => {
    const { receipts, state } = play(alice, keysOf(two), two);
    expect(receipts.map(verdict)).toEqual(['ok']);
    expect(receipts[0]!.events.map(each => [each.kind, each.attributes.name])).toEqual([
      ['validators.leftOut', expect.stringMatching(/^node[23]$/)],
      ['validators.leftOut', expect.stringMatching(/^node[23]$/)],
    ]);
    expect(state.validators).toEqual(two.map(each => ({ key: each.key, power: 10 })));
  });

  it('permanently removes the power of the others in a staking network, but not their earned rewards', () => {
    const { state } = play(alice, keysOf(two), two, stakingLedger());
    expect(stakeOf(state, 3)).toMatchObject({ status: 'leftOut', bonds: [{ amount: 100n, earned: 6n * EARNED_UNIT }] });
    expect(stakeOf(state, 0).status).toBe('open');
  });

  const three = sorted(successor(0), successor(1), successor(2));
  it.each<[string, string, TestAccount, readonly PublicKey[], readonly Successor[]]>([
    ['in an ordinary block', 'NO_SUCCESSION', alice, keysOf(two), []],
    [
      'for other validators than genesis.json lists',
      'NO_SUCCESSION',
      alice,
      keysOf(two),
      sorted(successor(0), successor(2)),
    ],
    ['for fewer validators', 'NO_SUCCESSION', alice, keysOf(two.slice(0, 1)), two],
    ['for more validators', 'NO_SUCCESSION', alice, keysOf(three), three.slice(0, 2)],
    ['for no validators', 'NO_SUCCESSION', alice, [], []],
    ['by an account without the role', 'NOT_AUTHORISED', clerk, keysOf(two), two],
    ['for an unknown validator', 'UNKNOWN_VALIDATOR', alice, [key(109)], [successor(9)]],
    [
      'for a validator that is listed with the name of another',
      'UNKNOWN_VALIDATOR',
      alice,
      [key(100)],
      [successor(0, 'node1')],
    ],
    ['for validators that have a quorum', 'QUORUM_LEFT', alice, keysOf(three), three],
  ])('is refused %s: %s', (_, code, sender, keep, successors) => {
    expect(play(sender, keep, successors).receipts.map(verdict)).toEqual([code]);
  });
});

/** Builds a block with these transactions as a succession to two of four validators. */
function buildSuccession(transactions: readonly IdentifiedTransaction[]): IdentifiedBlock {
  const { rules, start } = createTestLedger();
  return applyTransactions(rules, start, transactions, TIME, two).block;
}

const signed = (...operations: readonly Operation[]) =>
  signTransaction(
    createTransactionBody({
      chainId: CHAIN_ID,
      sender: alice.address,
      validUntil: TIME + 60_000,
      operations,
    }),
    [ALICE],
  );

const successionOf = ({ id, header, ...block }: IdentifiedBlock, validators: readonly Successor[] = two) => ({
  height: header.height,
  block: id,
  validators,
  encoded: encode(blockCodec, { header, ...block }),
});

const validate = (block: IdentifiedBlock, validators?: readonly Successor[]) => {
  const { rules, start } = createTestLedger();
  const verdict = createChain({ ...rules, successions: [successionOf(block, validators)] }, start).validate(block);
  return verdict.ok ? verdict.value.validators.map(each => each.key) : verdict.error.code;
};

describe('the block of a succession', () => {
  const succession = succeeding(keysOf(two));
  const block = buildSuccession([signed(succession)]);

  it('is valid and changes the validator set if genesis.json names it', () => {
    expect(validate(block)).toEqual(keysOf(two));
  });

  it('is invalid if genesis.json does not name it', () => {
    expect(createTestLedger().chain.validate(block)).toMatchObject({ error: { code: 'WRONG_ROOT' } });
  });

  it.each<[string, IdentifiedBlock, Successor[]?]>([
    ['for which genesis.json lists other validators', block, sorted(successor(0), successor(2))],
    [
      'with an invalid signature',
      buildSuccession([transaction(alice, [succeeding(keysOf(two))], { validUntil: TIME })]),
    ],
    [
      'with another transaction',
      buildSuccession([signed(succession), transaction(alice, [succeeding([])], { validUntil: TIME })]),
    ],
    ['without transactions', buildSuccession([])],
    ['with another operation', buildSuccession([signed(succession, succession)])],
    [
      'with an operation of another kind',
      buildSuccession([signed(op(transfer, { token: 'QRT', to: clerk.address, amount: 1n }))]),
    ],
  ])('%s is invalid', (_, of, validators) => {
    expect(validate(of, validators)).toBe('NO_SUCCESSION');
  });

  it('is final without signatures if genesis.json names it, and only with that certificate', () => {
    const { start } = createTestLedger();
    const certificate = unsignedCertificate(block, BYZANTINE_COMMIT);
    const verify = (changed: object, successions = [successionOf(block)]) => {
      const deciding = { epoch: null, validators: start.validators, rule: BYZANTINE_COMMIT, successions };
      const found = verifyFinality(block.header, block.id, { ...certificate, ...changed }, deciding);
      return found.ok ? 'ok' : found.error.code;
    };
    expect(verify({})).toBe('ok');
    expect(verify({}, [])).toBe('UNKNOWN_SUCCESSION');
    expect(verify({ view: 1 })).toBe('CERTIFICATE_QUORUM');
    expect(verify({ signatures: [{ index: 0, signature: new Uint8Array(64) }] })).toBe('CERTIFICATE_QUORUM');
    expect(verify({ height: 2 })).toBe('CERTIFICATE_OF_OTHER_BLOCK');
  });
});

describe('genesis.json', () => {
  const succession = successionOf(buildSuccession([signed(succeeding(keysOf(two)))]));
  const written = {
    height: 1,
    block: succession.block as string,
    validators: two.map(each => ({ name: each.name, publicKey: publicKeyText(each.key) })),
    encoded: toHex(succession.encoded),
  };
  const withSuccessions = (...successions: object[]) => readGenesis(json => Object.assign(json, { successions }));

  it('can name a succession without changing the genesis id', () => {
    const genesis = withSuccessions(written);
    expect(genesis.successions).toEqual([succession]);
    expect(genesisId(genesis)).toBe(genesisId(readGenesis()));
    expect(rulesOf(genesis, MODULES).successions).toBe(genesis.successions);
    expect(successionBlock(genesis.successions[0]!)?.id).toBe(written.block);
  });

  it.each<[string, object]>([
    ['another block', { block: 'ab'.repeat(32) }],
    ['another height', { height: 2 }],
    ['no block', { encoded: '' }],
  ])('with %s in a succession has no usable succession', (_, change) => {
    expect(successionBlock(withSuccessions({ ...written, ...change }).successions[0]!)).toBeNull();
  });

  it.each<[string, object]>([
    ['successions[0].height is 0', { height: 0 }],
    ['successions[0].block is ab', { block: 'ab' }],
    ['successions[0].validators is empty', { validators: [] }],
    ['successions[0].encoded is AB', { encoded: 'AB' }],
    ['successions[0].why is not a key of genesis', { why: 'lost' }],
  ])('is refused if %s', (message, change) => {
    expect(() => withSuccessions({ ...written, ...change })).toThrow(message);
  });

  it('can name only one succession for each height', () => {
    expect(() => withSuccessions(written, { ...written, block: 'ab'.repeat(32) as Hash })).toThrow('twice');
  });
});

it('a node that stopped right after a succession restarts only with a genesis.json that names it', async () => {
  const block = buildSuccession([signed(succeeding(keysOf(two)))]);
  const other = buildSuccession([
    signed(succeeding(keysOf(two))),
    transaction(alice, [succeeding([])], { validUntil: TIME }),
  ]);
  const naming = (...successions: Succession[]) => ({ ...readGenesis(), successions });
  const [home, stopped] = [temporaryDirectory(), temporaryDirectory()];
  const { chain, store, close } = await openStoredChain(naming(successionOf(block)), home);
  await store.flush();
  cpSync(join(home, 'data/level'), join(stopped, 'data/level'), { recursive: true });
  const certificate = executeNextSuccession(chain, BYZANTINE_COMMIT)!;
  for (const each of chain.adopt(block.id, 1)) await store.commit({ ...each, certificate });
  await store.persist([], []);
  cpSync(join(home, 'data/log'), join(stopped, 'data/log'), { recursive: true });

  const again = async (genesis: Genesis) => {
    const copy = temporaryDirectory();
    cpSync(stopped, copy, { recursive: true });
    return (await openStoredChain(genesis, copy)).chain.final.id;
  };
  await expect(again(naming())).rejects.toMatchObject({ code: 'UNKNOWN_SUCCESSION' });
  await expect(again(naming(successionOf(other)))).rejects.toMatchObject({ code: 'SUCCESSION_DIFFERS' });
  expect(await again(naming(successionOf(block)))).toBe(block.id);
  await close();
  await expect(openStoredChain(naming(), home)).rejects.toMatchObject({ code: 'UNKNOWN_SUCCESSION' });
});

it('a killed node whose log has a certified block at the height of a succession offers to make it again', async () => {
  const [home, killed] = [temporaryDirectory(), temporaryDirectory()];
  const { chain, store } = await openStoredChain(readGenesis(), home);
  await store.flush();
  cpSync(join(home, 'data/level'), join(killed, 'data/level'), { recursive: true });
  const { id: parent, header } = chain.final;
  const { block } = chain.build(sourceOf([]), { parent, time: TIME, proposer: key(100), seal: header.seal })!;
  const signatures = [{ index: 0, signature: sign(ALICE, header.seal) }];
  const certificate = { height: 1, block: block.id, view: 0, phase: BYZANTINE_COMMIT.phase, signatures };
  await store.commit({ ...chain.adopt(block.id, 1)[0]!, certificate });
  await store.persist([], []);
  cpSync(join(home, 'data/log'), join(killed, 'data/log'), { recursive: true });
  const successions = [successionOf(buildSuccession([signed(succeeding(keysOf(two)))]))];
  await expect(openStoredChain({ ...readGenesis(), successions }, killed)).rejects.toMatchObject({
    code: 'SUCCESSION_DIFFERS',
    hint: expect.stringContaining('make it again with this node'),
  });
});
