/** What this validator has voted: on this node, and in a standby pair also on the node that it has taken over from. */
import type { Records, Write } from '../../consensus/core.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { BlockId, Height } from '../../ledger/types/ids.ts';
import type { Home } from '../home/home.ts';
import type { KeyUse } from '../home/key-use.ts';
import type { Votes } from '../signer/lease/wire.ts';
import type { Store } from '../storage/store.ts';

export interface OwnVotes {
  /** The engine is about to persist these. */
  note(writes: readonly Write[], blocks: readonly IdentifiedBlock[]): void;
  records(): Records;
  hasRecord(): boolean;
  /**
   * Why there is no record; null if there is one. `new`: this home, the signer or the other node of a standby pair knows
   * that the key has never voted, and none of them knows better. `undecided`: the signer has not answered yet.
   */
  missing(): 'new' | 'lost' | 'undecided' | null;
  /** The signer says what it knows about the key. */
  hear(use: KeyUse): void;
  /** No vote was for a block above this height, or above the final one: an engine stores a block before it votes. */
  height(): Height;
  /** Whether a vote may have been for this block, which is not final yet. */
  mayBeFor(height: Height, block: BlockId): boolean;
  /** null unless this node has a record, or knows that the key never voted. */
  all(): Votes | null;
  inherit(votes: Votes): void;
  /** Another node has voted: deletes the record, and what says that the key is new. */
  discard(): void;
}

export function createOwnVotes(store: Store, validator: Home['validator'], fatal: (error: unknown) => void): OwnVotes {
  let records = new Map(store.recovered.records);
  let highest = Math.max(0, ...store.recovered.pending.map(({ header }) => header.height));
  let inherited: Height = 0;
  let bySigner: KeyUse | null = validator === null || 'secret' in validator.key ? 'unknown' : null;
  let byOtherNode: KeyUse = 'unknown';

  function missing(): ReturnType<OwnVotes['missing']> {
    if (records.size > 0 || validator === null) return null;
    if (bySigner === null) return 'undecided';
    const uses = [store.keyUse(validator.self), bySigner, byOtherNode];
    return uses.includes('unused') && !uses.includes('voted') ? 'new' : 'lost';
  }

  return {
    note(writes, blocks) {
      for (const { key, value } of writes) {
        if (value === null) records.delete(key);
        else records.set(key, value);
      }
      for (const { header } of blocks) highest = Math.max(highest, header.height);
    },
    records: () => new Map(records),
    hasRecord: () => records.size > 0,
    missing,
    hear(use) {
      bySigner = use;
    },
    height: () => highest,
    mayBeFor: (height, block) => height <= inherited || store.hasLogged(height, block),
    all: () =>
      records.size > 0 || missing() === 'new'
        ? {
            records: Array.from(records, ([key, value]) => ({ key, value })),
            height: Math.max(highest, store.final?.height ?? 0),
          }
        : null,
    inherit(votes) {
      records = new Map(votes.records.map(({ key, value }) => [key, value]));
      byOtherNode = records.size === 0 ? 'unused' : 'voted';
      inherited = votes.height;
      highest = Math.max(highest, inherited);
    },
    discard() {
      if (records.size === 0 && byOtherNode === 'voted') return;
      records.clear();
      byOtherNode = 'voted';
      store.clearRecords().catch(fatal);
    },
  };
}
