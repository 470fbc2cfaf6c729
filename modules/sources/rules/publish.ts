import { sha256Hex } from '#crypto';
import { machine } from '#evm';
import { type Context, done, type Outcome, operation, refuse, weigh } from '../../../ledger/module/operation.ts';
import { SOURCES_SINCE } from '../../../ledger/rules-version.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { type Codec, list, option, struct, uint } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { evmAddress, hexOf } from '../../evm/rules/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { codes, evmAccounts } from '../../evm/rules/state.ts';
import { type Metadata, parseMetadata } from './metadata.ts';
import { ipfsHashOf, metadataHashIn } from './metadata-hash.ts';
import {
  abis,
  BASES,
  type Basis,
  type Build,
  builds,
  FILE_BYTES_MAX,
  FILES_MAX,
  PARTS_MAX,
  type Publication,
  partList,
  parts,
  publicationOf,
  publicationsByAddress,
  publicationsByCode,
  SOURCES_BYTES_MAX,
} from './state.ts';
import { HASHED_BYTES_PER_WEIGHT } from './store.ts';
import { standingOf } from './vouching.ts';

const PARSED_BYTES_PER_WEIGHT = 8;

/** Puts a file together, and weighs hashing it. */
function readFile(context: Context, ids: readonly Hash[], bytesMax: number): Outcome<{ readonly file: Bytes }> {
  const found: Bytes[] = [];
  let length = 0;
  for (const id of ids) {
    const part = parts.get(context.state, id);
    if (part === null) return refuse('UNKNOWN_PART', id);
    length += part.length;
    if (length > bytesMax) return refuse('SOURCES_TOO_LARGE');
    found.push(part);
  }
  weigh(context, Math.floor(length / HASHED_BYTES_PER_WEIGHT));
  return { ok: true, file: concatBytes(...found) };
}

function checkSources(
  context: Context,
  { sources }: Metadata,
  given: readonly (readonly Hash[])[],
): Outcome<Pick<Build, 'files'>> {
  if (given.length !== sources.length) return refuse('WRONG_SOURCE');
  const files: { path: string; bytes: number; parts: (typeof given)[number] }[] = [];
  let bytesLeft = SOURCES_BYTES_MAX;
  for (const [at, source] of sources.entries()) {
    const read = readFile(context, given[at]!, Math.min(bytesLeft, FILE_BYTES_MAX));
    if (!read.ok) return read;
    if (hexOf(machine.keccak256(read.file)) !== source.keccak256) return refuse('WRONG_SOURCE', source.path);
    bytesLeft -= read.file.length;
    files.push({ path: source.path, bytes: read.file.length, parts: given[at]! });
  }
  return { ok: true, files };
}

/** A word can be corrected by one of its own rank or above. What the code itself names is final. */
export const mayReplace = (earlier: Pick<Publication, 'basis'>, basis: Basis): boolean =>
  earlier.basis !== 'hash' && BASES.indexOf(basis) >= BASES.indexOf(earlier.basis);

const creationCodec: Codec<{ readonly deployer: Hex; readonly nonce: number }> = struct({
  deployer: evmAddress,
  nonce: uint(),
});

/** Makes stored files the metadata and the sources of a contract. `sources` are in the order of the metadata. */
export const publish = operation({
  kind: 'sources.publish',
  since: SOURCES_SINCE,
  // The ABI is weighed as a part of the metadata.
  boundsItsWrites: true,
  schema: struct({
    contract: evmAddress,
    metadata: partList,
    sources: list(partList, FILES_MAX),
    creation: option(creationCodec),
  }),
  refusals: [
    'UNKNOWN_CONTRACT',
    'SOURCES_TOO_LARGE',
    'UNKNOWN_PART',
    'MAY_NOT_VOUCH',
    'ALREADY_PUBLISHED',
    'BAD_METADATA',
    'WRONG_SOURCE',
  ],
  apply(context, { contract, metadata: metadataParts, sources, creation }) {
    const { state, sender, time, transaction, emit } = context;
    const codeHash = evmAccounts.get(state, contract)?.codeHash;
    if (!codeHash) return refuse('UNKNOWN_CONTRACT', contract);
    const partCount = sources.reduce((count, ids) => count + ids.length, metadataParts.length);
    if (partCount > PARTS_MAX) return refuse('SOURCES_TOO_LARGE');
    const read = readFile(context, metadataParts, FILE_BYTES_MAX);
    if (!read.ok) return read;

    const isNamedByCode = metadataHashIn(codes.get(state, codeHash)!) === ipfsHashOf(read.file);
    const basis = isNamedByCode ? 'hash' : standingOf(state, sender, contract, creation);
    if (basis === null) return refuse('MAY_NOT_VOUCH', contract);
    const earlier = publicationOf(state, contract);
    if (earlier !== null && !mayReplace(earlier, basis)) return refuse('ALREADY_PUBLISHED', earlier.member);

    weigh(context, Math.floor(read.file.length / PARSED_BYTES_PER_WEIGHT));
    const metadata = parseMetadata(read.file);
    if (!metadata.ok) return refuse('BAD_METADATA', metadata.error);
    const checked = checkSources(context, metadata.value, sources);
    if (!checked.ok) return checked;

    const { name, main, compiler, abi } = metadata.value;
    const build = sha256Hex(read.file);
    if (builds.get(state, build) === null) {
      builds.set(state, { compiler, main, metadata: metadataParts, files: checked.files }, build);
      abis.set(state, abi, build);
    }
    const publication = { name, build, basis, publisher: sender.address, member: sender.member, time, transaction };
    if (isNamedByCode) publicationsByCode.set(state, publication, codeHash);
    else publicationsByAddress.set(state, publication, contract);
    emit('sources.published', { contract, name, basis, member: sender.member });
    return done;
  },
});
