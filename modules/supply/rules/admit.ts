import { entry } from '../../../ledger/module/entry.ts';
import {
  type Context,
  done,
  type Outcome,
  operation,
  type Refusal,
  refuse,
  weigh,
} from '../../../ledger/module/operation.ts';
import { LOTS_ADMITTED_ONCE } from '../../../ledger/rules-version.ts';
import { list, option, struct, text } from '../../../ledger/types/codec.ts';
import type { Result } from '../../../ledger/types/errors.ts';
import { hash, type MemberId, type Millis, type TransactionId, timestamp } from '../../../ledger/types/ids.ts';
import { FUTURE_MS_MAX } from './capture.ts';
import { createSupplyContext, type SupplyContext } from './context.ts';
import { admitters } from './custody/claims.ts';
import { parseDecimal } from './epcis/decimal.ts';
import { ID_BYTES_MAX, type Id, readId } from './epcis/epc-id.ts';
import type { Quantity } from './epcis/event.ts';
import { fail, type ParseError, tryParse } from './epcis/parse-error.ts';
import { weightOfId } from './epcis/weight.ts';
import { voidRecord } from './error-declarations.ts';
import { createItem, isLotCommissioned, items } from './items/item.ts';
import { heldBy } from './items/place.ts';
import { isJournalTooLarge, journalEntries } from './journal.ts';
import { commissionQuantity } from './lots/balances.ts';
import { eventRecords, histories, isVoid, recordMetadata } from './record.ts';
import { firstRefusal, refusal } from './refusals.ts';
import { segment } from './state-keys.ts';

const IDS_MAX = 1_000;

/** An amount of a lot. `quantity` is a plain decimal; `unit` is a UN/ECE Recommendation 20 code, or null for pieces. */
export interface Amount {
  readonly lot: string;
  readonly quantity: string;
  readonly unit: string | null;
}

/** Stock that a member held before it joined the network. Ids may be in any spelling that events may use. */
export interface OpeningStock {
  readonly heldSince: Millis;
  readonly ids: readonly string[];
  readonly amounts: readonly Amount[];
}

const openingStock = struct<OpeningStock>({
  heldSince: timestamp,
  ids: list(text(ID_BYTES_MAX), IDS_MAX),
  amounts: list(
    struct<Amount>({
      lot: text(ID_BYTES_MAX),
      quantity: text(64),
      unit: option(text(3, unit => /^[A-Z0-9]{2,3}$/.test(unit))),
    }),
    IDS_MAX,
  ),
});

export const admissions = entry(hash, (lot: string, member: MemberId) => `supply/admission/${segment(lot)}/${member}`);

const ADMISSION_REFUSALS: readonly string[] = [
  'NOT_AUTHORISED',
  'ALREADY_ADMITTED',
  'EVENT_IN_FUTURE',
  'BAD_ID',
  'BAD_CHECK_DIGIT',
  'BAD_QUANTITY',
  'ALREADY_COMMISSIONED',
  'EVENT_TOO_LARGE',
];

/**
 * Admits stock that existed before the ledger. The sender gets custody, and the stock keeps the origin `admitted`.
 * Requires the role `commission` but not the prefix, because stock is often held by members other than its maker.
 */
export const admit = operation({
  kind: 'supply.admit',
  schema: openingStock,
  refusals: [...ADMISSION_REFUSALS, 'LOT_ADMITTED'],
  apply: (context, stock) => admitStock(context, stock, { addsToEarlier: false }),
});

/** Like {@link admit}, but adds to lots that the member has admitted before. */
export const admitMore = operation({
  kind: 'supply.admitMore',
  since: LOTS_ADMITTED_ONCE,
  schema: openingStock,
  refusals: ADMISSION_REFUSALS,
  apply: (context, stock) => admitStock(context, stock, { addsToEarlier: true }),
});

/** Whether an operation has the payload of {@link admit}. */
export const isAdmission = ({ kind }: { readonly kind: string }): boolean =>
  kind === admit.kind || kind === admitMore.kind;

