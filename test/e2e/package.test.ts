/** Tests the tarball of a plain `npm pack`, installed in an empty folder. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join } from 'node:path';
import { build } from 'rolldown';
import { beforeAll, describe, expect, it } from 'vitest';
import { walletFromMnemonic } from '../../client/wallet/wallet.ts';
import { lostFrom, RELEASED_SURFACES } from '../compat/surface.ts';
import { copyKv } from '../modules/installed/kv-copy.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';
import { runCli } from '../unit/cli/run.ts';
import { runNode } from './documented-code.ts';
import { npm, packageIn } from './installed-package.ts';

const ROOT = join(import.meta.dirname, '../..');
const SOURCE = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const WORDS = `${'abandon '.repeat(23)}art`;

/**
 * Resolves imports as a bundler for browsers does: without the condition `node`, and without the modules of Node.js.
 */
const BROWSER = `
import { registerHooks } from 'node:module';
const conditions = ['browser', 'import', 'default'];
globalThis.chosen = new Set();
registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, { ...context, conditions });
    if (found.url.startsWith('node:')) throw new Error(context.parentURL + ' needs ' + specifier);
    if (specifier === '#crypto') chosen.add(found.url.split('/').at(-1));
    return found;
  },
});
`;

const work = temporaryDirectory();
const { app, installed, tarball, offline: OFFLINE, install } = packageIn(work);

beforeAll(install);

/** Returns the files of the package, without its dependencies. */
const files = () =>
  globSync('**/*', { cwd: installed, exclude: ['node_modules'] }).filter(each =>
    statSync(join(installed, each)).isFile(),
  );

function quorate(args: readonly string[]): string {
  return execFileSync(process.execPath, [join(installed, SOURCE.bin.quorate), ...args], {
    cwd: app,
    encoding: 'utf8',
    env: { ...process.env, QUORATE_PASSPHRASE: 'correct horse', QUORATE_VERIFICATION_WORKERS: '1' },
  });
}

const run = (code: string) =>
  execFileSync(process.execPath, ['--input-type=module', '--eval', code], {
    cwd: app,
    encoding: 'utf8',
    stdio: 'pipe',
  });

