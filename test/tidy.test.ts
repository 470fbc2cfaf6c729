/** What the linter cannot check. biome.json has the floors of the top folders, and forbids cycles. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { MODULES } from '../app/rules.ts';
import { engines } from '../consensus/registry.ts';

const ROOT = join(import.meta.dirname, '..');
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');

/** The files of this checkout that are tracked, or new and not ignored. */
const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
  cwd: ROOT,
  encoding: 'utf8',
})
  .split('\n')
  .filter(path => path !== '' && existsSync(join(ROOT, path)));
const sources = files.filter(path => path.endsWith('.ts'));
const product = sources.filter(path =>
  /^(app|consensus|ledger|modules|gateways|node|client|server|cli|explorer)\//.test(path),
);

const withoutComments = (source: string) => source.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '$1');

/** The imports of a file: paths relative to the root for files of this repository, package names for all others. */
function readImports(path: string): string[] {
  const specifiers = [...withoutComments(read(path)).matchAll(/(?<![.\w])(?:from|import)\s*\(?\s*'([^'\s]+)'/g)].map(
    match => match[1]!,
  );
  return specifiers.map(specifier =>
    specifier.startsWith('.') ? relative(ROOT, join(ROOT, dirname(path), specifier)) : specifier,
  );
}

const imports = new Map(product.map(path => [path, readImports(path)]));
const importsOf = (path: string) => imports.get(path) ?? [];

const isOwn = (specifier: string) => imports.has(specifier);

