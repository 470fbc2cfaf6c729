/** Finds in a user's file what belongs to the code of a contract: its metadata, and the sources that it names. */
import { existsSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { readBytes } from '../../../cli/module.ts';
import { decodeText } from '../../../client/text/decode-text.ts';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { type Bytes, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { artifactFault } from '../../evm/cli/artifact.ts';
import { foldersAbove, ownSourceAt } from '../../evm/cli/imports.ts';
import { hexOf } from '../../evm/rules/addresses.ts';
import { parseMetadata } from '../rules/metadata.ts';
import { ipfsHashOf, metadataHashIn } from '../rules/metadata-hash.ts';
import { FILE_BYTES_MAX, FILES_MAX, SOURCES_BYTES_MAX } from '../rules/state.ts';
import { type Candidate, readCandidates } from './candidates.ts';
import { isSameCode } from './same-code.ts';

export interface Files {
  /** Of the contract. */
  readonly name: string;
  readonly metadata: Bytes;
  /** In the order of the metadata. */
  readonly sources: readonly Bytes[];
}

const hashOf = (bytes: Bytes): string => hexOf(keccak256(bytes));

/** Stands in for the compiler's. No code has its hash, so somebody has to vouch for it. */
function substituteMetadata(file: string, { name, main, abi, sources, build }: Candidate): string {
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
function collectFiles(file: string, { sources: given }: Candidate, metadataText: string): Files {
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

export interface Choice {
  /** The name of the contract, if several have the same code. */
  readonly contract?: string;
  /** To vouch for what cannot be compared, or lacks the metadata that the code names. */
  readonly anyway?: true;
}

const VOUCH = 'its deployer or an administrator can vouch for it with --anyway';

function choose(file: string, code: Bytes, { contract, anyway }: Choice): Candidate {
  const wanted = metadataHashIn(code);
  const all = readCandidates(file, wanted === null ? 'none' : 'ipfs');
  const named = all.filter(({ name }) => contract === undefined || name === '' || name === contract);
  const deployed = toHex(code);
  const matching = named.filter(({ runtime }) => isSameCode(runtime, deployed));
  const found = matching.find(({ runtime }) => wanted !== null && runtime.includes(wanted)) ?? matching[0];
  if (found !== undefined) return found;
  const isBare = named.length === 1 && named[0]!.runtime === '';
  if (isBare && anyway) return named[0]!;
  if (isBare)
    throw new FaultError({
      code: 'BAD_ARTIFACT',
      message: `${file} has no deployed code to compare with that of the contract`,
      hint: `give the source or an artifact; otherwise ${VOUCH}`,
    });
  throw new FaultError({
    code: 'CODE_MISMATCH',
    message: `no contract ${contract === undefined ? '' : `${contract} `}in ${file} has the code at that address`,
    hint: /\.sol$/i.test(file)
      ? 'if Hardhat or Foundry has compiled it, give its artifact, which has their settings'
      : 'give the artifact that was deployed; a later change of sources or settings makes another',
  });
}

/** The compiler's metadata, unless that takes a compiler which is missing, and is not needed. */
function metadataOf(candidate: Candidate, isNeeded: boolean): string | null {
  try {
    return candidate.metadata();
  } catch (error) {
    if (isNeeded || !(error instanceof FaultError) || error.code !== 'SOLC_MISSING') throw error;
    return null;
  }
}

/** Throws CODE_MISMATCH, or METADATA_MISMATCH if the code has a hash that nodes could not check these files with. */
export function prepareFiles(file: string, code: Bytes, choice: Choice): Files {
  const candidate = choose(file, code, choice);
  const wanted = choice.anyway ? null : metadataHashIn(code);
  const metadata = metadataOf(candidate, wanted !== null);
  if (wanted !== null && (metadata === null || ipfsHashOf(utf8(metadata)) !== wanted))
    throw new FaultError({
      code: 'METADATA_MISMATCH',
      message:
        metadata === null
          ? `${file} has the right code, but not the metadata with which nodes check its source`
          : `${file} has the right code, but its comments, paths or settings differ from those at the deployment`,
      hint: `give the artifact of the deployment inside its project, or its build-info; otherwise ${VOUCH}`,
    });
  return collectFiles(file, candidate, metadata ?? substituteMetadata(file, candidate));
}
