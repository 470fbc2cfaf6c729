/** Collects the files of a publication: the metadata, and the sources that it names. */
import { existsSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { readBytes } from '../../../cli/module.ts';
import { decodeText } from '../../../client/text/decode-text.ts';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { artifactFault } from '../../evm/cli/artifact.ts';
import { foldersAbove, ownSourceAt } from '../../evm/cli/imports.ts';
import { hexOf } from '../../evm/rules/addresses.ts';
import { parseMetadata } from '../rules/metadata.ts';
import { FILE_BYTES_MAX, FILES_MAX, SOURCES_BYTES_MAX } from '../rules/state.ts';
import type { Candidate } from './candidates.ts';

export interface Files {
  /** Of the contract. */
  readonly name: string;
  readonly metadata: Bytes;
  /** In the order of the metadata. */
  readonly sources: readonly Bytes[];
}

const hashOf = (bytes: Bytes): string => hexOf(keccak256(bytes));

/** Stands in for the compiler's. No code has its hash, so somebody has to vouch for it. */
export function substituteMetadata(file: string, { name, main, abi, sources, build }: Candidate): string {
  const hashes = (build?.paths ?? []).map(path => [path, { keccak256: hashOf(utf8(sources[path]?.content ?? '')) }]);
  const ofFile = basename(file).replace(/\..*|[^\w$]/g, '');
  return JSON.stringify({
    compiler: { version: build?.version ?? '' },
    language: build?.language ?? 'Solidity',
    output: { abi },
    settings: { ...build?.settings, outputSelection: undefined, compilationTarget: { [main]: name || ofFile } },
    sources: Object.fromEntries(hashes),
  });
}

/** Git and Foundry change the ends of lines, and editors the encoding. The hash tells which form was compiled. */
function* formsOnDisk(file: string, path: string): Generator<Bytes> {
  const below = foldersAbove(resolve(file)).flatMap(folder => [
    resolve(folder, path),
    join(folder, 'node_modules', path),
  ]);
  for (const place of [ownSourceAt(path) ?? [], below, resolve(path)].flat()) {
    if (!existsSync(place) || !statSync(place).isFile()) continue;
    const bytes = readBytes(place);
    const text = decodeText(bytes).replaceAll('\r\n', '\n');
    yield* [bytes, utf8(text), utf8(text.replaceAll('\n', '\r\n'))];
  }
}

function checkSize(what: string, bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  throw new FaultError({
    code: 'SOURCES_TOO_LARGE',
    message: `${what} ${bytes} bytes, and the ledger takes ${bytesMax}`,
    hint: 'publish a file with only the ABI, with --anyway',
  });
}

/** `file` is the one that the user gave. Sources that it lacks are looked for in the folders above it. */
export function collectFiles(file: string, { sources: given }: Candidate, metadataText: string): Files {
  const metadata = utf8(metadataText);
  checkSize('the metadata has', metadata.length, FILE_BYTES_MAX);
  const parsed = parseMetadata(metadata);
  if (!parsed.ok)
    throw artifactFault(file, `has metadata whose ${parsed.error} is malformed, or too large (${FILES_MAX} sources)`);
  const literal: Candidate['sources'] = JSON.parse(metadataText).sources;
  const sources = parsed.value.sources.map(({ path, keccak256: wanted }) => {
    const isIt = (bytes: Bytes): boolean => hashOf(bytes) === wanted;
    const texts = [given[path]?.content, literal[path]?.content].filter(text => typeof text === 'string');
    const found = texts.map(utf8).find(isIt) ?? formsOnDisk(file, path).find(isIt);
    if (found === undefined)
      throw new FaultError({
        code: 'WRONG_SOURCE',
        message: `the source ${path} is missing, or has changed since ${file} was compiled`,
        hint: 'give the artifact inside its project, with the sources as they were at the deployment',
      });
    checkSize(`${path} has`, found.length, FILE_BYTES_MAX);
    return found;
  });
  const total = sources.reduce((sum, { length }) => sum + length, 0);
  checkSize('the sources have', total, SOURCES_BYTES_MAX);
  return { name: parsed.value.name, metadata, sources };
}
