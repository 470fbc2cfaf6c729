/** Reads what an installed module has stored, with its types: by a query, or from a proof. */

import { type StateDemand, verifyState } from '../../../client/proofs/state-proof.ts';
import type { CallOptions, Rpc } from '../../../client/rpc/rpc.ts';
import type { StateEntry } from '../../../ledger/module/entry.ts';
import { type StoredValue, storedValue } from '../../../ledger/module/installed.ts';
import { fromJson, Mismatch, toJson } from '../../../ledger/module/json.ts';
import type { VerifiedProof } from '../../../ledger/proof/verdict.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { escapeKey } from '../rules/declarations.ts';
import type { Migration, Module, Query } from './definitions.ts';

export interface EntryDemand<T, K extends readonly unknown[]> extends StateDemand {
  /** Has the migrations of the entry. */
  readonly module: Module;
  readonly entry: StateEntry<T, K>;
  /** What the entry makes its key of: `[]` for a single key. */
  readonly key: NoInfer<K>;
}

/** A value stays as it was written until it is written again, so a proof can have that of an earlier version. */
function migrated(shape: Shape, migrations: readonly Migration[], stored: StoredValue): unknown {
  if (stored.migrations > migrations.length) throw new Mismatch('was written after a later migration');
  const shapes = [...migrations.map(({ from }) => shapeOf(from)), shape];
  let json = stored.value;
  for (let i = stored.migrations; i < migrations.length; i++)
    json = toJson(shapes[i + 1]!, migrations[i]!.convert(fromJson(shapes[i]!, json) as never));
  return fromJson(shape, json);
}

const otherType = (message: string): Fault => ({
  code: 'PROOF_OF_OTHER_TYPE',
  message,
  hint: 'give an entry of the version of the module that the network runs: see quorate module list',
});

/**
 * Verifies a `bundle` of `state_getProof` for one key of an entry. `current` is what the key had at the `time` of the
 * proof, or null. Returns the same faults as `verifyBalance`, and PROOF_OF_OTHER_TYPE if `module` cannot read the value.
 */
export function verifyEntry<T, K extends readonly unknown[]>(
  bundle: string,
  { module, entry, key, ...demand }: EntryDemand<T, K>,
): Result<VerifiedProof & { readonly current: T | null }, Fault> {
  const path = entryKey(entry, ...key);
  const declared = Object.values(module.state ?? {}).find(each => each.entry === entry);
  if (declared === undefined) return err(otherType(`the module ${module.name} does not declare the entry of ${path}`));
  const proved = verifyState(bundle, path, demand);
  if (!proved.ok) return proved;
  const { verified, state } = proved.value;
  const bytes = state.get(path);
  if (bytes === null) return ok({ ...verified, current: null });
  try {
    const current = migrated(shapeOf(entry.codec), declared.migrations ?? [], decodeTrusted(storedValue, bytes));
    return ok({ ...verified, current: current as T });
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return err(otherType(`${path} is not as this program declares it: ${error.message}`));
  }
}

/** The key in the state, which `state_getProof` takes. Unlike `path`, it is escaped. */
export const entryKey = <K extends readonly unknown[]>(entry: { path(...key: K): string }, ...key: K): string =>
  escapeKey(entry.path(...key));

/** Asks a node a query of an installed module, with its types. Returns the faults of `module_query`, and BAD_ANSWER. */
export async function runQuery<P, R>(
  rpc: Rpc,
  { name, params, result }: Query<P, R>,
  given: NoInfer<P>,
  options?: CallOptions,
): Promise<Result<R, Fault>> {
  const answer = await rpc.call('module_query', { query: name, params: toJson(shapeOf(params), given) }, options);
  if (!answer.ok) return answer;
  try {
    return ok(fromJson(shapeOf(result), answer.value.result) as R);
  } catch (error) {
    if (!(error instanceof Mismatch)) throw error;
    return err({
      code: 'BAD_ANSWER',
      message: `the result of ${name} is not as this program declares it: ${error.message}`,
      hint: 'build the program with the version of the module that the network runs: see quorate module list',
    });
  }
}
