import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../../../app/client.ts';
import { toBase64 } from '../../../../../client/transactions/transaction-file.ts';
import { accountAddress, publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../../ledger/crypto/port.ts';
import { FaultError } from '../../../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../../../ledger/types/ids.ts';
import { settleDeal } from '../../../../../modules/deals/client/deal.ts';
import { checkMutualTrust } from '../../../../../modules/deals/client/terms.ts';
import { failure, type StubAnswer, startStubServer } from '../../../../unit/client/stub-server.ts';
import { offerDeal } from '../../client/offer.ts';

const DEAL = '7d'.repeat(32) as TransactionId;
const key: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(1) };
const account = { address: accountAddress(1, [publicKeyOf(key)]), key };

const PAYMENT = { from: 'alice', to: 'bob', token: 'QRT', amount: '1', setAside: false };
const UNTIL = '2027-01-01T00:00:00.000Z';
const MADE = { outcome: 'made', terms: null, paid: null, returned: null };

const PROOF = { result: { bundle: toBase64(offerDeal(Date.parse(UNTIL)).here.prove('deals/')) } };
const GENESIS = '0e'.repeat(32);
const succession = (height: number, digits: string) => ({ height, block: digits.repeat(32) });
const SUCCESSIONS = [succession(7, 'aa'), succession(9, 'bb')];

/**
 * Starts a node whose ledger has the successions `own`, and trusts the ledger `ledger` with the successions `trusted`.
 */
const startLedger = (
  chainId: string,
  ledger: string,
  own: object[],
  trusted: object[],
  genesisId = GENESIS,
  distrusted: string | null = null,
) =>
  startStubServer((method): StubAnswer => {
    if (method === 'chain_getStatus') return { result: { chainId, genesisId: GENESIS, successions: own } };
    if (method === 'state_getProof') return PROOF;
    return { result: { items: [{ ledger, genesisId, successions: trusted, distrusted }], next: null } };
  });

it.each([
  ['accepts the same genesis and successions', null, SUCCESSIONS, GENESIS],
  [
    'refuses with SUCCESSION_DIFFERS if a trusted succession never happened',
    'SUCCESSION_DIFFERS',
    [succession(7, 'aa'), succession(9, 'cc')],
    GENESIS,
  ],
  ['refuses with SUCCESSION_DIFFERS if a succession is missing', 'SUCCESSION_DIFFERS', [succession(7, 'aa')], GENESIS],
  ['refuses with UNKNOWN_LEDGER if the genesis differs', 'UNKNOWN_LEDGER', [], 'ab'.repeat(32)],
  [
    'refuses with UNKNOWN_LEDGER if the other ledger is distrusted',
    'UNKNOWN_LEDGER',
    SUCCESSIONS,
    GENESIS,
    '2026-12-21T00:00:00.000Z',
  ],
])('checkMutualTrust %s', async (_what, code, trusted, genesisId, distrusted?: string) => {
  const nodes = [
    await startLedger('first', 'second', [], trusted, genesisId, distrusted),
    await startLedger('second', 'first', SUCCESSIONS, []),
  ];
  const [first, second] = nodes.map(({ url }) => rpcClient({ urls: [url] }));
  try {
    for (const checked of [await checkMutualTrust(first!, second!), await checkMutualTrust(second!, first!)])
      expect(checked).toMatchObject(code === null ? { ok: true } : { ok: false, error: { code } });
  } finally {
    for (const node of nodes) await node.close();
  }
});

/**
 * Starts a node where the deal is made, or where something is still set aside until `decider` decides. Its proofs are
 * invalid.
 */
const ledger = (chainId: string, decider: string | null) =>
  startStubServer((method): StubAnswer => {
    if (method === 'chain_getStatus') return { result: { chainId, now: '2026-12-21T00:00:00.000Z' } };
    if (method === 'state_getProof') return { result: { bundle: 'no proof at all' } };
    const [ended, setAside] =
      decider === null ? [MADE, []] : [null, [{ ...PAYMENT, ledger: chainId, payment: 0, decider, until: UNTIL }]];
    return { result: { id: DEAL, open: null, ended, setAside } };
  });

it.each([
  ['BAD_ANSWER', 'a node returns something that is not a proof', 'first'],
  ['LEDGER_MISSING', 'the ledger that is passed as the decider did not decide the deal', 'second'],
])('returns %s and submits nothing if %s', async (code, _what, decider) => {
  const nodes = await Promise.all([ledger('first', null), ledger('third', decider)]);
  const [asked, other] = nodes.map(({ url }) => rpcClient({ urls: [url] }));
  try {
    const settled = await settleDeal(DEAL, { decider: asked!, others: [other!] }, { account, shouldAccept: false });
    expect(settled).toMatchObject({ ok: false, error: { code } });
    expect(nodes.flatMap(each => each.calls).filter(each => each.method === 'tx_submit')).toEqual([]);
  } finally {
    for (const node of nodes) await node.close();
  }
});

