/** The methods that return logs, and the filters that clients poll for new logs, blocks and transactions. */

import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { type CallContext, consistencyParam, type Method, method } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import type { CallerId } from '../../../server/scheduling/caller.ts';
import { Quota } from '../../../server/scheduling/quota.ts';
import { heightNumber, note, nullable } from '../../../server/schemas.ts';
import type { Hex } from '../rules/port.ts';
import { namedBlockAt, numberOf, prunedHistory } from './block-names.ts';
import {
  allLogs,
  boundsOf,
  criteriaOf,
  firstLogs,
  type LogFilter,
  OPEN_RANGE,
  type Range,
  searchLogs,
} from './logs.ts';
import { waitingWithHash } from './pool.ts';
import type { EvmPorts } from './ports.ts';
import { presentPending, type TransactionJson } from './presentation.ts';
import {
  address,
  evmFault,
  hash,
  logFilterObject,
  logObject,
  lower,
  quantity,
  quantityOf,
  transactionObject,
} from './schemas.ts';

/** For all callers together. A filter can take 100 KB. */
const FILTERS_MAX = 500;
const IDLE_MS_MAX = 5 * 60_000;
/** The blocks that one poll covers. */
const POLL_BLOCKS_MAX = 256;
const PAGE_LOGS = 25;

interface Installed {
  readonly caller: CallerId;
  readonly filter: LogFilter | 'blocks' | 'pending' | 'fullPending';
  readonly bounds: Range;
  /** The next height, or the number of transactions that have arrived. */
  next: number;
  polledAt: Millis;
}

const notFound = (): Fault =>
  evmFault('filter not found', 'install it again: a node forgets it after five idle minutes');

const searching = {
  errors: ['EVM_REFUSED', 'PRUNED', 'RATE_LIMITED'],
  cost: '1, and 1 for every ten blocks',
} as const;
const logs = v.array(logObject);

export function logMethods(ports: EvmPorts): Method[] {
  const { chain } = ports;
  return [
    method({
      ...searching,
      name: 'eth_getLogs',
      summary: 'Returns the logs that match a filter, up to 10,000. It reads only the blocks that an index names.',
      notes: [
        'A range that ends after the newest block is refused. If there are more logs, the error names a range from ' +
          '`fromBlock` on that fits.',
      ],
      params: { filter: logFilterObject },
      result: logs,
      handler: ({ filter }, context) => allLogs(ports, filter, context),
    }),
    method({
      ...searching,
      name: 'evm_listLogs',
      summary: `Returns the logs of a contract in its last blocks up to \`height\`, newest first: about ${PAGE_LOGS}.`,
      notes: ['Here the `blockNumber` of a log is the height of its block, also after an import.'],
      params: { address, height: v.optional(heightNumber), consistency: consistencyParam },
      result: v.object({
        logs,
        next: note('The `height` for more.', nullable(heightNumber)),
        oldestHeight: note('The node has no logs of earlier blocks.', heightNumber),
      }),
      async handler({ address, height = chain.finalHeight }, context) {
        const found = await searchLogs(ports, criteriaOf({ address }), [0, height], context, PAGE_LOGS);
        if (!found.ok) return found;
        const first = numberOf(ports, 0);
        const logs = found.value.logs.map(log => ({
          ...log,
          blockNumber: quantityOf(Number(log.blockNumber) - first),
        }));
        return ok({ logs: logs.reverse(), next: found.value.stoppedAt, oldestHeight: chain.oldestHeight });
      },
    }),
  ];
}

/** Hashes are those of all arrivals. Full transactions are only those that still wait. */
function arrivalsOf(ports: EvmPorts, installed: Installed): Result<(Hex | TransactionJson)[], Fault> {
  const hashes = ports.pool.envelopes.arrivedSince(installed.next) as Hex[];
  installed.next = ports.pool.envelopes.arrivals;
  if (installed.filter === 'pending') return ok(hashes);
  return ok(hashes.flatMap(each => waitingWithHash(ports, each) ?? []).map(presentPending));
}

