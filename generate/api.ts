/** The definitions of the API, for the outputs that describe it. */

import type * as v from 'valibot';
import { MODULE_APIS } from '../app/api.ts';
import { NODE_MODULES } from '../app/node.ts';
import { assert } from '../ledger/types/assert.ts';
import { declarationsOf } from '../node/composition/declarations.ts';
import { type Method, unwrapOptional } from '../node/rpc/method.ts';
import { structureOf } from '../node/rpc/openrpc/structure.ts';
import { topicsOf } from '../node/rpc/subscriptions/subscription.ts';
import { annotationsOf } from '../server/schemas.ts';

export const { methods: METHODS, groups: METHOD_GROUPS } = declarationsOf(NODE_MODULES);
export const TOPICS = topicsOf(MODULE_APIS);

export interface Field {
  readonly name: string;
  readonly schema: v.GenericSchema;
  readonly isOptional: boolean;
}

/** The fields of an object; none of any other schema. */
export function fieldsOf(schema: v.GenericSchema): Field[] {
  const structure = structureOf(schema);
  return Object.entries('entries' in structure ? structure.entries : {}).map(([name, field]) => ({
    name,
    schema: unwrapOptional(field),
    isOptional: field.type === 'optional',
  }));
}

/** The fields that an object does not have from its base, or from being a page. */
export function ownFieldsOf(schema: v.GenericSchema): Field[] {
  const { base, pageOf } = annotationsOf(schema);
  const inherited = base === undefined ? [] : fieldsOf(base).map(({ name }) => name);
  return pageOf === undefined ? fieldsOf(schema).filter(({ name }) => !inherited.includes(name)) : [];
}

export const isPaged = ({ params }: Method): boolean => 'limit' in params.entries && 'cursor' in params.entries;

export const ownParamsOf = (method: Method): Field[] =>
  fieldsOf(method.params).filter(({ name }) => !isPaged(method) || (name !== 'limit' && name !== 'cursor'));

/** The schemas that a schema is made of. */
export function partsOf(schema: v.GenericSchema): readonly v.GenericSchema[] {
  const { base, pageOf } = annotationsOf(schema);
  const structure = structureOf(schema);
  if (structure.type === 'union') return structure.options;
  if (structure.type === 'array') return [structure.item];
  return [base ?? pageOf ?? [], ...ownFieldsOf(schema).map(field => field.schema)].flat();
}

export const schemasOf = ({ params, result, errorData }: Method): v.GenericSchema[] =>
  [params, result, errorData ?? []].flat();

/** The named types in these schemas, each after those that it uses. */
export function namedTypes(schemas: readonly v.GenericSchema[]): ReadonlyMap<string, v.GenericSchema> {
  const found = new Map<string, v.GenericSchema>();
  function visit(schema: v.GenericSchema): void {
    partsOf(schema).forEach(visit);
    const { typeName, typeDoc } = annotationsOf(schema);
    if (typeName === undefined) return;
    const known = found.get(typeName) ?? schema;
    assert(annotationsOf(known).typeDoc === typeDoc, `two types are called ${typeName}`);
    found.set(typeName, known);
  }
  schemas.forEach(visit);
  return found;
}
