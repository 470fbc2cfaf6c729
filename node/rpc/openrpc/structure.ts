/** Looks into the schemas of the API, to describe them. */
import type * as v from 'valibot';
import { annotationsOf } from '../../../server/schemas.ts';
import { isRequired, type Method, unwrapOptional } from '../method.ts';

/** The kinds of schemas that the API uses, with their parts. */
export type Structure =
  | { readonly type: 'string' | 'number' | 'boolean' | 'null' | 'unknown' }
  | { readonly type: 'literal'; readonly literal: string }
  | { readonly type: 'picklist'; readonly options: readonly string[] }
  | { readonly type: 'union'; readonly options: readonly v.GenericSchema[] }
  | { readonly type: 'array'; readonly item: v.GenericSchema }
  | { readonly type: 'record'; readonly value: v.GenericSchema }
  | { readonly type: 'object' | 'strict_object'; readonly entries: v.ObjectEntries };

export const structureOf = (schema: v.GenericSchema): Structure => schema as unknown as Structure;

/** A value of a schema, made of the examples of its parts. Optional fields are left out. */
export function exampleOf(schema: v.GenericSchema): unknown {
  const { example } = annotationsOf(schema);
  if (example !== undefined) return example;
  const structure = structureOf(schema);
  switch (structure.type) {
    case 'number':
      return 1;
    case 'boolean':
      return false;
    case 'literal':
      return structure.literal;
    case 'picklist':
      return structure.options[0];
    case 'union':
      return exampleOf(structure.options[0]!);
    case 'array':
      return [exampleOf(structure.item)];
    case 'record':
      return {};
    case 'object':
    case 'strict_object': {
      const required = Object.entries(structure.entries).filter(([, field]) => field.type !== 'optional');
      return Object.fromEntries(required.map(([name, field]) => [name, exampleOf(field)]));
    }
    default:
      return null;
  }
}

/** The parameters of a method's example, in their order. */
export function exampleParams({ params, example = {} }: Method): Record<string, unknown> {
  const shown = Object.entries(params.entries).filter(([name]) => name in example || isRequired(params, name));
  return Object.fromEntries(shown.map(([name, schema]) => [name, example[name] ?? exampleOf(unwrapOptional(schema))]));
}
