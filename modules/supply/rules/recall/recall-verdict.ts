/** Answers `isRecalled` with the search of `supply_getRecalls`, so that rules and people are told the same. */

import { entry } from '../../../../ledger/module/entry.ts';
import { KEYS_LISTED } from '../../../../ledger/rules-version.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { genesisRules } from '../../../../ledger/system/validators/rules.ts';
import { compareText, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bool } from '../../../../ledger/types/codec.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import { hadAmounts, readList } from '../key-lists.ts';
import { Unanswered } from './answers.ts';
import type { Reader, Row } from './reader.ts';
import type { RecallCandidates } from './recall-candidates.ts';
import { type Concern, type ConfirmedOnly, type FoundRecall, findings, UNDECIDED } from './recall-lookup.ts';
import { isEveryItemRecalled } from './recalled-lot.ts';

/** Charges work before it is done, and throws if that is too much. */
export type Charge = (weight: number) => void;

/** With their weight, about half of what a run of a contract may do. */
const STEPS_MAX = 4_000;
const STEP_WEIGHT = 10;
const READ_WEIGHT = 4;
const LISTED_KEY_WEIGHT = 1;

/** The shortcuts of a node need indexes that rules lack. */
const NO_SHORTCUTS: RecallCandidates = { unconcerned: new Map(), isUnreached: () => false, itemsByLot: new Map() };

/** `evm.indexSupply` writes it. */
export const supplyIndexed = entry(bool, () => 'evm/supplyIndexed');

/** Whether the lists also have what was recorded before they were kept. */
export const isSupplyIndexed = (state: StateReader): boolean =>
  (genesisRules.get(state) ?? 0) >= KEYS_LISTED || supplyIndexed.get(state) !== null;

/** What a search lists: the name of the list with these keys, and the part of them that it leaves out. */
function listOf(prefix: string): readonly [name: string, start: string] {
  const [, ofThing] = /^supply\/((?!history\/)\w+\/[^/]+)\//.exec(prefix) ?? [];
  if (ofThing !== undefined) return [ofThing, `supply/${ofThing}/`];
  const [, kind] = /^supply\/recalled\/([^/]+)$/.exec(prefix) ?? [];
  if (kind !== undefined) return [`recalledOf/${kind}`, 'supply/recalled/'];
  const [, container] = /^movedTo\/inside\/([^/]+)\/$/.exec(prefix) ?? [];
  if (container !== undefined) return [`movedInto/${container}`, prefix];
  throw new Unanswered('RECALL_UNCERTAIN');
}

/** Lists the state as a node's index does, or throws {@link Unanswered}. */
function readerOfLists(state: StateReader, weigh: Charge): Reader {
  const loaded = new Map<string, readonly string[]>();

  function get(key: string) {
    weigh(READ_WEIGHT);
    return state.get(key);
  }

  function keysUnder(prefix: string): readonly string[] {
    // Timelines only let a search skip entries.
    if (prefix.startsWith('timeline/')) return [];
    const [name, start] = listOf(prefix);
    if (!loaded.has(name)) {
      const rests = readList({ get }, name);
      if (rests === null) throw new Unanswered('TOO_MUCH_HISTORY');
      weigh(LISTED_KEY_WEIGHT * rests.size);
      loaded.set(name, Array.from(rests, rest => start + rest).sort(compareText));
    }
    const keys = loaded.get(name)!;
    const first = lowerBound(keys.length, at => keys[at]! < prefix);
    return keys.slice(
      first,
      lowerBound(keys.length, at => at < first || keys[at]!.startsWith(prefix)),
    );
  }

  function rowsOf(keys: readonly string[], limit: number): readonly Row[] {
    const rows: Row[] = [];
    weigh(READ_WEIGHT);
    for (const key of keys) {
      if (rows.length === limit) break;
      // The entries behind `movedTo/` are never deleted.
      const value = key.startsWith('supply/') ? get(key) : EMPTY;
      if (value !== null) rows.push({ key, value });
    }
    return rows;
  }

  return {
    get,
    list: (prefix, after, limit) =>
      rowsOf(
        keysUnder(prefix).filter(key => after === null || key > after),
        limit,
      ),
    listBack: (prefix, before, limit) =>
      rowsOf(
        keysUnder(prefix)
          .filter(key => before === null || key < before)
          .reverse(),
        limit,
      ),
  };
}

/** Counts only the recalls of `member`, unless that is null. Throws {@link Unanswered} if it cannot tell. */
export function searchRecalls(reader: Reader, weigh: Charge, uri: string, member: string | null): boolean {
  let steps = 0;
  function step(): void {
    if (++steps > STEPS_MAX) throw new Unanswered('TOO_MUCH_HISTORY');
    weigh(STEP_WEIGHT);
  }
  const counts = ({ members }: FoundRecall): boolean => members.some(each => member === null || each === member);
  function* concerns(confirmedOnly: ConfirmedOnly | null): Generator<Concern, void> {
    for (const found of findings(reader, uri, NO_SHORTCUTS, confirmedOnly)) {
      step();
      if (found !== undefined && counts(found)) yield found.concern;
    }
  }
  function isWholeLot(): boolean {
    if (hadAmounts(reader, uri)) return false;
    for (const check = isEveryItemRecalled(reader, uri, NO_SHORTCUTS, counts); ; step()) {
      const { done, value } = check.next();
      if (done) return value;
    }
  }
  const confirmedOnly = { hasSkipped: false };
  let isUncertain = false;
  for (const concern of concerns(confirmedOnly)) {
    if (!UNDECIDED.includes(concern)) return true;
    isUncertain = true;
  }
  if (isUncertain && isWholeLot()) return true;
  // Any member can flag an event about the goods of another, and a contract could not see the mark.
  if (isUncertain || (confirmedOnly.hasSkipped && !concerns(null).next().done))
    throw new Unanswered('RECALL_UNCERTAIN');
  return false;
}

/** Runs {@link searchRecalls} on the lists in the state. `readMember` is called after the first access, and may throw. */
export function isRecalledIn(state: StateReader, weigh: Charge, uri: string, readMember: () => string | null): boolean {
  if (!isSupplyIndexed(state)) throw new Unanswered('SUPPLY_NOT_INDEXED');
  return searchRecalls(readerOfLists(state, weigh), weigh, uri, readMember());
}
