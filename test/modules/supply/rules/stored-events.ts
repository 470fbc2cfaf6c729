/** A ledger that executes captures block by block into a real store, with the readers that a search uses. */

import { MODULES } from '../../../../app/rules.ts';
import { engines } from '../../../../consensus/registry.ts';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { rulesOf } from '../../../../ledger/genesis/genesis.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import type { SplitEvent } from '../../../../modules/supply/client/epcis-document.ts';
import { supplyIndex } from '../../../../modules/supply/indexes/supply-index.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import { chainReader } from '../../../../node/rpc/adapters.ts';
import type { ChainReader, OrderedReader } from '../../../../node/rpc/ports.ts';
import { openStateIndex } from '../../../../node/state/ordered/state-index.ts';
import type { Store } from '../../../../node/storage/store.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import {
  alice,
  applyTransactions,
  op,
  readGenesis,
  type TestAccount,
  transaction,
} from '../../../unit/ledger/fixtures.ts';
import { keyPagesInMemory } from '../../../unit/node/state/memory-swap.ts';
import { open } from '../../../unit/node/storage/fixtures.ts';

/** No member has a prefix, so any member may record any id. */
export const genesis = readGenesis(json => {
  for (const member of json.members) member.gs1Prefixes = [];
  json.limits.eventBytesMax = 64 * 1024;
});

export const captureOf = (...events: readonly (Bytes | SplitEvent)[]) =>
  events.map(each =>
    op(capture, {
      type: 'event',
      ...('json' in each ? { event: each.json, ignoreFields: each.ignoreFields } : { event: each, ignoreFields: [] }),
    }),
  );

export interface StoredEvents {
  readonly store: Store;
  readonly reader: ChainReader;
  readonly supply: OrderedReader;
  readonly state: () => BlockState;
  /** Commits a final block with these transactions, and returns the outcome of each. */
  record(transactions: readonly IdentifiedTransaction[], time?: Millis): Promise<readonly string[]>;
  /** Commits a block for each event, or for each list of events. */
  capture(events: readonly (Bytes | readonly Bytes[])[], by?: TestAccount): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** Opens the store in a directory. `from` is the earlier instance to continue. */
export async function storedEvents(directory: string, from?: StoredEvents): Promise<StoredEvents> {
  const store = await open(directory);
  const first = genesisBlock(genesis);
  let state = from?.state() ?? first.state;
  if (store.final === null) {
    const block = { id: state.id, header: state.header, transactions: [] };
    const undo = new Map([...first.changes.keys()].map(key => [key, null]));
    await store.commit({ block, receipts: [], certificate: null, changes: first.changes, undo });
  }
  const chain = {
    rules: rulesOf(genesis, MODULES),
    get head() {
      return state;
    },
    get final() {
      return state;
    },
  };
  const ports = {
    chain,
    store,
    agreement: { blocksBehind: () => 0 },
    genesis,
    inForce: { spec: () => engines.get('pbft')!.spec },
    waiters: {},
    now: Date.now,
  };
  const supply = await openStateIndex(supplyIndex, chain, store, keyPagesInMemory());
  const record: StoredEvents['record'] = async (transactions, time = state.header.time + 1_000) => {
    const next = applyTransactions(rulesOf(genesis, MODULES), state, transactions, time);
    state = next.state;
    const { changes, undo } = next.executed;
    await store.commit({ block: next.block, receipts: next.receipts, certificate: null, changes, undo });
    supply.apply(changes);
    return next.receipts.map(each => (each.succeeded ? 'ok' : `${each.code} ${each.concerns}`));
  };
  return {
    store,
    reader: chainReader({ outcomeOf, ...ports, scheduler: testScheduler() } as never),
    supply: supply.reader,
    state: () => state,
    record,
    async capture(events, by = alice) {
      const outcomes: string[] = [];
      for (const each of events) {
        const block = each instanceof Uint8Array ? [each] : each;
        const validUntil = state.header.time + 60_000;
        outcomes.push(...(await record(block.map(bytes => transaction(by, captureOf(bytes), { validUntil })))));
      }
      return outcomes;
    },
    close: () => store.close(),
  };
}
