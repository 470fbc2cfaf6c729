import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import { dirname, join } from 'node:path';
import { build } from 'rolldown';
import { beforeAll, describe, expect, it } from 'vitest';
import { walletFromMnemonic } from '../../client/wallet/wallet.ts';
import { temporaryDirectory } from '../temporary-directory.ts';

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
let installed: string;

/** Builds and packs the package, and installs it elsewhere, offline and with an empty npm cache. */
beforeAll(() => {
  execFileSync(process.execPath, ['build.ts', join(work, 'dist')], { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] });
  execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', work], {
    cwd: join(work, 'dist'),
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  mkdirSync(join(work, 'app'));
  const offline = ['--offline', '--cache', join(work, 'cache'), '--no-audit', '--no-fund'];
  execFileSync('npm', ['install', ...offline, join(work, `quorate-${SOURCE.version}.tgz`)], {
    cwd: join(work, 'app'),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  installed = join(work, 'app', 'node_modules', 'quorate');
}, 300_000);

/** Returns the files of the package, without its dependencies. */
const files = () =>
  globSync('**/*', { cwd: installed, exclude: ['node_modules'] }).filter(each =>
    statSync(join(installed, each)).isFile(),
  );

function quorate(args: readonly string[]): string {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('QUORATE_'));
  return execFileSync(process.execPath, [join(installed, SOURCE.bin.quorate), ...args], {
    cwd: join(work, 'app'),
    encoding: 'utf8',
    env: { ...Object.fromEntries(inherited), QUORATE_PASSPHRASE: 'correct horse', QUORATE_VERIFICATION_WORKERS: '1' },
  });
}

const run = (code: string) =>
  execFileSync(process.execPath, ['--input-type=module', '--eval', code], {
    cwd: installed,
    encoding: 'utf8',
    stdio: 'pipe',
  });

describe('the installed package', () => {
  it('contains compiled code, documentation and demo events, but no sources, tests or tools', () => {
    const names = files();
    expect(names).toEqual(expect.arrayContaining(['README.md', 'LICENSE', 'docs/protocol.md', 'cli/quorate.js']));
    expect(names.filter(each => each.endsWith('.jsonld'))).toHaveLength(
      globSync('cli/demo/events/*.jsonld', { cwd: ROOT }).length,
    );
    expect(names.filter(each => /\.ts$/.test(each) && !each.endsWith('.d.ts'))).toEqual([]);
    expect(names.filter(each => /^test\/.*[jt]s$|tsconfig|biome|vitest/.test(each))).toEqual([]);
  });

  it('contains all files that its documentation links to', () => {
    for (const page of files().filter(each => /^(README|docs\/.*)\.md$/.test(each)))
      for (const [, path] of readFileSync(join(installed, page), 'utf8').matchAll(/\]\((?![a-z]+:)([^)#\s]+)/g))
        expect(existsSync(join(installed, dirname(page), path!)), `${page} links to ${path}`).toBe(true);
  });

  it('bundles exactly the locked versions of its dependencies, with binaries for every platform', () => {
    const versionOf = (path: string) => JSON.parse(readFileSync(join(installed, path, 'package.json'), 'utf8')).version;
    const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
    const locked = Object.entries<{ version: string; dev?: true }>(packages).filter(([path, { dev }]) => path && !dev);
    for (const [path, { version }] of locked) expect(versionOf(path), path).toBe(version);
    const found = globSync('**/node_modules/{*,@*/*}/package.json', { cwd: installed });
    expect(found.map(each => dirname(each)).sort()).toEqual(locked.map(([path]) => path).sort());
    for (const library of ['sodium-native', 'classic-level'])
      for (const platform of ['darwin', 'linux', 'win32'])
        expect(globSync(`node_modules/${library}/prebuilds/${platform}-*/*`, { cwd: installed })).not.toEqual([]);
  });

  it('has a manifest with its dependencies, but without scripts and development dependencies', () => {
    const manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    const { devDependencies, scripts, private: isPrivate, allowScripts, ...rest } = manifest;
    expect([devDependencies, scripts, isPrivate, allowScripts]).toEqual([undefined, undefined, undefined, undefined]);
    expect(rest.dependencies).toEqual(SOURCE.dependencies);
    for (const path of [rest.bin, ...Object.values(rest.imports)].flatMap(each => Object.values<string>(each)))
      expect(existsSync(join(installed, path)), path).toBe(true);
  });

  it('imports all of its dependencies and no other packages', () => {
    const { dependencies } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
    const allowed = new Set([...Object.keys(dependencies), '#crypto', '#http-post']);
    const imported = new Set<string>();
    for (const file of files().filter(each => each.endsWith('.js'))) {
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
    expect(imported).toEqual(allowed);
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

  it('creates a wallet', () => {
    const { address, file } = JSON.parse(
      quorate(['wallet', 'create', 'carol', '--home', join(work, 'home'), '--json']),
    );
    expect(address).toMatch(/^qr1/);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('runs a node with its verification and mining threads', () => {
    const network = join(work, 'network');
    quorate(['network', 'create', '--out', network, '--validators', '1', '--base-port', '0', '--engine', 'pow']);
    try {
      quorate(['network', 'up', network]);
      const heights = () => JSON.parse(quorate(['network', 'status', network, '--json'])).nodes[0].status.height;
      for (let tries = 0; heights() === 0; tries++) expect(tries).toBeLessThan(100);
    } finally {
      quorate(['network', 'down', network]);
    }
  });

  it('includes the licences of all bundled libraries', () => {
    const licenses = readFileSync(join(installed, 'program', 'LICENSES.txt'), 'utf8');
    for (const name of ['fastify', 'libp2p', 'commander', 'pino'])
      expect(licenses).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+ .*\\(\\S`, 'm'));
    expect(licenses).not.toContain('undefined');
  });
});

describe('the client library', () => {
  const derive = `
    const { walletFromMnemonic } = await import('quorate/client/wallet/wallet');
    const { rpcClient, submitUntilFinal } = await import('quorate');
    const { verifyProof } = await import('quorate/ledger/proof');
    const { transfer } = await import('quorate/ledger/modules/tokens/transfer');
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
    const input = join(work, 'app', 'shop.js');
    const file = join(work, 'shop.mjs');
    writeFileSync(input, derive);
    const resolve = { conditionNames: ['portable', 'import', 'node', 'default'] };
    await build({ input, platform: 'node', resolve, output: { file, codeSplitting: false }, logLevel: 'silent' });
    expect(JSON.parse(execFileSync(process.execPath, [file], { cwd: work, encoding: 'utf8' }))).toMatchObject({
      functions: Array(4).fill('function'),
    });
  });

  it('does not export the internals of the node', () => {
    expect(() => run(`await import('quorate/node/node')`)).toThrow(/ERR_PACKAGE_PATH_NOT_EXPORTED/);
  });
});
