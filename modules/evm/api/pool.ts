/** Shows the Ethereum transactions that wait in the mempool. */

import * as v from 'valibot';
import { ok } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Method, type ModuleMethodPorts, method } from '../../../node/module.ts';
import { checksummed } from '../abi/address.ts';
import { keylessAccountOf } from '../rules/addresses.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { nonceOf } from '../rules/state.ts';
import type { EthereumEnvelope } from '../rules/transact.ts';
import { presentPending, type TransactionJson } from './presentation.ts';
import { address, lower, quantity, quantityOf, transactionObject } from './schemas.ts';

type Ports = Pick<ModuleMethodPorts, 'pool' | 'state'>;

export const waitingWithHash = ({ pool }: Ports, hash: Hex): EthereumTransaction | null =>
  (pool.envelopes.withHash(hash) as EthereumEnvelope | null)?.transaction ?? null;

/** The first nonce with which no transaction is final or waits. */
export function freeNonce({ pool, state }: Ports, from: Hex): bigint {
  const sender = keylessAccountOf(from);
  let nonce = nonceOf(state.newest(), from);
  while (pool.envelopes.hasNonce(sender, nonce)) nonce++;
  return nonce;
}

/** By sender. A transaction is `queued` while a nonce before its own is missing. */
type Content = Record<'pending' | 'queued', Map<Hex, EthereumTransaction[]>>;

function* contentOf(ports: Ports, only?: Hex): Coroutine<Content> {
  const content: Content = { pending: new Map(), queued: new Map() };
  const freeNonces = new Map<Hex, bigint>();
  for (const { transaction } of ports.pool.envelopes.all() as Iterable<EthereumEnvelope>) {
    const { from, nonce } = transaction;
    yield;
    if (only !== undefined && from !== only) continue;
    const free = freeNonces.getOrInsertComputed(from, () => freeNonce(ports, from));
    content[nonce < free ? 'pending' : 'queued'].getOrInsert(from, []).push(transaction);
  }
  return content;
}

const byNonce = v.record(v.string(), transactionObject);
const bySender = v.record(v.string(), byNonce);

type ByNonce = Record<string, TransactionJson>;

const presentByNonce = (transactions: readonly EthereumTransaction[] = []): ByNonce =>
  Object.fromEntries(transactions.map(transaction => [String(transaction.nonce), presentPending(transaction)]));

function* presentBySender(part: Content['pending']): Coroutine<Record<string, ByNonce>> {
  const entries: [string, ByNonce][] = [];
  for (const [from, transactions] of part) {
    entries.push([checksummed(from), presentByNonce(transactions)]);
    yield;
  }
  return Object.fromEntries(entries);
}

const countOf = (part: Content['pending']): Hex => quantityOf(part.values().reduce((sum, all) => sum + all.length, 0));

export const poolMethods = (ports: Ports): Method[] => [
  method({
    name: 'txpool_content',
    summary: 'Returns the waiting Ethereum transactions by sender and nonce. Those behind a gap are `queued`.',
    params: {},
    result: v.object({ pending: bySender, queued: bySender }),
    work: 'fullBlock',
    *handler() {
      const { pending, queued } = yield* contentOf(ports);
      return ok({ pending: yield* presentBySender(pending), queued: yield* presentBySender(queued) });
    },
  }),
  method({
    name: 'txpool_contentFrom',
    summary: 'Returns those of one sender, by nonce.',
    params: { address },
    result: v.object({ pending: byNonce, queued: byNonce }),
    work: 'search',
    *handler(params) {
      const from = lower(params.address);
      const { pending, queued } = yield* contentOf(ports, from);
      return ok({ pending: presentByNonce(pending.get(from)), queued: presentByNonce(queued.get(from)) });
    },
  }),
  method({
    name: 'txpool_status',
    summary: 'Counts them.',
    params: {},
    result: v.object({ pending: quantity, queued: quantity }),
    work: 'search',
    *handler() {
      const { pending, queued } = yield* contentOf(ports);
      return ok({ pending: countOf(pending), queued: countOf(queued) });
    },
  }),
];