async function changesOf(ports: EvmPorts, installed: Installed, context: CallContext) {
  const { chain } = ports;
  const { filter, bounds, next } = installed;
  if (filter === 'pending' || filter === 'fullPending') return arrivalsOf(ports, installed);
  const last = Math.min(chain.finalHeight, next + POLL_BLOCKS_MAX - 1);
  // Moved at once, so that two polls do not get the same.
  installed.next = last + 1;
  if (filter === 'blocks') {
    const blocks = Array.from({ length: last + 1 - next }, (_, i) => namedBlockAt(ports, next + i));
    return blocks.includes(null) ? err(prunedHistory(ports, chain.oldestHeight)) : ok(blocks.map(block => block!.hash));
  }
  const range = [Math.max(next, bounds[0]), Math.min(last, bounds[1])] as const;
  const found = await firstLogs(ports, criteriaOf(filter), range, context);
  // What did not fit is left to the next poll.
  const unread = found.ok ? found.value.stoppedAt : next;
  if (unread !== null) installed.next = Math.min(installed.next, unread);
  return found.ok ? ok(found.value.logs) : found;
}

export function filterMethods(ports: EvmPorts): Method[] {
  const { chain, pool } = ports;
  const filters = new Map<string, Installed>();
  const quota = new Quota();

  function uninstall(id: string): boolean {
    if (filters.has(id)) quota.add(filters.get(id)!.caller, -1);
    return filters.delete(id);
  }

  function install(filter: Installed['filter'], { caller }: CallContext): Result<string, Fault> {
    const bounds = boundsOf(ports, typeof filter === 'string' ? {} : filter, OPEN_RANGE);
    if (!bounds.ok) return bounds;
    const polledAt = performance.now();
    for (const [id, each] of filters) if (polledAt - each.polledAt > IDLE_MS_MAX) uninstall(id);
    if (quota.availableTo(caller, FILTERS_MAX) === 0)
      return err(fault('BUSY', 'too many filters are installed', { hint: 'end some with eth_uninstallFilter' }));
    const id = `0x1${randomBytes(16).toString('hex').slice(1)}`;
    const next = filter === 'pending' || filter === 'fullPending' ? pool.envelopes.arrivals : chain.finalHeight + 1;
    filters.set(id, { caller, filter, bounds: bounds.value, next, polledAt });
    quota.add(caller, 1);
    return ok(id);
  }

  function polled(id: string): Installed | undefined {
    const installed = filters.get(lower(id));
    if (installed) installed.polledAt = performance.now();
    return installed;
  }

  return [
    method({
      name: 'eth_newFilter',
      summary: 'Installs a filter of logs on this node, until it is not polled for five minutes.',
      params: { filter: logFilterObject },
      result: quantity,
      errors: ['BUSY', 'EVM_REFUSED'],
      handler: ({ filter }, context) => install(filter, context),
    }),
    method({
      name: 'eth_newBlockFilter',
      summary: 'Installs a filter of blocks.',
      params: {},
      result: quantity,
      errors: ['BUSY'],
      handler: (_, context) => install('blocks', context),
    }),
    method({
      name: 'eth_newPendingTransactionFilter',
      summary: 'Installs a filter of the transactions that arrive in the mempool. It remembers the last 16,384.',
      params: { full: v.optional(v.boolean()) },
      result: quantity,
      errors: ['BUSY'],
      handler: ({ full }, context) => install(full ? 'fullPending' : 'pending', context),
    }),
    method({
      ...searching,
      name: 'eth_getFilterChanges',
      summary: `Returns the logs, or the hashes, of up to ${POLL_BLOCKS_MAX} blocks since the last poll, or the new transactions.`,
      params: { id: quantity },
      result: v.array(v.union([logObject, hash, transactionObject])),
      handler({ id }, context) {
        const installed = polled(id);
        return installed ? changesOf(ports, installed, context) : err(notFound());
      },
    }),
    method({
      ...searching,
      name: 'eth_getFilterLogs',
      summary: 'Returns all logs of an installed filter.',
      params: { id: quantity },
      result: logs,
      handler({ id }, context) {
        const filter = polled(id)?.filter;
        return typeof filter === 'object' ? allLogs(ports, filter, context) : err(notFound());
      },
    }),
    method({
      name: 'eth_uninstallFilter',
      summary: 'Removes a filter. Returns false if there is none.',
      params: { id: quantity },
      result: v.boolean(),
      handler: ({ id }) => ok(uninstall(lower(id))),
    }),
  ];
}
