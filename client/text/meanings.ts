/**
 * Tells which fields are times or amounts, from what the modules declare. It goes by the name of a field within its
 * module, because what a node returns need not have the shape of any codec.
 */
import { concernsValidity } from '../../ledger/admission.ts';
import { moduleNameOf } from '../../ledger/module/installed.ts';
import type { Meaning } from '../../ledger/types/shape.ts';
import { FIELD_MEANINGS, REFUSAL_MEANINGS } from '../declared.ts';

/** `owner` is the kind of the operation or event, or the state key, that has the field. */
export const meaningOf = (field: string, owner: string): Meaning | undefined =>
  FIELD_MEANINGS.get(`${moduleNameOf(owner)}.${field}`);

/** What the text stands for that the ledger gives with the code of a refusal. */
export function concernsMeaning(code: string, concerns: string): Meaning | undefined {
  const meaning = concernsValidity(code) ? 'time' : REFUSAL_MEANINGS.get(code);
  return meaning === 'time' && !/^\d{1,16}$/.test(concerns) ? undefined : meaning;
}
