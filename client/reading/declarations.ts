/** Asks a node what the versions of an installed module declare. Only nodes run bundles. */
import { activeModules } from '../../ledger/system/validators/module-change.ts';
import { type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { BoundedMap } from '../../ledger/types/support/bounded-map.ts';
import type { Methods, ModuleDeclarations, ModuleVersion } from '../api.ts';
import type { AskNode } from '../module-tables.ts';
import { kindsIn } from './event-filter.ts';
import { decodeEntry } from './state-reader.ts';

type KnownModule = Methods['module_get']['result'];

export interface DeclaredVersion extends ModuleVersion {
  /** Null if the node lacks the bundle, as it may if it began from a later snapshot. */
  readonly declarations: ModuleDeclarations | null;
}

/** Returns null if the network has no such module. */
export async function findModule(call: AskNode, name: string): Promise<Result<KnownModule | null, Fault>> {
  const found = await call('module_get', { name });
  return !found.ok && found.error.code === 'NOT_FOUND' ? ok(null) : found;
}

/** As many as a module can have versions. */
const REMEMBERED_MAX = 1_000;
/** By the hash of the bundle. A caller that keeps its function fetches each bundle once. */
const remembered = new WeakMap<AskNode, Map<string, ModuleDeclarations>>();

async function declaredBy(call: AskNode, hash: string): Promise<Result<ModuleDeclarations | null, Fault>> {
  const known = remembered.get(call) ?? new BoundedMap<string, ModuleDeclarations>(REMEMBERED_MAX);
  remembered.set(call, known);
  if (known.has(hash)) return ok(known.get(hash)!);
  const found = await call('module_getBundle', { hash });
  if (!found.ok) return found.error.code === 'MODULE_NOT_INSTALLED' ? ok(null) : found;
  known.set(hash, found.value.declarations);
  return ok(found.value.declarations);
}

const declarationsOf = async (
  call: AskNode,
  { active, declarations }: KnownModule,
  { hash }: ModuleVersion,
): Promise<Result<ModuleDeclarations | null, Fault>> =>
  hash === active?.hash ? ok(declarations) : declaredBy(call, hash);

/**
 * Those of the version that the next block runs, at a cost that does not grow with the earlier ones. Null if there is
 * none, or the node lacks it.
 */
export async function runningDeclarations(
  call: AskNode,
  name: string,
): Promise<Result<ModuleDeclarations | null, Fault>> {
  const stored = await call('state_get', { key: activeModules.path() });
  if (!stored.ok) return stored;
  const running = decodeEntry(activeModules, stored.value.value)?.find(each => each.name === name);
  return running === undefined ? ok(null) : declaredBy(call, running.hash);
}

/** For displays: those of the version that has run a block, or of the newest. Null if the node does not tell. */
export async function declarationsAt(
  call: AskNode,
  name: string,
  height: number | null,
): Promise<ModuleDeclarations | null> {
  const found = await findModule(call, name);
  if (!found.ok || found.value === null) return null;
  const version = found.value.versions.findLast(({ from }) => height === null || from <= height);
  const declared = version && (await declarationsOf(call, found.value, version));
  return declared?.ok ? declared.value : null;
}

/** Adds to each of `versions` what it declares. */
export async function declaredVersions(
  call: AskNode,
  module: KnownModule,
  versions: readonly ModuleVersion[] = [...module.versions, ...(module.scheduled ? [module.scheduled] : [])],
): Promise<Result<readonly DeclaredVersion[], Fault>> {
  const all: DeclaredVersion[] = [];
  // One by one, as each answer has a whole bundle.
  for (const version of versions) {
    const declared = await declarationsOf(call, module, version);
    if (!declared.ok) return declared;
    all.push({ ...version, declarations: declared.value });
  }
  return ok(all);
}

export async function fetchKinds(
  call: AskNode,
  module: KnownModule,
  what: 'event' | 'operation',
): Promise<Result<readonly string[] | null, Fault>> {
  const versions = await declaredVersions(call, module);
  if (!versions.ok) return versions;
  const declared = versions.value.map(({ declarations }) => declarations);
  return ok(kindsIn(declared, what));
}
