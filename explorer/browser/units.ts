/** Shows amounts in a proof. It has base units, and only the genesis or the proof itself can vouch for the decimals. */
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { printable } from '../html.ts';
import { amountText } from '../links.ts';
import { element } from './element.ts';

/** Symbol → decimals. */
export type Decimals = ReadonlyMap<string, number>;

/** What an amount is of. `ledger` is set if its record names one. */
export interface Denomination {
  readonly token: string | null;
  readonly ledger: string | null;
}

export interface Units {
  show(units: string, of: Denomination): Node | string;
  /** One sentence for each token that was shown with decimals that are not proven, or without any. */
  caveats(): readonly string[];
}

/** `proven`: those that the proof states. `told`: those that the node has put into the page. */
export function createUnits({ chainId, tokens }: Genesis, proven: Decimals, told: Decimals): Units {
  const certain = new Map([...tokens.map(({ symbol, decimals }) => [symbol, decimals] as const), ...proven]);
  const caveats = new Set<string>();
  return {
    show(units, { token, ledger }) {
      if (token === null) return `${units} base units`;
      // A token of another ledger may have the symbol of one of this.
      const isLocal = ledger === null || ledger === chainId;
      const decimals = isLocal ? (certain.get(token) ?? told.get(token)) : undefined;
      if (decimals === undefined) {
        const name = isLocal ? token : `${token} on ${ledger}`;
        caveats.add(`The proof does not cover the decimals of ${name}, so its amounts are in base units.`);
        return printable(`${units} base units of ${token}`);
      }
      const text = `${amountText(units, decimals)} ${token}`;
      if (certain.has(token)) return text;
      caveats.add(
        `The proof does not cover the decimals of ${token}. This node says that it has ${decimals}; only the base ` +
          'units are proven.',
      );
      return element('span', {}, `${text} `, element('small', {}, `${units} base units`));
    },
    caveats: () => [...caveats],
  };
}
