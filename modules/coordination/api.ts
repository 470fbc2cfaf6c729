import * as v from 'valibot';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../ledger/types/receipt.ts';
import {
  HISTORY_COST,
  HISTORY_ERRORS,
  HISTORY_NOTE,
  historyObject,
  historyPage,
  historyParams,
  type Method,
  type ModuleApi,
  type ModulePorts,
  memberText,
  method,
  PageTooLarge,
  runInTurn,
  type StateEntry,
  type StateReader,
} from '../../node/module.ts';
import { fault } from '../../server/errors.ts';
import {
  base64Text,
  countNumber,
  named,
  note,
  showing,
  text,
  textLike,
  timeoutNumber,
  timeText,
  transactionIdText,
} from '../../server/schemas.ts';
import type { Position } from './rules/records.ts';
import { type Head, heads, log, logPrefix, NAME_FORM, NAME_PATTERN } from './rules/state.ts';

const PAGE_ENTRIES = 1_000;
const PAGE_BYTES = 1024 * 1024;

const namespace = showing('services', text(NAME_FORM, NAME_PATTERN));

type Entries = (readonly [Position, Bytes])[];

/** The part of the log that is not swept has no gaps, and is read without the database. */
async function readLog(state: StateReader, name: string, after: Position): Promise<readonly [Head, Entries]> {
  const newest = state.newest();
  const head = heads.get(newest, name)!;
  if (after < head.swept) {
    const prefix = logPrefix(name);
    const list = (limit: number): Promise<readonly StateEntry[]> =>
      Promise.resolve(state.list(prefix, log.path(name, after), limit, state.range().newest, PAGE_BYTES)).catch(
        error =>
          error instanceof PageTooLarge && limit > 1
            ? list(Math.max(1, Math.min(error.count, limit) - 1))
            : Promise.reject(error),
      );
    const listed = await list(PAGE_ENTRIES);
    if (heads.get(state.newest(), name)!.swept !== head.swept) return readLog(state, name, after);
    const entries: Entries = listed.map(([path, entry]) => [Number(path.slice(prefix.length)), entry]);
    return [head, entries.filter(([position]) => position <= head.position)];
  }
  const entries: Entries = [];
  for (let at = after + 1, bytes = 0; at <= Math.min(head.position, after + PAGE_ENTRIES) && bytes < PAGE_BYTES; at++) {
    const entry = newest.get(log.path(name, at))!;
    entries.push([at, entry]);
    bytes += entry.length;
  }
  return [head, entries];
}

const waitForChanges = ({ chain, state }: ModulePorts): Method =>
  method({
    name: 'coordination_waitForChanges',
    summary: 'Returns the entries of the log of a namespace that follow a position, as soon as there are any.',
    notes: [
      'From position 0 on, the log has all keys and leases. docs/reference/modules/ has the encodings.',
      'If `swept` of the head has changed since the call before, and is above `after`, deletions may be missing: ' +
        'begin again.',
    ],
    params: { namespace, after: showing(0, countNumber), timeoutMs: timeoutNumber(0) },
    result: v.object({
      entries: v.array(v.object({ position: countNumber, entry: base64Text })),
      head: note('The head of the namespace. More entries follow if its position is above the last one.', base64Text),
      now: note('The time that a block would get now.', timeText),
    }),
    errors: ['NOT_FOUND', 'BUSY'],
    async handler({ namespace, after, timeoutMs }, context) {
      const head = () => heads.get(state.newest(), namespace);
      if (head() === null) return err(fault('NOT_FOUND', `there is no namespace ${namespace}`));
      const end = performance.now() + timeoutMs;
      while (head()!.position <= after && performance.now() < end) {
        const waited = await chain.waitForBlock(
          chain.finalHeight + 1,
          end - performance.now(),
          context.signal,
          context.caller,
        );
        if (waited === 'busy') return err(fault('BUSY', 'too many calls wait already'));
        if (waited === 'timeout') break;
      }
      return runInTurn('list', context, async () => {
        const [head, entries] = await readLog(state, namespace, after);
        return ok({
          entries: entries.map(([position, entry]) => ({ position, entry: toBase64(entry) })),
          head: toBase64(encode(heads.codec, head)),
          now: formatTimestamp(chain.status().now),
        });
      });
    },
  });

const historyId = (namespace: string, lock: string) => `coordination/${namespace}/${lock}` as const;

const tenure = named(
  'LockTenure',
  'The time for which a key held a lock. The receipt of the transaction that ended it proves that.',
  v.object({
    key: textLike('leader/694d7a8c1f3e5b02'),
    member: memberText,
    sequencer: countNumber,
    since: timeText,
    until: timeText,
  }),
);

const getLockHistory = ({ chain }: ModulePorts): Method =>
  method({
    name: 'coordination_getLockHistory',
    summary: 'Lists the transactions in which a lock was released, newest first, with those that had held it.',
    notes: ['In the names of locks and keys, `%`, spaces and bytes beyond ASCII are percent-encoded.', HISTORY_NOTE],
    cost: HISTORY_COST,
    params: { namespace, lock: showing('leader/', text('the name of a lock', /^[!-~]{1,160}$/)), ...historyParams },
    result: historyObject(v.object({ transaction: transactionIdText, tenures: v.array(tenure) })),
    errors: HISTORY_ERRORS,
    handler: ({ namespace, lock, ...request }, context) =>
      historyPage(chain, historyId(namespace, lock), request, context, ({ transaction, receipt, time }) => ({
        transaction: transaction.id,
        tenures: receipt.events
          .filter(event => releasedLock(event) === historyId(namespace, lock))
          .map(({ attributes: { key, member, sequencer, since } }) => ({
            key: key!,
            member: member as MemberId,
            sequencer: Number(sequencer),
            since: formatTimestamp(Number(since)),
            until: formatTimestamp(time),
          })),
      })),
  });

const releasedLock = ({ kind, attributes }: LedgerEvent) =>
  kind === 'coordination.released' ? historyId(attributes.namespace!, attributes.lock!) : null;

export const coordinationApi: ModuleApi = {
  name: 'coordination',
  methods: ports => [waitForChanges(ports), getLockHistory(ports)],
  indexes: [{ type: 'history', idOf: releasedLock }],
};
