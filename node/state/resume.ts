/**
 * Restores the ledger from the store: loads the final state, and executes the decided blocks that had not reached the
 * database.
 */

import type { Rules } from '../../ledger/admission.ts';
import { appendHistory, type BlockState } from '../../ledger/block-state.ts';
import { type Chain, createChain } from '../../ledger/chain.ts';
import { EMPTY_FRONTIER, type Frontier, frontierRoot } from '../../ledger/crypto/merkle.ts';
import { type BlockTransactionIds, createDedupWindow } from '../../ledger/dedup-window.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { type Genesis, rulesOf } from '../../ledger/genesis/genesis.ts';
import type { ImportedState } from '../../ledger/genesis/imported-state.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { successionBlock, unsignedCertificate } from '../../ledger/proof/succession.ts';
import { resumeState, windowStart } from '../../ledger/restore.ts';
import { addToParts, Changes, emptyParts } from '../../ledger/state/change.ts';
import type { SwapPointer } from '../../ledger/state/pager.ts';
import { addPart, type Tree } from '../../ledger/state/tree.ts';
import { Trie } from '../../ledger/state/trie.ts';
import { Version } from '../../ledger/state/version.ts';
import { activeSet } from '../../ledger/system/validators/active-set.ts';
import type { Certificate, CertificateRule } from '../../ledger/types/certificate.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { Header, IdentifiedHeader } from '../../ledger/types/header.ts';
import type { BlockId, Height, Millis, TransactionId } from '../../ledger/types/ids.ts';
import { type Succession, successionOf } from '../../ledger/types/succession.ts';
import { replaceDatabase, WITHOUT_LEDGER } from '../home/disk-faults.ts';
import type { Log } from '../log/log.ts';
import { PROGRESS_INTERVAL_MS } from '../log/progress-log.ts';
import type { Progress } from '../storage/migration.ts';
import type { StateEntry } from '../storage/state-values.ts';
import type { CommittedBlock, Store } from '../storage/store.ts';
import type { StateCache } from './state-cache.ts';

const HEADERS_PAGE = 1_000;

/** Logs how far a long start is: reading a large state takes minutes, and the node answers nobody meanwhile. */
export function progressLog(log: Pick<Log, 'info'>, now: () => Millis = () => performance.now()): Progress {
  let loggedAt = now();
  return (step, done, total) => {
    if (now() - loggedAt < PROGRESS_INTERVAL_MS) return;
    loggedAt = now();
    log.info(
      { step, done, ...(total !== undefined && { total }) },
      'the node is reading its ledger, and answers when that is done',
    );
  };
}

const damaged = (what: string): FaultError =>
  new FaultError({
    code: 'STORE_DAMAGED',
    message: what,
    hint: replaceDatabase(),
  });

const missing = (what: string, height: Height): FaultError =>
  damaged(`the data directory has no ${what} at height ${height}`);

/**
 * Returns the chain that `store` contains, after writing block 0 to a new store. Throws STORE_DAMAGED if the stored
 * data is inconsistent, and SUCCESSION_DIFFERS or UNKNOWN_SUCCESSION if it does not agree with the successions of
 * `genesis`. `loadImported` is called only for a new store.
 */
export async function resumeChain(
  genesis: Genesis,
  modules: readonly LedgerModule[],
  store: Store,
  cache: StateCache,
  progress: Progress,
  loadImported: () => ImportedState | null = () => null,
): Promise<Chain> {
  const rules = rulesOf(genesis, modules);
  const chain =
    store.recovered.final === null
      ? await createFromGenesis(rules, executeGenesis(genesis, loadImported()), store, cache)
      : await loadFromStore(rules, store, cache, progress);
  const [differing] = conflictingSuccessions(genesis, store);
  if (differing !== undefined) throw successionDiffers(differing, store);
  // If a succession created the current validator set, genesis.json has to contain it.
  checkSuccession(rules, store.certificate(activeSet.get(chain.final.tree)!.since));
  const { replay } = store.recovered;
  for (const [done, { block, certificate }] of replay.entries()) {
    const { height } = block.header;
    if (height === 0) continue;
    checkSuccession(rules, certificate);
    const verdict = chain.validate(block);
    if (!verdict.ok)
      throw damaged(
        `the stored block at height ${height} is not valid: ${verdict.error.code} ${verdict.error.concerns}`,
      );
    await finalize(chain, store, block.id, certificate);
    progress('replay', done + 1);
  }
  return chain;
}

/**
 * Throws UNKNOWN_SUCCESSION if the certificate is that of a succession that genesis.json does not contain, or no longer
 * contains.
 */
