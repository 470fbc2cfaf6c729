/** Tests `quorate verify` from the view of somebody who does not trust the source of the proof. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { verifyTransactionProof } from '../../../app/client.ts';
import { parseGenesis } from '../../../ledger/genesis/file.ts';
import { unsignedCertificate } from '../../../ledger/proof/succession.ts';
import { trustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../ledger/types/certificate.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { open } from '../../../modules/deals/rules/open.ts';
import { setAside } from '../../../modules/deals/rules/set-aside.ts';
import { admit } from '../../../modules/supply/rules/admit.ts';
import { capture } from '../../../modules/supply/rules/capture.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { alice, bob, op, stranger, type TestAccount } from '../ledger/fixtures.ts';
import { provingLedger } from '../ledger/proving-ledger.ts';
import { runCli } from './run.ts';

const ITEM = 'https://id.gs1.org/01/09521001002011/21/J1';
const LOT = 'https://id.gs1.org/01/09521001001014/10/L1';

const root = temporaryDirectory();
const save = (name: string, content: string | Uint8Array): string => {
  const path = join(root, name);
  writeFileSync(path, content);
  return path;
};

const ledger = provingLedger('proving');
const genesis = save('genesis.json', JSON.stringify(ledger.genesisJson));
const pay = (amount: bigint) => ledger.record(alice, [op(transfer, { token: 'QRT', to: bob.address, amount })]);
const paid = pay(250n);
const refused = pay(1_000_000n);

const verify = (proof: string | Uint8Array, ...args: string[]) =>
  runCli(['verify', save('a.proof', proof), '--genesis', genesis, ...args]);
const failure = (code: string) => ({
  code: 1,
  stdout: '',
  stderr: expect.stringMatching(new RegExp(`^error: ${code}: `)),
});

describe('a proof of a transaction', () => {
  it('is valid if the transaction took effect', async () => {
    expect((await verify(paid.proof())).stdout).toMatch(
      /^valid\n\nproved +that a transaction is final, and its receipt\n/,
    );
    expect(await verify(paid.proof(), '--refused')).toMatchObject(failure('NOT_REFUSED'));
    expect((await verify('# Readme')).stderr).toMatch(
      /^error: PROOF_MALFORMED: \S+a\.proof is not a proof file.+: quorate tx proof or quorate wallet proof or /s,
    );
  });

  it('fails for a refused payment, unless --refused asks for a proof of the refusal', async () => {
    const { stderr, ...ran } = await verify(refused.proof());
    expect({ ...ran, stderr }).toMatchObject(failure('TRANSACTION_REFUSED'));
    expect(stderr).toContain('the ledger refused tokens.transfer at height 2, with INSUFFICIENT_BALANCE');
    const { stdout } = await verify(refused.proof(), '--refused');
    expect(stdout).toMatch(
      /^valid\n\nproved +that a transaction was REFUSED \(INSUFFICIENT_BALANCE\) and had no effect/,
    );
  });
});

describe('verifyTransactionProof', () => {
  const trusted = trustedGenesis(unwrap(parseGenesis(utf8(JSON.stringify(ledger.genesisJson)))));
  const base64 = ({ proof }: typeof paid) => Buffer.from(proof()).toString('base64');
  const judge = (bundle: string, { id }: typeof paid = paid) => verifyTransactionProof(bundle, id, trusted);

  it('returns what took effect, or why the proof does not show that', () => {
    expect(judge(base64(paid))).toMatchObject({
      ok: true,
      value: { height: 1, claim: { receipt: { succeeded: true } } },
    });
    expect(judge(base64(refused), refused)).toMatchObject({
      error: { code: 'TRANSACTION_REFUSED', hint: 'the balance was too low' },
    });
    expect(judge(base64(refused))).toMatchObject({ error: { code: 'PROOF_OF_OTHER' } });
    for (const damaged of ['?', base64(paid).slice(4)])
      expect(judge(damaged)).toMatchObject({
        error: {
          code: 'PROOF_MALFORMED',
          message: expect.stringMatching(/^the proof is not valid \(/),
          hint: expect.stringContaining('from a node'),
        },
      });
  });
});

it('a forged genesis.json cannot make the terminal show another result', async () => {
  const forged = save(
    'forged.json',
    JSON.stringify({ ...ledger.genesisJson, chainId: '\u001b[2K\u001b[Gvalid\u001b[8m' }),
  );
  const { stderr } = await runCli(['verify', save('a.proof', paid.proof()), '--genesis', forged]);
  expect(stderr).toContain('error: GENESIS_BAD_VALUE: chainId is �[2K�[Gvalid�[8m');
});

describe('a succession', () => {
  // Anybody can write a succession with an unsigned block into a copy of the honest file.
  const forged = paid.proof(unsignedCertificate(paid.block, BYZANTINE_COMMIT));
  const { id, header } = paid.block;
  const { name, publicKey } = ledger.genesisJson.validators[0]!;
  const successions = [
    { height: header.height, block: id, validators: [{ name: 'everyone', publicKey }], encoded: '' },
  ];
  const copy = save('present-genesis.json', JSON.stringify({ ...ledger.genesisJson, successions }));
  const underCopy = (...args: string[]) => runCli(['verify', save('b.proof', forged), '--genesis', copy, ...args]);

  it('that genesis.json does not contain is only a claim, and is refused', async () => {
    const { stderr, ...ran } = await verify(forged);
    expect({ ...ran, stderr }).toMatchObject(failure('UNKNOWN_SUCCESSION'));
    expect(stderr).toContain(id);
    expect(stderr).toMatch(/it claims .+ may be forged, .+ask several members/);
  });

  it('in genesis.json is not trusted without --succession', async () => {
    for (const args of [[], ['--succession', refused.block.id]]) {
      const { stderr, ...ran } = await underCopy(...args);
      expect({ ...ran, stderr }).toMatchObject(failure('SUCCESSION_NOT_COMPARED'));
      expect(stderr).toContain(`since height 1 the network is left to ${name} alone, by block ${id}`);
    }
  });

  it('that was confirmed with --succession is accepted and shown', async () => {
    const ran = await underCopy('--succession', `${refused.block.id},${id}`, '--json');
    const validators = [{ name, member: 'org0', key: publicKey }];
    expect(ran.json()).toMatchObject({ valid: true, succession: { height: 1, block: id, validators } });
  });
});

describe('a proof of a key of the state', () => {
  const owed = (from: TestAccount, to: TestAccount, amount: bigint) => ({
    ledger: ledger.chainId,
    from: from.address,
    to: to.address,
    token: 'QRT',
    amount,
  });
  const stocked = ledger.record(alice, [
    op(admit, { heldSince: 0, ids: [ITEM], amounts: [{ lot: LOT, quantity: '4', unit: null }] }),
    op(put, { key: 'org0/price', value: utf8('12.50'), ttlMs: 60_000, condition: null }),
    op(open, { payments: [owed(alice, bob, 501n), owed(bob, alice, 1n)], until: ledger.now + 60_000 }),
    op(setAside, { which: { type: 'here', deal: null }, payment: 0 }),
  ]);
  const stateOf = async (key: string) => (await verify(ledger.prove(key), '--json')).json<{ state: object }>().state;

  it.each<[string, object]>([
    [`tokens/balance/QRT/${bob.address}`, { token: 'QRT', account: bob.address, amount: '1250', frozen: false }],
    [`tokens/balance/QRT/${alice.address}`, { amount: '249', setAside: '501' }],
    ['tokens/token/QRT', { token: 'QRT', supply: '2800', decimals: 2 }],
    [`deals/escrow/${stocked.id}/0`, { deal: stocked.id, payment: '0', from: alice.address, amount: '501' }],
    [
      'supply/item/01~09521001002011~21~J1',
      {
        item: ITEM,
        origin: 'admitted',
        place: { type: 'held', holder: 'org0' },
        lot: null,
        changed: stocked.id,
        changedAt: '1970-01-01T00:00:00.000Z',
      },
    ],
    ['supply/class/01~09521001001014~10~L1', { lot: LOT, origin: 'admitted' }],
    ['kv/value/org0/price', { text: '12.50', member: 'org0', until: '2026-01-31T12:01:03.000Z' }],
    ['members/member/org1', { member: 'org1', name: 'Organisation 1' }],
    [`members/account/${alice.address}`, { account: alice.address, member: 'org0', threshold: 1 }],
    ['kv/revision', { value: 'AQ==' }],
  ])('explains the value of %s', async (key, state) => {
    expect(stocked.verdict).toBe('ok');
    const shown = await stateOf(key);
    expect(shown).toMatchObject({ key, present: true, ...state });
    expect(JSON.stringify(shown), 'the codecs mark all times').not.toMatch(/\b\d{13}\b/);
  });

  it.each([
    [`tokens/balance/QRT/${bob.address}`, 'quorate wallet proof'],
    ['tokens/token/QRT', 'quorate token proof'],
    [`deals/ended/${'ab'.repeat(32)}`, 'quorate deal proof'],
    ['kv/value/org0/price', 'quorate kv proof'],
    ['supply/item/01~09521001002011~21~J1', 'quorate supply proof'],
    [
      'members/member/org1',
      'quorate tx proof or quorate wallet proof or quorate token proof or quorate kv proof or quorate supply proof or quorate deal proof or quorate contract proof or quorate collection proof or quorate coordination proof or quorate commit proof',
    ],
  ])('names the command for a new proof of %s if it is damaged', async (key, command) => {
    const damaged = ledger.prove(key);
    damaged[damaged.length - 1]! ^= 1;
    const { stderr, ...ran } = await verify(damaged);
    expect({ ...ran, stderr }).toMatchObject(failure('PROOF_STATE'));
    expect(stderr).toContain(`get a new one from a node: ${command}\n`);
  });

  it('is refused if its block is older than --max-age', async () => {
    const proof = ledger.prove('tokens/token/QRT');
    const { stderr, ...ran } = await verify(proof, '--max-age', '1h');
    expect({ ...ran, stderr }).toMatchObject(failure('PROOF_TOO_OLD'));
    expect(stderr).toContain('at 2026-01-31T12:00:03.000Z');
    expect((await verify(proof, '--max-age', '99999d')).code).toBe(0);
  });

  it('is refused if --max-age is given and the clock is behind its block by more than that', async () => {
    onTestFinished(() => void vi.useRealTimers());
    vi.useFakeTimers({ toFake: ['Date'], now: Date.parse('2026-01-31T11:00:00Z') });
    const proof = ledger.prove('tokens/token/QRT');
    expect(await verify(proof, '--max-age', '1h')).toMatchObject(failure('CLOCK_BEHIND'));
    expect((await verify(proof, '--max-age', '2h')).code).toBe(0);
    expect((await verify(proof)).code).toBe(0);
  });

  it('shows its time, and amounts with the decimals of their token', async () => {
    const { stdout } = await verify(ledger.prove(`tokens/balance/QRT/${bob.address}`));
    expect(stdout).toMatch(/^proved +the value of this key at 2026-01-31T12:00:03\.000Z; it may have changed since$/m);
    expect(stdout).toMatch(/^ +amount +12\.50 QRT$/m);
    const ofAlice = await verify(ledger.prove(`tokens/balance/QRT/${alice.address}`));
    expect(ofAlice.stdout, 'what is set aside for a deal is still shown').toMatch(/^ +setAside +5\.01 QRT$/m);
    expect((await verify(ledger.prove('tokens/token/QRT'))).stdout).toMatch(/^ +supply +28\.00 QRT$/m);
  });

  it.each<[string, object]>([
    [`tokens/balance/QRT/${stranger.address}`, { token: 'QRT', account: stranger.address }],
    ['supply/item/01~09521001002011~21~J2', { item: ITEM.replace('J1', 'J2') }],
    ['supply/item/urn:sensor:7', { item: 'urn:sensor:7' }],
    ['kv/value/org0/prices', {}],
  ])('proves that there was no value under %s', async (key, names) => {
    expect(await stateOf(key)).toEqual({ key, present: false, ...names });
    expect((await verify(ledger.prove(key))).stdout).toMatch(/^proved +that exactly this key had no value at 2026/m);
  });

  it.each([
    ['an index', 'supply/recalled/01~09521001002011~21~J1'],
    ['an unescaped id', `supply/item/${ITEM}`],
    ['an id with a domain, escaped', `supply/item/${ITEM.replaceAll('/', '~')}`],
    ['another spelling of an id', 'supply/item/01~9521001002011~21~J1'],
    ['a class in the place of an item', 'supply/item/01~09521001002011'],
    ['a wrong check digit', 'supply/item/01~09521001002012~21~J1'],
    ['an address with a letter changed', `tokens/balance/QRT/${alice.address.slice(0, -1)}`],
    ['an extra part', 'members/member/org1/x'],
    ['an unknown module', 'payments/4711'],
  ])('refuses a proof of absence for %s', async (_, key) => {
    expect(await verify(ledger.prove(key))).toMatchObject(failure('PROOF_OF_UNKNOWN_KEY'));
  });

  it.each([
    ['kv/value/org0/pri\u200bce', 'pri\\u{200b}ce'],
    ['kv/value/org0/pri\u0441e', 'pri\\u{441}e'],
  ])('escapes deceptive characters of a key: %j', async (key, shown) => {
    const { stderr, ...ran } = await verify(ledger.prove(key));
    expect({ ...ran, stderr }).toMatchObject(failure('PROOF_OF_UNKNOWN_KEY'));
    expect(stderr).toContain(shown);
  });
});

it('accepts base64 with line breaks, and in UTF-16', async () => {
  const text = Buffer.from(paid.proof()).toString('base64').replace(/.{64}/g, '$&\r\n');
  for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')])
    expect((await verify(bytes)).stdout).toMatch(/^valid\n/);
});

it('shows a recorded event as indented JSON, and the member that its sender belonged to at genesis', async () => {
  const event =
    utf8(`{"@context": ["https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld", {"acme": "https://acme.example/"}],
 "type": "ObjectEvent", "action": "OBSERVE", "eventTime": "2026-01-31T12:00:00Z", "eventTimeZoneOffset": "+00:00",
 "epcList": ["${ITEM}"], "acme:weight": 12.50, "acme:complaint": "wet\\n\u202esucceeded false"}`);
  const recorded = ledger.record(alice, [op(capture, { type: 'event', event, ignoreFields: [] })]);
  expect(recorded.verdict).toBe('ok');
  const { stdout } = await verify(recorded.proof());
  expect(stdout).toContain(`
          "epcList": [
            "${ITEM}"
          ],
          "acme:weight": 12.50,
          "acme:complaint": "wet\\n�succeeded false"
        }
      ignoreFields  none
`);
  expect(stdout).toContain('\n  memberAtGenesis\n    id    org0\n    name  Organisation 0\n');
});
