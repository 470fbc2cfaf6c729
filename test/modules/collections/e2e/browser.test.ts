import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { rolldown } from 'rolldown';
import { expect, it, onTestFinished, vi } from 'vitest';
import { toBase64 } from '../../../../app/index.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { stopAll } from '../../../e2e/network.ts';
import { BROWSER, launchBrowser } from '../../../support/browser.ts';
import { startCollection } from './network.ts';

const HTML = `<!doctype html><input><button id="add">Add</button><button id="sync">Sync</button>
<button id="anchor">Anchor</button><output></output><pre></pre><textarea></textarea><script type="module" src="/page.js"></script>`;

async function servePage(): Promise<string> {
  const build = await rolldown({
    platform: 'browser',
    input: join(import.meta.dirname, 'checklist-page.ts'),
    logLevel: 'silent',
  });
  const [{ code }] = (await build.generate({ format: 'esm', codeSplitting: false })).output;
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', url === '/page.js' ? 'text/javascript' : 'text/html');
    response.end(url === '/page.js' ? code : HTML);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function click(page: Page, button: string): Promise<string> {
  await page.click(`#${button}`);
  await page.waitForFunction("document.querySelector('output').textContent !== 'busy'");
  return (await page.textContent('output'))!;
}

it('two pages edit a document offline, converge, and prove its state', BROWSER, async context => {
  const origin = await servePage();
  vi.stubEnv('QUORATE_RPC_ORIGINS', origin);
  onTestFinished(() => void vi.unstubAllEnvs());
  const network = await startCollection(context, 2);
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const pages: Page[] = [];
  for (const [i, entry] of ['seal=intact', 'temperature=4 °C'].entries()) {
    const { address, key } = network.signers[i]!;
    const page = await (await browser.newContext()).newPage();
    await page.goto(
      `${origin}/#${encodeURIComponent(JSON.stringify({ url: network.nodes[i]!.url, address, secret: toBase64(key.secret) }))}`,
    );
    await page.getByText('ready').waitFor();
    await page.context().setOffline(true);
    for (const text of [entry, `inspector=number ${i}`]) {
      await page.fill('input', text);
      await click(page, 'add');
    }
    expect(await click(page, 'sync')).toBe('UNREACHABLE');
    await page.context().setOffline(false);
    await page.reload();
    await page.getByText('ready').waitFor();
    pages.push(page);
  }
  const [one, other] = pages as [Page, Page];
  for (const page of [one, other, one]) expect(await click(page, 'sync')).toBe('synced');
  const content = Object.fromEntries(JSON.parse((await one.textContent('pre'))!));
  expect(content).toEqual({ seal: 'intact', temperature: '4 °C', inspector: expect.stringMatching(/^number/) });
  expect(await other.textContent('pre')).toBe(await one.textContent('pre'));

  expect(await click(other, 'anchor')).toBe('anchored');
  const proof = join(network.directory, 'checklist.proof');
  writeFileSync(proof, await other.inputValue('textarea'));
  await stopAll(network);
  const verified = await runCommand(['verify', proof, '--genesis', join(network.directory, 'genesis.json'), '--json']);
  const { version } = verified.json<{ version: { text: string; member: string } }>();
  expect([version.member, JSON.parse(version.text).content]).toEqual(['org1', content]);
});