function checkSuccession({ successions }: Rules, certificate: Certificate | null): void {
  if (certificate?.signatures.length !== 0 || successionOf(successions, certificate.block) !== null) return;
  const { height, block } = certificate;
  throw new FaultError({
    code: 'UNKNOWN_SUCCESSION',
    message: `this node has applied the succession ${block} at height ${height}, which genesis.json does not contain`,
    hint: `restore the genesis.json that contains it; if the other members agreed on another succession, ${WITHOUT_LEDGER}`,
    data: { height, block },
  });
}

/**
 * Applies the successions that genesis.json contains for the heights directly above the final block. Throws
 * SUCCESSION_INVALID.
 */
export async function applySuccessions(chain: Chain, rule: CertificateRule | null, store: Store): Promise<void> {
  for (let next = executeNextSuccession(chain, rule); next !== null; next = executeNextSuccession(chain, rule))
    await finalize(chain, store, next.block, next);
}

/**
 * Executes the succession that genesis.json contains for the height above the final block, and returns its certificate;
 * null if there is none. Throws SUCCESSION_INVALID if the block is not valid on this ledger.
 */
export function executeNextSuccession(
  { rules, final, validate }: Chain,
  rule: CertificateRule | null,
): Certificate | null {
  const height = final.header.height + 1;
  const next = rules.successions.find(succession => succession.height === height);
  if (next === undefined || rule === null) return null;
  const block = successionBlock(next);
  const verdict = block && validate(block);
  if (verdict?.ok) return unsignedCertificate(block!, rule);
  throw new FaultError({
    code: 'SUCCESSION_INVALID',
    message:
      `genesis.json contains a succession for height ${height} that is not valid on this ` +
      `ledger${verdict ? `: ${verdict.error.code}` : ''}`,
    hint:
      'copy genesis.json again from the member who made the succession; if that does not help, make the succession ' +
      'with this node',
    data: { height, block: next.block },
  });
}

/** Makes the executed block above the final one final, in the chain and in the store. */
async function finalize(chain: Chain, store: Store, id: BlockId, certificate: Certificate | null): Promise<void> {
  for (const each of chain.adopt(id, chain.final.header.height + 1)) await store.commit({ ...each, certificate });
}

/**
 * Returns the successions for whose heights this ledger has another block: they were made on a node with fewer blocks.
 */
export const conflictingSuccessions = ({ successions }: Pick<Genesis, 'successions'>, store: Store): Succession[] =>
  successions.filter(succession => (storedId(store, succession.height) ?? succession.block) !== succession.block);

/** Returns a decided block that has yet to be executed again. */
const loggedAt = (store: Store, height: Height) =>
  store.recovered.replay.find(({ block }) => block.header.height === height);

/** Returns the id of a block in the database or in the log. */
const storedId = (store: Store, height: Height): BlockId | null =>
  (store.header(height) ?? loggedAt(store, height)?.block)?.id ?? null;

function successionDiffers({ height, block }: Succession, store: Store): FaultError {
  return new FaultError({
    code: 'SUCCESSION_DIFFERS',
    message:
      `genesis.json contains the succession ${block} at height ${height}, and this node has another block ` +
      'at that height',
    hint: (store.certificate(height) ?? loggedAt(store, height)?.certificate)?.signatures.length
      ? 'if this node has more blocks than the one that made the succession, make it again with this node; ' +
        `otherwise ${WITHOUT_LEDGER}`
      : `this node has started with another succession: restore that genesis.json; or, to follow this one, ${WITHOUT_LEDGER}`,
    data: { height, block, stored: storedId(store, height) },
  });
}

/** Block 0 in the form that the store takes, and the state after it. */
export interface ExecutedGenesis {
  readonly committed: CommittedBlock;
  readonly state: BlockState;
}

export function executeGenesis(genesis: Genesis, imported: ImportedState | null): ExecutedGenesis {
  const { state, changes } = genesisBlock(genesis, imported);
  const block = { id: state.id, header: state.header, transactions: [] };
  // No state precedes block 0, so the record is never applied. That of an import would list millions of keys.
  const undo = new Map(imported === null ? changes.keys().map(key => [key, null]) : []);
  return { committed: { block, receipts: [], certificate: null, changes, undo }, state };
}

async function createFromGenesis(
  rules: Rules,
  { committed, state }: ExecutedGenesis,
  store: Store,
  cache: StateCache,
): Promise<Chain> {
  await store.commit(committed);
  // Block 0 needs a batch of its own: the journal assumes that the values which a batch replaces are in the database.
  await store.flush();
  cache.limit(state.tree.trie);
  return createChain(rules, { ...state, dedupWindow: createDedupWindow([], cache.idChunks) });
}

