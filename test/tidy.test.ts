import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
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
const product = sources.filter(path => /^(consensus|ledger|modules|gateways|node|client|cli|explorer)\//.test(path));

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

const isOwn = (specifier: string) =>
  /^(consensus|ledger|modules|gateways|node|client|cli|test|explorer)\//.test(specifier);
const isOfModules = (specifier: string) => specifier.startsWith('modules/');
const isBuiltin = (specifier: string) => specifier.startsWith('node:') || builtinModules.includes(specifier);

/** The pure rules, and the parts of the library that applications import. */
const RULES_OF_MODULES = 'modules/\\w+/rules/';
const LIBRARY = `(client|ledger|modules/\\w+/(rules|protocol|client))/`;
const start = (...patterns: readonly string[]) => new RegExp(`^(${patterns.join('|')})`);

/** Which files may import what. The first rule that matches the file applies. */
const RULES: readonly { files: RegExp; own: RegExp; packages: RegExp }[] = [
  { files: start('ledger/types/'), own: start('ledger/types/'), packages: /^$/ },
  {
    files: start('ledger/crypto/(native|ed25519|simd/ed25519|simd/edwards25519).ts'),
    own: start('ledger/(types|crypto)/'),
    packages: /^(node:(crypto|worker_threads)|@noble\/(curves|hashes)\/.+)$/,
  },
  {
    files: start('ledger/crypto/(recovery|keccak).ts'),
    own: start('ledger/(types|crypto)/'),
    packages: /^(node:module|hash-wasm|@noble\/.+)$/,
  },
  { files: start('ledger/crypto/sodium.ts'), own: /^$/, packages: /^(node:module|sodium-native)$/ },
  {
    files: start('ledger/crypto/portable.ts'),
    own: start('ledger/(types|crypto)/'),
    packages: /^@noble\/(curves|hashes)\/.+$/,
  },
  { files: start('ledger/crypto/'), own: start('ledger/(types|crypto)/'), packages: /^#crypto$/ },
  { files: start('ledger/'), own: start('ledger/'), packages: /^#crypto$/ },
  {
    files: start(RULES_OF_MODULES, 'app/rules.ts'),
    own: start('ledger/', RULES_OF_MODULES),
    packages: /^#(crypto|evm)$/,
  },
  {
    files: start('modules/evm/machine/'),
    own: start('ledger/(types|crypto)/', 'modules/evm/(rules|machine)/'),
    packages: /^(#crypto|node:\w+|rolldown|lru-cache|hash-wasm|mcl-wasm(-bls)?|@ethereumjs\/\w+|@noble\/.+)$/,
  },
  { files: start('modules/evm/abi/'), own: start('ledger/types/', 'modules/evm/(rules|abi)/'), packages: /^viem/ },
  {
    files: start('modules/collections/replication/'),
    own: start('ledger/', 'modules/collections/(rules|replication)/'),
    packages: /^#crypto$/,
  },
  {
    files: start('modules/commit/protocol/'),
    own: start('ledger/types/', 'modules/commit/(rules|protocol)/'),
    packages: /^$/,
  },
  {
    files: start('modules/installed/(realm|bundle|testing)/'),
    own: start('modules/installed/(realm|bundle|testing)/', LIBRARY),
    packages: /^(#crypto|node:(fs|path|url|vm|util\/types)|acorn|sucrase)$/,
  },
  { files: start('modules/collections/client/document.ts'), own: start(LIBRARY), packages: /^@automerge\/automerge\// },
  { files: start('client/text/decode-text.ts'), own: start('ledger/types/'), packages: /^@exodus\/bytes\// },
  { files: start('consensus/'), own: start('consensus/', 'ledger/types/'), packages: /^$/ },
  { files: start('app/testing.ts', 'client/watchdog.ts'), own: start(LIBRARY), packages: /^node:/ },
  { files: start('client/vault/'), own: start('(client|ledger)/'), packages: /^(#crypto|node:\w+)$/ },
  { files: start('client/rpc/http-post-node.ts'), own: start('client/'), packages: /^node:(http|timers\/promises)$/ },
  {
    files: start(LIBRARY, 'app/client.ts'),
    own: start(LIBRARY, 'modules/(rules|client).ts'),
    packages:
      /^(#crypto|#http-post|@noble\/(curves|hashes|ciphers)\/.+|@scure\/(bip39|base)(\/.+)?|@exodus\/bytes\/base64.js)$/,
  },
  { files: start('explorer/scripts/'), own: /^$/, packages: /^(node:.+|rolldown)$/ },
  { files: start('explorer/browser/'), own: start('explorer/', 'app/rules.ts', LIBRARY), packages: /^uplot/ },
  {
    files: start('explorer/', 'modules/(\\w+/)?pages'),
    own: start('explorer/', 'modules/(\\w+/)?pages', 'app/rules.ts', LIBRARY),
    packages: /^$/,
  },
  { files: start('modules/(\\w+/)?settings.ts'), own: start('modules/\\w+/settings.ts'), packages: /^$/ },
  {
    files: start('node/', 'modules/(\\w+/)?(api|indexes)'),
    own: start(
      '(node|consensus|ledger|explorer)/',
      'client/(api|follow-changes|transactions/outcome|reading/(transfers|event-filter)|rpc/(node-url|consistency|response-size|timer)|text/(amount|decode-text|duration|timestamp)).ts',
      'client/(vault/\\w+|wallet/(signing-key|vault-reference)).ts',
      'modules/(evm/client/encoded|sources/client/(amounts|questions)).ts',
      'modules/(\\w+/)?(rules|abi|api|indexes|replication|settings|solidity)',
      'modules/installed/(realm|bundle)/',
    ),
    packages: /./,
  },
  {
    files: start('modules/installed/tables/'),
    own: start('modules/installed/tables/', LIBRARY),
    packages: /^#crypto$/,
  },
  {
    files: start('modules/(\\w+/)?tables.ts'),
    own: start('gateways/sql/ledger-tables.ts', 'modules/\\w+/tables(.ts|/index.ts)', LIBRARY),
    packages: /^$/,
  },
  {
    files: start('gateways/follower/'),
    own: start('gateways/follower/', 'cli/', 'app/rules.ts', LIBRARY),
    packages: /^(node:\w+|commander|valibot)$/,
  },
  { files: start('gateways/export.ts'), own: start('gateways/\\w+/command.ts', 'cli/'), packages: /^commander$/ },
  {
    files: start('gateways/webhook/'),
    own: start('gateways/(webhook|follower)/', '(cli|node)/', LIBRARY),
    packages: /^(node:.+|commander)$/,
  },
  {
    files: start('gateways/kafka/'),
    own: start('gateways/(kafka|follower)/', '(cli|node)/', LIBRARY),
    packages: /^(node:\w+|commander|@platformatic\/kafka)$/,
  },
  {
    files: start('gateways/sql/'),
    own: start('gateways/(sql|follower)/', 'cli/', 'app/tables.ts', LIBRARY),
    packages: /^(node:\w+|commander|pg)$/,
  },
  {
    files: start('gateways/http/'),
    own: start('gateways/(http|follower)/', '(cli|node)/', 'explorer/html.ts', 'modules/(rules.ts|evm/cli/)', LIBRARY),
    packages: /^(node:\w+|commander|fastify|prom-client|valibot)$/,
  },
  {
    files: start('cli/', 'modules/(\\w+/)?(cli|gateway|capture)'),
    own: start(
      '(cli|gateways|node)/',
      'modules/(\\w+/)?(abi|cli|gateway|capture)',
      'modules/installed/(realm|bundle|testing)/',
      'app/rules.ts',
      LIBRARY,
    ),
    packages: /./,
  },
];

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
    file: /^(node\/(rpc|scheduling)|modules\/\w+\/(api|gateway)|cli\/gateway|gateways\/http\/server)\//,
  },
  { library: /^jose(\/.+)?$/, file: /^node\/rpc\/auth\// },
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
      /^(cli\/auth\/undici|explorer\/browser\/(chart|proof-check|proof-drop)|node\/(rpc\/auth\/(local-tokens|tls)|home\/directory|composition\/standby-home|signer\/server|limits|home\/settings|audit\/(succession|store-verification)))\.ts$/;
    const unused = product
      .filter(path => !runtimeEntries.test(path))
      .flatMap(path => exportsOf(path).flatMap(name => (named.has(name) ? [] : `${path} ${name}`)));
    expect(unused).toEqual([]);
  });

  it.each(product)('%s', path => {
    const rule = RULES.find(({ files }) => files.test(path));
    expect(rule, 'no rule for this folder').toBeDefined();
    for (const specifier of importsOf(path)) {
      const allowed = isOwn(specifier) ? rule!.own : rule!.packages;
      expect(specifier, `${path} may not import ${specifier}`).toMatch(allowed);
      const adapter = ADAPTERS.find(each => each.library.test(specifier));
      if (adapter) expect(path, `only its adapter may import ${specifier}`).toMatch(adapter.file);
    }
  });

  it('has no cycle, not even of types', () => {
    const done = new Set<string>();
    const visit = (path: string, trail: readonly string[]): void => {
      if (trail.includes(path)) expect.fail(`a cycle: ${[...trail.slice(trail.indexOf(path)), path].join(' → ')}`);
      if (done.has(path)) return;
      for (const imported of importsOf(path).filter(isOwn)) visit(imported, [...trail, path]);
      done.add(path);
    };
    for (const path of product) visit(path, []);
    expect(done.size).toBeGreaterThanOrEqual(product.length);
  });

  it('lets only the lists, gateways, the demo and modules that use it import a module', () => {
    const moduleOf = (path: string) => /^modules\/(\w+)\//.exec(path)?.[1];
    const isFree = start('modules/\\w+\\.ts', 'app/index.ts', '(modules/\\w+/)?gateways?/', 'cli/demo/');
    for (const path of product.filter(path => !isFree.test(path))) {
      const own = [...MODULES, INSTALLED].find(({ name }) => name === moduleOf(path));
      const allowed = [undefined, own?.name, ...(own?.uses ?? [])];
      for (const imported of importsOf(path))
        expect(allowed, `${path} imports ${imported}`).toContain(moduleOf(imported));
    }
  });

  /** From the ground up. Within a floor, each part imports only those before it. */
  const FLOORS = [
    'version limits engines json log clock lifecycle home errors scheduling',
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

  it('lets only the composition of the node, and its settings, import the lists of modules', () => {
    const importers = product.filter(path => path.startsWith('node/') && importsOf(path).some(isOfModules));
    expect(importers.filter(path => !/^node\/(node\.ts|composition\/|audit\/stopped-node)/.test(path))).toEqual([
      'node/home/settings.ts',
    ]);
  });

  it('lets modules import only the interfaces that are made for them', () => {
    const doors = ['node/module.ts', 'cli/module.ts', 'cli/module-server.ts', 'explorer/module.ts'];
    const imported = product.filter(path => /^modules\/\w+\//.test(path)).flatMap(importsOf);
    expect(new Set(imported.filter(path => /^(node|cli|explorer|gateways)\//.test(path)))).toEqual(new Set(doors));
  });

  it.each([
    ['app/api.ts', /^node\//],
    ['app/cli.ts', /^cli\/main\.ts/],
    ['app/pages.ts', /^explorer\/routes\.ts/],
    ['node/network/libp2p/', /^node\/network\/(libp2p\/|network\.ts)/],
  ])('limits who imports %s', (target, allowed) => {
    const importers = product.filter(path => importsOf(path).some(imported => imported.startsWith(target)));
    expect(importers.length).toBeGreaterThan(0);
    expect(importers.filter(path => !allowed.test(path))).toEqual([]);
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

  it('allows the client to import only the parts of the ledger for encoding, signing and proofs', () => {
    const allowed =
      /^(client\/|modules\/|ledger\/(types|crypto|module|system|proof|state)\/|ledger\/genesis\/(file|genesis)\.ts$)/;
    for (const path of product.filter(each => each.startsWith('client/'))) {
      for (const specifier of importsOf(path).filter(isOwn)) expect(specifier, path).toMatch(allowed);
    }
  });

  it('allows the command line to import only the public entry points of the node', () => {
    const entries =
      /^node\/(node|errors|(rpc\/auth|backup)\/[\w-]+|audit\/(store-verification|succession)|home\/(directory|owner|resources|home|keys|config|change-config|replace-file|imported-state)|composition\/(preflight|standby-home)|engines|version|network\/multiaddr|signer\/server|rpc\/http\/[\w-]+)\.ts$/;
    // The HTTP gateway describes the API with the node's own declarations.
    const declarations = /^node\/(json|composition\/declarations|rpc\/(method|schemas|openrpc\/[\w-]+))\.ts$/;
    for (const path of product.filter(each => /^(cli|gateways)\//.test(each))) {
      for (const specifier of importsOf(path).filter(each => each.startsWith('node/'))) {
        if (path.startsWith('gateways/http/') && declarations.test(specifier)) continue;
        expect(specifier, path).toMatch(entries);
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
    for (const specifier of importsOf(path)) expect(isBuiltin(specifier), specifier).toBe(false);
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
