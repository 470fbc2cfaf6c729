/** Who may get the values of a collection: the accounts and nodes that its members have accepted as their own. */
import { entry } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { CONFIRMATIONS_KEPT } from '../../../ledger/rules-version.ts';
import { unconfirmed } from '../../../ledger/system/members/confirmation.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { bool, struct, uint } from '../../../ledger/types/codec.ts';
import type { Height, MemberId, PublicKey } from '../../../ledger/types/ids.ts';
import type { ServicePorts } from '../../../node/module.ts';
import { collections, formerMembers } from '../rules/collection.ts';
import type { Database } from './database.ts';
import {
  followGenesis,
  followTransaction,
  intruders,
  isFollowed,
  isForeign,
  isOpenEntry,
  isPerishableEntry,
  joined,
} from './early-blocks.ts';

/** Of the entries in the database that are derived from blocks. */
const TABLE = 'r';
const PAGE = 1_000;
/** The most blocks that a call follows itself. A node that is further behind catches up before it serves anybody. */
const BLOCKS_AT_ONCE = 256;
/** The most blocks between two saves of the progress. */
const SAVED_BLOCKS = 1_000;

/** `isOver`: no more blocks have to be followed, because the state now records what they would tell. */
const progress = entry(
  struct<{ readonly height: Height; readonly isOver: boolean }>({ height: uint(), isOver: bool }),
  () => 'progress',
);

/** The latest epoch of a collection that this node has seen. A node that replays blocks passes through earlier ones. */
const epochs = entry(uint(), (name: string) => `epoch/${name}`);

export interface Readers {
  /** Whether this node knows the present members of a collection. If not, it has none. */
  knows(name: string): boolean;
  membersOf(name: string): readonly MemberId[];
  isConfirmed(name: string, subject: Address | PublicKey, member: MemberId): boolean;
  hasLeft(name: string, member: MemberId): boolean;
  /** Follows the blocks up to the newest, and saves the result. */
  catchUp(): Promise<void>;
}

async function loadEntries(database: Database): Promise<Map<string, Bytes>> {
  const entries = new Map<string, Bytes>();
  for (let page = await database.list(TABLE, null, PAGE); page.length > 0;) {
    for (const [path, value] of page) entries.set(path.slice(TABLE.length), value);
    page = await database.list(TABLE, page.at(-1)![0], PAGE);
  }
  return entries;
}

export async function openReaders(ports: ServicePorts, database: Database, signal: AbortSignal): Promise<Readers> {
  const { chain, state, genesis, scheduler } = ports;
  const entries = await loadEntries(database);
  const unsaved = new Set<string>();
  const derived: ModuleState = {
    get: path => entries.get(path) ?? null,
    set(path, value) {
      if (value !== null || entries.has(path)) unsaved.add(path);
      if (value === null) entries.delete(path);
      else entries.set(path, value);
    },
  };
  const saved = progress.get(derived);
  let isOver = saved?.isOver ?? genesis.rulesVersion >= CONFIRMATIONS_KEPT;
  // A node that has lost blocks may get other ones.
  let height = Math.min(saved?.height ?? 0, state.range().newest);
  if (!isOver && height === 0) {
    for (const path of [...entries.keys()]) if (!path.startsWith(epochs.path(''))) derived.set(path, null);
    followGenesis(derived, genesis);
  }

  const blocksLeft = (): number => (isOver ? 0 : state.range().newest - Math.max(height, chain.oldestHeight - 1));

  /** Returns false if the block cannot be read yet. */
  function followBlock(): boolean {
    const next = Math.max(height + 1, chain.oldestHeight);
    const receipts = chain.receipts(next);
    if (receipts === null) return false;
    if (next > height + 1) for (const path of [...entries.keys()].filter(isPerishableEntry)) derived.set(path, null);
    for (const { transaction: id, events } of receipts) {
      if (!events.some(isFollowed)) continue;
      const { sender, operations } = chain.transaction(id)!.transaction.body;
      followTransaction(derived, state.newest(), { sender, kinds: operations.map(({ kind }) => kind), events });
    }
    height = next;
    return true;
  }

  function isCurrent(): boolean {
    while (blocksLeft() > 0 && blocksLeft() <= BLOCKS_AT_ONCE && followBlock());
    return blocksLeft() <= 0;
  }

  async function save(): Promise<void> {
    progress.set(derived, { height, isOver });
    const writes = Array.from(unsaved, path => [path, derived.get(path)] as const);
    await database.commit(draft => {
      for (const [path, value] of writes) draft.set(TABLE + path, value);
    });
    for (const [path, value] of writes) if (derived.get(path) === value) unsaved.delete(path);
  }

  async function followAll(): Promise<void> {
    while (blocksLeft() > 0 && !signal.aborted && followBlock()) {
      if (height - (progress.get(derived)?.height ?? 0) >= SAVED_BLOCKS) await save();
      await scheduler.runStep('peerDownload', () => {});
    }
    const isKept = !isOver && blocksLeft() <= 0 && rulesVersionOf(state.newest()) >= CONFIRMATIONS_KEPT;
    const endsNow = isKept && !entries.keys().some(isOpenEntry);
    isOver ||= endsNow;
    if (!signal.aborted && (endsNow || unsaved.size > 0)) await save();
  }

  let following: Promise<void> | null = null;
  function catchUp(): Promise<void> {
    following ??= followAll().finally(() => {
      following = null;
    });
    return following;
  }

  function knows(name: string): boolean {
    const epoch = collections.get(state.newest(), name)?.epoch ?? -1;
    const seen = epochs.get(derived, name) ?? 0;
    if (epoch > seen) epochs.set(derived, epoch, name);
    return epoch >= seen && isCurrent();
  }

  function membersOf(name: string): readonly MemberId[] {
    if (!knows(name)) return [];
    const excluded = intruders.get(derived, name) ?? [];
    return collections.get(state.newest(), name)!.members.filter(member => !excluded.includes(member));
  }

  return {
    knows,
    membersOf,
    isConfirmed: (name, subject, member) =>
      isCurrent() &&
      unconfirmed.get(state.newest(), subject) === null &&
      !isForeign(derived, subject, member, each => membersOf(name).includes(each)),
    hasLeft: (name, member) =>
      knows(name) &&
      !collections.get(state.newest(), name)!.members.includes(member) &&
      (formerMembers.get(state.newest(), name, member) ?? joined.get(derived, name, member) === false),
    catchUp,
  };
}
