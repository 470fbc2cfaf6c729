/**
 * GS1 prefixes: which member may issue a GS1 key. A prefix is a string of digits that belongs to one member, and no
 * prefix starts with another. They are stored as a trie of digits, so finding the owner of a key takes one read for
 * each digit of its prefix.
 */

import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { assert } from '../../types/assert.ts';
import { bool, option, struct, text, uint } from '../../types/codec.ts';
import { type MemberId, type Millis, memberId, timestamp } from '../../types/ids.ts';

const PREFIX_DIGITS_MIN = 4;
/**
 * A company prefix has at most 12 digits. Longer ones are complete keys that were issued individually (a GSRN has 18).
 */
const PREFIX_DIGITS_MAX = 18;

export const isPrefix = (value: string): boolean => /^[0-9]{4,18}$/.test(value);
export const prefixDigits = text(PREFIX_DIGITS_MAX, isPrefix);

interface Branch {
  /** Null if only longer prefixes are registered. */
  readonly owner: MemberId | null;
  /** How many longer prefixes start with this one. */
  readonly longer: number;
}

interface Delegation {
  /** The member that delegated the prefix. The delegation is only valid while that member owns the prefix. */
  readonly owner: MemberId;
  readonly until: Millis;
}

export const prefixTrie = entry(
  struct<Branch>({ owner: option(memberId), longer: uint() }),
  (digits: string) => `members/prefix/${digits}`,
);

/** Index of a member's prefixes, for listing them. */
export const prefixIndex = entry(bool, (member: MemberId, digits: string) => `members/prefixes/${member}/${digits}`);

export const delegations = entry(
  struct<Delegation>({ owner: memberId, until: timestamp }),
  (digits: string, to: MemberId) => `members/delegation/${digits}/${to}`,
);

/** Returns the registered prefix with which `digits` start, and its owner. */
export function prefixOf(state: StateReader, digits: string): { digits: string; owner: MemberId } | null {
  for (let length = PREFIX_DIGITS_MIN; length <= Math.min(digits.length, PREFIX_DIGITS_MAX); length++) {
    const beginning = digits.slice(0, length);
    const branch = prefixTrie.get(state, beginning);
    if (branch === null) return null;
    if (branch.owner !== null) return { digits: beginning, owner: branch.owner };
  }
  return null;
}

/** Returns the member that owns the prefix of a GS1 key (modules/members/SPEC.md, "Prefixes"), or null. */
export function prefixOwner(state: StateReader, digits: string): MemberId | null {
  return prefixOf(state, digits)?.owner ?? null;
}

/**
 * Returns whether `member` may issue keys with these digits at `time`: it owns their prefix, or that prefix or a longer
 * one was delegated to it.
 */
export function mayIssue(state: StateReader, member: MemberId, digits: string, time: Millis): boolean {
  const prefix = prefixOf(state, digits);
  if (prefix === null) return false;
  if (prefix.owner === member) return true;
  for (let length = prefix.digits.length; length <= Math.min(digits.length, PREFIX_DIGITS_MAX); length++) {
    const delegation = delegations.get(state, digits.slice(0, length), member);
    if (delegation !== null && delegation.owner === prefix.owner && delegation.until >= time) return true;
  }
  return false;
}

/**
 * Returns a registered prefix with which `digits` start, or `digits` if a registered prefix starts with them. Otherwise
 * returns null.
 */
export function findOverlap(state: StateReader, digits: string): string | null {
  const shorter = prefixOf(state, digits);
  if (shorter !== null) return shorter.digits;
  return prefixTrie.get(state, digits) === null ? null : digits;
}

/** Registers a prefix. It must not overlap with any other. */
export function registerPrefix(state: ModuleState, member: MemberId, digits: string): void {
  assert(findOverlap(state, digits) === null, 'overlapping prefixes');
  changeLongerCounts(state, digits, 1);
  prefixTrie.set(state, { owner: member, longer: 0 }, digits);
  prefixIndex.set(state, true, member, digits);
}

/**
 * Removes a registered prefix. Delegations of it stay in the state, but are only valid while the same member owns the
 * prefix.
 */
export function unregisterPrefix(state: ModuleState, member: MemberId, digits: string): void {
  changeLongerCounts(state, digits, -1);
  prefixTrie.set(state, null, digits);
  prefixIndex.set(state, null, member, digits);
}

/** Adds `change` to the count of longer prefixes in every beginning of `digits`. */
function changeLongerCounts(state: ModuleState, digits: string, change: 1 | -1): void {
  for (let length = PREFIX_DIGITS_MIN; length < digits.length; length++) {
    const beginning = digits.slice(0, length);
    const longer = (prefixTrie.get(state, beginning)?.longer ?? 0) + change;
    assert(longer >= 0, 'negative number of prefixes');
    prefixTrie.set(state, longer === 0 ? null : { owner: null, longer }, beginning);
  }
}
