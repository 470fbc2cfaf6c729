/** Asks a node what the versions of an installed module declare. Only nodes run bundles. */
import { type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Methods, ModuleDeclarations, ModuleVersion } from '../api.ts';
import type { AskNode } from '../module-tables.ts';
import { kindsIn } from './event-filter.ts';

type KnownModule = Methods['module_get']['result'];

export interface DeclaredVersion extends ModuleVersion {
  /** Null if the node lacks the bundle, as it may if it began from a later snapshot. */
  readonly declarations: ModuleDeclarations | null;
}

/** Returns null if the network has no such module. A node of an earlier release knows none. */
export async function findModule(call: AskNode, name: string): Promise<Result<KnownModule | null, Fault>> {
  const found = await call('module_get', { name });
  return !found.ok && ['NOT_FOUND', 'METHOD_NOT_FOUND'].includes(found.error.code) ? ok(null) : found;
}

async function declarationsOf(
  call: AskNode,
  { active, declarations }: KnownModule,
  { hash }: ModuleVersion,
): Promise<Result<ModuleDeclarations | null, Fault>> {
  if (hash === active?.hash) return ok(declarations);
  const found = await call('module_getBundle', { hash });
  if (found.ok) return ok(found.value.declarations);
  return found.error.code === 'MODULE_NOT_INSTALLED' ? ok(null) : found;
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
