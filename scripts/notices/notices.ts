/** Creates the licence texts and the bill of materials of the package. This folder has the texts that libraries lack. */
import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMPILED_IN, type Library } from './compiled-in.ts';

const ROOT = join(import.meta.dirname, '../..');

/** MPL-2.0, section 3.2, obliges whoever distributes a program to say how to obtain the sources of such a part. */
function sourcesOf(name: string, version: string, repository?: string | { readonly url: string }): string {
  const url = typeof repository === 'object' ? repository.url : repository;
  if (url === undefined) throw new Error(`NOTICE_MISSING: ${name}@${version} does not say where its sources are`);
  return url.replace(/^git\+/, '');
}

function libraryIn(folder: string): Library {
  const { name, version, license, author, repository } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const own = readdirSync(folder).filter(file => /^(licen[cs]e|notice|copying)/i.test(file));
  return {
    name,
    version,
    license,
    author: author?.name ?? author,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    ...(license?.includes('MPL') && { sources: sourcesOf(name, version, repository) }),
    texts: [...own.map(file => join(folder, file)), join(import.meta.dirname, `${name}.txt`)].filter(existsSync),
  };
}

function compiledInto(folder: string): readonly Library[] {
  if (globSync('**/*{.node,.wasm,-wasm.js}', { cwd: folder, exclude: ['node_modules'] }).length === 0) return [];
  const { name, version } = libraryIn(folder);
  const found = COMPILED_IN[`${name}@${version}`];
  if (found) return found;
  throw new Error(
    `NOTICE_MISSING: ${name}@${version} has binaries; list their parts in scripts/notices/compiled-in.ts`,
  );
}

/** Returns the libraries in these folders and those compiled into them, each once, in a fixed order. */
export function librariesIn(folders: readonly string[]): Library[] {
  const found = folders.flatMap(folder => [libraryIn(folder), ...compiledInto(folder)]);
  const byPurl = new Map(found.map(library => [library.purl, library]));
  return [...byPurl.keys()].sort().map(purl => byPurl.get(purl)!);
}

const LICENSES_HEAD =
  'Libraries that are part of this program. ' +
  'If one under Apache-2.0 has no license text here, see the text in LICENSE.\n';

/** Their licences require these texts in every copy of the program. Throws if one is missing. */
export const licensesOf = (libraries: readonly Library[]): string =>
  [LICENSES_HEAD, ...libraries.map(licenseOf)].join('\n');

function licenseOf({ name, version, license, author, sources, texts }: Library): string {
  if (texts.length === 0 && !license?.split(' OR ').includes('Apache-2.0'))
    throw new Error(
      `NOTICE_MISSING: ${name} comes without the text of its licence; put it into scripts/notices/${name}.txt`,
    );
  const title = [name, version, author && `by ${author}`, `(${license})`].filter(Boolean).join(' ');
  const offer = sources ? [`Its sources are at ${sources}, and in the npm package ${name}@${version}.`] : [];
  return [title, ...offer, ...texts.map(path => readFileSync(path, 'utf8').trim()), ''].join('\n\n');
}

/** Lists the libraries for scanners of vulnerabilities, in the format CycloneDX 1.6 (ECMA-424). */
export function billOfMaterials(libraries: readonly Library[]): string {
  const component = (type: string, { name, version, license, purl, sources }: Library): object => ({
    type,
    'bom-ref': purl,
    name,
    version,
    licenses: [{ expression: license }],
    purl,
    ...(sources && { externalReferences: [{ type: 'vcs', url: sources }] }),
  });
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    metadata: { component: component('application', libraryIn(ROOT)) },
    components: libraries.map(library => component('library', library)),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
