/** Follows the values of shared keys, such as the settings of a service. */

import type { KeyValue, Topics } from '../../../client/api.ts';
import { joinPages } from '../../../client/reading/pages.ts';
import { createRpc } from '../../../client/rpc/rpc.ts';
import { type SubscribeOptions, subscribe } from '../../../client/rpc/subscribe.ts';
import { unwrap } from '../../../ledger/types/errors.ts';

/** A value that a key had when {@link followKeys} began, or a change since then. */
export interface FollowedValue extends Omit<KeyValue, 'member' | 'value'> {
  /** In base64; null if the key was deleted. */
  readonly value: string | null;
  /** The transaction that changed the key; null for a value that it had already. */
  readonly change: Pick<Topics['keys'], 'time' | 'height' | 'transaction'> | null;
}

/**
 * Yields the present values of all keys that begin with `prefix`, then every change in order, as soon as it is final.
 * With `from`, yields only the changes from this cursor on. It never ends by itself, and does not report that a value
 * has expired. Throws the same errors as {@link subscribe}.
 */
export async function* followKeys(
  urls: readonly string[],
  prefix: string,
  options: Omit<SubscribeOptions, 'filter' | 'onCursor'> = {},
): AsyncGenerator<FollowedValue, void> {
  const filter = prefix === '' ? {} : { prefix };
  const known = new Map<string, number>();
  let start = options;
  if (options.from === undefined) {
    const rpc = createRpc({ urls, authToken: options.authToken }, []);
    // Begin with the block after this one, so that no change during the following calls is missed.
    const { genesisId, finalHeight } = unwrap(await rpc.call('chain_getStatus', {}, options));
    start = { genesisId, ...options, from: `${finalHeight + 1}:0` };
    const present = unwrap(await joinPages(page => rpc.call('kv_list', { ...filter, ...page }, options)));
    for (const { member: _, ...entry } of present.items) {
      known.set(entry.key, entry.revision);
      yield { ...entry, change: null };
    }
  }
  for await (const { item } of subscribe(urls, 'keys', { ...start, filter })) {
    const { key, value, revision, createRevision, until, time, height, transaction } = item;
    if (key.startsWith(prefix) && revision > (known.get(key) ?? 0))
      yield { key, value, revision, createRevision, until, change: { time, height, transaction } };
  }
}