async function loadFromStore(rules: Rules, store: Store, cache: StateCache, progress: Progress): Promise<Chain> {
  const { height } = store.recovered.final!;
  const { header } = headerAt(store, height);
  // Loading the state takes longest, so it comes last: damage elsewhere is reported sooner.
  const dedupWindow = createDedupWindow(
    loadWindow(store, header, windowStart(rules, header), progress),
    cache.idChunks,
  );
  const history = await loadHistory(store, height, progress);
  const tree = await loadTree(store.stateEntries(), cache, read => progress('state', read));
  const state = unwrap(resumeState(rules, { header, tree, history, dedupWindow }));
  // Only now is it verified. A wrong one would prevent every later start.
  await store.blockHistory.save(history);
  return createChain(rules, state);
}

function headerAt(store: Store, height: Height): IdentifiedHeader {
  const stored = store.header(height);
  if (stored === null) throw missing('header', height);
  return stored;
}

/** Builds the history tree of all blocks below `height`, beginning with the one that was saved last. */
async function loadHistory(store: Store, height: Height, progress: Progress): Promise<Frontier> {
  const saved = store.blockHistory.frontier;
  // A power failure can lose blocks that were stored before it was saved.
  let history = saved.size <= height ? saved : EMPTY_FRONTIER;
  while (history.size < height) {
    const page = await store.headers(history.size, HEADERS_PAGE);
    if (page.length === 0) throw missing('header', history.size);
    for (const { id } of page) if (history.size < height) history = appendHistory(history, id);
    // After a snapshot this can take longer than a supervisor waits, so the next start must be able to continue.
    if (history.size < height && frontierRoot(history) === headerAt(store, history.size).header.historyRoot)
      await store.blockHistory.save(history);
    progress('history', history.size);
  }
  return history;
}

/**
 * Yields the transaction ids of the blocks since the time `start`, oldest block first, for deduplication. They may be
 * millions, so only those of one block are in memory at a time.
 */
function* loadWindow(store: Store, last: Header, start: number, progress: Progress): Generator<BlockTransactionIds> {
  let first = last.height + 1;
  while (first > 1 && headerAt(store, first - 1).header.time >= start) first--;
  for (let height = first; height <= last.height; height++) {
    yield { time: headerAt(store, height).header.time, ids: transactionIdsAt(store, height) };
    progress('window', height + 1 - first);
  }
}

function transactionIdsAt(store: Store, height: Height): TransactionId[] {
  const ids = store.receiptIds(height);
  if (ids !== null) return Array.from({ length: ids.length }, (_, i) => ids.at(i)!);
  // Blocks that came with a snapshot have no receipts.
  const block = store.block(height);
  if (block === null) throw missing('block', height);
  return block.transactions.map(transaction => transaction.id);
}

/** Entries up to this share of the cache are added in one piece. Clients can choose keys that are all in one part. */
const PIECE_SHARE = 1 / 4;

/**
 * Builds the state tree. Entries arrive in order of key and are needed in order of path, so they are sorted into parts
 * first. What exceeds the memory limit waits on the disk. `progress` receives the number of entries read so far.
 */
export async function loadTree(
  pages: AsyncIterable<readonly StateEntry[]>,
  cache: StateCache,
  progress: (read: number) => void,
): Promise<Tree> {
  const { swap, bytesMax } = cache;
  const parts = emptyParts();
  const swapped = parts.map((): SwapPointer[] => []);

  function swapParts(): void {
    for (const [index, part] of parts.entries()) {
      if (part.length > 0) swapped[index]!.push(swap.write(part.bytes));
      parts[index] = new Changes();
    }
  }

  let bytes = 0;
  let read = 0;
  for await (const page of pages) {
    bytes += addToParts(parts, page);
    read += page.length;
    progress(read);
    if (bytes <= bytesMax) continue;
    swapParts();
    bytes = 0;
  }
  if (swapped.some(pointers => pointers.length > 0)) swapParts();

  const trie = new Trie();
  cache.limit(trie);
  for (const pointers of swapped) {
    let piece = parts.shift()!;
    for (const pointer of pointers) {
      piece.addAll(swap.read(pointer));
      swap.free(pointer);
      if (piece.length <= PIECE_SHARE * bytesMax) continue;
      addPart(trie, piece);
      piece = new Changes();
    }
    addPart(trie, piece);
  }
  return new Version(trie);
}
