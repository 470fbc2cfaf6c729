/** A vote on a module that operators install, and how its bundle comes into force. */

import { entry } from '../../module/entry.ts';
import { type ModuleVersion, moduleVersionFields } from '../../module/installed.ts';
import { type Context, done, type ModuleState, type Outcome, refuse } from '../../module/operation.ts';
import { compareText } from '../../types/bytes.ts';
import { ascending, list, struct } from '../../types/codec.ts';
import type { Height } from '../../types/ids.ts';

export interface ModuleChange extends ModuleVersion {
  readonly type: 'module';
}

/** A node keeps each in memory, and checks before each block that it has them. */
const MODULES_MAX = 64;
const VERSIONS_MAX = 1_000;

const moduleVersion = struct<ModuleVersion>(moduleVersionFields);
const byName = (a: ModuleVersion, b: ModuleVersion): number => compareText(a.name, b.name);
const oneOfEach = ascending(moduleVersion, MODULES_MAX, byName);

/** The versions that the next block runs. */
export const activeModules = entry(oneOfEach, () => 'validators/modules');
export const scheduledModules = entry(oneOfEach, () => 'validators/scheduledModules');
/** Every version that has come into force, the oldest first. */
export const moduleVersions = entry(list(moduleVersion, VERSIONS_MAX), (name: string) => `validators/module/${name}`);

export const MODULE_REFUSALS: readonly string[] = ['TOO_MANY_MODULES'];

/** Returns the schedule with the change in it. It replaces what is scheduled for its module, or calls that off. */
export function moduleScheduleAfter(
  { state, height }: Context,
  { name, hash, from }: ModuleVersion,
): Outcome<{ readonly scheduled: readonly ModuleVersion[]; readonly added: ModuleVersion | null }> {
  const active = activeModules.get(state) ?? [];
  const scheduled = scheduledModules.get(state) ?? [];
  const waiting = scheduled.find(each => each.name === name);
  const others = scheduled.filter(each => each !== waiting);
  if (active.some(each => each.name === name && each.hash === hash))
    return waiting === undefined ? refuse('NOTHING_TO_CHANGE', name) : { ok: true, scheduled: others, added: null };
  const added = { name, hash, from: Math.max(from, height + 1) };
  if (waiting?.hash === hash && waiting.from === added.from) return refuse('NOTHING_TO_CHANGE', name);
  if (new Set([...active, ...others, added].map(each => each.name)).size > MODULES_MAX)
    return refuse('TOO_MANY_MODULES', String(MODULES_MAX));
  if (moduleVersions.get(state, name)?.length === VERSIONS_MAX) return refuse('TOO_MANY_MODULES', String(VERSIONS_MAX));
  return { ok: true, scheduled: [...others, added].sort(byName), added };
}

export function changeModule(context: Context, change: ModuleVersion): Outcome {
  const next = moduleScheduleAfter(context, change);
  if (!next.ok) return next;
  scheduledModules.set(context.state, next.scheduled.length === 0 ? null : next.scheduled);
  if (next.added !== null) context.emit('validators.scheduled', { from: String(next.added.from) });
  return done;
}

/** Takes these versions from the schedule, and lets the block after `height` run them. */
export function activateModules(state: ModuleState, height: Height, isDue: (version: ModuleVersion) => boolean): void {
  const scheduled = scheduledModules.get(state) ?? [];
  const due = scheduled.filter(isDue).map(version => ({ ...version, from: height + 1 }));
  if (due.length === 0) return;
  const later = scheduled.filter(version => !isDue(version));
  scheduledModules.set(state, later.length === 0 ? null : later);
  const kept = (activeModules.get(state) ?? []).filter(({ name }) => !due.some(each => each.name === name));
  activeModules.set(state, [...kept, ...due].sort(byName));
  for (const each of due) moduleVersions.set(state, [...(moduleVersions.get(state, each.name) ?? []), each], each.name);
}
