/** What an address stands for under the current rules, for readers whose accesses do not count. */
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Hex } from '../rules/port.ts';
import { isNative, symbolAt } from '../rules/world.ts';

export function ledgerTokenAt(state: StateReader, address: Hex): string | null {
  const token = symbolAt(state, rulesVersionOf(state), address);
  return token !== null && tokens.get(state, token) !== null ? token : null;
}

export const isBuiltIn = (state: StateReader, address: Hex): boolean => isNative(state, rulesVersionOf(state), address);

/** Those of the fork Osaka. */
export function isPrecompile(address: Hex): boolean {
  const number = BigInt(address);
  return (number >= 0x01n && number <= 0x11n) || number === 0x100n;
}
