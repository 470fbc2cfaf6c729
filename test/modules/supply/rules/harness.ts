/** A minimal ledger in memory for recording supply events, with the members and prefixes that a test defines. */

import { sha256Hex } from '#crypto';
import {
  type Context,
  done,
  type ModuleState,
  type OperationDefinition,
  type Outcome,
  type Role,
} from '../../../../ledger/module/operation.ts';
import { registerPrefix } from '../../../../ledger/system/members/prefixes.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId, MemberId, TransactionId } from '../../../../ledger/types/ids.ts';
import { splitDocument } from '../../../../modules/supply/client/epcis-document.ts';
import { listedKeys } from '../../../../modules/supply/indexes/supply-index.ts';
import { stockOf } from '../../../../modules/supply/queries/whereabouts.ts';
import { admit, retract } from '../../../../modules/supply/rules/admit.ts';
import { capture, captureOrFlag } from '../../../../modules/supply/rules/capture.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { type EpcisEvent, readEvent } from '../../../../modules/supply/rules/epcis/event.ts';
import { describe, type VocabularyElement } from '../../../../modules/supply/rules/master-data/describe.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { recordSupply } from '../../../rules/supply-recorder.ts';

export const GS1_CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld';
export const EXAMPLE_CONTEXT = [GS1_CONTEXT, { example: 'https://ns.example.com/epcis/' }];
export const BLOCK_TIME = 1_800_000_000_000;

export interface Emitted {
  readonly kind: string;
  readonly attributes: Readonly<Record<string, string>>;
}

export type Result = Outcome & { readonly emitted: readonly Emitted[] };

/** Additional fields of an event. */
export type Fields = Readonly<Record<string, unknown>>;

/** The time `hour` hours after the beginning of 2026. */
export const at = (hour: number): string => new Date(Date.UTC(2026, 0, 1) + hour * 3_600_000).toISOString();

export const event = (hour: number, fields: Fields): Bytes =>
  utf8(
    JSON.stringify({
      '@context': EXAMPLE_CONTEXT,
      type: 'ObjectEvent',
      action: 'OBSERVE',
      eventTime: at(hour),
      eventTimeZoneOffset: '+00:00',
      ...fields,
    }),
  );

/** A transformation has no action. */
export const transformation = (hour: number, fields: Fields): Bytes =>
  event(hour, { type: 'TransformationEvent', action: undefined, ...fields });

export const read = (bytes: Bytes, ignoreFields: readonly string[] = []): EpcisEvent => {
  const result = readEvent(bytes, ignoreFields, 256 * 1024);
  if (!result.ok) throw new Error(`${result.error.code}: ${result.error.concerns}`);
  return result.value;
};

export const hashOf = (bytes: Bytes): string => read(bytes).hash;

const ROLES: readonly Role[] = ['submit', 'commission'];

/** An operation with its payload. */
export interface Call {
  readonly operation: OperationDefinition;
  readonly payload: unknown;
}

const call = <P>(operation: OperationDefinition<P>, payload: NoInfer<P>): Call => ({ operation, payload });