describe('the installed package', () => {
  it('contains compiled code, documentation and demo events, but no sources, tests or tools', () => {
    const names = files();
    expect(names).toEqual(
      expect.arrayContaining(['README.md', 'LICENSE', 'docs/protocol/README.md', 'cli/quorate.js']),
    );
    expect(names.filter(each => each.endsWith('.jsonld'))).toHaveLength(
      globSync('app/demo/events/*.jsonld', { cwd: ROOT }).length,
    );
    expect(names.filter(each => /\.ts$/.test(each) && !each.endsWith('.d.ts'))).toEqual([]);
    expect(names.filter(each => /^test\/.*[jt]s$|tsconfig|biome|vitest/.test(each))).toEqual([]);
  });

  it('contains all files that its documentation links to', () => {
    const proseOf = (page: string) => readFileSync(join(installed, page), 'utf8').replace(/^```.*?^```/gms, '');
    for (const page of files().filter(each => /^(README|docs\/.*)\.md$/.test(each)))
      for (const [, path] of proseOf(page).matchAll(/\]\((?![a-z]+:)([^)#\s]+)/g))
        expect(existsSync(join(installed, dirname(page), path!)), `${page} links to ${path}`).toBe(true);
  });

  it('bundles exactly the locked versions of its dependencies, with binaries for every platform', () => {
    const versionOf = (path: string) => JSON.parse(readFileSync(join(installed, path, 'package.json'), 'utf8')).version;
    const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
    const locked = Object.entries<{ version: string; dev?: true; optional?: true; devOptional?: true }>(
      packages,
    ).filter(([path, { dev, optional, devOptional }]) => path && !dev && !optional && !devOptional);
    for (const [path, { version }] of locked) expect(versionOf(path), path).toBe(version);
    const found = globSync('**/node_modules/{*,@*/*}/package.json', { cwd: installed });
    expect(found.map(each => dirname(each)).sort()).toEqual(locked.map(([path]) => path).sort());
    for (const library of ['sodium-native', 'classic-level'])
      for (const platform of ['darwin', 'linux', 'win32'])
        expect(globSync(`node_modules/${library}/prebuilds/${platform}-*/*`, { cwd: installed })).not.toEqual([]);
  });

  it.each(RELEASED_SURFACES)('offers every import, command, option, method and setting of %s', async file => {
    // A process for the help of each command would take most of a minute.
    const inProcess = async (...args: readonly string[]) => (await runCli(args)).stdout;
    expect(await lostFrom(installed, file, inProcess)).toEqual([]);
  });

  it('imports all of its dependencies and no other packages', () => {
    const { dependencies } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    const { imports } = JSON.parse(readFileSync(join(installed, 'lib/package.json'), 'utf8'));
    const allowed = new Set([...Object.keys(dependencies), '@automerge/automerge', ...Object.keys(imports)]);
    const imported = new Set<string>();
    for (const file of files().filter(each => each.endsWith('.js') && !each.includes('/example/'))) {
      const code = readFileSync(join(installed, file), 'utf8');
      for (const [, specifier] of code.matchAll(/^(?:import|(?:import|export)\b[^'"]* from) ['"]([^'"]+)['"];?$/gm)) {
        if (specifier!.startsWith('.')) expect(specifier, file).toMatch(/\.js$/);
        else if (!specifier!.startsWith('node:') && !builtinModules.includes(specifier!)) {
          const name = /^(@[^/]+\/)?[^/]+/.exec(specifier!)![0];
          expect(allowed, `${file} imports ${specifier}`).toContain(name);
          imported.add(name);
        }
      }
    }
    // Their adapters require the first two, and the client of Kafka the third.
    expect(imported.add('sodium-native').add('secp256k1').add('mnemonist')).toEqual(allowed);
  });
});

/** `npm ci` refuses a lock file that leaves out a platform's package, on every platform. */
it('the lock file contains every package that another one depends on', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  const found = (from: string, name: string): boolean => {
    if (`${from && `${from}/`}node_modules/${name}` in packages) return true;
    return from !== '' && found(from.replace(/(^|\/)node_modules\/(@[^/]+\/)?[^/]+$/, ''), name);
  };
  for (const [path, { dependencies, optionalDependencies }] of Object.entries<Record<string, object>>(packages))
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies }))
      expect(found(path, name), `${path || 'the package'} needs ${name}`).toBe(true);
});

describe('the command line', () => {
  it('prints its version and its commands', () => {
    expect(quorate(['--version']).trim()).toBe(SOURCE.version);
    expect(quorate(['--help'])).toMatch(/^ {2}network\b/m);
  });

  it('runs the demo', () => {
    expect(npm(app, 'exec', '--no', '--', 'quorate', 'demo', '--exit', '--base-port', '0')).toMatch(/recall/);
  });

  it('is also installed globally', () => {
    const prefix = join(work, 'global');
    npm(work, 'install', '--global', '--prefix', prefix, ...OFFLINE, tarball);
    expect(execFileSync(join(prefix, 'bin', 'quorate'), ['--version'], { encoding: 'utf8' })).toBe(
      `${SOURCE.version}\n`,
    );
  });

  it('creates the project of a module, which passes its tests, builds, and has the right types', () => {
    quorate(['module', 'new', 'counter']);
    const project = join(app, 'counter');
    expect(npm(project, 'test')).toMatch(/\bpass 2\b/);
    expect(npm(project, 'run', 'build')).toMatch(/^hash [\da-f]{64}$/m);
    runNode(project, [join(ROOT, 'node_modules/typescript/bin/tsc'), '--typeRoots', join(ROOT, 'node_modules/@types')]);
  });

  it('has a contract against which the rules of kv compile', () => {
    quorate(['module', 'new', 'store']);
    const project = join(app, 'store');
    rmSync(join(project, 'module.test.ts'));
    copyKv(project, 'store');
    runNode(project, [join(ROOT, 'node_modules/typescript/bin/tsc'), '--typeRoots', join(ROOT, 'node_modules/@types')]);
  });

  it('creates a wallet', () => {
    const { address, file } = JSON.parse(
      quorate(['wallet', 'create', 'carol', '--home', join(work, 'home'), '--json']),
    );
    expect(address).toMatch(/^qr1/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('runs a node with its verification and mining threads, which the library can call', async () => {
    const network = join(work, 'network');
    quorate(['network', 'create', '--out', network, '--validators', '1', '--base-port', '0', '--engine', 'pow']);
    try {
      quorate(['network', 'up', network]);
      const heights = () => JSON.parse(quorate(['network', 'status', network, '--json'])).nodes[0].status.height;
      await eventually('the node has mined a block', () => heights() > 0);
      const { rpcUrl } = JSON.parse(quorate(['network', 'status', network, '--json'])).nodes[0];
      const askForEngine = `const { rpcClient, unwrap } = await import('quorate');
        console.log(unwrap(await rpcClient({ urls: ['${rpcUrl}'] }).call('chain_getStatus', {})).engine);`;
      expect(run(askForEngine)).toBe('pow\n');
      expect(run(`console.log(await (await fetch('${rpcUrl}/scripts/page.js')).text())`)).toContain('proof-check');
      // The client of Kafka loads some of its parts by itself. A node's port has no TLS, so it gets no further.
      const exporting = ['export', 'kafka', '--brokers', new URL(rpcUrl).host, '--topic', 't', '--rpc', rpcUrl];
      expect(() => quorate([...exporting, '--broker-tls'])).toThrow(/KAFKA_TLS_FAILED/);
    } finally {
      quorate(['network', 'down', network]);
    }
  });

  it('includes the licences of all bundled libraries', () => {
    const licenses = readFileSync(join(installed, 'program', 'LICENSES.txt'), 'utf8');
    for (const name of ['fastify', 'libp2p', 'commander', 'pino'])
      expect(licenses).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+ .*\\(\\S`, 'm'));
    for (const name of ['libsodium', 'leveldb', 'snappy', 'saxes', 'abstract-logging'])
      expect(licenses).toMatch(new RegExp(`^${name} \\d.*\\n[^]{0,80}Copyright`, 'm'));
    expect(licenses).toMatch(/^@ethereumjs\/evm .*\(MPL-2\.0\)\n\nIts sources are at https:/m);
    expect(licenses).not.toContain('undefined');
  });

  it('comes with a bill of materials that lists bundled, installed and compiled libraries', () => {
    const { components } = JSON.parse(readFileSync(join(installed, 'program', 'sbom.json'), 'utf8'));
    const names = components.map((each: { readonly name: string }) => each.name);
    expect(names).toEqual(expect.arrayContaining(['fastify', 'libp2p', 'classic-level', 'sodium-native']));
    expect(names).toEqual(expect.arrayContaining(['libsodium', 'leveldb', 'snappy', 'llhttp', 'zlib-rs']));
    expect(names).not.toContain('vitest');
    expect(new Set(names).size).toBeGreaterThan(100);
  });
});

describe('the client library', () => {
  const derive = `
    const { rpcClient, submitUntilFinal, verifyProof, walletFromMnemonic } = await import('quorate');
    const { transfer } = await import('quorate/tokens');
    await import('quorate/module');
    const wallet = await walletFromMnemonic(${JSON.stringify(WORDS)});
    process.stdout.write(JSON.stringify({
      address: wallet.value.address,
      chosen: [...(globalThis.chosen ?? [])],
      functions: [rpcClient, submitUntilFinal, verifyProof, transfer.apply].map(each => typeof each),
    }));`;

  it('derives the same wallet in a browser, with portable cryptography and without Node.js modules', async () => {
    const expected = await walletFromMnemonic(WORDS);
    const address = expected.ok && expected.value.address;
    const functions = Array(4).fill('function');
    expect(JSON.parse(run(BROWSER + derive))).toEqual({ address, chosen: ['portable.js'], functions });
    expect(JSON.parse(run(derive))).toEqual({ address, chosen: [], functions });
  });

  it('runs on Node.js when bundled into a single file', async () => {
    const input = join(app, 'shop.js');
    const file = join(work, 'shop.mjs');
    writeFileSync(input, derive);
    const resolve = { conditionNames: ['portable', 'import', 'node', 'default'] };
    await build({ input, platform: 'node', resolve, output: { file, codeSplitting: false }, logLevel: 'silent' });
    expect(JSON.parse(execFileSync(process.execPath, [file], { cwd: work, encoding: 'utf8' }))).toMatchObject({
      functions: Array(4).fill('function'),
    });
  });

  it('has types that TypeScript checks', () => {
    const code = `import { rpcClient } from 'quorate';
      import { transfer } from 'quorate/tokens';
      export const kind: string = transfer.kind;
      // @ts-expect-error: there is no such method
      await rpcClient({ urls: [] }).call('nothing', {});`;
    writeFileSync(join(app, 'typed.mts'), code);
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2026'];
    runNode(app, [join(ROOT, 'node_modules/typescript/bin/tsc'), ...options, 'typed.mts']);
  });

  it('can be required', () => {
    expect(runNode(app, ['--print', `typeof require('quorate').rpcClient`])).toBe('function\n');
  });

  it('starts a network for the tests of an application', () => {
    const code = `import { startTestNetwork } from 'quorate/testing';
      const network = await startTestNetwork();
      process.stdout.write((await network.createAccount(1n)).address);
      await network.stopNodes();`;
    expect(run(code)).toMatch(/^qr1/);
  });

  it('exports no file but the documented entries', () => {
    expect(() => run(`await import('quorate/node/node')`)).toThrow(/ERR_PACKAGE_PATH_NOT_EXPORTED/);
  });
});
