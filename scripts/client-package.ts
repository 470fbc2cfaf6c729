/**
 * Makes the package `quorate-client` from the compiled library. It has no dependencies: the few functions that it needs
 * of other libraries are bundled, once for Node.js and once for browsers.
 */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { rolldown } from 'rolldown';
import { librariesOf } from './bundle.ts';
import { LIBRARY, libraryEntries, MANIFEST, ROOT } from './manifest.ts';
import { librariesIn, licensesOf } from './notices/notices.ts';

/** Applications install these themselves, if they want editable documents, or libsodium's speed. */
const PEERS = {
  '@automerge/automerge': MANIFEST.peerDependencies['@automerge/automerge']!,
  'sodium-native': `^${MANIFEST.dependencies['sodium-native']}`,
};

/** The declarations of `quorate-client/module` name `#crypto`. */
const CRYPTO_TYPES = 'ledger/crypto/portable';

const README = `# quorate-client

The client library of Quorate, for Node.js and browsers. It has the entries of the package \`quorate\`, except those for
tests. The manual is in that package, and begins with \`docs/applications.md\`.
`;

/** The entries for tests run a node or its rules, which only `quorate` has. */
const entries = (): (readonly [name: string, path: string])[] =>
  [...libraryEntries()].filter(([name]) => !name.endsWith('/testing'));

const fileOf = (name: string): string => (name === '.' ? 'index' : name.slice('./'.length));

/** The relative imports of a compiled file, without their extensions. */
const importsOf = (file: string): string[] =>
  readFileSync(file, 'utf8').match(/(?<=(?:from |import\()['"])\.[^'"]+(?=\.[jt]s['"])/g) ?? [];

/**
 * The modules from which the main entry takes its names. The bundlers of browser applications leave out unused files,
 * but little of a used one, so each of these gets its own.
 */
function partsOfIndex(): (readonly [name: string, file: string])[] {
  const index = join(LIBRARY, `${libraryEntries().get('.')}.modules.js`);
  const files = importsOf(index).map(path => join(dirname(index), `${path}.js`));
  return files.map(file => [`parts/${relative(LIBRARY, file).slice(0, -'.js'.length).replaceAll(sep, '-')}`, file]);
}

/** Returns the modules that it has bundled. */
async function bundleFor(platform: 'node' | 'browser', target: string): Promise<string[]> {
  const build = await rolldown({
    platform,
    input: Object.fromEntries([
      ...(platform === 'browser' ? partsOfIndex() : []),
      ...entries()
        // The client of Vault reads files.
        .filter(([name]) => platform === 'node' || name !== './vault')
        .map(([name, path]) => [fileOf(name), join(LIBRARY, `${path}.modules.js`)]),
    ]),
    external: id => Object.keys(PEERS).some(peer => id.startsWith(peer)),
    experimental: { attachDebugInfo: 'none' },
  });
  const { output } = await build.write({
    dir: join(target, platform),
    format: 'esm',
    keepNames: true,
    // Node.js prints the line of an uncaught error, which must stay short.
    minify: platform === 'browser',
    comments: { jsdoc: false },
  });
  return output.flatMap(file => (file.type === 'chunk' ? file.moduleIds : []));
}

/** Copies the declarations of a module, and all that they refer to. `path` has no extension. */
function copyTypes(path: string, target: string): void {
  const [source, copy] = [join(LIBRARY, `${path}.d.ts`), join(target, `${path}.d.ts`)];
  if (existsSync(copy)) return;
  cpSync(source, copy);
  for (const imported of importsOf(source)) copyTypes(join(dirname(path), imported), target);
}

function manifest(): object {
  const { version, license, type, engines } = MANIFEST;
  const exportsOf = (name: string, path: string): object => ({
    types: `./types/${path}.d.ts`,
    node: `./node/${fileOf(name)}.js`,
    ...(name !== './vault' && { default: `./browser/${fileOf(name)}.js` }),
  });
  return {
    name: 'quorate-client',
    version,
    description: 'The client library of Quorate, for Node.js and browsers.',
    license,
    type,
    engines,
    sideEffects: false,
    exports: Object.fromEntries(entries().map(([name, path]) => [name, exportsOf(name, path)])),
    imports: { '#crypto': { types: `./types/${CRYPTO_TYPES}.d.ts` } },
    peerDependencies: PEERS,
    peerDependenciesMeta: Object.fromEntries(Object.keys(PEERS).map(peer => [peer, { optional: true }])),
  };
}

export async function writeClientPackage(target: string): Promise<void> {
  const bundled = [...(await bundleFor('node', target)), ...(await bundleFor('browser', target))];
  for (const path of [CRYPTO_TYPES, ...entries().map(([, path]) => path)]) copyTypes(path, join(target, 'types'));
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(manifest(), null, 2)}\n`);
  writeFileSync(join(target, 'LICENSES.txt'), licensesOf(librariesIn(librariesOf(bundled))));
  writeFileSync(join(target, 'README.md'), README);
  cpSync(join(ROOT, 'LICENSE'), join(target, 'LICENSE'));
}
