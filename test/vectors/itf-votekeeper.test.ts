import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { byzantineQuorum, powerOf, weakQuorum } from '../../consensus/quorum.ts';
import { findQuorum, noveltyOf, type Vote, type Votes, withStatement } from '../../consensus/votes.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import type { BlockId, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { keyOf, stubSign } from '../simulation/stub-keys.ts';
import { hasSharedVectors, SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';

/*
 * Replays traces of a formal specification of vote counting. The specification differs from the engines here:
 *
 * - It keeps the votes of every round. An engine keeps only the latest vote of each validator, so the test keeps
 *   separate votes for each round and phase.
 * - It has votes for nil. The test treats nil as a block.
 * - It reports each result once. The test evaluates the votes after each step, and compares what follows from them.
 */
const FOLDER = join(SHARED_FOLDER, 'vectors/itf-votekeeper');

/** A vote in a trace. */
interface Ballot {
  readonly voter: string;
  readonly phase: string;
  readonly round: number;
  readonly value: string;
}

interface Step {
  readonly ballot: Ballot;
  /** The current round of the vote counter. */
  readonly current: number;
  /** The result that the specification reports in this step, or `No`. */
  readonly emitted: string;
  readonly emittedRound: unknown;
  /** Number of equivocations so far. */
  readonly evidence: number;
  /** The weight of each value in the ballot's round and phase. */
  readonly weights: ReadonlyMap<string, number>;
}

interface Variant {
  readonly tag: string;
  readonly value: unknown;
}

interface Book {
  readonly valuesWeights: readonly (readonly [Variant, number])[];
}

/** A state of a trace, converted by {@link plain}. */
interface Recorded {
  readonly weightedVote: {
    readonly value: readonly [
      { readonly srcAddress: string; readonly voteType: Variant; readonly round: number; readonly valueId: Variant },
      weight: number,
      current: number,
    ];
  };
  readonly lastEmitted: Variant;
  readonly bookkeeper: {
    readonly validatorSet: readonly (readonly [string, number])[];
    readonly evidence: readonly unknown[];
    readonly rounds: readonly (readonly [number, { readonly prevotes: Book; readonly precommits: Book }])[];
  };
}

/**
 * A JSON reviver for ITF, which encodes numbers, tuples, sets and maps as objects with one `#` member. Maps become
 * lists of pairs.
 */
function plain(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const { '#bigint': digits, '#tup': tuple, '#set': set, '#map': map } = value as Record<string, unknown>;
  return digits !== undefined ? Number(digits) : (tuple ?? set ?? map ?? value);
}

function readTrace(file: string): { readonly powers: ReadonlyMap<string, number>; readonly steps: readonly Step[] } {
  const text = readFileSync(join(FOLDER, file), 'utf8');
  const { states } = JSON.parse(text, plain) as { states: readonly Record<string, unknown>[] };
  // In some traces, the names of variables have their module as prefix.
  const withoutModules = (state: Record<string, unknown>): unknown =>
    Object.fromEntries(Object.entries(state).map(([name, value]) => [name.split('::').at(-1), value]));
  const recorded = states.map(each => withoutModules(each) as Recorded);
  return { powers: new Map(recorded[0]!.bookkeeper.validatorSet), steps: recorded.slice(1).map(stepOf) };
}

const valueName = ({ tag, value }: Variant): string => (tag === 'Nil' ? 'nil' : String(value));

function stepOf({ weightedVote, lastEmitted, bookkeeper }: Recorded): Step {
  const [{ srcAddress: voter, voteType, round, valueId }, , current] = weightedVote.value;
  const [, { prevotes, precommits }] = bookkeeper.rounds.find(([each]) => each === round)!;
  const { valuesWeights } = voteType.tag === 'Prevote' ? prevotes : precommits;
  return {
    ballot: { voter, phase: voteType.tag, round, value: valueName(valueId) },
    current,
    emitted: lastEmitted.tag.replace('VKOutput', ''),
    emittedRound: [lastEmitted.value].flat()[0],
    evidence: bookkeeper.evidence.length,
    weights: new Map(valuesWeights.map(([value, weight]) => [valueName(value), weight])),
  };
}

interface Count {
  readonly validators: ValidatorSet;
  readonly keys: ReadonlyMap<string, NodeId>;
  /** Votes by phase and round. */
  readonly books: Map<string, Votes>;
  /** Votes that contradict an earlier vote of the same validator. */
  readonly conflicts: Set<string>;
}

const bookOf = ({ books }: Count, phase: string, round: number): Votes => books.get(`${phase} ${round}`) ?? new Map();

/** Counts a vote, or records it as a conflict. */
function cast(count: Count, { voter, phase, round, value }: Ballot): void {
  const key = count.keys.get(voter)!;
  const signed = utf8(`${phase} ${round} ${value}`);
  const vote: Vote = { view: round, block: value as BlockId, signed, signature: stubSign(key, signed) };
  const book = bookOf(count, phase, round);
  const novelty = noveltyOf(book, key, vote);
  if (novelty === 'conflict') count.conflicts.add(`${voter} ${phase} ${round} ${value}`);
  else count.books.set(`${phase} ${round}`, withStatement(book, key, vote));
}

const files = hasSharedVectors ? readdirSync(FOLDER).filter(each => each.endsWith('.itf.json')) : [];

describe('traces of a formally specified vote counter', VECTORS, () => {
  it('are complete', () => {
    expect(files.length).toBe(12);
  });

  it.each(files)('%s', file => {
    const { powers, steps } = readTrace(file);
    const keys = new Map([...powers.keys()].map((name, i) => [name, keyOf(i + 1)]));
    const validators = [...powers].map(([name, power]) => ({ key: keys.get(name)!, power }));
    const total = totalPower(validators);
    const quorum = byzantineQuorum(total);
    const count: Count = { validators, keys, books: new Map(), conflicts: new Set() };
    for (const { ballot, current, emitted, emittedRound, evidence, weights } of steps) {
      cast(count, ballot);
      expect(count.conflicts.size).toBe(evidence);
      const book = bookOf(count, ballot.phase, ballot.round);
      const found = findQuorum(validators, quorum, book);
      const expected = [...weights].find(([, weight]) => 3 * weight > 2 * total)?.[0] ?? null;
      expect(found?.block ?? null).toBe(expected);
      for (const [value, weight] of weights)
        expect(powerOf(validators, key => book.get(key)?.block === value)).toBe(weight);
      const voted = powerOf(validators, key => book.has(key));
      const both = ['Prevote', 'Precommit'].map(phase => bookOf(count, phase, ballot.round));
      const votedInEither = powerOf(validators, key => both.some(each => each.has(key)));
      const skips = ballot.round > current && votedInEither >= weakQuorum(total, quorum);
      expect(skips).toBe(emitted === 'Skip');
      if (emitted !== 'No') expect(emittedRound).toBe(ballot.round);
      if (emitted === 'PolkaAny' || emitted === 'PrecommitAny') expect(voted).toBeGreaterThanOrEqual(quorum);
      if (emitted === 'PolkaNil') expect(found?.block).toBe('nil');
      if (emitted === 'PolkaValue' || emitted === 'PrecommitValue') expect(found?.block).toBe(ballot.value);
    }
  });
});
