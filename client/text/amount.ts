/**
 * Converts between amounts as people write them (`12.50`) and base units, in which the ledger counts. The arithmetic is
 * exact: no floating point.
 */
import { AMOUNT_MAX } from '../../ledger/system/tokens/token.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';

const AMOUNT = /^(0|[1-9]\d{0,38})(?:\.(\d{1,18}))?$/;

/**
 * Converts a decimal amount such as `12.5` to base units of a token with `decimals` decimal places. `token` is only
 * named in the error message.
 *
 * Returns the fault AMOUNT_INVALID if `text` is not a positive decimal number, or is too large for the ledger, and
 * AMOUNT_TOO_PRECISE if it has more decimal places than the token: amounts are never rounded.
 */
export function parseAmount(text: string, decimals: number, token: string): Result<bigint, Fault> {
  const match = AMOUNT.exec(text);
  const [, whole, fraction = ''] = match ?? [];
  if (whole === undefined) return invalid(text, 'write it like 12.5');
  if (fraction.length > decimals)
    return err({
      code: 'AMOUNT_TOO_PRECISE',
      message: `${text} has ${fraction.length} decimals, and ${token} has ${decimals}`,
      hint: 'use fewer decimals: amounts are not rounded',
      data: { token, decimals },
    });
  const units = BigInt(whole + fraction.padEnd(decimals, '0'));
  if (units === 0n) return invalid(text, 'an amount must be greater than 0');
  if (units > AMOUNT_MAX) return invalid(text, 'amounts are below 2^128 base units');
  return ok(units);
}

function invalid(text: string, hint: string): Result<never, Fault> {
  return err({ code: 'AMOUNT_INVALID', message: `${JSON.stringify(text)} is not a valid amount`, hint });
}

/**
 * Formats base units as a decimal amount. It always has all `decimals` decimal places, so that columns line up: `1250n`
 * with 2 decimals is `12.50`.
 */
export function formatAmount(units: bigint, decimals: number): string {
  const digits = units.toString().padStart(decimals + 1, '0');
  const point = digits.length - decimals;
  return decimals === 0 ? digits : `${digits.slice(0, point)}.${digits.slice(point)}`;
}
