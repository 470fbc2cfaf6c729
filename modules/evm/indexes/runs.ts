/** Finds the blocks that have a transaction by its Ethereum hash, or logs of a contract or with a topic. */

import { sha256Text } from '#crypto';
import { fromBinaryString, toHex } from '../../../ledger/types/bytes.ts';
import { bool } from '../../../ledger/types/codec.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { BlockIndex, BlockIndexReader } from '../../../node/module.ts';
import { runIn } from '../rules/events.ts';
import type { Hex } from '../rules/port.ts';

/** Short, as each log has up to five: if two terms collide, the reader of the block sees which one it has. */
const KEY_BYTES = 8;

const keyOf = (term: string): string => toHex(fromBinaryString(sha256Text(term), KEY_BYTES));

export const topicTerm = (topic: Hex, position: number): string => `${position} ${topic}`;
/** The term of each block that has a log. Hashes and addresses are their own terms. */
export const ANY_LOG = 'log';

export const runIndex: BlockIndex<boolean> = {
  type: 'blocks',
  name: 'evm',
  title: 'the index of contract calls and logs',
  bucket: 14,
  codec: bool,
  mayIndex: ({ events }) => events.some(({ kind }) => kind === 'evm.executed'),
  *entriesOf(_block, receipts) {
    const terms = new Set<string>();
    const entries = new Map<string, boolean>();
    for (const receipt of receipts) {
      const run = runIn(receipt.events);
      if (run === null) continue;
      const ofLogs = run.logs.flatMap(({ address, topics }) => [ANY_LOG, address, ...topics.map(topicTerm)]);
      for (const term of [run.hash, ...ofLogs]) {
        if (!terms.has(term)) entries.set(keyOf(term), true);
        terms.add(term);
      }
      yield;
    }
    return entries;
  },
};

/** A block that a search has visited. One that is no candidate is reported too, so that callers can charge for it. */
export interface Step {
  readonly height: Height;
  readonly isCandidate: boolean;
}

/** Yields the blocks from `to` down to `from` that may have a term of each list. There must be at least one list. */
export async function* blocksWith(
  index: BlockIndexReader<boolean>,
  lists: readonly (readonly string[])[],
  from: Height,
  to: Height,
): AsyncGenerator<Step, void> {
  await index.written(to);
  const cursors = lists.map(terms => terms.map(term => index.cursor(keyOf(term))));
  for (let at = to; at >= from;) {
    const heads = await Promise.all(cursors.map(ofList => Promise.all(ofList.map(cursor => cursor(at)))));
    const heights = heads.map(entries => Math.max(-1, ...entries.map(entry => entry?.height ?? -1)));
    const height = Math.min(...heights);
    if (height < from) return;
    const isCandidate = Math.max(...heights) === height;
    yield { height, isCandidate };
    at = isCandidate ? height - 1 : height;
  }
}

/** Steps that are held for each halving of a range. */
const HELD_MAX = 32;

/** Like {@link blocksWith}, but oldest first. The index is only read downwards, so this halves the range. */
export async function* ascendingBlocksWith(
  ...[index, lists, from, to]: Parameters<typeof blocksWith>
): AsyncGenerator<Step, void> {
  const newest: Step[] = [];
  for await (const step of blocksWith(index, lists, from, to)) {
    if (newest.length < HELD_MAX) {
      newest.push(step);
      continue;
    }
    const middle = Math.floor((from + step.height) / 2);
    yield* ascendingBlocksWith(index, lists, from, middle);
    yield* ascendingBlocksWith(index, lists, middle + 1, step.height);
    break;
  }
  yield* newest.reverse();
}
