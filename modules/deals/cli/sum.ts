/** The amounts of a deal as users type them, and whether the deal says the same. */

import { parseTokenSymbol, usageError } from '../../../cli/module.ts';
import type { DealPayment } from '../../../client/api.ts';
import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import { parseAmount } from '../../../client/text/amount.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { parseChainId, type QueriedDeal } from './ledgers.ts';

/** An amount and its token, as typed. */
export interface Sum {
  readonly amount: string;
  readonly token: string;
}

export function parseSum(text: string): Sum {
  const [amount, token, ...more] = text.trim().split(/\s+/);
  if (amount === undefined || token === undefined || more.length > 0)
    throw usageError(
      `${JSON.stringify(text)} is not an amount with a token`,
      'write it like "12.5 QRT", in quotation marks',
    );
  return { amount, token: parseTokenSymbol(token) };
}

/** `ledger` is null if the user has not named it. */
export interface SumOnLedger extends Sum {
  readonly ledger: ChainId | null;
}

/** Parses `100 QRT` or `100 QRT on ledger-a`. */
export function parseSumOnLedger(text: string): SumOnLedger {
  const [, sum = text, ledger] = /^(.*\S)\s+on\s+(\S+)\s*$/.exec(text) ?? [];
  return { ...parseSum(sum), ledger: ledger === undefined ? null : parseChainId(ledger) };
}

/**
 * Whether `payments` are exactly the sums that were agreed, in any order. Throws USAGE if a sum could be meant for
 * several ledgers: on one of them, its token may be worthless.
 */
export async function areAgreed(
  agreed: readonly SumOnLedger[],
  payments: readonly DealPayment[],
  ledgers: readonly QueriedDeal[],
): Promise<boolean> {
  const wanted = await Promise.all(agreed.map(sum => baseUnitsText(sum, ledgers)));
  const offered = payments.map(({ ledger, token, amount }) => `${amount} ${token} on ${ledger}`);
  return !wanted.includes(null) && wanted.toSorted().join() === offered.toSorted().join();
}

/** The sum in base units, with its ledger; null if none of `ledgers` has the token. */
async function baseUnitsText(
  { amount, token, ledger: wanted }: SumOnLedger,
  ledgers: readonly QueriedDeal[],
): Promise<string | null> {
  const asked = ledgers.filter(({ ledger }) => wanted === null || wanted === ledger);
  const units = await Promise.all(asked.map(async ({ rpc }) => valueIfAny(await rpc.call('token_get', { token }))));
  const [found, another] = asked.flatMap(({ ledger }, i) =>
    units[i] ? [{ ledger, decimals: units[i].decimals }] : [],
  );
  if (another !== undefined) {
    const sumOn = ({ ledger }: Pick<QueriedDeal, 'ledger'>) => `"${amount} ${token} on ${ledger}"`;
    throw usageError(
      `both ${found!.ledger} and ${another.ledger} have a token ${token}`,
      `name the ledger that was agreed, too: ${sumOn(found!)} or ${sumOn(another)}`,
    );
  }
  return found === undefined
    ? null
    : `${unwrap(parseAmount(amount, found.decimals, token))} ${token} on ${found.ledger}`;
}
