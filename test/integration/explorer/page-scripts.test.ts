/** Tests the script of every page, as it is bundled from the sources, in a real browser with a clock of the test. */
import type { Browser, BrowserContextOptions, WebSocketRoute } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { BROWSER, launchBrowser } from '../../support/browser.ts';
import { rpcServer } from '../../unit/node/rpc/harness.ts';
import { guardedServer, startProvider } from '../node/auth/guarded-server.ts';

const rpc = await rpcServer({}, afterAll);
let browser: Browser;

async function newPage(options: BrowserContextOptions = {}) {
  const context = await browser.newContext(options);
  onTestFinished(() => context.close());
  return context.newPage();
}

/** Opens a live page whose content the test sets; null makes the node fail. */
async function open(content: string, options: BrowserContextOptions = {}) {
  const page = await newPage(options);
  const node = {
    content: content as string | null,
    loads: 0,
    socket: null as WebSocketRoute | null,
    answer: Promise.resolve(),
  };
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(60_000);
  await page.routeWebSocket('**/ws', socket => socket.onMessage(() => (node.socket = socket)));
  await page.route('**/list', async route => {
    node.loads++;
    await node.answer;
    const body = `<main data-live="subscription"><ol class="live">${node.content}</ol></main>`;
    const script = '<script type="module" src="/scripts/page.js"></script>';
    await (node.content === null ? route.abort() : route.fulfill({ contentType: 'text/html', body: body + script }));
  });
  await page.goto(`${rpc.url}/list`);
  await expect.poll(() => node.socket).not.toBeNull();
  const shown = () => page.textContent('ol');
  /** Lets time pass until the page shows a text. */
  const until = (text: string, selector = 'ol') =>
    expect.poll(() => page.clock.runFor(2_000).then(() => page.textContent(selector))).toContain(text);
  return { page, node, shown, until };
}

const row = (by: string, to: string, name: string): string => `<li>${by} <a href="${to}">${name}</a></li>`;

describe('in a browser', BROWSER, () => {
  beforeAll(async () => {
    browser = await launchBrowser();
    return () => browser.close();
  });

  test('a page is loaded again when a block is announced, and not for a sign of life', async () => {
    const { page, node, shown } = await open('old');
    node.content = 'new';
    const notify = (params: object) => node.socket!.send(JSON.stringify({ method: 'subscription', params }));
    notify({ next: '2:0' });
    await page.clock.runFor(2_500);
    expect([await shown(), node.loads]).toEqual(['old', 1]);
    notify({ next: '3:0', result: {} });
    await expect.poll(() => page.clock.runFor(1).then(shown)).toBe('new');
  });

  test('a page whose subject is gone says so, and does not blame the node', async () => {
    const { page, until } = await open('waiting');
    await page.route('**/list', route =>
      route.fulfill({ status: 404, contentType: 'text/html', body: '<ol>gone</ol>' }),
    );
    await until('gone');
  });

  test('a link keeps the focus when the list around it changes', async () => {
    const old = row('1', '/a', 'first') + row('2', '/a', 'second') + row('3', '/b', 'third');
    const { page, node, until } = await open(old);
    await page.getByText('second').focus();
    node.content = row('4', '/a', 'new') + old;
    await until('new');
    expect(await page.textContent(':focus')).toBe('second');
    node.content = row('5', '/c', 'last');
    await until('last');
    expect(await page.textContent(':focus')).toBe('last');
  });

  test('times are shown in the time zone of the reader, with the original as a tooltip', async () => {
    const at = (time: string) => `<time datetime="2026-01-02T${time}.000Z">2026-01-02 ${time} UTC</time>`;
    const { page, node, shown, until } = await open(at('03:04:05'), { timezoneId: 'Asia/Kolkata' });
    expect(await shown()).toMatch(/^2026-01-02 08:34:05 \S+$/);
    node.content = at('03:04:08');
    await until('08:34:08');
    expect(await page.getAttribute('time', 'title')).toBe('2026-01-02 03:04:08 UTC');
  });

  test('a page is not updated while it is paused or hidden', async () => {
    const { page, node, until } = await open('old');
    const hide = (value: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'))`);
    const toggle = () => page.press('button', 'Enter');
    for (const [name, set] of Object.entries({ hide, toggle })) {
      await set(true);
      const { loads } = node;
      node.content = name;
      await page.clock.runFor(60_000);
      expect(node.loads).toBe(loads);
      await set(false);
      await until(name);
    }
  });

  test('a page says that the node does not respond, until it does again', async () => {
    const { page, node, shown, until } = await open('old');
    node.content = null;
    await until('The node does not respond', '[role=alert]');
    expect(await shown()).toBe('old');
    node.content = 'new';
    await until('new');
    expect(await page.textContent('[role=alert]')).toBe('');
  });

  test('a page waits for a slow node instead of asking it again', async () => {
    const { page, node, shown } = await open('old');
    const { promise, resolve } = Promise.withResolvers<void>();
    Object.assign(node, { content: 'new', answer: promise });
    await page.clock.runFor(4_000);
    node.socket!.send(JSON.stringify({ params: { result: {} } }));
    await page.clock.runFor(5_000);
    resolve();
    await expect.poll(shown).toBe('new');
    expect(node.loads).toBe(2);
  });

  test('a reader who has signed in gets the scripts, and updates without a WebSocket', async () => {
    const { sign, auth } = await startProvider();
    const { url, ledger } = await guardedServer({ auth });
    const page = await newPage();
    await page.goto(url);
    await page.fill('[name=token]', await sign());
    await page.press('[name=token]', 'Enter');
    await page.getByText('Pause updates').waitFor();
    ledger.condition.unready = 'no peers';
    await page.getByText('Not ready').waitFor();
  });
});

test('a script is sent again only if it has changed', async () => {
  const first = await fetch(`${rpc.url}/scripts/page.js`);
  expect(await first.text()).toContain('Pause updates');
  const again = await fetch(first.url, { headers: { 'if-none-match': first.headers.get('etag')! } });
  expect(again.status).toBe(304);
  expect((await fetch(`${rpc.url}/scripts/constructor`)).status).toBe(404);
});
