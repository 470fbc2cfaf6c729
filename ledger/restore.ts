import type { Rules } from './admission.ts';
import { appendHistory, type BlockState, validatorsOf } from './block-state.ts';
import { epochOf, votedIn } from './chain-config.ts';
import { blockId, validatorSetHash } from './crypto/ids.ts';
import { type Frontier, frontierRoot } from './crypto/merkle.ts';
import type { DedupWindow } from './dedup-window.ts';
import { createSenderCache } from './sender-cache.ts';
import { type Tree, treeRoot } from './state/tree.ts';
import { checkRulesKnown, rulesVersionOf } from './system/validators/rules.ts';
import { err, type Fault, ok, type Result } from './types/errors.ts';
import type { Header } from './types/header.ts';

/** What storage holds of the last final block. */
export interface StoredState {
  readonly header: Header;
  /** Built from every entry of the state after that block. */
  readonly tree: Tree;
  /** The history tree with the ids of the blocks before it, in order of height from 0. */
  readonly history: Frontier;
  /** The ids of the transactions of the blocks since {@link windowStart}, including this block. */
  readonly dedupWindow: DedupWindow;
}

/** Once `header` is final, blocks with an earlier time than this are not needed to detect duplicate transactions. */
export const windowStart = (rules: Rules, header: Header): number => header.time - rules.limits.windowMs;

/**
 * Restores the ledger from storage. Refuses inconsistent data, because a node that continued from it would sign false
 * statements: `STORED_STATE_DIFFERS` (state root), `STORED_HISTORY_DIFFERS` (history root), `STORED_VALIDATORS_DIFFER`.
 * Fails with `RULES_TOO_NEW` if a newer release has written the data, and the network has changed its rules since.
 */
export function resumeState(rules: Rules, stored: StoredState): Result<BlockState, Fault> {
  const { header, tree, history, dedupWindow } = stored;
  if (treeRoot(tree) !== header.stateRoot) return differs('STORED_STATE_DIFFERS', 'state', header);
  if (history.size !== header.height || frontierRoot(history) !== header.historyRoot)
    return differs('STORED_HISTORY_DIFFERS', 'history', header);
  const rulesVersion = rulesVersionOf(tree);
  const known = checkRulesKnown(rulesVersion, rules.versionMax);
  if (!known.ok) return known;
  const validators = validatorsOf(tree);
  const voted = votedIn(tree);
  if (validatorSetHash(rules.chainId, validators, epochOf({ voted })) !== header.nextValidatorsHash)
    return differs('STORED_VALIDATORS_DIFFER', 'validator set', header);
  const id = blockId(header);
  return ok({
    id,
    header,
    tree,
    validators,
    history: appendHistory(history, id),
    dedupWindow,
    senders: createSenderCache(),
    rulesVersion,
    voted,
  });
}

const differs = (code: string, what: string, header: Header): Result<never, Fault> =>
  err({
    code,
    message: `the stored ${what} does not match block ${header.height}`,
    hint:
      'stop the node, move data/level to another place and start the node again: it keeps its votes and fetches ' +
      'the blocks from its peers; without peers that have the blocks, restore a backup',
    data: { height: header.height },
  });