export function createSupplyLedger(
  prefixes: Readonly<Record<string, readonly string[]>>,
  eventBytesMax = 16_384,
  rulesVersion = 1,
) {
  const entries = new Map<string, Bytes>();
  const state: ModuleState = {
    get: key => entries.get(key) ?? null,
    set(key, value) {
      if (value === null) entries.delete(key);
      else entries.set(key, value);
    },
  };
  for (const [member, digits] of Object.entries(prefixes)) {
    for (const each of digits) registerPrefix(state, member as MemberId, each);
  }
  let count = 0;
  let version = rulesVersion;

  const record = recordSupply(prefixes, eventBytesMax);

  function run(member: string, roles: readonly Role[], time: number, ...calls: readonly Call[]): Result {
    const before = new Map(entries);
    const emitted: Emitted[] = [];
    count += 1;
    const transaction = sha256Hex(utf8(`transaction ${count}`)) as TransactionId;
    record?.(member, roles, time, calls, transaction);
    const context: Context = {
      state,
      sender: { address: `qr1${member}` as Address, member: member as MemberId, roles },
      time,
      height: count,
      transaction,
      limits: { eventBytesMax } as Context['limits'],
      chainId: 'supply' as ChainId,
      config: {} as Context['config'],
      rulesVersion: version,
      successors: [],
      emit: (kind, attributes) => emitted.push({ kind, attributes }),
    };
    let outcome: Outcome = done;
    for (const { operation, payload } of calls) if (outcome.ok) outcome = operation.apply(context, payload);
    if (outcome.ok) return { ...outcome, emitted };
    entries.clear();
    for (const [key, value] of before) entries.set(key, value);
    return { ...outcome, emitted: [] };
  }

  const reader: Reader = {
    get: state.get,
    list(prefix, after, limit) {
      const keys = [...entries.keys()].flatMap(listedKeys);
      return keys
        .filter(key => key.startsWith(prefix) && (after === null || key > after))
        .sort(compareText)
        .slice(0, limit)
        .map(key => ({ key, value: entries.get(key)! }));
    },
    listBack: (prefix, before, limit) =>
      reader
        .list(prefix, null, Number.POSITIVE_INFINITY)
        .filter(({ key }) => before === null || key < before)
        .reverse()
        .slice(0, limit),
  };

  return {
    state,
    reader,
    /** All entries whose keys match, as hexadecimal text, to compare states. */
    dump: (pattern: RegExp): Readonly<Record<string, string>> =>
      Object.fromEntries(
        [...entries]
          .filter(([key]) => pattern.test(key))
          .sort(([a], [b]) => compareText(a, b))
          .map(([key, value]) => [key, Buffer.from(value).toString('hex')]),
      ),
    capture: (
      member: string,
      bytes: Bytes,
      { roles = ROLES, ignoreFields = [] as readonly string[], time = BLOCK_TIME } = {},
    ): Result => run(member, roles, time, call(capture, { type: 'event', event: bytes, ignoreFields })),
    flag: (member: string, bytes: Bytes, roles = ROLES): Result =>
      run(member, roles, BLOCK_TIME, call(captureOrFlag, { type: 'event', event: bytes, ignoreFields: [] })),
    describe: (member: string, elements: readonly VocabularyElement[], replace = false): Result =>
      run(member, ROLES, BLOCK_TIME, call(describe, { elements, replace })),
    /** Runs one operation of any kind. */
    run: <P>(member: string, operation: OperationDefinition<P>, payload: NoInfer<P>, roles = ROLES): Result =>
      run(member, roles, BLOCK_TIME, call(operation, payload)),
    upgrade(to: number): void {
      version = to;
    },
    commit: (member: string): Result =>
      run(member, ROLES, BLOCK_TIME, call(capture, { type: 'commitment', commitment: sha256Hex(utf8('salt')) })),
    admit: (
      member: string,
      hour: number,
      ids: readonly string[],
      amounts: readonly { lot: string; quantity: string; unit: string | null }[] = [],
      roles = ROLES,
    ): Result => run(member, roles, BLOCK_TIME, call(admit, { heldSince: Date.parse(at(hour)), ids, amounts })),
    /** Two admissions in one transaction. */
    admitTwice: (member: string, ...each: readonly [string, string]): Result => {
      const admitting = (id: string) => call(admit, { heldSince: Date.parse(at(1)), ids: [id], amounts: [] });
      return run(member, ROLES, BLOCK_TIME, ...each.map(admitting));
    },
    retract: (member: string, admission: string, roles = ROLES): Result =>
      run(member, roles, BLOCK_TIME, call(retract, { admission: admission as TransactionId })),
  };
}

export type Ledger = ReturnType<typeof createSupplyLedger>;

/** `OK`, or the code of the refusal. */
export const code = (result: Result): string => (result.ok ? 'OK' : result.code);

/** Captures events in order, and throws if one is refused. */
export function captureAll(ledger: Ledger, steps: readonly (readonly [member: string, event: Bytes])[]): void {
  for (const [member, bytes] of steps) {
    const result = ledger.capture(member, bytes);
    if (!result.ok) throw new Error(`${result.code} ${result.concerns}: ${Buffer.from(bytes).toString()}`);
  }
}

export const uriOf = (lot: string): string => {
  const id = parseId(lot);
  if (!id.ok) throw new Error('id');
  return id.value.uri;
};

/** Where a lot is, as far as it is counted. */
export const stock = (ledger: Ledger, lot: string): string[] =>
  stockOf(ledger.reader, uriOf(lot))
    .stock.filter(each => each.quantity !== null)
    .map(({ status, member, to, container, quantity, unit }) =>
      [quantity, unit, status, member, to, container === null ? null : 'inside'].filter(Boolean).join(' '),
    );

export function split(bytes: Bytes) {
  const result = splitDocument(bytes);
  if (!result.ok) throw new Error(`${result.error.code}: ${result.error.concerns}`);
  return result.value;
}
