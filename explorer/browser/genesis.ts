/** The genesis against which proofs are checked: the reader's own file if they have given one, or else the node's. */

import { normaliseUtf8 } from '../../client/text/decode-text.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { type TrustedGenesis, trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { type Bytes, fromUtf8, utf8 } from '../../ledger/types/bytes.ts';
import { err, type Fault, ok, orNull, type Result } from '../../ledger/types/errors.ts';

export interface Anchor {
  readonly genesis: TrustedGenesis;
  /** All that the file says. */
  readonly content: Genesis;
  /** Whether the reader has given it. */
  readonly isOwn: boolean;
}

const STORAGE_KEY = 'genesis';

function read(bytes: Bytes, isOwn: boolean): Result<Anchor, Fault> {
  const parsed = parseGenesis(normaliseUtf8(bytes));
  return parsed.ok ? ok({ genesis: trustedGenesis(parsed.value), content: parsed.value, isOwn }) : parsed;
}

/** Loads a file from the node. */
export async function download(address: string): Promise<Result<Bytes, Fault>> {
  const failed = (reason: string) =>
    err({ code: 'UNREACHABLE', message: `the node ${reason}`, hint: 'load the page again, or use another node' });
  try {
    const answer = await fetch(address);
    if (!answer.ok) return failed(`has not sent ${address} (status ${answer.status})`);
    return ok(new Uint8Array(await answer.arrayBuffer()));
  } catch {
    return failed('does not respond');
  }
}

/** The reader may have blocked the storage, and a large genesis does not fit in. */
function withStorage<T>(use: (storage: Storage) => T): T | null {
  return orNull(() => use(localStorage));
}

let anchor: Promise<Result<Anchor, Fault>> | null = null;

async function load(): Promise<Result<Anchor, Fault>> {
  const own = withStorage(storage => storage.getItem(STORAGE_KEY));
  if (own !== null) return read(utf8(own), true);
  const bytes = await download('/genesis.json');
  if (bytes.ok) return read(bytes.value, false);
  anchor = null;
  return bytes;
}

export function currentAnchor(): Promise<Result<Anchor, Fault>> {
  anchor ??= load();
  return anchor;
}

/** Uses this genesis.json from now on, also on the other pages of this node. */
export function trust(bytes: Bytes): Result<Anchor, Fault> {
  const own = read(bytes, true);
  if (!own.ok) return own;
  anchor = Promise.resolve(own);
  withStorage(storage => {
    storage.removeItem(STORAGE_KEY);
    storage.setItem(STORAGE_KEY, fromUtf8(normaliseUtf8(bytes))!);
  });
  return own;
}

export function forgetOwnGenesis(): void {
  anchor = null;
  withStorage(storage => storage.removeItem(STORAGE_KEY));
}
