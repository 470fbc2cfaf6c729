/** Finds the symbols and decimals with which amounts are shown. */

import { fetchEntry } from '../../client/reading/state-reader.ts';
import { type Rpc, readingLocally } from '../../client/rpc/rpc.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { stakingParams } from '../../ledger/system/staking/params.ts';

/** The unit in which amounts of a token are shown. */
export interface Unit {
  readonly symbol: string;
  readonly decimals: number;
}

/**
 * Returns the unit of a token; `token` null means the staking token. Returns null if the unit is unknown, or if
 * `ledger` is another ledger, whose tokens may have the same symbols as those of this one.
 */
export type UnitOf = (token: string | null, ledger?: unknown) => Promise<Unit | null>;

/**
 * Finds units through a node, and remembers them. If the node does not answer, amounts appear in base units: a command
 * never fails because of this.
 */
export function unitsOfNode(given: Rpc): UnitOf {
  // Units never change.
  const rpc = readingLocally(given);
  const unitOf = remembered(async (token: string | null): Promise<Unit | null> => {
    const symbol = token ?? (await fetchEntry(rpc, stakingParams).catch(() => null))?.token;
    const known = symbol === undefined ? null : await rpc.call('token_get', { token: symbol });
    return known?.ok ? { symbol: known.value.token, decimals: known.value.decimals } : null;
  });
  const ownLedger = remembered(async (_: null) => {
    const status = await rpc.call('chain_getStatus', {});
    return status.ok ? status.value.chainId : null;
  });
  return async (token, ledger) => (ledger === undefined || ledger === (await ownLedger(null)) ? unitOf(token) : null);
}

/** Calls `fetch` once for each key. Forgets a failed call, which returns null: the node may answer the next time. */
function remembered<K, V>(fetch: (key: K) => Promise<V | null>): (key: K) => Promise<V | null> {
  const answers = new Map<K, Promise<V | null>>();
  return key => {
    const answer = answers.get(key) ?? fetch(key);
    answers.set(key, answer);
    void answer.then(known => known ?? answers.delete(key));
    return answer;
  };
}

export const unitsOfGenesis =
  ({ chainId, tokens, staking }: Genesis): UnitOf =>
  async (token, ledger = chainId) =>
    (ledger === chainId && tokens.find(({ symbol }) => symbol === (token ?? staking?.token))) || null;
