/** Queries several ledgers for a deal or for those of an account, and formats their status. */

import { Option } from 'commander';
import {
  accept,
  fieldTable,
  type Nodes,
  nodesAt,
  type Output,
  printable,
  readAccountNames,
  repeatable,
  table,
  type UnitOf,
  unitsOfNode,
} from '../../../cli/module.ts';
import type { DealPayment } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { fetchEntry } from '../../../client/reading/state-reader.ts';
import { isTransient, valueIfAny } from '../../../client/rpc/node-faults.ts';
import type { CallOptions, Rpc } from '../../../client/rpc/rpc.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, ok, unwrap } from '../../../ledger/types/errors.ts';
import { type ChainId, isChainId, type TransactionId } from '../../../ledger/types/ids.ts';
import { dealsClient } from '../client/module.ts';
import {
  type DealStatus,
  type DealView,
  dealIfKnown,
  dealStatus,
  dealStatusText,
  fetchDealView,
} from '../client/status.ts';

export const parseChainId = accept<ChainId>(isChainId, 'chain id', 'see quorate deal ledgers');

export const parseOtherNodes = (urls: string): Nodes => nodesAt({ urls: urls.split(','), clients: [dealsClient] });

export const othersOption = (what = 'a node of another ledger of the deal'): Option =>
  new Option('--other <url>', `${what}; give the option once for each`)
    .argParser(repeatable(parseOtherNodes))
    .default([], 'none');

export interface QueriedLedger extends Omit<DealView, 'state'> {
  readonly rpc: Rpc;
  /** Finds the units of this ledger's tokens. */
  readonly unitOf: UnitOf;
}

/** What the reachable ledgers answered, and why the others did not. */
export interface Answers<T> {
  readonly answers: readonly T[];
  readonly unreachable: readonly Fault[];
}

/** Runs `ask` for each ledger in parallel. Throws any error except that a ledger cannot be reached. */
export async function queryAll<T>(nodes: readonly Nodes[], ask: (nodes: Nodes) => Promise<T>): Promise<Answers<T>> {
  const results = await Promise.all(
    nodes.map(ledger =>
      ask(ledger).then(ok, (error: unknown) => {
        if (error instanceof FaultError && isTransient(error)) return err(error);
        throw error;
      }),
    ),
  );
  return {
    answers: results.flatMap(result => (result.ok ? [result.value] : [])),
    unreachable: results.flatMap(result => (result.ok ? [] : [result.error])),
  };
}

/** Prints a note for each ledger that did not answer, and returns their faults for the JSON output. */
export function reportUnreachable(
  { note }: Output,
  unreachable: readonly Fault[],
): readonly Pick<Fault, 'code' | 'message'>[] {
  for (const { message } of unreachable) note(printable(`${message}: the status of that ledger is unknown`));
  return unreachable.map(({ code, message }) => ({ code, message }));
}

/** Reads the id and the time of each ledger. Throws if none can be reached. */
export async function connectLedgers(nodes: readonly Nodes[]): Promise<Answers<QueriedLedger>> {
  const ledgers = await queryAll(nodes, async ({ rpc }) => {
    const { chainId: ledger, now } = unwrap(await rpc.call('chain_getStatus', {}));
    return { rpc, ledger, now, unitOf: unitsOfNode(rpc) };
  });
  if (ledgers.answers.length === 0) throw new FaultError(ledgers.unreachable[0]!);
  return ledgers;
}

/** The state of a deal on one ledger, with the units of that ledger's tokens. */
export type QueriedDeal = DealView & Pick<QueriedLedger, 'rpc' | 'unitOf'>;

/** Fetches the state of a deal from the ledger of each of `nodes`. */
export const fetchDealViews = (
  deal: TransactionId,
  nodes: readonly Nodes[],
  options?: CallOptions,
): Promise<Answers<QueriedDeal>> =>
  queryAll(nodes, async ({ rpc }) => ({ ...(await fetchDealView(rpc, deal, options)), rpc, unitOf: unitsOfNode(rpc) }));

export interface ListedDeal extends DealStatus {
  readonly account: Address;
  readonly id: TransactionId;
}

/** How many of the latest transactions of an account are searched for deals that have ended. */
const TRANSACTIONS_SEARCHED = 50;

/**
 * Returns the deals of an account: first those that are open or still hold money, the next to expire on top; then those
 * that ended lately, the newest first.
 */
