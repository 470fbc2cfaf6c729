import type { Rules } from './admission.ts';
import { appendHistory, type BlockState, validatorsOf } from './block-state.ts';
import { epochOf, VOTED_PATHS, votedIn } from './chain-config.ts';
import { blockId, validatorSetHash } from './crypto/ids.ts';
import { frontierRoot, merkleRoot } from './crypto/merkle.ts';
import { extendDedupWindow } from './dedup-window.ts';
import type { ExecutionResult } from './execute.ts';
import { senderCacheAfter } from './sender-cache.ts';
import { treeRoot, updateInSteps } from './state/tree.ts';
import { activeSet } from './system/validators/active-set.ts';
import { RULES_VERSION_PATH, rulesVersionOf } from './system/validators/rules.ts';
import { transactionsRoot } from './transactions-root.ts';
import { BLOCK_TRANSACTIONS_MAX } from './types/block.ts';
import type { Bytes } from './types/bytes.ts';
import { encodeList } from './types/codec.ts';
import { HEADER_VERSION, type Header } from './types/header.ts';
import type { Hash } from './types/ids.ts';
import { type Receipt, receipt } from './types/receipt.ts';
import { type Coroutine, runToCompletion } from './types/support/coroutine.ts';

/** Header fields that do not follow from the parent and the transactions. */
export type BlockAttributes = Pick<Header, 'time' | 'proposer' | 'seal'>;

/**
 * Checks a header against its parent, whatever the block contains. Returns null if it is valid. Consensus checks how
 * far the header's time is ahead of the local clock.
 */
export function checkHeader(
  rules: Rules,
  { header: parent }: BlockState,
  header: Header,
): { readonly code: string; readonly concerns: string } | null {
  if (header.version !== HEADER_VERSION) return { code: 'WRONG_VERSION', concerns: String(header.version) };
  if (header.chainId !== rules.chainId) return { code: 'WRONG_CHAIN', concerns: header.chainId };
  if (header.height !== parent.height + 1) return { code: 'WRONG_HEIGHT', concerns: String(header.height) };
  if (header.time <= parent.time) return { code: 'TIME_NOT_AFTER_PARENT', concerns: String(header.time) };
  return null;
}

/** Returns the state after a block that was executed on `parent`, with the only valid header for it. */
export const nextState = (...block: Parameters<typeof nextStateInSteps>): BlockState =>
  runToCompletion(nextStateInSteps(...block));

/** Like {@link nextState}, but yields if the block has changed many entries. */
export function* nextStateInSteps(
  rules: Rules,
  parent: BlockState,
  executed: ExecutionResult,
  proposed: BlockAttributes,
): Coroutine<BlockState> {
  const tree = yield* updateInSteps(parent.tree, executed.changes);
  const validators = executed.changes.has(activeSet.path()) ? validatorsOf(tree) : parent.validators;
  const voted = VOTED_PATHS.some(path => executed.changes.has(path)) ? votedIn(tree) : parent.voted;
  const header: Header = {
    version: HEADER_VERSION,
    chainId: rules.chainId,
    height: parent.header.height + 1,
    parent: parent.id,
    time: proposed.time,
    proposer: proposed.proposer,
    transactionsRoot: transactionsRoot(executed.transactions),
    receiptsRoot: receiptsRoot(executed.receipts),
    stateRoot: treeRoot(tree),
    historyRoot: frontierRoot(parent.history),
    nextValidatorsHash:
      validators === parent.validators
        ? parent.header.nextValidatorsHash
        : validatorSetHash(rules.chainId, validators, epochOf({ voted })),
    seal: proposed.seal,
  };
  const id = blockId(header);
  return {
    id,
    header,
    tree,
    validators,
    voted,
    history: appendHistory(parent.history, id),
    dedupWindow: extendDedupWindow(parent.dedupWindow, header.time, executed.ids),
    senders: senderCacheAfter(parent.senders, executed.changes.keys()),
    rulesVersion: executed.changes.has(RULES_VERSION_PATH) ? rulesVersionOf(tree) : parent.rulesVersion,
  };
}

const encodings = new WeakMap<readonly Receipt[], Bytes>();

/**
 * Returns the receipts root that a header must have. The encoding is cached by list, so never modify the list
 * afterwards.
 */
function receiptsRoot(receipts: readonly Receipt[]): Hash {
  const { bytes, spans } = encodeList(receipt, BLOCK_TRANSACTIONS_MAX, receipts);
  encodings.set(receipts, bytes);
  return merkleRoot(bytes, spans);
}

/** Returns the encoding of the list that storage keeps. Reuses the one that {@link receiptsRoot} has made. */
export const encodeReceipts = (receipts: readonly Receipt[]): Bytes =>
  encodings.get(receipts) ?? encodeList(receipt, BLOCK_TRANSACTIONS_MAX, receipts).bytes;
