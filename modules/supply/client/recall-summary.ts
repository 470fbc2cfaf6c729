/** Summarizes a recall: which lots a recall notice has to name, and who has how much of them. */

import type { RecallStep, Whereabouts } from '../../../client/api.ts';
import { addDecimals, type Decimal, formatDecimal } from '../rules/epcis/decimal.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';

/** An amount of one unit. */
export interface Total {
  /** Decimal number; null for what nobody has counted. */
  readonly quantity: string | null;
  /** `item` or `items`, or the unit of measure of the amount, such as `KGM`; null for pieces. */
  readonly unit: string | null;
}

/** A lot as it is printed on labels, or the class of items whose lot is not known. */
export interface RecalledLot {
  readonly id: string;
  /** Still held by a member, in a container, or in transit. */
  readonly unsold: readonly Total[];
  /** Left the supply chain, such as by a sale. */
  readonly sold: readonly Total[];
  /** Used to make something else, or decommissioned. */
  readonly used: readonly Total[];
  /** Only flagged events lead to these amounts. A lot is listed twice if confirmed ones lead to others of it. */
  readonly unconfirmed?: true;
}

/** Where recalled things are, how much is there, and of which lots. */
export interface RecallHolder {
  readonly where: Whereabouts;
  readonly totals: readonly Total[];
  readonly lots: readonly string[];
  /** Only flagged events lead to these things. */
  readonly unconfirmed?: true;
}

export interface RecallSummary {
  /** Lots of which some was sold come first, then those that somebody still has. Unconfirmed ones come last. */
  readonly lots: readonly RecalledLot[];
  /** Those who still have something come first. Unconfirmed ones come last. */
  readonly holders: readonly RecallHolder[];
  /**
   * Number of things that are not affected for certain but should be checked: what affected things were packed in or
   * with, and what may have been made from them, also according to an event that was declared an error.
   */
  readonly toInspect: number;
  /** Ids of lots and classes. There may be more of them, or more made from them, than was counted. */
  readonly incompleteLots: readonly string[];
}

/** The order in which places are listed: things that can still be fetched back come first. */
const STATUS_ORDER: readonly Whereabouts['status'][] = [
  'held',
  'inside',
  'transit',
  'leftNetwork',
  'consumed',
  'decommissioned',
];

/**
 * Groups things by who has them, whatever container they are in. Places where things can still be fetched back come
 * first.
 */
export const groupByHolder = <T extends { readonly where: Whereabouts }>(
  things: readonly T[],
): readonly (readonly T[])[] =>
  [...Map.groupBy(things, ({ where: { status, member, to } }) => [status, member, to].join(' ')).values()].sort(
    (a, b) => STATUS_ORDER.indexOf(a[0]!.where.status) - STATUS_ORDER.indexOf(b[0]!.where.status),
  );

const AFFECTED_REASONS: readonly RecallStep['reason'][] = ['bad', 'madeFrom', 'belongsTo', 'wasIn'];

/** Whether a thing is affected by the recall, rather than only to be checked. */
export const isAffected = ({ reason, void: isVoid }: RecallStep): boolean =>
  !isVoid && AFFECTED_REASONS.includes(reason);

/**
 * Whether a thing should be checked. What only a void event has made does not exist, and a class only shows why things
 * that were perhaps made from it are listed.
 */
export const isToInspect = (step: RecallStep): boolean =>
  !isAffected(step) &&
  step.reason !== 'perhapsStandsFor' &&
  (!step.void || step.where !== null || step.stock.length > 0);

/** An item, or an amount of a lot, in one place. */
interface Share {
  readonly lot: string;
  readonly where: Whereabouts;
  /** Null: not known. */
  readonly amount: Decimal | null;
  readonly unit: string | null;
}

const ONE: Decimal = { units: 1n, scale: 0 };

function parseDecimal(text: string): Decimal {
  const [whole = '', fraction = ''] = text.split('.');
  return { units: BigInt(whole + fraction), scale: fraction.length };
}

/** What a recall notice calls a thing: its lot if that is known, otherwise its class. */
const labelOf = ({ id, lot, where }: RecallStep): string => lot ?? (where === null ? id : classUriOf(id));

