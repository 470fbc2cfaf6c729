import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { crashQuorum, highestReachedBy, powerOf } from '../../consensus/quorum.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { keyOf } from '../simulation/stub-keys.ts';
import { hasSharedVectors, SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';

interface Case {
  readonly title: string;
  /** One configuration, or two that must both agree while one replaces the other (joint consensus). */
  readonly configurations: readonly ValidatorSet[];
  readonly values: ReadonlyMap<NodeId, string>;
  readonly expected: string;
}

const splitList = (text: string): string[] => text.split(',').map(each => each.trim());
const parseVoters = (text: string): NodeId[] => splitList(text).map(id => keyOf(Number(id)));

/**
 * Reads the cases of a file. Each has a command with one or two configurations and a value for each voter; the last
 * line of its output is the expected result. Empty configurations ("zero") are ignored, because a validator set is
 * never empty here. Cases with only an empty configuration are skipped.
 */
function readCases(name: string): Case[] {
  const text = readFileSync(join(SHARED_FOLDER, 'vectors/etcd-quorum', name), 'utf8');
  const cases: Case[] = [];
  for (const [, title, output] of text.matchAll(/^((?:committed|vote) cfg=.*)\n----\n((?:.+\n?)+)/gm)) {
    const voters = [...title!.matchAll(/cfgj?=\((.*?)\)/g)].map(match => parseVoters(match[1]!));
    const values = splitList(/(?:idx|votes)=\((.*?)\)/.exec(title!)![1]!);
    // A voter in both configurations has only one value.
    const keys = [...new Set(voters.flat())];
    cases.push({
      title: title!,
      configurations: voters.map(each => each.map(key => ({ key, power: 1 }))),
      values: new Map(keys.map((key, i) => [key, values[i]!])),
      expected: output!.trimEnd().split('\n').at(-1)!,
    });
  }
  return cases;
}

/** Returns the highest index that a majority of a configuration has reached. */
function committed(validators: ValidatorSet, values: Case['values']): number {
  const indexOf = (key: NodeId) => (values.get(key) === '_' ? 0 : Number(values.get(key)));
  return highestReachedBy(validators, crashQuorum(validators.length), indexOf)!;
}

/** Returns the result of a vote in one configuration. */
function voteResult(validators: ValidatorSet, values: Case['values']): 'VoteWon' | 'VotePending' | 'VoteLost' {
  const power = (...counted: string[]) => powerOf(validators, key => counted.includes(values.get(key)!));
  const quorum = crashQuorum(validators.length);
  if (power('y') >= quorum) return 'VoteWon';
  return power('y', '_') >= quorum ? 'VotePending' : 'VoteLost';
}

/** Combines the results of two configurations, which must both agree: the worse result counts. */
function worst(results: readonly ReturnType<typeof voteResult>[]): string {
  if (results.includes('VoteLost')) return 'VoteLost';
  return results.includes('VotePending') ? 'VotePending' : 'VoteWon';
}

describe('quorums of etcd/raft', VECTORS, () => {
  const read = (name: string) => (hasSharedVectors ? readCases(name) : []);
  const commits = [...read('majority_commit.txt'), ...read('joint_commit.txt')];
  const votes = [...read('majority_vote.txt'), ...read('joint_vote.txt')];

  it('are complete', () => {
    expect(
      ['majority_commit.txt', 'joint_commit.txt', 'majority_vote.txt', 'joint_vote.txt'].map(each => read(each).length),
    ).toEqual([15, 50, 21, 38]);
  });

  // The engines have no joint consensus, because only one validator changes at a time. So the test itself combines the
  // results of the two configurations.
  it.each(commits)('$title', ({ configurations, values, expected }) => {
    expect(String(Math.min(...configurations.map(each => committed(each, values))))).toBe(expected);
  });

  it.each(votes)('$title', ({ configurations, values, expected }) => {
    expect(worst(configurations.map(each => voteResult(each, values)))).toBe(expected);
  });
});
