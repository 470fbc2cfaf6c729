/**
 * Restores the ledger after a restart: loads the state of the database and executes the decided blocks that only the
 * log has.
 */

import { loadInterpreter } from '#evm';
import { MODULES } from '../../app/rules.ts';
import type { Rules } from '../../ledger/admission.ts';
import { appendHistory, type BlockState } from '../../ledger/block-state.ts';
import { type Chain, createChain } from '../../ledger/chain.ts';
import { EMPTY_FRONTIER } from '../../ledger/crypto/merkle.ts';
import { createDedupWindow } from '../../ledger/dedup-window.ts';
import type { GenesisBlock } from '../../ledger/genesis/block.ts';
import { rulesOf } from '../../ledger/genesis/genesis.ts';
import { resumeState, windowStart } from '../../ledger/restore.ts';
import { treeFrom } from '../../ledger/state/tree.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { recordCoverage } from './checks.ts';
import type { Disk } from './disk.ts';
import type { Replica } from './replica.ts';
import { commit, type Opened } from './store.ts';
import { assertInvariant, Violation } from './violation.ts';
import type { World } from './world.ts';

await loadInterpreter();

export function resumeChain(world: World, { disk }: Pick<Replica, 'disk'>, { store, replay }: Opened): Chain {
  const { model, genesis, checks } = world;
  const rules = rulesOf(model.genesis, MODULES);
  const chain = createChain(rules, stateOf(disk, rules, genesis));
  for (const { block, certificate } of replay) {
    const verdict = chain.validate(block);
    assertInvariant(verdict.ok, () => `block ${block.header.height} of the log does not execute`);
    for (const each of chain.adopt(block.id, block.header.height)) commit(disk, store, { ...each, certificate });
    recordCoverage(checks, 'replayed block');
  }
  return chain;
}

/** The state after the latest block in the database, built from its entries as a node does at startup. */
function stateOf({ blocks }: Disk, rules: Rules, first: GenesisBlock): BlockState {
  const entries = new Map<string, Bytes>();
  const apply = (changes: ReadonlyMap<string, Bytes | null>): void => {
    for (const [key, value] of changes) {
      if (value === null) entries.delete(key);
      else entries.set(key, value);
    }
  };
  apply(first.changes);
  for (const { changes } of blocks) apply(changes);
  const headers = [first.state.header, ...blocks.map(each => each.block.header)];
  const ids = [first.state.id, ...blocks.map(each => each.block.id)];
  const history = ids.slice(0, -1).reduce(appendHistory, EMPTY_FRONTIER);
  const header = headers.at(-1)!;
  const start = windowStart(rules, header);
  const windowBlocks = blocks
    .filter(({ block }) => block.header.time >= start)
    .map(({ block }) => ({ time: block.header.time, ids: block.transactions.map(each => each.id) }));
  const state = resumeState(rules, {
    header,
    tree: treeFrom(entries),
    history,
    dedupWindow: createDedupWindow(windowBlocks),
  });
  if (!state.ok) throw new Violation(state.error.message);
  return state.value;
}
