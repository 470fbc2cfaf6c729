import type { OperationDefinition } from '../../module/operation.ts';
import { decode } from '../../types/codec.ts';
import type { Operation } from '../../types/transaction.ts';
import type { Change } from './change.ts';
import { propose } from './propose.ts';
import { proposeEngine } from './propose-engine.ts';
import { proposeEther } from './propose-ether.ts';
import { proposeModule } from './propose-module.ts';
import { proposeParameters } from './propose-parameters.ts';
import { proposeReplacement } from './propose-replacement.ts';
import { proposeUnchecked } from './propose-unchecked.ts';

/** The operations that propose, each with its type of change; null if the payload has a whole `change`. */
export const PROPOSING: readonly (readonly [OperationDefinition, Change['type'] | null])[] = [
  [propose, null],
  [proposeUnchecked, null],
  [proposeReplacement, 'replace'],
  [proposeEther, 'ether'],
  [proposeParameters, 'parameters'],
  [proposeEngine, 'engine'],
  [proposeModule, 'module'],
];

/** Returns null if the operation proposes nothing. */
export function changeProposedBy({ kind, payload }: Operation): Change | null {
  const [definition, type] = PROPOSING.find(([each]) => each.kind === kind) ?? [];
  const decoded = definition && decode(definition.schema, payload);
  if (!decoded?.ok) return null;
  return type ? ({ type, ...(decoded.value as object) } as Change) : (decoded.value as { change: Change }).change;
}
