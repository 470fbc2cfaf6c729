/** Describes the API as an OpenRPC 1.3 document (spec.open-rpc.org), from the schemas that validate its calls. */
import type { LedgerModule } from '../../../ledger/module/module.ts';
import { KNOWN_ERRORS } from '../../../server/errors.ts';
import { annotated, annotationsOf, operationObject } from '../../../server/schemas.ts';
import { VERSION } from '../../../server/version.ts';
import { isRequired, type Method, unwrapOptional } from '../method.ts';
import { createSchemaConverter } from './json-schema.ts';
import { typedOperation } from './payloads.ts';
import { exampleOf, exampleParams } from './structure.ts';

export function openRpcDocument(
  methods: readonly Method[],
  modules: readonly LedgerModule[],
): Readonly<Record<string, unknown>> {
  const { schemas, convert } = createSchemaConverter();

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