export async function dealsOf(account: Address, ledgers: readonly QueriedLedger[]): Promise<readonly ListedDeal[]> {
  /** The time of the latest known transaction of the account about each deal. */
  const latest = new Map<TransactionId, string>();
  const add = (id: TransactionId, time: string) => {
    if (time >= (latest.get(id) ?? '')) latest.set(id, time);
  };
  const listed = await Promise.all(
    ledgers.map(async ({ rpc }) => {
      const open = unwrap(await everyItem(rpc, 'deal_list', { address: account }));
      const history = await rpc.call('account_getHistory', { address: account, limit: TRANSACTIONS_SEARCHED });
      // Nodes do not have to keep this history.
      // Ignore deals that the account only settled for others: their events do not name it.
      for (const { time, events } of valueIfAny(history)?.items ?? [])
        for (const { attributes } of events)
          if (attributes.deal && Object.values(attributes).includes(account))
            add(attributes.deal as TransactionId, time);
      for (const { id } of open) add(id, '');
      return new Map(open.map(state => [state.id, state]));
    }),
  );
  // As long as a deal is open, every ledger that knows of it lists it.
  const notOpen = [...latest.keys()].filter(id => !listed.some(states => states.get(id)?.open));
  await Promise.all(
    ledgers.map(async ({ rpc, ledger }, i) => {
      const missing = notOpen.filter(id => !listed[i]!.has(id)).map(deal => ({ deal }));
      for (const [at, answer] of (await rpc.callMany('deal_get', missing)).entries()) {
        const state = dealIfKnown(ledger, answer);
        if (state !== null) listed[i]!.set(missing[at]!.deal, state);
      }
    }),
  );
  const known = [...latest.keys()].map(id => {
    const views = ledgers.map(({ ledger, now }, i) => ({ ledger, now, state: listed[i]!.get(id) ?? null }));
    return { account, id, ...dealStatus(views) };
  });
  const isDone = ({ outcome, payments }: ListedDeal): boolean =>
    outcome !== null && payments.every(payment => payment.status !== 'setAside');
  return [
    ...known.filter(deal => !isDone(deal)).sort((a, b) => compareText(a.until ?? '', b.until ?? '')),
    ...known.filter(isDone).sort((a, b) => compareText(latest.get(b.id)!, latest.get(a.id)!)),
  ];
}

/** Formats an amount with the decimals of its token, or in base units if the token's ledger was not queried. */
export async function paymentAmountText(
  { ledger, token, amount }: Pick<DealPayment, 'ledger' | 'token' | 'amount'>,
  ledgers: readonly Pick<QueriedLedger, 'ledger' | 'unitOf'>[],
): Promise<string> {
  const unit = (await ledgers.find(queried => queried.ledger === ledger)?.unitOf(token)) ?? null;
  return unit === null
    ? `${amount} base units of ${token}`
    : `${formatAmount(BigInt(amount), unit.decimals)} ${unit.symbol}`;
}

/** Formats amounts, each with its ledger. */
export const paymentTexts = (
  payments: readonly DealPayment[],
  ledgers: readonly QueriedDeal[],
): Promise<readonly string[]> =>
  Promise.all(payments.map(async payment => `${await paymentAmountText(payment, ledgers)} on ${payment.ledger}`));

/** Says if the admins of a token can take it away again from whoever gets it in a deal. `rpc` is of its ledger. */
export async function noteForcedTransfers(
  { note }: Output,
  rpc: Rpc,
  { ledger, token }: Pick<DealPayment, 'ledger' | 'token'>,
): Promise<void> {
  if ((await fetchEntry(rpc, tokens, token))?.terms.includes('forcedTransfers'))
    note(printable(`the admins of ${token} on ${ledger} can take it away again: see quorate token show ${token}`));
}

/** Formats the status of a deal and its payments. Works for finished deals, too. */
export async function dealText(deal: TransactionId, views: readonly QueriedDeal[], home: string): Promise<string> {
  const status = dealStatus(views);
  const { decider, until, payments } = status;
  const facts = [
    ['deal', deal],
    ['state', dealStatusText(status)],
    ...(until === null ? [] : [['until', until] as const]),
    ...(decider === null ? [] : [['decided on', decider] as const]),
  ] as const;
  const rows = await Promise.all(
    payments.map(async payment => [
      payment.ledger,
      await paymentAmountText(payment, views),
      wordsOf(payment.status),
      payment.from,
      payment.to,
    ]),
  );
  return rows.length === 0
    ? fieldTable(facts)
    : `${fieldTable(facts)}\n\n` +
        `${table(['ledger', 'sum', 'state', 'from', 'to'], rows, { accountNames: readAccountNames(home) })}`;
}
