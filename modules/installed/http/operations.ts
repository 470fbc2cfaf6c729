/** Operations of installed modules. Their types can change between the retries of a request. */
import type { ModuleDeclarations } from '../../../client/api.ts';
import { findModule, runningDeclarations } from '../../../client/reading/declarations.ts';
import type { Ledger } from '../../../gateways/http/ledger.ts';
import { invalidAt, type Problem, refusal } from '../../../gateways/http/server/problem.ts';
import { encodeDeclared } from '../../../gateways/http/transactions/payload.ts';
import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { type Bytes, compareText, utf8 } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { isJsonRecord } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { fault } from '../../../server/errors.ts';

/** Tells a payload from others without its type. Neither the order of fields counts, nor one that is null. */
export function fingerprintOf(payload: unknown): Bytes {
  const text = JSON.stringify(payload ?? null, (_name, value) => {
    if (!isJsonRecord(value)) return value;
    const fields = Object.entries(value).filter(([, field]) => field !== null);
    return Object.fromEntries(fields.sort(([a], [b]) => compareText(a, b)));
  });
  return utf8(text);
}

export const unknownKind = (kind: string, pointer: string, kinds: readonly string[]): Problem =>
  invalidAt(`${pointer}/kind`, 'is no kind of operation', didYouMean(kind.slice(0, 64), kinds, 'GET / lists them'));

type Encode = (kind: string, payload: unknown, pointer: string) => Promise<Operation>;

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

/** For one request: it asks once for each module what runs now. `builtIn` are the kinds that a typing error may mean. */
export function installedEncoder(ledger: Ledger, builtIn: readonly string[]): Encode {
  const modules = new Map<string, ReturnType<typeof runningDeclarations>>();
  return async (kind, payload, pointer) => {
    const running = modules.getOrInsertComputed(moduleNameOf(kind), name => runningDeclarations(ledger.ask, name));
    const declarations = unwrap(await running) ?? (await explainAbsence(ledger, kind, pointer, builtIn));
    const declared = declarations.operations.find(each => each.kind === kind);
    const kinds = declarations.operations.map(each => each.kind);
    if (declared === undefined) throw unknownKind(kind, pointer, kinds);
    return { kind, payload: encodeDeclared(declared.payload as Shape, payload, `${pointer}/payload`) };
  };
}
