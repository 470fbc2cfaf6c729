/** Selects events by module, kind or account. */

import type { ReceiptEvent } from '../../client/api.ts';
import type { AskNode } from '../../client/module-tables.ts';
import { fetchKinds, findModule, runningDeclarations } from '../../client/reading/declarations.ts';
import { eventKindsOf, namesIn, spellingsOf } from '../../client/reading/event-filter.ts';
import { isModuleName } from '../../ledger/module/installed.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { isAddress } from '../../ledger/types/address.ts';
import { err, type Fault, ok, type Result, unwrap } from '../../ledger/types/errors.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';

/** An event must match one entry of each list that has any. */
export interface Conditions {
  readonly modules: readonly string[];
  readonly kinds: readonly string[];
  /** As `concerns` of a subscription to events: an attribute names the account. */
  readonly accounts: readonly string[];
}

export interface EventFilter {
  /** Sorted and without repetitions, so that a stored filter can be compared. */
  readonly conditions: Conditions;
  matches(event: ReceiptEvent): boolean;
}

const moduleOf = (kind: string): string => kind.slice(0, kind.indexOf('.'));
const sorted = (texts: readonly string[] = []): readonly string[] => [...new Set(texts)].sort();
const isAccount = (text: string): boolean => isAddress(text) || /^0x[0-9a-fA-F]{40}$/.test(text);

type Given = { readonly [K in keyof Conditions]?: Conditions[K] | undefined };

/** By installed module, the kinds of events in all its versions. Null if the node lacks one, which may have any. */
type InstalledKinds = ReadonlyMap<string, readonly string[] | null>;

/** Like {@link eventFilter}, and asks a node about modules that are not built in. Throws the faults of those calls. */
export async function fetchEventFilter(
  call: AskNode,
  given: Given,
  rules: readonly LedgerModule[],
): Promise<Result<EventFilter, Fault>> {
  // In the order in which they are checked.
  const named = new Set([...sorted(given.modules), ...sorted(given.kinds).map(moduleOf)].filter(isModuleName));
  const installed = new Map<string, readonly string[] | null>();
  // Most filters name what runs now, and need no earlier version.
  for (const name of named) {
    const running = unwrap(await runningDeclarations(call, name));
    if (running === null) break;
    installed.set(name, Object.keys(running.events));
  }
  const ofRunning = eventFilter(given, rules, installed);
  if (ofRunning.ok) return ofRunning;
  for (const name of named) {
    const module = unwrap(await findModule(call, name));
    // One unknown name refuses the filter. Stopping here keeps a long list of them from causing a call for each.
    if (module === null) break;
    installed.set(name, unwrap(await fetchKinds(call, module, 'event')));
  }
  return eventFilter(given, rules, installed);
}

/** Returns INVALID_PARAMS for conditions that no event could match. */
export function eventFilter(
  given: Given,
  rules: readonly LedgerModule[],
  installed: InstalledKinds = new Map(),
): Result<EventFilter, Fault> {
  const modules = sorted(given.modules);
  const kinds = sorted(given.kinds);
  const fault = faultOf({ modules, kinds, accounts: given.accounts ?? [] }, rules, installed);
  if (fault !== null) return err(fault);
  const accounts = sorted(given.accounts?.map(account => [...spellingsOf(account)].at(-1)!));
  const names = new Set(accounts);
  return ok({
    conditions: { modules, kinds, accounts },
    matches: event =>
      (modules.length === 0 || modules.includes(moduleOf(event.kind))) &&
      (kinds.length === 0 || kinds.includes(event.kind)) &&
      (names.size === 0 || namesIn(event).some(name => names.has(name))),
  });
}

function faultOf(
  { modules, kinds, accounts }: Conditions,
  rules: readonly LedgerModule[],
  installed: InstalledKinds,
): Fault | null {
  const knownKinds = [...eventKindsOf(rules), ...installed.values().flatMap(some => some ?? [])];
  const unchecked = [...installed.keys()].filter(name => installed.get(name) === null);
  const knownModules = sorted([...knownKinds.map(moduleOf), ...unchecked]);
  for (const name of modules) {
    if (knownModules.includes(name)) continue;
    const hint = didYouMean(name, knownModules, `give any of ${knownModules.join(', ')}`);
    return invalid('module', name, 'is no module that has events', hint);
  }
  for (const kind of kinds) {
    const hint = didYouMean(kind, knownKinds, listOf(moduleOf(kind), installed));
    const isKnown = knownKinds.includes(kind) || unchecked.includes(moduleOf(kind));
    if (!isKnown) return invalid('kind', kind, 'is no kind of event', hint);
    if (modules.length > 0 && !modules.includes(moduleOf(kind)))
      return invalid('kind', kind, 'is of none of the modules of the filter', 'name only kinds, or only modules');
  }
  const account = accounts.find(each => !isAccount(each));
  if (account === undefined) return null;
  return invalid('account', account, 'is no address', 'copy the whole address, which begins with qr1 or 0x');
}

const listOf = (module: string, installed: InstalledKinds): string =>
  `${installed.has(module) ? `quorate module show ${module}` : 'docs/reference/modules/'} lists the events`;

const invalid = (parameter: string, value: string, problem: string, hint: string): Fault => ({
  code: 'INVALID_PARAMS',
  message: `${JSON.stringify(value.slice(0, 100))} ${problem}`,
  hint,
  data: { parameter },
});
