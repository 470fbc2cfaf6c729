/** What this validator has voted: on this node, and in a standby pair also on the node that it has taken over from. */
import type { Records, Write } from '../../consensus/core.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { BlockId, Height, NodeId } from '../../ledger/types/ids.ts';
import type { Votes } from '../signer/lease/wire.ts';
import type { Store } from '../storage/store.ts';

export interface OwnVotes {
  /** The engine is about to persist these. */
  note(writes: readonly Write[], blocks: readonly IdentifiedBlock[]): void;
  records(): Records;
  hasRecord(): boolean;
  /** No vote was for a block above this height, or above the final one: an engine stores a block before it votes. */
  height(): Height;
  /** Whether a vote may have been for this block, which is not final yet. */
  mayBeFor(height: Height, block: BlockId): boolean;
  /** null unless this node has a record, or knows that the key never voted. */
  all(): Votes | null;
  inherit(votes: Votes): void;
  /** Deletes the record, which is outdated. */
  discard(): void;
}

export function createOwnVotes(store: Store, self: NodeId | null, fatal: (error: unknown) => void): OwnVotes {
  let records = new Map(store.recovered.records);
  let highest = Math.max(0, ...store.recovered.pending.map(({ header }) => header.height));
  let inherited: Height = 0;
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
    height: () => highest,
    mayBeFor: (height, block) => height <= inherited || store.hasLogged(height, block),
    all: () =>
      records.size > 0 || (self !== null && store.isUnused(self))
        ? {
            records: Array.from(records, ([key, value]) => ({ key, value })),
            height: Math.max(highest, store.final?.height ?? 0),
          }
        : null,
    inherit(votes) {
      records = new Map(votes.records.map(({ key, value }) => [key, value]));
      inherited = votes.height;
      highest = Math.max(highest, inherited);
    },
    discard() {
      if (records.size === 0) return;
      records.clear();
      store.clearRecords().catch(fatal);
    },
  };
}
