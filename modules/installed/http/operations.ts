/** Operations of installed modules. Their types can change between the retries of a request. */

import type { ModuleDeclarations } from '../../../client/api.ts';
import { findModule, runningDeclarations } from '../../../client/reading/declarations.ts';
import {
  type Gateway,
  invalidAt,
  type Ledger,
  refusal,
  schemaOf,
  type Translate,
  type Translator,
  unknownKind,
} from '../../../gateways/http/module.ts';
import { isOfInstalledModule, moduleNameOf } from '../../../ledger/module/installed.ts';
import { type Bytes, compareText, utf8 } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { isJsonRecord } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { fault } from '../../../server/errors.ts';
import { note } from '../../../server/schemas.ts';

/** Tells a payload from others without its type. Neither the order of fields counts, nor one that is null. */
function fingerprint(payload: unknown): Bytes {
  const text = JSON.stringify(payload ?? null, (_name, value) => {
    if (!isJsonRecord(value)) return value;
    const fields = Object.entries(value).filter(([, field]) => field !== null);
    return Object.fromEntries(fields.sort(([a], [b]) => compareText(a, b)));
  });
  return utf8(text);
}

/** Throws why the gateway cannot encode operations of a module, unless the module runs by now. */
async function explainAbsence(
  { ask }: Ledger,
  kind: string,
  pointer: string,
  builtIn: readonly string[],
): Promise<ModuleDeclarations> {
  const module = unwrap(await findModule(ask, moduleNameOf(kind)));
  if (module === null) throw unknownKind(kind, pointer, builtIn);
  const { name, active, scheduled, declarations } = module;
  if (active === null)
    throw invalidAt(
      `${pointer}/kind`,
      `is of a module that runs only from height ${scheduled!.from} on`,
      'send it then',
    );
  if (declarations === null)
    throw refusal(fault('BUSY', `the node lacks the module ${name}`, { hint: 'send the same again later' }));
  return declarations;
}

/** Asks once for each module what runs now. */
function begin({ ledger, payloads }: Gateway, builtIn: readonly string[]): Translate {
  const modules = new Map<string, ReturnType<typeof runningDeclarations>>();
  return async (kind, payload, pointer) => {
    const running = modules.getOrInsertComputed(moduleNameOf(kind), name => runningDeclarations(ledger.ask, name));
    const declarations = unwrap(await running) ?? (await explainAbsence(ledger, kind, pointer, builtIn));
    const declared = declarations.operations.find(each => each.kind === kind);
    const kinds = declarations.operations.map(each => each.kind);
    if (declared === undefined) throw unknownKind(kind, pointer, kinds);
    const encoded = payloads.encodeDeclared(declared.payload as Shape, payload, `${pointer}/payload`);
    return { operation: { kind, payload: encoded } };
  };
}

/** Any other text cannot be hashed as a kind. */
const KIND_FORM = /^(?=.{1,48}$)[a-z]+\.[a-z][a-zA-Z]*$/;

export const translator: Translator = {
  kinds: [],
  takes: kind => KIND_FORM.test(kind) && isOfInstalledModule(kind),
  fingerprint,
  begin,
  describe: ({ payloads }, declared) =>
    declared
      .flatMap(({ operations }) => operations)
      .map(({ kind, text, payload, hasSigners }) => {
        const signers = hasSigners ? ' It takes effect once enough members have sent the same.' : '';
        return {
          kind,
          payload: note(`${text || `The payload of ${kind}.`}${signers}`, schemaOf(payload as Shape, true)),
          check: example => payloads.encodeDeclared(payload as Shape, example, ''),
        };
      }),
};