it('sets nothing aside if a ledger of the deal is missing, since its trust cannot be checked', async () => {
  const payments = ['first', 'second'].map(each => ({ ...PAYMENT, ledger: each, from: account.address }));
  const open = { until: UNTIL, payments };
  const node = await startStubServer((method): StubAnswer => {
    if (method === 'chain_getStatus') return { result: { chainId: 'first', now: '2026-12-21T00:00:00.000Z' } };
    return { result: { id: DEAL, open, ended: null, setAside: [] } };
  });
  try {
    const decider = rpcClient({ urls: [node.url] });
    const settled = await settleDeal(DEAL, { decider, others: [] }, { account, shouldAccept: true });
    expect(settled).toMatchObject({ ok: false, error: { code: 'LEDGER_MISSING' } });
    expect(node.calls.filter(each => each.method === 'tx_submit')).toEqual([]);
  } finally {
    await node.close();
  }
});

it('returns a fault if a node returns a deal of which it knows nothing', async () => {
  const node = await startStubServer(() => ({ result: { id: DEAL } }));
  try {
    const decider = rpcClient({ urls: [node.url] });
    const settled = await settleDeal(DEAL, { decider, others: [] }, { account, shouldAccept: true });
    expect(settled).toMatchObject({ ok: false, error: { code: 'LEDGER_MISSING' } });
  } finally {
    await node.close();
  }
});

it('returns a plain fault, which names the ledger, and keeps its message in JSON', async () => {
  const node = await startStubServer(method => (method === 'deal_get' ? failure('NOT_FOUND') : { result: {} }));
  try {
    const decider = rpcClient({ urls: [node.url] });
    const settled = await settleDeal(DEAL, { decider, others: [] }, { account, shouldAccept: true });
    const fault = { code: 'NOT_FOUND', message: 'refused: NOT_FOUND', data: { ledger: 'test' } };
    expect(settled).toMatchObject({ ok: false, error: fault });
    expect(!settled.ok && settled.error).not.toBeInstanceOf(Error);
    expect(JSON.parse(JSON.stringify(new FaultError({ ...fault, hint: '' })))).toMatchObject(fault);
  } finally {
    await node.close();
  }
});

it('ends when its time is up, even while a node does not answer', async () => {
  const node = await startStubServer(method =>
    method === 'deal_get' ? { result: { id: DEAL, open: null, ended: MADE, setAside: [] } } : 'hang',
  );
  try {
    const decider = rpcClient({ urls: [node.url], timeoutMs: 60_000 });
    const settled = await settleDeal(DEAL, { decider, others: [] }, { account, shouldAccept: false, timeoutMs: 200 });
    expect(settled).toMatchObject({ ok: false, error: { code: 'UNREACHABLE' } });
  } finally {
    await node.close();
  }
});

const OWN = { member: 'org', roles: ['submit'], threshold: 1, keys: [publicKeyText(publicKeyOf(key))] };

it.each([
  ['UNKNOWN_ACCOUNT', 'has no account', { member: null, roles: [] }],
  ['NOT_AUTHORISED', 'lacks the role submit', { roles: [] }],
  ['WRONG_KEYS', 'has another key', { keys: [] }],
  ['WRONG_KEYS', 'needs a second key', { threshold: 2 }],
])('sets nothing aside and returns %s if the payer %s on the deciding ledger', async (code, _what, held) => {
  const payments = ['first', 'second'].map(each => ({
    ...PAYMENT,
    ledger: each,
    from: each,
    setAside: each === 'first',
  }));
  const open = {
    until: UNTIL,
    payments: [payments[0], { ...payments[1], from: account.address }],
  };
  const node = (chainId: string, other: string, deal: StubAnswer, known: object) =>
    startStubServer((method): StubAnswer => {
      if (method === 'deal_get') return deal;
      if (method === 'state_getProof') return PROOF;
      if (method === 'account_get') return { result: { ...OWN, ...known } };
      if (method === 'deal_listLedgers')
        return {
          result: { items: [{ ledger: other, genesisId: GENESIS, successions: [], distrusted: null }], next: null },
        };
      return { result: { chainId, genesisId: GENESIS, successions: [], now: '2026-12-21T00:00:00.000Z' } };
    });
  const opened = { result: { id: DEAL, open, ended: null, setAside: [] } };
  const nodes = [await node('first', 'second', opened, held), await node('second', 'first', failure('NOT_FOUND'), {})];
  const [decider, other] = nodes.map(({ url }) => rpcClient({ urls: [url] }));
  try {
    const settled = await settleDeal(DEAL, { decider: decider!, others: [other!] }, { account, shouldAccept: true });
    expect(settled).toMatchObject({ ok: false, error: { code, data: { ledger: 'first' } } });
    expect(nodes.flatMap(each => each.calls).filter(each => each.method === 'tx_submit')).toEqual([]);
  } finally {
    for (const each of nodes) await each.close();
  }
});
