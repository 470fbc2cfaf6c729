import { describe, expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../app/pages.ts';
import type { KnownTransaction } from '../../../client/api.ts';
import { Html, html } from '../../../explorer/html.ts';
import { fetchNames } from '../../../explorer/names.ts';
import type { Query, RpcCall } from '../../../explorer/page-handler.ts';
import { faultPage, renderPage } from '../../../explorer/routes.ts';
import { transactionInBlock } from '../../../explorer/transaction-words.ts';
import { TTL_MS_MAX } from '../../../ledger/system/kv/key-value.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { encodeCursor } from '../../../node/rpc/pagination.ts';
import { PALLET, SERIAL } from '../../modules/supply/rules/ids.ts';
import { addressOf, DEAL_IDS, transferOf } from '../node/rpc/ledger.ts';
import { changing, createTestLedger } from './test-ledger.ts';
import { layout, pages, visit } from './visit.ts';

const { call } = createTestLedger();
const PAYMENT = transferOf('alice', 'bob', 5n).id;

/** An address of each page, with texts that it must contain. */
const VISITS: readonly (readonly [route: string, query: Query, shows: readonly string[]])[] = [
  ['/', {}, [' organisations, seen by v2 of <a', 'Ready', 'Transfer of 0.05 <a', 'alive', '/members#proposals']],
  ['/blocks', {}, ['Heights 0 to 2', '/block/1']],
  ['/block/:at', { at: '1' }, ['Block 1', 'Signed by', '3 validators', `/tx/${PAYMENT}`]],
  [
    '/tx/:id',
    { id: PAYMENT },
    ['Transfer of 0.05', '<dt>Amount</dt><dd>0.05', 'Done', `/tx/${PAYMENT}/proof`, '<pre>quorate verify'],
  ],
  ['/account/:address', { address: addressOf('alice') }, ['The org', 'One key must sign', 'Transfer of 0.05']],
  [
    '/account/:address',
    { address: addressOf('alice') },
    ['Open deals', `/deal/${DEAL_IDS[0]}`, '<span class="sum">0.05 <a href="/token/QRT">QRT</a> set aside'],
  ],
  [
    '/deal/:id',
    { id: DEAL_IDS[0]! },
    [
      ...['Open</strong>, but expired', '<h1>Deal dededede</h1>', 'Set aside', 'Unknown'],
      ...['7 base units of QRT', '<small>on other</small>', `/tx/${DEAL_IDS[0]}`],
    ],
  ],
  ['/deal/:id', { id: DEAL_IDS[1]! }, ['<strong class="fault">Off</strong>', 'no longer has the payments']],
  ['/account/:address', { address: addressOf('carol') }, ['suspended']],
  ['/account/:address', { address: addressOf('nobody') }, ['No member owns this account']],
  ['/tokens', {}, ['Token ABC', '/token/QRT', '<a href="/tokens" aria-current="page">']],
  ['/token/:symbol', { symbol: 'QRT' }, ['Token QRT', 'The org', '100.00 %']],
  [
    '/token/:symbol',
    { symbol: 'ABC' },
    ['<dt>Created by</dt>', 'can move it from one account to another', '<a href="/member/shop">The shop'],
  ],
  ['/validators', {}, ['v0', 'Missed votes', '<strong class="fault">2 of 2</strong>', '<time-chart']],
  ['/parameters', {}, ['<dd>pbft</dd>', 'limits.transactionBytesMax', '16384 to 307200', '>fixed<']],
  ['/about', { id: 'urn:epc:id:sgln:4012345.00025.0' }, ['Location 4012345000252', 'None is recorded']],
  ['/recalls', { id: SERIAL(3) }, ['Recalls that concern', 'None.']],
  ['/members', {}, ['The shop', 'v0', 'Voting power (total 10)', 'that <', 'is no longer a validator']],
  ['/member/:id', { id: 'org' }, ['The org', '0614141', '<a href="/keys?in=org%2F">org/</a>']],
  ['/member/:id', { id: 'shop' }, ['<dt>Shared values</dt><dd>none</dd>']],
  ['/keys', {}, ['<a href="/keys?in=org%2F">org/</a>', 'contains 1', '/member/org', '/key?name=tariff']],
  ['/keys', { in: 'org' }, ['<a href="/key?name=org%2Fprice">price</a>', '7.20', 'Only <a href="/member/org">The org']],
  [
    '/key',
    { name: 'org/price' },
    [
      '<a href="/keys?in=org%2F">org/</a>price</h1>',
      ...['<pre>7.20</pre>', '4 bytes', 'The org', '<dt>Expires</dt><dd>never'],
      ...['<dt>Created</dt><dd><time datetime="2026-01-02T03:04:06.006Z">', `/tx/${'33'.repeat(32)}`],
      ...['/key?name=org%2Fprice&amp;history=MQ#history', '/key/proof?name=org%2Fprice', 'verify key-org-price.proof'],
    ],
  ],
  ['/key', { name: 'old' }, ['this key no longer has a value', 'by <a', '/key/proof?name=old']],
  ['/item', { id: PALLET(1) }, ['In transit from', '<h2>Contents', 'Shipping', 'No recall is recorded</strong> as of']],
  ['/item', { id: SERIAL(3) }, ['<svg', 'Packing', '>Item 3<', '>Item 9<']],
  [
    '/events',
    { order: 'P-700', bizStep: 'shipping', member: 'org', since: '2026-01-01', until: '' },
    [
      'purchase order <a href="/events?order=https%3A%2F%2Forders.example%2Fpo%2FP-700">P-700</a>',
      'Shipping on <a href="/events?order=P-700">P-700</a>, recorded by',
      '<option value="shipping" selected>',
      ' and 11 more, in transit',
      'at <a href="/events?place=https%3A%2F%2Fid.gs1.org%2F414%2F9521321000001">Location 9521321000001</a></span>',
      '/events?order=P-700&amp;bizStep=shipping&amp;member=org&amp;since=2026-01-01&amp;cursor=MQ',
    ],
  ],
  ['/events', { epc: `(00)${'1'.repeat(18)}` }, ['<p class="fault">']],
  ['/events', { place: '1' }, ['Nothing matches “1”', 'value="1"']],
  ['/trace', { id: SERIAL(9) }, ['<title>What was made from it: Item 9 ·', 'made from', '>Item 3<']],
  ['/trace', { id: SERIAL(3), direction: 'upstream' }, ['went into', '>Item 9<']],
  [
    '/recall',
    { id: SERIAL(9) },
    [
      ...['<title>What a recall of Item 9 would affect ·', 'would affect</h1>', 'No recall is recorded'],
      ...['class="number">1 item</td>', '<strong>Would be affected</strong>', 'made from', 'Used up by'],
    ],
  ],
];

test.each(VISITS)('page %s %o shows its content', async (route, query, shows) => {
  const text = (await visit(call, route, query)).replaceAll('\u202f', '');
  for (const each of shows) expect(text).toContain(each);
  expect(text).not.toMatch(/undefined|\[object|NaN/);
});

test('the history of an account shows base units if the decimals of a token are not known', async () => {
  const query = { address: addressOf('alice') };
  const attributes = { token: 'QRT', from: query.address, to: addressOf('bob'), amount: '5' };
  const withEvents = changing(call, 'account_getHistory', ({ items }) => ({
    items: items.map(each => ({ ...each, events: [{ kind: 'tokens.transferred', attributes }] })),
  }));
  const withoutTokens: RpcCall = async (method, params) =>
    method === 'token_get' ? err({ code: 'RATE_LIMITED', message: '', hint: '' }) : withEvents(method, params);
  expect(await visit(withEvents, '/account/:address', query)).toContain('−0.05 QRT');
  expect(await visit(withoutTokens, '/account/:address', query)).toContain('−5 base units of QRT');
});

test('the front page shows how many validators are alive, and the effect of another failure', async () => {
  const frontWith = async (
    away: readonly number[],
    silent: readonly number[] = [],
    self = 0,
  ): Promise<readonly string[]> => {
    const four = [0, 1, 2, 3].map(i => ({ key: `k${i}`, name: `v${i}`, member: 'org', power: 1 }));
    const missing = silent.map(i => `k${i}`);
    const changed: Record<string, object> = {
      chain_getStatus: { engine: 'pbft', validators: 4 },
      node_getInfo: { validatorKey: `k${self}`, consensus: { missing } },
      node_getMembers: {
        items: four.map(({ key }, i) => ({
          validatorKey: key,
          state: away.includes(i) ? 'failed' : 'alive',
          lastSeen: null,
        })),
      },
      validator_list: { items: four },
    };
    const network: RpcCall = async (method, params) => {
      const answer = await call(method, params);
      return answer.ok ? ok(Object.assign({}, answer.value, changed[method])) : answer;
    };
    const text = await visit(network, '/', {});
    return [/role="status">(.*?)<\/p>/, /<dt>Validators alive<\/dt><dd>(.*?)<\/dd>/].map(each =>
      each
        .exec(text)![1]!
        .replace(/<(span|strong) class="fault">/g, '!')
        .replace(/<[^>]*>/g, ''),
    );
  };
  const stop = 'Ready, !but if one more validator fails, the network stops until enough are back';
  expect(await frontWith([])).toEqual(['Ready', '4 of 4']);
  expect(await frontWith([2])).toEqual([stop, '!3 of 4']);
  expect(await frontWith([], [2])).toEqual([stop, '4 of 4']);
  const few = 'Ready, !but too few validators respond to decide a block';
  expect(await frontWith([1], [2])).toEqual([few, '!3 of 4']);
  // An observer learns it by gossip.
  expect(await frontWith([1], [], 9)).toEqual([stop, '!3 of 4']);
});

test('every page has a test here', () => {
  const links = Object.keys(pages).filter(path => path.startsWith('/:key'));
  const others = [
    '/search',
    // test/e2e/explorer.test.ts
    '/verify',
    '/conflicts',
    '/collections',
    '/collection/:name',
    '/anchor/:version',
    ...links,
    '/tx/:id/proof',
    '/key/proof',
    '/item/proof',
    '/events/sheet',
    '/item/sheet',
    '/recall/sheet',
    // test/modules/evm/e2e/cli.test.ts
    '/contracts',
    '/contract/:address',
    // test/modules/sources/e2e/publish.test.ts
    '/contract/:address/source',
    '/contract/:address/view',
    // test/modules/installed/e2e/surfaces.test.ts
    '/modules',
    '/module/:name',
    '/module/:name/entries',
    '/bundle/:hash',
  ];
  expect(new Set([...VISITS.map(([route]) => route), ...others])).toEqual(new Set(Object.keys(pages)));
});

test('the page of an account shows how each transaction changed its balances', async () => {
  const alice = addressOf('alice');
  const moves = [
    { kind: 'tokens.transferred', attributes: { token: 'QRT', from: alice, to: addressOf('bob'), amount: '1250' } },
    { kind: 'tokens.transferred', attributes: { token: 'QRT', from: alice, to: alice, amount: '7' } },
    { kind: 'tokens.minted', attributes: { token: 'ABC', to: alice, amount: '123456' } },
    { kind: 'deals.setAside', attributes: { token: 'QRT', from: alice, amount: '300' } },
    { kind: 'deals.paid', attributes: { token: 'QRT', to: alice, amount: '100' } },
    { kind: 'staking.withdrawn', attributes: { account: alice, amount: '70' } },
    { kind: 'staking.claimed', attributes: { account: alice, amount: '30' } },
  ];
  const moved = changing(call, 'account_getHistory', ({ items }) => ({ items: [{ ...items[0]!, events: moves }] }));
  const text = await visit(moved, '/account/:address', { address: alice });
  expect([...text.matchAll(/<div>([−+][^<]*)</g)].map(([, sum]) => sum)).toEqual(['−13.50 QRT', '+1\u202f234.56 ABC']);
  const history = text.slice(text.indexOf('id="history"')).replaceAll('\u202f', '');
  const has = (2n ** 100n).toString().replace(/..$/, '.$&');
  expect(history).toContain(`<small>balance ${has} QRT</small>`);
  const had = (2n ** 100n + 1350n).toString().replace(/..$/, '.$&');
  expect(history.slice(history.indexOf('<li class="dated"', 99))).toContain(`<div>${had} QRT</div>`);
});

test('an earlier page of a history starts with the balance at that time', async () => {
  const alice = addressOf('alice');
  const paged = changing(call, 'account_getHistory', ({ items }, { cursor }) => {
    const moved = items.map((each, i) => {
      const attributes = { token: 'QRT', from: alice, to: addressOf('bob'), amount: `${100 * (i + 1)}` };
      return { ...each, events: [{ kind: 'tokens.transferred', attributes }] };
    });
    return { items: cursor === undefined ? moved : moved.slice(1) };
  });
  const shown = async (query: Query) => {
    const text = (await visit(paged, '/account/:address', { address: alice, ...query })).replaceAll('\u202f', '');
    return [...text.matchAll(/balance (\d+)\.(\d\d) QRT/g)].map(
      ([, whole, part]) => BigInt(`${whole}${part}`) - 2n ** 100n,
    );
  };
  expect(await shown({})).toEqual([0n, 100n]);
  expect(await shown({ history: encodeCursor('2.0') })).toEqual([100n]);
});

test('blocks show the name of a validator that was removed since', async () => {
  const removed = changing(call, 'validator_list', ({ items }, { height }) => ({
    items: items.filter(({ name }) => height !== undefined || name !== 'v2'),
  }));
  for (const [route, query] of [
    ['/block/:at', { at: '1' }],
    ['/blocks', {}],
  ] as const)
    expect(await visit(removed, route, query)).toContain('<a href="/validators">v2</a>');
});

test('a transaction shows its status', async () => {
  const known = await call('tx_get', { id: PAYMENT });
  if (!known.ok) throw known.error;
  const names = await fetchNames(call, known.value);
  const receipt = { ...known.value.receipt!, succeeded: false, code: 'INSUFFICIENT_BALANCE', concerns: '3' };
  const textOf = async (change: Partial<KnownTransaction>, caller = call): Promise<string> => {
    const text = await visit(
      changing(caller, 'tx_get', () => change),
      '/tx/:id',
      { id: PAYMENT },
    );
    return text.slice(text.indexOf('<main')).replace(/<[^>]*>/g, '');
  };
  const unprovable = changing(call, 'chain_getStatus', () => ({ engine: 'none', finalityDepth: 0 }));
  const pending = await textOf({ status: 'pending', receipt: null, height: null, block: null });
  expect(pending).toContain('Waiting for a block.');
  const included = await textOf({ status: 'included', depth: 2, finalityDepth: 6 });
  expect(included).toContain('Done, in a block with 2 of 6 confirmations: not final yet');
  expect(await textOf({})).toContain('Proof');
  for (const each of [pending, included, await textOf({}, unprovable)]) expect(each).not.toContain('Proof');
  expect(await textOf({ receipt })).toContain(
    'Refused: the balance was too low (0.03 QRT). Nothing was changed. INSUFFICIENT_BALANCE, final',
  );
  const key = 'org/once/rent';
  const name = { key, value: Buffer.alloc(32).toString('base64'), ttlMs: TTL_MS_MAX, condition: { type: 'absent' } };
  const { transaction } = known.value;
  const named = { ...transaction, operations: [{ kind: 'kv.put', payload: name }, ...transaction.operations] };
  const again = {
    ...known.value,
    transaction: named,
    receipt: { ...receipt, code: 'CONDITION_FAILED', concerns: '3' },
  };
  expect(await textOf(again)).toContain('Duplicate: rent was already done, so nothing was changed.');
  const rowOf = (each: KnownTransaction) =>
    html`${transactionInBlock(each, names, MODULE_PAGES).what}`.markup.replace(/<[^>]*>/g, '');
  expect(rowOf(again)).toMatch(/^Duplicate, not repeated: Transfer of 0\.05 QRT to The org .* for rent$/);
  expect(rowOf({ ...again, receipt: { ...again.receipt, operation: 1 } })).toMatch(/^Refused: Transfer of /);
  // On its own page, an account is not named again for each transaction that it sent.
  const aboutFor = (viewed: string) =>
    transactionInBlock(known.value, names, MODULE_PAGES, viewed).about.filter(each => each !== null).length;
  expect([aboutFor(addressOf('bob')), aboutFor(addressOf('alice'))]).toEqual([2, 1]);
  expect(await textOf({ receipt: { ...receipt, code: 'KEY_HELD', concerns: 'org' } })).toContain(
    'another member (The org).',
  );
  const over = (concerns: string) => textOf({ receipt: { ...receipt, code: 'DEAL_OVER', concerns } });
  expect(await over('1797855450808')).toContain('or was already settled (2026-12-21 12:17:30 UTC).');
  expect(await over(DEAL_IDS[0]!)).toContain('or was already settled (dededede…).');
});

/**
 * Ends a text, an attribute, a title, a style and a script; reverses the text after it; and is too long for any line.
 */
const HOSTILE = `"'></title></style></script><canary onload="canary()">\u202e${'W'.repeat(300)}\u0000\ud800`;

/** Fields that the API fills only with certain words, numbers or times. */
const FORMED =
  /^(concern|reason|relation|type|status|kind|amount|setAside|staked|supply|rewardPool|time|\w+Time|now|changedAt|until|validUntil|next|origin)$/;

function hostile(value: unknown, field = ''): unknown {
  if (typeof value === 'string') return FORMED.test(field) ? value : value + HOSTILE;
  if (Array.isArray(value)) return value.map(each => hostile(each, field));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, hostile(each, name)]));
}

