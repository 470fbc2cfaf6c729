/**
 * Converts schemas for an OpenAPI document from which generators make good code: each object has a name, a choice
 * between objects has a discriminator, and null is written as generators expect it.
 */

import type * as v from 'valibot';
import { isOfInstalledModule } from '../../../ledger/module/installed.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { createSchemaConverter } from '../../../node/rpc/openrpc/json-schema.ts';

/** The part of JSON Schema that the API uses. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly allOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly discriminator?: { readonly propertyName: string; readonly mapping: Readonly<Record<string, string>> };
  readonly examples?: readonly unknown[];
  readonly title?: string;
  readonly format?: string;
  readonly maximum?: number;
  readonly default?: unknown;
  readonly propertyNames?: Schema;
}

export interface Components {
  readonly schemas: Readonly<Record<string, Schema>>;
  /** `name` is for an object that has none. */
  convert(schema: v.GenericSchema, name: string): Schema;
}

const PLACE = '#/components/schemas/';

/** Keeps the types of installed modules apart from those of the release. */
export const INSTALLED_PREFIX = 'Installed';

const ownerPrefix = (kind: string): string => (kind.includes('.') && isOfInstalledModule(kind) ? INSTALLED_PREFIX : '');

export const nameIn = (reference: string): string => reference.slice(PLACE.length);

/** `tokens.setAdmins` and `tokens_setAdmins` become `TokensSetAdmins`. */
export const typeName = (text: string): string =>
  text.replace(/(?:^|[^a-zA-Z0-9]+)(\w)/g, (_, letter: string) => letter.toUpperCase());

export function createComponents(): Components {
  const converter = createSchemaConverter({ withExamples: true });
  const schemas: Record<string, Schema> = {};
  const seen = new Set<string>();

  /** Returns the original of a named type, and adds its refined form to the components. */
  function include(reference: string): Schema {
    const name = nameIn(reference);
    const { title: _, ...original } = converter.schemas[name] as Schema;
    if (seen.has(name)) return original;
    seen.add(name);
    define(name, refineParts(original, name));
    return original;
  }

  function define(name: string, schema: Schema): Schema {
    assert(
      !(name in schemas) || JSON.stringify(schemas[name]) === JSON.stringify(schema),
      `two types are named ${name}`,
    );
    schemas[name] = schema;
    return { $ref: PLACE + name };
  }

  /** The property in which each of the objects has a constant of its own. */
  function discriminatorOf(
    options: readonly Schema[],
  ): { readonly propertyName: string; readonly tags: string[] } | null {
    const objects = options.map(option => (option.$ref ? include(option.$ref) : option));
    for (const propertyName of Object.keys(objects[0]!.properties ?? {})) {
      const tags = objects.map(({ properties }) => properties?.[propertyName]?.const);
      if (tags.every(tag => typeof tag === 'string') && new Set(tags).size === tags.length)
        return { propertyName, tags };
    }
    return null;
  }

  function refineChoice({ anyOf, ...rest }: Schema, name: string): Schema {
    const options = anyOf!.filter(({ type }) => type !== 'null');
    if (options.length < anyOf!.length) {
      const present = refine(options.length === 1 ? options[0]! : { anyOf: options }, name);
      const isPlain = typeof present.type === 'string' && present.enum === undefined;
      return isPlain
        ? { ...present, ...rest, type: [present.type, 'null'] }
        : { ...rest, anyOf: [present, { type: 'null' }] };
    }
    const found = discriminatorOf(options);
    if (found === null) return { ...rest, anyOf: options.map((option, i) => refine(option, `${name}${i + 1}`)) };
    const { propertyName, tags } = found;
    // An operation is named by its kind alone.
    const oneOf = options.map((option, i) =>
      refine(option, (propertyName === 'kind' ? ownerPrefix(tags[i]!) : name) + typeName(tags[i]!)),
    );
    const mapping = Object.fromEntries(tags.map((tag, i) => [tag, oneOf[i]!.$ref!]));
    return { ...rest, oneOf, discriminator: { propertyName, mapping } };
  }

  function refineParts(schema: Schema, name: string): Schema {
    const { const: constant, propertyNames: _, default: __, allOf, ...rest } = schema;
    if (schema.$ref) include(schema.$ref);
    // OpenAPI 3.1 allows a description beside a reference.
    if (allOf) return { ...refine(allOf[0]!, name), ...rest };
    if (schema.anyOf) return refineChoice(rest, name);
    if (constant !== undefined) return { ...rest, type: typeof constant, enum: [constant] };
    const { type, maximum, items, properties, additionalProperties } = rest;
    if (type === 'integer') return { ...rest, format: Number(maximum) < 2 ** 31 ? 'int32' : 'int64' };
    if (type === 'number') return { ...rest, format: 'double' };
    if (items) return { ...rest, items: refine(items, `${name}Item`) };
    if (typeof additionalProperties === 'object')
      return { ...rest, additionalProperties: refine(additionalProperties, `${name}Value`) };
    if (!properties) return rest;
    const fields = Object.entries(properties).map(([field, inner]) => [field, refine(inner, name + typeName(field))]);
    return { ...rest, properties: Object.fromEntries(fields) };
  }

  /** The names in a module can be any, and can add up to the same one. */
  function freeName(wanted: string): string {
    const plain = wanted.replace(/\W/g, '');
    let name = plain;
    for (let count = 2; name in schemas; count++) name = `${plain}${count}`;
    return name;
  }

  function refine(schema: Schema, name: string): Schema {
    const refined = refineParts(schema, name);
    if (!refined.properties && !refined.discriminator) return refined;
    const unique = name.startsWith(INSTALLED_PREFIX) ? freeName(name) : name;
    return { ...define(unique, refined), ...(refined.description && { description: refined.description }) };
  }

  return { schemas, convert: (schema, name) => refine(converter.convert(schema) as Schema, name) };
}
