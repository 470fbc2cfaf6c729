/** Converts the schemas of the API to JSON Schema, for OpenRPC and OpenAPI. */
import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import type * as v from 'valibot';
import type { Annotations } from '../../../server/schemas.ts';

export interface SchemaConverter {
  /** The named types of all that was converted, for `components.schemas`. */
  readonly schemas: Record<string, JsonSchema>;
  convert(schema: v.GenericSchema): JsonSchema;
}

export function createSchemaConverter({ withExamples = false } = {}): SchemaConverter {
  const schemas: Record<string, JsonSchema> = {};

  /** The converter copies annotations into its result. A named type moves to `schemas`, and leaves a reference. */
  function applyAnnotations(converted: JsonSchema & Annotations): JsonSchema {
    const { typeName, typeDoc = '', note, base: _b, pageOf: _p, brand: _r, kind: _k, example, ...plain } = converted;
    const isShown = withExamples && example !== undefined && example !== null;
    const schema: JsonSchema = isShown ? { ...plain, examples: [example as string] } : plain;
    if (typeName !== undefined) {
      schemas[typeName] ??= { title: typeName, ...schema, description: typeDoc };
      return { $ref: `#/components/schemas/${typeName}` };
    }
    if (note === undefined) return schema;
    // Draft 7 ignores whatever stands beside a reference.
    if (schema.$ref !== undefined) return { allOf: [schema], description: note };
    return { ...schema, description: schema.description ? `${note} It is ${schema.description}.` : note };
  }

  function convert(schema: v.GenericSchema): JsonSchema {
    const { $schema: _, ...converted } = toJsonSchema(schema, {
      // Patterns in JSON Schema have no flags. With `ignore`, ours are converted without them instead of refused.
      errorMode: 'ignore',
      overrideAction: ({ valibotAction, jsonSchema }) =>
        valibotAction.type === 'metadata' ? applyAnnotations(jsonSchema) : undefined,
    });
    return converted;
  }

  return { schemas, convert };
}
