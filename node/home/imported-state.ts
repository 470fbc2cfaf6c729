/** The file beside a genesis that has its imported state. Only a node that builds block 0 reads it. */
import { createHash } from 'node:crypto';
import { constants, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex } from '#crypto';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { type ImportedState, importedState } from '../../ledger/genesis/imported-state.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decodeInPlace } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';

/** Its name in a home. */
export const STATE_FILE = 'genesis.state';

export const stateFileOf = (genesisFile: string): string => `${genesisFile.replace(/\.json$/i, '')}.state`;

const COPY_HINT =
  'copy it from a node of the network, or run the same quorate evm import again: ' +
  'a node needs it for its first start, and for node verify';

/** Returns the content of the file. Throws GENESIS_STATE_MISSING and GENESIS_STATE_DIFFERS. */
export function readStateFile(path: string, expected: Hash): Bytes {
  if (!existsSync(path))
    throw new FaultError({
      code: 'GENESIS_STATE_MISSING',
      message: `the genesis imports a state, but there is no ${path}`,
      hint: COPY_HINT,
      data: { path },
    });
  const bytes = readFileSync(path);
  const found = sha256Hex(bytes);
  if (found === expected) return bytes;
  throw new FaultError({
    code: 'GENESIS_STATE_DIFFERS',
    message: `${path} is cut off or of another import: its SHA-256 is ${found}, but the genesis names ${expected}`,
    hint: COPY_HINT,
    data: { path },
  });
}

/** Whether this is the content of the file that the genesis names. */
export async function isStateOf(
  { evm }: Genesis,
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<boolean> {
  const hash = createHash('sha256');
  for await (const chunk of content) hash.update(chunk);
  return hash.digest('hex') === evm?.state?.hash;
}

/** null if the genesis imports nothing. Throws the faults of {@link readStateFile}, and GENESIS_STATE_INVALID. */
export function loadImportedState(home: string, { evm }: Genesis): ImportedState | null {
  if (!evm?.state) return null;
  const path = join(home, STATE_FILE);
  const decoded = decodeInPlace(importedState, readStateFile(path, evm.state.hash));
  if (decoded.ok) return decoded.value;
  throw new FaultError({
    code: 'GENESIS_STATE_INVALID',
    message: `${path} is not valid at byte ${decoded.error.offset}: ${decoded.error.reason}`,
    hint: 'let quorate evm import write it, and the hash in genesis.json',
    data: { path },
  });
}

/** Copies the file beside a genesis into a home, if there is one. */
export function copyStateFile(genesisFile: string, home: string): void {
  const path = stateFileOf(genesisFile);
  if (existsSync(path)) copyFileSync(path, join(home, STATE_FILE), constants.COPYFILE_FICLONE);
}