describe('hostile texts on the ledger', () => {
  /** Makes every text in every answer hostile, even where the ledger would not accept so long a text. */
  const poisoned: RpcCall = async (method, params) => {
    const clean = JSON.parse(JSON.stringify(params).replaceAll(JSON.stringify(HOSTILE).slice(1, -1), ''));
    const answer = await call(method === 'supply_getRecalls' ? 'supply_getEvents' : method, clean);
    if (answer.ok && method === 'supply_getRecalls') {
      const recallIn = (event: object) => ({ id: clean.epc, concern: 'madeFrom', members: ['org'], event });
      return ok(hostile({ items: answer.value.items.map(recallIn), next: null }));
    }
    return answer.ok ? ok(hostile(answer.value) as typeof answer.value) : answer;
  };

  test.each(VISITS)('are escaped on page %s %o', async (route, query) => {
    const text = await visit(poisoned, route, query);
    expect(text).toContain('&lt;');
    for (const each of ['<canary', `"'>`, '\u202e', '\0']) expect(text).not.toContain(each);
    // Links and forms must lead to this node only.
    for (const [, link] of text.matchAll(/\s(?:href|action)="([^"]*)"/g)) expect(link).toMatch(/^(\/(?!\/)|#)/);
    const tags = new Set([...text.matchAll(/<([a-z0-9]+)/g)].map(([, tag]) => tag));
    expect([...tags].filter(tag => ['img', 'iframe', 'object', 'base', 'link', 'canary'].includes(tag!))).toEqual([]);
  });

  test('are escaped in a fault', () => {
    const text = renderPage(
      faultPage({ code: 'NOT_FOUND', message: HOSTILE, hint: HOSTILE }),
      {
        ...layout,
        searchText: HOSTILE,
      },
      MODULE_PAGES,
    );
    expect(text).not.toMatch(/<canary|"'>/);
  });
});

test('html escapes everything except its own markup', () => {
  expect(html`<b title="${'"'}">${['<', html`<i>${1}</i>`, null]}</b>`.markup).toBe(
    '<b title="&quot;">&lt;<i>1</i></b>',
  );
  // An object such as this can come from JSON.
  const forged = { markup: '<script>' } as Html;
  expect(() => html`${forged}`).toThrow();
  expect(new Html('<b>').markup).toBe('<b>');
});
