/** Answers `isRecalled` (../../spec/recall.md). `supply_getRecalls` runs the same search, so that people are told the same. */

import { entry } from '../../../../ledger/module/entry.ts';
import { KEYS_LISTED } from '../../../../ledger/rules-version.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { genesisRules } from '../../../../ledger/system/validators/rules.ts';
import { compareText, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bool } from '../../../../ledger/types/codec.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import { Unanswered } from '../answers.ts';
import { hadAmounts, readList } from '../key-lists.ts';
import type { Concern, ConfirmedOnly } from './causes.ts';
import { allKeys } from './containments.ts';
import { type Lookups, plainLookups } from './lookups.ts';
import { isAllTime } from './periods.ts';
import type { Reader, Row } from './reader.ts';
import { type FoundRecall, findRecalls, isEveryItemRecalled, isUndecided } from './search.ts';

/** Charges work before it is done, and throws if that is too much. */
export type Charge = (weight: number) => void;

/** With their weight, about half of what a run of a contract may do. */
const STEPS_MAX = 4_000;
const STEP_WEIGHT = 10;
const READ_WEIGHT = 4;
const LISTED_KEY_WEIGHT = 1;

/** `evm.indexSupply` writes it. */
export const supplyIndexed = entry(bool, () => 'evm/supplyIndexed');

/** Whether the lists also have what was recorded before they were kept. */
export const isSupplyIndexed = (state: StateReader): boolean =>
  (genesisRules.get(state) ?? 0) >= KEYS_LISTED || supplyIndexed.get(state) !== null;

/** What a search lists: the name of the list with these keys, and the part of them that it leaves out. */
function listOf(prefix: string): readonly [name: string, start: string] {
  const [, ofThing] = /^supply\/(\w+\/[^/]+)\//.exec(prefix) ?? [];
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

function lookupsInLists(state: StateReader, weigh: Charge): Lookups {
  return {
    ...plainLookups(readerOfLists(state, weigh)),
    containmentKeys(reader, family, uri, periods) {
      // A limited period costs as much as one more listing.
      if (!periods.some(isAllTime)) weigh(READ_WEIGHT);
      return allKeys(reader, family, uri);
    },
  };
}

/** Counts only the recalls of `member`, unless that is null. Throws {@link Unanswered} if it cannot tell. */
export function searchRecalls(lookups: Lookups, weigh: Charge, uri: string, member: string | null): boolean {
  let steps = 0;
  function step(): void {
    if (++steps > STEPS_MAX) throw new Unanswered('TOO_MUCH_HISTORY');
    weigh(STEP_WEIGHT);
  }
  const counts = ({ eventByMember }: FoundRecall): boolean => member === null || eventByMember.has(member as MemberId);
  function* concerns(confirmedOnly: ConfirmedOnly | null): Generator<Concern, void> {
    for (const found of findRecalls(lookups, uri, confirmedOnly)) {
      step();
      if (found !== undefined && counts(found)) yield found.concern;
    }
  }
  function isWholeLot(): boolean {
    if (hadAmounts(lookups.reader, uri)) return false;
    const check = isEveryItemRecalled(lookups, uri, counts);
    let next = check.next();
    for (; !next.done; next = check.next()) step();
    return next.value;
  }
  const confirmedOnly = { hasSkipped: false };
  let isUncertain = false;
  for (const concern of concerns(confirmedOnly)) {
    if (!isUndecided(concern)) return true;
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
  return searchRecalls(lookupsInLists(state, weigh), weigh, uri, readMember());
}