/** The adapter of each external library: the only file or folder that may import it. */
const ADAPTERS: readonly { library: RegExp; file: RegExp }[] = [
  {
    library: /^(libp2p|@libp2p\/.+|@multiformats\/.+|it-.+|uint8arraylist)$/,
    file: /^node\/network\/libp2p\/libp2p\.ts$/,
  },
  { library: /^(level|classic-level|abstract-level)$/, file: /^node\/storage\/level\/level\.ts$/ },
  { library: /^crc-32\//, file: /^node\/storage\/level\/integrity\/encoding\.ts$/ },
  { library: /^sodium-native$/, file: /^ledger\/crypto\/sodium\.ts$/ },
  { library: /^pino$/, file: /^node\/log\/log\.ts$/ },
  { library: /^prom-client$/, file: /^(node\/monitoring|gateways\/http\/server)\/metrics\.ts$/ },
  {
    library: /^(fastify|@fastify\/.+)$/,
    file: /^(server|node\/rpc|modules\/\w+\/(api|gateway))\//,
  },
  { library: /^jose(\/.+)?$/, file: /^server\/auth\// },
  { library: /^undici$/, file: /^cli\/auth\/undici\.ts$/ },
  { library: /^tar-stream$/, file: /^node\/backup\/archive\.ts$/ },
  { library: /^@ethereumjs\//, file: /^modules\/evm\/(machine\/|cli\/import\/state-root\.ts)/ },
  { library: /^@ethereumjs\/(?!rlp)/, file: /^modules\/evm\/machine\/version-6\// },
  { library: /^viem/, file: /^modules\/evm\/(abi\/|cli\/abi\.ts$)/ },
  { library: /^stream-json/, file: /^modules\/evm\/cli\/import\/json-stream\.ts$/ },
  { library: /^acorn$/, file: /^modules\/installed\/realm\/(instrument|language|parse|syntax)\.ts$/ },
  { library: /^sucrase$/, file: /^modules\/installed\/bundle\/pack\.ts$/ },
  { library: /^saxes$/, file: /^modules\/supply\/capture\/documents\/xml\.ts$/ },
  { library: /^(@grpc\/.+|protobufjs)$/, file: /^modules\/coordination\/gateway\/etcd\// },
  { library: /^negotiator$/, file: /^modules\/supply\/gateway\/http\/negotiation\.ts$/ },
  { library: /^croner$/, file: /^modules\/supply\/gateway\/subscriptions\/controls\.ts$/ },
  { library: /^sorted-btree$/, file: /^modules\/coordination\/gateway\/namespace\/replica\.ts$/ },
  { library: /^pg$/, file: /^((gateways\/sql\/postgres|cli\/postgres\/pool)\.ts$|modules\/commit\/example\/)/ },
  { library: /^@platformatic\//, file: /^gateways\/kafka\/client\// },
  { library: /^uplot/, file: /^explorer\/browser\/chart\.ts$/ },
  { library: /^hucre\//, file: /^node\/rpc\/http\/workbook\.ts$/ },
  { library: /^csv-(parse|stringify)(\/.+)?$/, file: /^cli\/input\/csv\.ts$/ },
  { library: /^smol-toml$/, file: /^(node\/home\/(change-)?config|cli\/)/ },
];

/** The names of the values that a file exports. */
const exportsOf = (path: string): string[] =>
  [...withoutComments(read(path)).matchAll(/^export (?:async )?(?:const|function\*?|class) (\w+)/gm)].map(
    match => match[1]!,
  );

const IMPORTED_NAMES = /(?:import|export)\s*(?:type\s*)?\{([^}]*)\}|const \{([^}]*)\} = await import/g;

/** It has no rules of its own, and lets those that operators install call these. */
const INSTALLED = { name: 'installed', uses: ['validators', 'supply', 'collections', 'kv'] };

describe('imports', () => {
  it('has no unused exports', () => {
    const code = sources.map(path => withoutComments(read(path)));
    const lists = code.flatMap(text => [...text.matchAll(IMPORTED_NAMES)].map(match => match[1] ?? match[2]!));
    const named = new Set(lists.flatMap(list => list.match(/\w+/g) ?? []));
    for (const name of code.flatMap(text => text.match(/(?<=\(await import\('[^']+'\)\)\.)\w+/g) ?? []))
      named.add(name);
    // What a release exported stays exported.
    for (const name of read('test/compat/surface-30d0705c.txt').match(/(?<=^quorate.*: .*)\w+/gm)!) named.add(name);
    // These are imported as a whole, or dynamically.
    const runtimeEntries =
      /^(cli\/auth\/undici|explorer\/browser\/(chart|proof-check|proof-drop)|server\/auth\/(local-tokens|tls)|node\/(home\/directory|composition\/standby-home|signer\/server|limits|home\/settings|audit\/(succession|store-verification)))\.ts$/;
    const unused = product
      .filter(path => !runtimeEntries.test(path))
      .flatMap(path => exportsOf(path).flatMap(name => (named.has(name) ? [] : `${path} ${name}`)));
    expect(unused).toEqual([]);
  });

  it.each(ADAPTERS)('lets only its adapter import $library', ({ library, file }) => {
    const importers = product.filter(path => importsOf(path).some(each => !isOwn(each) && library.test(each)));
    expect(importers.filter(path => !file.test(path))).toEqual([]);
  });

  it('lets a module import only the modules that it uses', () => {
    const moduleOf = (path: string) => /^modules\/(\w+)\//.exec(path)?.[1];
    for (const { name, uses } of [...MODULES, INSTALLED])
      for (const path of product.filter(each => moduleOf(each) === name))
        for (const imported of importsOf(path))
          expect([undefined, name, ...uses], `${path} imports ${imported}`).toContain(moduleOf(imported));
  });

  // To the linter, this folder looks like the cli/ of a module.
  it('lets modules import only the interfaces of the command line that are made for them', () => {
    const imported = product.filter(path => path.startsWith('modules/')).flatMap(importsOf);
    const doors = ['cli/module.ts', 'cli/module-server.ts'];
    expect(new Set(imported.filter(path => path.startsWith('cli/')))).toEqual(new Set(doors));
  });

  /** From the ground up. Within a floor, each part imports only those before it. */
  const FLOORS = [
    'limits engines json log clock lifecycle home',
    'signatures storage state network',
    'intake sync feed membership',
    'signer standby read-index proposer agreement',
    'rpc monitoring audit backup changes module',
    'composition node',
  ].flatMap(floor => floor.split(' '));

  it('lets no import in the node run upward', () => {
    const rankOf = (path: string) => FLOORS.indexOf(/^node\/([\w-]+)/.exec(path)![1]!);
    const ofNode = (paths: readonly string[]) => paths.filter(path => path.startsWith('node/'));
    expect(ofNode(product).filter(path => rankOf(path) < 0)).toEqual([]);
    const upward = ofNode(product).flatMap(path =>
      ofNode(importsOf(path)).flatMap(imported => (rankOf(imported) > rankOf(path) ? `${path} ${imported}` : [])),
    );
    expect(upward).toEqual([]);
  });

  it('leaves it to the scheduler when a handler yields', () => {
    const handlers = product.filter(path => /^(modules|gateways|node\/rpc\/methods)\//.test(path));
    expect(handlers.filter(path => /\b(shouldYield|nextSlice)\b/.test(read(path)))).toEqual([]);
  });

  it('allows only the registry to import engines', () => {
    const engine = (path: string) => [...engines.keys()].find(name => path.startsWith(`consensus/${name}/`));
    for (const name of engines.keys()) expect(product).toContain(`consensus/${name}/core.ts`);
    for (const path of product.filter(each => each !== 'consensus/registry.ts')) {
      for (const specifier of importsOf(path).filter(engine)) {
        expect(engine(specifier), `${path} imports ${specifier}`).toBe(engine(path));
      }
    }
  });
});

/** Constructs that could make two nodes disagree, or a node differ from its replay. */
const BANNED: readonly [string, RegExp][] = [
  ['a clock', /\b(Date|performance|hrtime)\b/],
  ['a timer', /\b(setTimeout|setInterval|setImmediate|queueMicrotask)\b/],
  ['entropy', /\bMath\.random\b|\bcrypto\.|\bgetRandomValues\b|\brandomBytes\b/],
  ['the process', /\bprocess\b|\bglobalThis\b|\bBuffer\b/],
  ['asynchrony', /\basync\b|\bawait\b|\bPromise\b/],
  ['a locale', /\blocaleCompare\b|\bIntl\b|\btoLocale\w+\b/],
  ['sort without a comparator', /\.(sort|toSorted)\(\)/],
  ['collection that depends on the garbage collector', /\b(WeakRef|FinalizationRegistry)\b/],
];

const PURE_IMPORTS = /^(ledger\/|modules\/\w+\/(rules|replication|protocol)\/|#(crypto|evm)$)/;

describe('deterministic files', () => {
  const pure = product.filter(
    path =>
      /^(consensus|ledger|modules\/\w+\/(rules|replication|protocol))\//.test(path) &&
      !/^ledger\/crypto\/(native|(simd\/)?ed25519|portable|recovery|keccak|sodium)\.ts$/.test(path),
  );

  it.each(pure)('%s', path => {
    const code = withoutComments(read(path))
      .replace(/'(?:[^'\\\n]|\\.)*'/g, "''")
      .replace(/`[^`$]*`/g, '``');
    for (const [name, pattern] of BANNED) expect(code, `${name} in a deterministic file`).not.toMatch(pattern);
    const allowed = path.startsWith('consensus/') ? /^(consensus|ledger\/types)\// : PURE_IMPORTS;
    const isOfCurves = (specifier: string) => path.startsWith('ledger/crypto/') && specifier.startsWith('@noble/');
    for (const specifier of importsOf(path)) if (!isOfCurves(specifier)) expect(specifier).toMatch(allowed);
    if (path.includes('/rules/'))
      expect(importsOf(path).filter(each => /\/(replication|protocol)\//.test(each))).toEqual([]);
  });

  it('do not use JSON.stringify', () => {
    for (const path of pure) expect(withoutComments(read(path)), path).not.toMatch(/JSON\.stringify/);
  });
});

describe('the code base', () => {
  it('has file names in kebab-case, without vague words', () => {
    for (const path of sources) expect(path.split('/').at(-1)).toMatch(/^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z]+)*\.ts$/);
    for (const path of product) expect(path).not.toMatch(/\b(utils?|helpers?|manager|misc|common)\b/);
  });

  it('has no spreads of object literals, which hide fields from the formatter', () => {
    expect(sources.filter(path => /^\s*(\w.*\{ )?\.\.\.\{ /m.test(read(path)))).toEqual([]);
  });

  it('has no unfinished code, console output or disabled tests', () => {
    for (const path of product) {
      expect(read(path), path).not.toMatch(/\b(TODO|FIXME|XXX)\b|not implemented|\bconsole\./);
    }
    for (const path of sources.filter(each => each.startsWith('test/') && each !== 'test/tidy.test.ts')) {
      expect(read(path), path).not.toMatch(/\b(it|test|describe)\.(only|skip|todo)\(/);
    }
  });

  it('waits for each check of a property, which could not fail its test otherwise', () => {
    expect(sources.filter(path => /(?<!(await|return|=>)\s+)fc\.assert\(/.test(read(path)))).toEqual([]);
  });

  it('documents a decision for each dependency', () => {
    const { dependencies, devDependencies } = JSON.parse(read('package.json'));
    const names = Object.keys({ ...dependencies, ...devDependencies }).filter(each => !each.startsWith('@types/'));
    const decisions = files
      .filter(path => path.startsWith('docs/decisions/'))
      .map(read)
      .join('\n');
    for (const name of names) expect(decisions, `no decision names ${name}`).toContain(`\`${name}\``);
  });
});
