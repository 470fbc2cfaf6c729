import * as fc from 'fast-check';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { MODULE_PAGES } from '../../../app/pages.ts';
import { routes } from '../../../explorer/routes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { fault } from '../../../server/errors.ts';
import { PALLET } from '../../modules/supply/rules/ids.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { rpcServer } from '../../unit/node/rpc/harness.ts';
import { transferOf } from '../../unit/node/rpc/ledger.ts';

const rpc = await rpcServer({}, afterAll);

const PAYMENT = transferOf('alice', 'bob', 5n).id;

test('a search redirects to the result, or repeats the search text if there is none', async () => {
  const found = await fetch(`${rpc.url}/search?q=${PALLET(1)}`, { redirect: 'manual' });
  expect([found.status, found.headers.get('location')]).toEqual([302, expect.stringMatching(/^\/item\?id=https%3A/)]);
  const none = await fetch(`${rpc.url}/search?q=%22%3E%3Cb%3E`);
  expect([none.status, none.headers.get('content-type')]).toEqual([404, 'text/html; charset=utf-8']);
  expect(none.headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(await none.text()).toContain('value="&quot;&gt;&lt;b&gt;"');
});

test.each([
  ['/00/040123450000000016', '/item?id=https%3A%2F%2Fid.gs1.org%2F00%2F040123450000000016'],
  ['/01/04012345111118/10/A%2F1?17=270131', '/item?id=https%3A%2F%2Fid.gs1.org%2F01%2F04012345111118%2F10%2FA%252F1'],
  ['/01/4012345111118/22/V/10/A/21/1', '/item?id=https%3A%2F%2Fid.gs1.org%2F01%2F04012345111118%2F21%2F1'],
  ['/01/04012345111118', '/item?id=https%3A%2F%2Fid.gs1.org%2F01%2F04012345111118'],
  ['/01/04012345111118/21/1/', '/item?id=https%3A%2F%2Fid.gs1.org%2F01%2F04012345111118%2F21%2F1'],
  ['/account/shop', '/member/shop'],
])('the Digital Link %s on this node redirects to %s', async (path, to) => {
  const answer = await fetch(rpc.url + path, { redirect: 'manual' });
  expect([answer.status, answer.headers.get('location')]).toEqual([302, to]);
});

test('an unknown address returns a page to browsers, and an error to programs', async () => {
  const person = await fetch(`${rpc.url}/bloks`, { headers: { accept: 'text/html,*/*;q=0.8' } });
  expect([person.status, person.headers.get('content-type')]).toEqual([404, 'text/html; charset=utf-8']);
  expect(await person.text()).toContain('no such page');
  const program = await fetch(`${rpc.url}/bloks`);
  expect(program.status).toBe(404);
  expect(await program.json()).toMatchObject({ error: { data: { code: 'NO_SUCH_PAGE' } } });
});

test('a proof can be downloaded as a file, and is the same as in the API', async () => {
  const proof = await fetch(`${rpc.url}/tx/${PAYMENT}/proof`);
  expect(proof.headers.get('content-disposition')).toBe(`attachment; filename="${PAYMENT.slice(0, 8)}.proof"`);
  const { bundle } = await rpc.call('tx_getProof', { id: PAYMENT });
  expect(Buffer.from(await proof.arrayBuffer()).toString('base64')).toBe(bundle);
  expect((await fetch(`${rpc.url}/tx/${'00'.repeat(32)}/proof`)).status).toBe(404);
  const value = await fetch(`${rpc.url}/key/proof?name=${encodeURIComponent('$(org)/price"')}`);
  expect(value.headers.get('content-disposition')).toBe('attachment; filename="key--org-price-.proof"');
  expect(await value.text()).toMatch(/^proof of kv\/value\/\$\(org\)\/price" at \d+$/);
});

/** A server whose spreadsheet of events has a second page, which waits until the test gives it. */
async function withSecondPage() {
  const server = await rpcServer({ limitLoopback: true, callsPerSecond: 1_000_000 });
  const { promise, resolve: give } = Promise.withResolvers<Result<unknown, Fault>>();
  const secondPage = vi.fn(() => promise);
  server.methods.find(each => each.name === 'supply_findEvents')!.local!.call = params =>
    Reflect.get(params, 'cursor') ? secondPage() : ok({ items: [], next: 'MQ' });
  return { url: `${server.url}/events/sheet`, secondPage, give };
}

test('a download that fails before its first byte shows the fault, and HEAD does not create it', async () => {
  const { url, secondPage, give } = await withSecondPage();
  give(err(fault('NOT_FOUND', 'the list is gone')));
  expect((await fetch(url, { method: 'HEAD' })).headers.get('content-disposition')).toContain('events.xlsx');
  const failed = await fetch(url);
  expect([failed.status, await failed.text()]).toEqual([404, expect.stringContaining('list is gone')]);
  expect(secondPage).toHaveBeenCalledOnce();
});

test('the downloads of a caller are limited, and those that it abandons make room and are no errors', async () => {
  const { url, secondPage, give } = await withSecondPage();
  const gone = new AbortController();
  const downloads = Promise.allSettled(Array.from({ length: 32 }, () => fetch(url, { signal: gone.signal })));
  await waitUntil(() => secondPage.mock.calls.length === 32);
  expect(await (await fetch(url)).text()).toContain('many downloads');
  gone.abort();
  await downloads;
  give(ok({ items: [], next: null }));
  await waitUntil(async () => (await fetch(url)).ok);
});

test('pages count towards the rate limit, and say when to try again', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const slow = await rpcServer({ limitLoopback: true, callsPerSecond: 10 });
  const pages = [];
  for (let i = 0; i < 4; i++) pages.push(await fetch(`${slow.url}/members`));
  expect(pages[0]!.status).toBe(200);
  const last = pages.at(-1)!;
  expect(last.status).toBe(429);
  expect(Number(last.headers.get('retry-after'))).toBeGreaterThan(0);
  expect(await last.text()).toContain('calls per second');
});

test('no address causes an internal error', async () => {
  const paths = Object.keys(routes(() => ({ ready: true, reasons: [] }), MODULE_PAGES));
  const names = [
    'q',
    'order',
    'place',
    'step',
    'since',
    'id',
    'cursor',
    'from',
    'to',
    'events',
    'contents',
    'history',
    'balances',
    'members',
    'direction',
    'at',
    'in',
    'after',
    'name',
  ];
  const text = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.constantFrom(
      PAYMENT,
      PALLET(1),
      'org',
      'QRT',
      '1',
      '-1',
      '1e9',
      '99999999999999',
      'constructor',
      'MQ',
      'org/price',
    ),
  );
  const address = fc.tuple(fc.constantFrom(...paths), text, fc.array(fc.tuple(fc.constantFrom(...names), text)));
  await fc.assert(
    fc.property(address, async ([path, part, query]) => {
      const to = path.replace(/:\w+/, encodeURIComponent(part.toWellFormed()).replace(/^\.+$/, '_'));
      const response = await fetch(`${rpc.url}${to}?${new URLSearchParams(query)}`, { redirect: 'manual' });
      expect(response.status, `${to} ${query}`).toBeLessThan(500);
      await response.arrayBuffer();
    }),
    { numRuns: 200, seed: 1, examples: [[['/bundle/:hash', PAYMENT, []]]] },
  );
});

test('the navigation marks the page that is shown', async () => {
  const text = await (await fetch(`${rpc.url}/events?disposition=recalled`)).text();
  expect(text.match(/aria-current="page">\w+/g)).toEqual(['aria-current="page">Recalls']);
});

test('every page shows the time of its data, and a warning if the node is not ready', async () => {
  const [item, nothing] = [`/item?id=${encodeURIComponent(PALLET(1))}`, '/search?q=no-such-thing'];
  const read = async (path: string) => (await fetch(rpc.url + path)).text();
  const asOf = `As of <time datetime="${(await rpc.call('chain_getBlock')).header.time}">`;
  for (const path of ['/', item, nothing]) expect(await read(path)).toContain(asOf);
  expect(await read(item)).not.toContain('out of date');
  rpc.ledger.condition.unready = 'no peers';
  onTestFinished(() => {
    rpc.ledger.condition.unready = null;
  });
  for (const path of [item, nothing]) expect(await read(path)).toContain('May be out of date');
  expect(await read('/')).not.toContain('out of date');
});
