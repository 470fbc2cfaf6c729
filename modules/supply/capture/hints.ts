import { refusalHint } from '../../../cli/module.ts';
import { REFUSALS } from '../rules/refusals.ts';

/** The texts of these refusals already say what to do. */
export const SUPPLY_HINTS: Readonly<Record<string, string>> = REFUSALS;

/** Says what to do about a refused event or line of stock. */
export const supplyHint = (code: string): string => refusalHint(code, { clis: [{ hints: SUPPLY_HINTS }] });
