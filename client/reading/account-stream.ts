/** Reads the state of an account, once or whenever it changes, such as for a balance that updates itself. */
import { type Fault, ok, type Result, unwrap } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { AccountState } from '../api.ts';
import { type CallOptions, createRpc, type Rpc } from '../rpc/rpc.ts';
import { type SubscribeOptions, subscribe } from '../rpc/subscribe.ts';
import { joinPages } from './pages.ts';

/** Fetches the state of an account with all of its balances, in the order of the token symbols. */
export async function readAccount(
  rpc: Rpc,
  address: string,
  options?: CallOptions,
): Promise<Result<AccountState, Fault>> {
  const joined = await joinPages(async page => {
    const answer = await rpc.call('account_get', { address, ...page }, options);
    return answer.ok ? ok({ ...answer.value, items: answer.value.balances }) : answer;
  });
  if (!joined.ok) return joined;
  const { items: balances, ...account } = joined.value;
  return ok({ ...account, balances });
}

/**
 * Yields the state of an account now, and the newest state again whenever blocks have changed it, each time with
 * all balances. To process every payment, use {@link subscribe} instead. It never ends by itself, and throws the same
 * errors as {@link subscribe}.
 */
export async function* followAccount(
  urls: readonly string[],
  address: string,
  options: Pick<SubscribeOptions, 'retryTimeoutMs' | 'authToken' | 'onRetry' | 'signal'> = {},
): AsyncGenerator<AccountState, void> {
  const rpc = createRpc({ urls, authToken: options.authToken }, []);
  const { genesisId, finalHeight } = unwrap(await rpc.call('chain_getStatus', {}, options));
  /** The height up to which the last state includes all changes. Blocks may come faster than states are read. */
  let covered = finalHeight;

  async function stateAt(minHeight: Height): Promise<AccountState> {
    const heights: Height[] = [];
    const onAnswer = (height: Height) => heights.push(height);
    const state = unwrap(await readAccount(rpc, address, { ...options, minHeight, onAnswer }));
    covered = Math.max(minHeight, Math.min(...heights));
    return state;
  }

  yield await stateAt(finalHeight);
  // Begin with the block after the state that was read, so that no change between the two calls is missed.
  const filter = { concerns: address };
  const from = `${finalHeight + 1}:0`;
  for await (const { item } of subscribe(urls, 'events', { ...options, genesisId, from, filter }))
    if (item.height > covered) yield await stateAt(item.height);
}
