/** Tests the package `quorate-client`, packed and installed in an empty folder. */
import { globSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startTestNetwork, type TestNetwork } from '../../app/testing.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { encryptKeys } from '../../client/wallet/key-file.ts';
import { libraryEntries } from '../../scripts/manifest.ts';
import { BROWSER, launchBrowser } from '../support/browser.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { runNode } from './documented-code.ts';
import { packageIn } from './installed-package.ts';
import { expectTutorialToRun } from './tutorial.ts';

const ROOT = join(import.meta.dirname, '../..');
const work = temporaryDirectory();
const { app, installClient } = packageIn(work);
const installed = join(app, 'node_modules/quorate-client');

const ENTRIES = [...libraryEntries()].filter(([name]) => !name.endsWith('/testing'));

beforeAll(installClient);

it('installs in under 4 MB, without dependencies or native code', () => {
  expect(readdirSync(join(app, 'node_modules')).filter(name => !name.startsWith('.'))).toEqual(['quorate-client']);
  const files = globSync('**/*', { cwd: installed }).filter(path => statSync(join(installed, path)).isFile());
  expect(files.filter(path => !/\.(js|d\.ts|json|md|txt)$|^LICENSE$/.test(path))).toEqual([]);
  expect(files.reduce((bytes, path) => bytes + statSync(join(installed, path)).size, 0)).toBeLessThan(4e6);
  expect(readFileSync(join(installed, 'LICENSES.txt'), 'utf8')).toMatch(/^@noble\/curves \d/m);
});

// The entry for documents needs Automerge, which applications install themselves.
it.each(ENTRIES.filter(([name]) => name !== './documents'))('exports from %s what quorate does', async (name, path) => {
  const names = runNode(app, ['--print', `Object.keys(require('quorate-client${name.slice(1)}')).join()`]);
  expect(names.trim().split(',')).toEqual(Object.keys(await import(join(ROOT, `${path}.ts`))));
});

it('has complete types for every entry', () => {
  const imports = ENTRIES.filter(([name]) => name !== './documents').map(
    ([name], i) => `export * as entry${i} from 'quorate-client${name.slice(1)}';`,
  );
  const code = `${imports.join('\n')}
    import { rpcClient } from 'quorate-client';
    // @ts-expect-error: there is no such method
    await rpcClient({ urls: [] }).call('nothing', {});`;
  writeFileSync(join(app, 'typed.mts'), code);
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2026'];
  runNode(app, [join(ROOT, 'node_modules/typescript/bin/tsc'), ...options, 'typed.mts']);
});

it('runs the program of the tutorial', () => {
  const [, program] = /^```js pay\.mjs\n(.*?)^```$/ms.exec(readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8'))!;
  expectTutorialToRun(app, program!.replaceAll("from 'quorate", "from 'quorate-client"));
});

describe('an application', () => {
  const PAY = `import { decryptKeys, operationOf, rpcClient, sendOperations, unwrap } from 'quorate-client';
    import { transfer } from 'quorate-client/tokens';
    export async function pay(url, keys, to) {
      const wallet = unwrap(await decryptKeys(keys, 'correct horse'));
      const payment = operationOf(transfer, { token: 'QRT', to, amount: 1n });
      return unwrap(await sendOperations(rpcClient({ urls: [url] }), wallet, [payment])).events[0].kind;
    }`;
  let network: TestNetwork;
  let args: readonly string[];

  beforeAll(async () => {
    network = await startTestNetwork();
    const keys = await encryptKeys(await network.createAccount(100n), 'correct horse', randomBytes);
    args = [network.nodes[0]!.rpcUrl, keys, network.administrator.address];
    writeFileSync(join(app, 'shop.js'), PAY);
  });
  afterAll(() => network.stopNodes());

  it.each(['esm', 'cjs'] as const)('pays from a single file of the format %s, on Node.js', async format => {
    const file = join(work, format === 'esm' ? 'shop.mjs' : 'shop.cjs');
    await build({ input: join(app, 'shop.js'), platform: 'node', output: { file, format, codeSplitting: false } });
    const code = `process.stdout.write(await (await import(${JSON.stringify(file)})).pay(...${JSON.stringify(args)}))`;
    expect(runNode(work, ['--input-type=module', '--eval', code])).toBe('tokens.transferred');
  });

  it('pays from a page, with a bundler and without', BROWSER, async () => {
    await build({ input: join(app, 'shop.js'), platform: 'browser', output: { file: join(app, 'bundled.js') } });
    const imports = {
      'quorate-client': '/files/node_modules/quorate-client/browser/index.js',
      'quorate-client/tokens': '/files/node_modules/quorate-client/browser/tokens.js',
    };
    await using browser = await launchBrowser();
    const page = await browser.newPage();
    // At the node's own origin, which it allows.
    await page.route('**/files/**/*.js', route =>
      route.fulfill({ path: join(app, new URL(route.request().url()).pathname.slice('/files'.length)) }),
    );
    const body = `<script type="importmap">${JSON.stringify({ imports })}</script>`;
    await page.route('**/shop.html', route => route.fulfill({ contentType: 'text/html', body }));
    await page.goto(new URL('/shop.html', args[0]).href);
    for (const script of ['bundled.js', 'shop.js']) {
      const paid = await page.evaluate(`import('/files/${script}').then(({ pay }) => pay(...${JSON.stringify(args)}))`);
      expect(paid, script).toBe('tokens.transferred');
    }
  });
});
