/** Tells from the versions of a module which blocks a table needs, so that an export reads as few as it can again. */
import { sha256Hex } from '#crypto';
import type { ModuleDeclarations } from '../../../client/api.ts';
import type { Table } from '../../../client/module-tables.ts';
import type { DeclaredVersion } from '../../../client/reading/declarations.ts';
import { compareText, utf8 } from '../../../ledger/types/bytes.ts';
import { columnsOf } from '../rules/declarations.ts';
import type { Layout } from './rows.ts';

/** So that it is a safe integer. */
const VERSION_DIGITS = 13;

export function layoutIn(declarations: ModuleDeclarations, name: string): Layout | null {
  const table = declarations.tables.find(each => each.name === name);
  return table === undefined ? null : { ...table, types: columnsOf(table, declarations) };
}

/** It needs no earlier bundle, so it is the same whichever node is asked. */
export function versionOf({ key, events, deletedBy, types }: Layout): number {
  const columns = Object.entries(types).map(String);
  const text = JSON.stringify([key, ...[events, deletedBy, columns].map(names => names.toSorted(compareText))]);
  return Number.parseInt(sha256Hex(utf8(text)).slice(0, VERSION_DIGITS), 16);
}

/** What a layout makes of the events that one version emits. */
function effectOf({ key, events, deletedBy, types }: Layout, emitting: ModuleDeclarations): string {
  const effects = Object.entries(emitting.events).map(([kind, attributes]) =>
    events.includes(kind) ? Object.keys(attributes).map(name => types[name]) : deletedBy.includes(kind),
  );
  return JSON.stringify([key, effects]);
}

/** `versions` are those that have come into force, the oldest first. One that the node lacks may have emitted anything. */
export function historyOf(
  name: string,
  layout: Layout,
  versions: readonly DeclaredVersion[],
): NonNullable<Table['declared']> {
  const kinds = [...layout.events, ...layout.deletedBy];
  const first = versions.find(
    ({ declarations }) => declarations === null || kinds.some(kind => Object.hasOwn(declarations.events, kind)),
  )!;
  const sameUntil = new Map<number, number>();
  for (const { declarations } of versions) {
    const earlier = declarations && layoutIn(declarations, name);
    if (earlier === null || sameUntil.has(versionOf(earlier))) continue;
    const differing = versions.find(
      ({ declarations: emitting }) => emitting === null || effectOf(earlier, emitting) !== effectOf(layout, emitting),
    );
    sameUntil.set(versionOf(earlier), (differing?.from ?? Number.POSITIVE_INFINITY) - 1);
  }
  return { firstHeight: first.from, sameUntil };
}
