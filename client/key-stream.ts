/** Follows the values of shared keys, such as the settings of a service. */
import { changesOf, isKeyChange } from '../ledger/modules/kv/changes.ts';
import { type Fault, FaultError, unwrap } from '../ledger/types/errors.ts';
import type { KeyValue, KnownTransaction, Topics } from './api.ts';
import { isTransient } from './node-faults.ts';
import { joinPages } from './pages.ts';
import { readAhead } from './read-ahead.ts';
import { RETRY_INTERVAL_MS, type Rpc, rpcClient } from './rpc.ts';
import { type SubscribeOptions, subscribe } from './subscribe.ts';
import { pause } from './timer.ts';

/** A value that a key had when {@link followKeys} began, or a change since then. */
export interface FollowedValue extends Omit<KeyValue, 'member' | 'value'> {
  /** In base64; null if the key was deleted. */
  readonly value: string | null;
  /** The transaction that changed the key; null for a value that it had already. */
  readonly change: Pick<Topics['events'], 'time' | 'height' | 'transaction'> | null;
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
  const rpc = rpcClient({ urls });
  const filter = prefix === '' ? {} : { prefix };
  const known = new Map<string, number>();
  let start = options;
  if (options.from === undefined) {
    // Begin with the block after this one, so that no change during the following calls is missed.
    const { genesisId, finalHeight } = unwrap(await rpc.call('chain_getStatus', {}, options));
    start = { genesisId, ...options, from: `${finalHeight + 1}:0` };
    const present = unwrap(await joinPages(page => rpc.call('kv_list', { ...filter, ...page }, options)));
    for (const { member: _, ...entry } of present.items) {
      known.set(entry.key, entry.revision);
      yield { ...entry, change: null };
    }
  }
  const singleNodes = urls.map(url => rpcClient({ urls: [url], retryTimeoutMs: 0 }));
  const valueIn = createValueReader([rpc, ...singleNodes], options.retryTimeoutMs, options.onRetry);

  async function* changes(signal: AbortSignal): AsyncGenerator<Topics['events'], void> {
    for await (const { item } of subscribe(urls, 'events', { ...start, filter, signal })) {
      const { key, revision } = item.attributes;
      if (isKeyChange(item.kind) && key!.startsWith(prefix) && Number(revision) > (known.get(key!) ?? 0)) yield item;
    }
  }

  async function withValue(event: Topics['events'], signal: AbortSignal): Promise<FollowedValue> {
    const { kind, attributes, time, height, transaction } = event;
    return {
      key: attributes.key!,
      value: kind === 'kv.deleted' ? null : await valueIn(event, signal),
      revision: Number(attributes.revision),
      createRevision: Number(attributes.created),
      until: attributes.until ? new Date(Number(attributes.until)).toISOString() : null,
      change: { time, height, transaction },
    };
  }

  yield* readAhead(changes, withValue, () => CHANGES_AHEAD, options.signal);
}

/** Changes whose values are fetched at the same time. */
const CHANGES_AHEAD = 32;
/** How many times to ask all nodes for a transaction that one of them has reported. */
const ROUNDS = 40;

const notFinalFault = (id: string): Fault => ({
  code: 'NOT_FINAL_YET',
  message: `a node has reported transaction ${id} as final, but those that answer are behind`,
  hint: 'try again, or ask other nodes',
});

/**
 * Returns a function that finds the value which a transaction stored under the key of an event, as base64. A
 * transaction can change a hundred keys, so the last one is kept instead of being fetched for each key. One of `nodes`
 * has reported the transaction; the others may be behind or down. It waits at least `retryTimeoutMs` while any is down.
 */
export function createValueReader(
  nodes: readonly Rpc[],
  retryTimeoutMs = 0,
  onRetry?: SubscribeOptions['onRetry'],
): (event: Topics['events'], signal: AbortSignal) => Promise<string> {
  let last: { readonly id: string; readonly known: Promise<KnownTransaction> } | null = null;

  async function read(id: string, signal: AbortSignal): Promise<KnownTransaction> {
    const retriesEndAt = performance.now() + retryTimeoutMs;
    for (let misses = 0; ; ) {
      const faults: Fault[] = [];
      for (const node of nodes) {
        const known = await node.call('tx_get', { id }, { signal });
        if (known.ok && known.value.status === 'final') return known.value;
        faults.push(known.ok ? notFinalFault(id) : known.error);
      }
      const transient = faults.find(isTransient);
      if (transient !== undefined && performance.now() < retriesEndAt) onRetry?.(transient);
      else if (++misses === ROUNDS) throw new FaultError(transient ?? faults[0]!);
      await pause(RETRY_INTERVAL_MS, signal);
    }
  }

  return async ({ transaction: id, attributes }, signal) => {
    if (last?.id !== id) last = { id, known: read(id, signal) };
    const { transaction, receipt } = await last.known.catch(error => {
      // The caller may try again.
      last = null;
      throw error;
    });
    const changes = changesOf(transaction.operations, receipt!.events);
    const change = changes.find(([, event]) => event.attributes.revision === attributes.revision);
    return (change![0].payload as { readonly value: string }).value;
  };
}
