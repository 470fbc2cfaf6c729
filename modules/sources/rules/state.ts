import { entry } from '../../../ledger/module/entry.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { address } from '../../../ledger/types/address.ts';
import { bytes, type Codec, list, oneOf, struct, type TypeOf, text, uint } from '../../../ledger/types/codec.ts';
import { type Hash, hash, memberId, timestamp } from '../../../ledger/types/ids.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { evmAccounts } from '../../evm/rules/state.ts';

export const PART_BYTES_MAX = 64 * 1024;
/** These keep a publication within the weight of one transaction, which reads and hashes all of it. */
export const FILE_BYTES_MAX = 1024 * 1024;
export const SOURCES_BYTES_MAX = 4 * 1024 * 1024;
export const FILES_MAX = 500;
export const PARTS_MAX = 1_000;
/** A node parses an ABI in one step. */
export const ABI_BYTES_MAX = 256 * 1024;
export const NAME_BYTES_MAX = 100;
export const PATH_BYTES_MAX = 256;

/** A file, as the SHA-256 hashes of its parts. */
export const partList: Codec<readonly Hash[]> = list(hash, PARTS_MAX);

/** Why the ledger has accepted a publication, from the weakest reason to the strongest. */
export const BASES = ['administrator', 'deployer', 'hash'] as const;
export type Basis = (typeof BASES)[number];

const publication = struct({
  name: text(NAME_BYTES_MAX),
  build: hash,
  basis: oneOf(BASES),
  publisher: address,
  member: memberId,
  time: timestamp,
  transaction: hash,
});
export type Publication = TypeOf<typeof publication>;

export interface SourceFile {
  readonly path: string;
  readonly bytes: number;
  readonly parts: readonly Hash[];
}

const sourceFile: Codec<SourceFile> = struct({ path: text(PATH_BYTES_MAX), bytes: uint(), parts: partList });

const build = struct({
  compiler: text(NAME_BYTES_MAX),
  main: text(PATH_BYTES_MAX),
  metadata: partList,
  files: list(sourceFile, FILES_MAX),
});
export type Build = TypeOf<typeof build>;

export const parts = entry(bytes(PART_BYTES_MAX), (id: Hash) => `sources/part/${id}`);
export const builds = entry(build, (id: Hash) => `sources/build/${id}`);
export const abis = entry(bytes(ABI_BYTES_MAX), (id: Hash) => `sources/abi/${id}`);
export const publicationsByCode = entry(publication, (codeHash: Hex) => `sources/code/${codeHash}`);
/** Somebody's word holds for one contract only: another member may have deployed the same code. */
export const publicationsByAddress = entry(publication, (at: Hex) => `sources/contract/${at}`);

export function publicationOf(state: StateReader, at: Hex): Publication | null {
  const codeHash = evmAccounts.get(state, at)?.codeHash;
  if (!codeHash) return null;
  return publicationsByCode.get(state, codeHash) ?? publicationsByAddress.get(state, at);
}
