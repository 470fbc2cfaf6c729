/** Queries the ledgers of a deal, and formats its status. */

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
import { fetchEntry } from '../../../client/reading/state-reader.ts';
import { isTransient } from '../../../client/rpc/node-faults.ts';
import type { CallOptions, Rpc } from '../../../client/rpc/rpc.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import { err, type Fault, FaultError, ok, unwrap } from '../../../ledger/types/errors.ts';
import { type ChainId, isChainId, type TransactionId } from '../../../ledger/types/ids.ts';
import { dealsClient } from '../client/module.ts';
import { type DealView, dealStatus, dealStatusText, fetchDealView } from '../client/status.ts';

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
