/** Describes the API as an OpenRPC 1.3 document (spec.open-rpc.org), from the schemas that validate its calls. */
import { type JsonSchema, toJsonSchema } from '@valibot/to-json-schema';
import type * as v from 'valibot';
import type { LedgerModule } from '../../../ledger/module/module.ts';
import { KNOWN_ERRORS } from '../../errors.ts';
import { VERSION } from '../../version.ts';
import { isRequired, type Method, unwrapOptional } from '../method.ts';
import { type Annotations, annotated, annotationsOf, operationObject } from '../schemas.ts';
import { typedOperation } from './payloads.ts';
import { exampleOf, exampleParams } from './structure.ts';

export function openRpcDocument(
  methods: readonly Method[],
  modules: readonly LedgerModule[],
): Readonly<Record<string, unknown>> {
  const schemas: Record<string, JsonSchema> = {};

  /** The converter copies annotations into its result. A named type moves to `schemas`, and leaves a reference. */
  function applyAnnotations(converted: JsonSchema & Annotations): JsonSchema {
    const {
      typeName,
      typeDoc = '',
      note,
      base: _b,
      pageOf: _p,
      brand: _r,
      kind: _k,
      example: _e,
      ...schema
    } = converted;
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

  function describe(method: Method): object {
    const { name, summary, notes = [], cost, params, positions, result, errors } = method;
    const points = [...notes, ...(cost === undefined ? [] : [`Against the rate limit it counts as ${cost}.`])];
    return {
      name,
      summary,
      'x-scope': method.scope,
      ...(points.length > 0 && { description: points.join('\n\n') }),
      paramStructure: positions.every(choices => choices.length === 1) ? 'either' : 'by-name',
      params: Object.entries(params.entries).map(([param, schema]) => ({
        name: param,
        required: isRequired(params, param),
        schema: convert(unwrapOptional(schema)),
      })),
      result: { name: 'result', schema: convert(result) },
      errors: errors.map(code => ({
        code: KNOWN_ERRORS.get(code)!.number,
        message: code,
        data: { code, hint: KNOWN_ERRORS.get(code)!.hint },
      })),
      examples: [
        {
          name,
          params: Object.entries(exampleParams(method)).map(([param, value]) => ({ name: param, value })),
          result: { name: 'result', value: exampleOf(result) },
        },
      ],
    };
  }

  // First, so that it takes the name. In client/api.ts a payload stays unknown, as that file knows no module's rules.
  convert(annotated(typedOperation(modules), annotationsOf(operationObject)));
  return {
    openrpc: '1.3.2',
    info: { title: 'Quorate', version: VERSION, license: { name: 'Apache-2.0' } },
    methods: methods.map(describe),
    components: { schemas },
  };
}