function sharesIn(step: RecallStep): readonly Share[] {
  const lot = labelOf(step);
  return [
    ...(step.where === null ? [] : [{ lot, where: step.where, amount: ONE, unit: 'items' }]),
    ...step.stock.map(stock => ({
      lot,
      where: stock,
      amount: stock.quantity === null ? null : parseDecimal(stock.quantity),
      unit: stock.unit,
    })),
  ];
}

/** Returns the sum for each unit, and `quantity: null` at the end if some amounts are not known. */
function totalsOf(shares: readonly Share[]): readonly Total[] {
  const known = shares.flatMap(({ amount, unit }) => (amount === null ? [] : [{ amount, unit }]));
  const totals = [...Map.groupBy(known, share => share.unit)].map(([unit, group]) => {
    const quantity = formatDecimal(group.map(share => share.amount).reduce(addDecimals));
    return { quantity, unit: unit === 'items' && quantity === '1' ? 'item' : unit };
  });
  return known.length < shares.length ? [...totals, { quantity: null, unit: null }] : totals;
}

/** Adds up the steps of `supply_recall` page by page, without keeping them: a recall can concern a million things. */
export interface RecallSum {
  add(steps: readonly RecallStep[]): void;
  /** The summary is only complete once all pages were added. */
  summary(): RecallSummary;
}

/** Adds up affected things by lot and by holder. */
function createAffectedSum(mark: Pick<RecalledLot, 'unconfirmed'>) {
  /**
   * One for each lot, holder and unit. Lots without a recorded amount have none, but the notice has to name them too.
   */
  const shares = new Map<string, Share>();
  const lots = new Set<string>();
  return {
    add(step: RecallStep): void {
      lots.add(labelOf(step));
      for (const share of sharesIn(step)) {
        const { lot, where, amount, unit } = share;
        const name = JSON.stringify([lot, where.status, where.member, where.to, unit, amount === null]);
        const before = shares.get(name)?.amount ?? null;
        shares.set(name, { ...share, amount: amount && before ? addDecimals(before, amount) : amount });
      }
    },
    lots(): readonly RecalledLot[] {
      const sharesByLot = Map.groupBy(shares.values(), share => share.lot);
      const totalsAt = (lot: string, ...places: readonly Whereabouts['status'][]) =>
        totalsOf((sharesByLot.get(lot) ?? []).filter(share => places.includes(share.where.status)));
      const rank = ({ sold, unsold }: RecalledLot): number => (sold.length > 0 ? 0 : unsold.length > 0 ? 1 : 2);
      return [...lots]
        .map(id => ({
          id,
          unsold: totalsAt(id, 'held', 'inside', 'transit'),
          sold: totalsAt(id, 'leftNetwork'),
          used: totalsAt(id, 'consumed', 'decommissioned'),
          ...mark,
        }))
        .sort((a, b) => rank(a) - rank(b));
    },
    holders: (): readonly RecallHolder[] =>
      groupByHolder([...shares.values()]).map(group => ({
        where: { ...group[0]!.where, container: null },
        totals: totalsOf(group),
        lots: [...new Set(group.map(share => share.lot))],
        ...mark,
      })),
  };
}

export function createRecallSum(): RecallSum {
  const confirmed = createAffectedSum({});
  const claimed = createAffectedSum({ unconfirmed: true });
  const incomplete: string[] = [];
  let toInspect = 0;
  return {
    add(steps) {
      for (const step of steps) {
        if (step.stockIncomplete && (isAffected(step) || step.reason === 'perhapsStandsFor')) incomplete.push(step.id);
        if (isAffected(step)) (step.unconfirmed ? claimed : confirmed).add(step);
        if (isToInspect(step)) toInspect += 1;
      }
    },
    summary: () => ({
      lots: [...confirmed.lots(), ...claimed.lots()],
      holders: [...confirmed.holders(), ...claimed.holders()],
      toInspect,
      incompleteLots: incomplete,
    }),
  };
}

/** Summarizes all steps of `supply_recall`. */
export function summarizeRecall(steps: readonly RecallStep[]): RecallSummary {
  const sum = createRecallSum();
  sum.add(steps);
  return sum.summary();
}