function admitStock(context: Context, stock: OpeningStock, { addsToEarlier }: { addsToEarlier: boolean }): Outcome {
  if (!context.sender.roles.includes('commission')) return refuse('NOT_AUTHORISED', context.sender.address);
  // A second admission would be stored, and retracted, under the same transaction id.
  if (eventRecords.get(context.state, context.transaction) !== null)
    return refuse('ALREADY_ADMITTED', context.transaction);
  if (stock.heldSince > context.time + FUTURE_MS_MAX) return refuse('EVENT_IN_FUTURE', context.transaction);
  for (const id of [...stock.ids, ...stock.amounts.map(({ lot }) => lot)]) weigh(context, weightOfId(id));
  const read = readStock(stock);
  if (!read.ok) return refuse(read.error.code, read.error.concerns);
  const { ids, quantities } = read.value;
  const lots = quantities.map(quantity => quantity.class.uri);
  const [repeated] = context.rulesVersion < LOTS_ADMITTED_ONCE ? [] : noteAdmission(context, new Set(lots));
  if (repeated !== undefined && !addsToEarlier) return refusal('LOT_ADMITTED', repeated);
  const supply = createSupplyContext(context, context.transaction, stock.heldSince);
  const refused =
    firstRefusal(ids, id => admitItem(supply, id)) ??
    firstRefusal(quantities, quantity => admitQuantity(supply, quantity));
  if (refused !== null) return refused;
  const effects = supply.journal.entries();
  if (isJournalTooLarge(effects)) return refusal('EVENT_TOO_LARGE', `${effects.length} changes`);
  journalEntries.set(context.state, effects, context.transaction);
  storeAdmission(context, stock.heldSince, [...ids.map(id => id.uri), ...lots]);
  return done;
}

/** Stores that the sender's member admits these lots. Returns those of which an earlier admission stands. */
function noteAdmission({ state, sender, transaction }: Context, lots: ReadonlySet<string>): readonly string[] {
  const repeated: string[] = [];
  for (const lot of lots) {
    const earlier = admissions.get(state, lot, sender.member);
    if (earlier === null || isVoid(state, earlier)) admissions.set(state, transaction, lot, sender.member);
    else repeated.push(lot);
  }
  return repeated;
}

function readStock(stock: OpeningStock): Result<{ ids: readonly Id[]; quantities: readonly Quantity[] }, ParseError> {
  return tryParse(() => ({
    ids: stock.ids.map(text => {
      const id = readId(text, 'ids');
      return id.level === 'instance' ? id : fail('BAD_ID', id.uri);
    }),
    quantities: stock.amounts.map(({ lot, quantity, unit }) => {
      const id = readId(lot, 'amounts');
      if (id.level !== 'lot') fail('BAD_ID', id.uri);
      return { class: id, amount: parseDecimal(quantity) ?? fail('BAD_QUANTITY', quantity), unit: unit ?? '' };
    }),
  }));
}

function admitItem(supply: SupplyContext, id: Id): Refusal | null {
  if (items.get(supply.state, id.uri) !== null) return refusal('ALREADY_COMMISSIONED', id.uri);
  if (id.lot !== null && isLotCommissioned(supply.state, id.lot)) return refusal('ALREADY_COMMISSIONED', id.lot);
  admitters.set(supply.state, supply.member, id.uri);
  createItem(supply, id.uri, 'admitted', heldBy(supply.member), id.lot);
  return null;
}

function admitQuantity(supply: SupplyContext, quantity: Quantity): Refusal | null {
  const { uri } = quantity.class;
  if (isLotCommissioned(supply.state, uri)) return refusal('ALREADY_COMMISSIONED', uri);
  return commissionQuantity(supply, quantity, 'admitted');
}

function storeAdmission(context: Context, heldSince: Millis, uris: readonly string[]): void {
  const { state, transaction, emit } = context;
  eventRecords.set(
    state,
    {
      ...recordMetadata(context),
      type: 'OpeningStock',
      action: null,
      bizStep: null,
      disposition: null,
      eventTime: heldSince,
      alias: null,
      void: null,
    },
    transaction,
  );
  for (const uri of new Set(uris)) histories.set(state, true, uri, heldSince, transaction);
  emit('supply.admitted', { transaction, count: String(uris.length) });
}

/**
 * Retracts opening stock that was admitted by mistake, so that its maker can commission the ids. Only the admitting
 * member or an administrator may retract it, and only while no later event depends on it.
 */
export const retract = operation({
  kind: 'supply.retract',
  schema: struct<{ readonly admission: TransactionId }>({ admission: hash }),
  refusals: ['NOT_ADMITTED', 'NOT_RECORDER', 'EVENT_HAS_DEPENDANTS'],
  apply(context, { admission }): Outcome {
    const original = eventRecords.get(context.state, admission);
    if (original?.type !== 'OpeningStock') return refuse('NOT_ADMITTED', admission);
    return voidRecord(context, original, admission, context.transaction) ?? done;
  },
});
