import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { isIdempotencyEntry, parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import {
  expiryOf,
  isLive,
  KEY_FORM,
  KEY_PATTERN,
  type KeyValue,
  keyValues,
  TTL_MS_MAX,
  valueAt,
} from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import {
  type CallContext,
  type ChainReader,
  consistencyParam,
  HISTORY_COST,
  HISTORY_ERRORS,
  HISTORY_NOTE,
  historyObject,
  historyPage,
  historyParams,
  listPage,
  type Method,
  type ModulePorts,
  memberText,
  method,
  pageObject,
  pageParams,
  presentPage,
  type RecordedTransaction,
  readVersion,
  recentHeight,
  runInTurn,
  type StateEntry,
} from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import {
  addressText,
  base64Text,
  countNumber,
  extended,
  heightNumber,
  named,
  note,
  nullable,
  showing,
  text,
  textLike,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { changesOf } from '../client/changes.ts';

const keyName = showing('org0/price', text(KEY_FORM, KEY_PATTERN));

const keyValueObject = named(
  'KeyValue',
  'The value of a key, and the member that it belongs to.',
  v.object({
    key: textLike('org0/price'),
    value: base64Text,
    member: memberText,
    createRevision: note(
      'The revision that created the key: it stays the same until the key is gone. Use it as the fencing token of ' +
        'a lock.',
      countNumber,
    ),
    revision: note('The revision that last changed the key.', countNumber),
    until: note(
      'When the key expires by the rules in force; null if it does not. An idempotency key is still returned after that.',
      nullable(timeText),
    ),
  }),
);

function presentKeyValue(key: string, entry: KeyValue, rulesVersion: number): ValueOf<typeof keyValueObject> {
  const { value, member, created, changed } = entry;
  const until = expiryOf(key, entry, rulesVersion);
  return {
    key,
    value: toBase64(value),
    member,
    createRevision: created,
    revision: changed,
    until: until === null ? null : formatTimestamp(until),
  };
}

export const changeObject = named(
  'KeyChange',
  'A key as a transaction, or one of its operations, left it.',
  v.object({
    revision: countNumber,
    createRevision: countNumber,
    value: note('null if that deleted the key.', nullable(base64Text)),
    until: nullable(timeText),
    transaction: transactionIdText,
    sender: addressText,
    height: heightNumber,
    index: countNumber,
    time: timeText,
  }),
);

function presentLastChange(recorded: RecordedTransaction, key: string): ValueOf<typeof changeObject> {
  const changes = changesOf(recorded.transaction.body.operations, recorded.receipt.events);
  const last = changes.findLast(([, { attributes }]) => attributes.key === key);
  assert(last, 'a history names a transaction that did not change the key');
  return presentChange(recorded, ...last);
}

/** Presents one of the pairs of {@link changesOf}. */
export function presentChange(
  { transaction, height, index, time }: Pick<RecordedTransaction, 'transaction' | 'height' | 'index' | 'time'>,
  { kind, payload }: Operation,
  { attributes }: LedgerEvent,
): ValueOf<typeof changeObject> {
  const { revision, created, until } = attributes;
  return {
    revision: Number(revision),
    createRevision: Number(created),
    value: kind === put.kind ? toBase64(decodeTrusted(put.schema, payload).value) : null,
    until: until ? formatTimestamp(Number(until)) : null,
    transaction: transaction.id,
    sender: transaction.body.sender,
    height,
    index,
    time: formatTimestamp(time),
  };
}

/** The id under which the changes of a key are indexed. */
export const kvHistoryId = (key: string) => `kv/${key}` as const;

const PREFIX = keyValues.path('');

const HINT = 'check the spelling with kv_list, or see its history with kv_getHistory: it may be deleted or expired';

/** Only the time of a block is the same on all nodes. */
const presentTime = (chain: ChainReader, consistency?: string): number =>
  chain.status()[consistency === 'linearizable' ? 'time' : 'now'];

/** Returns the value of an idempotency key that earlier rules have let expire and be deleted; null if there is none. */
async function expiredValueOf(
  chain: ChainReader,
  key: string,
  context: CallContext,
): Promise<Result<string | null, Fault>> {
  const oldest = parseIdempotencyKey(key) === null ? null : chain.history && chain.header(chain.history.from);
  // Such keys were written for a year, so a shorter history is not searched for each new key.
  if (!oldest || oldest.header.time + TTL_MS_MAX >= presentTime(chain)) return ok(null);
  const page = await historyPage(chain, kvHistoryId(key), { limit: 2 }, context, each => presentLastChange(each, key));
  if (!page.ok) return page;
  const [deleted, written] = page.value.items;
  if (deleted?.value !== null || !written?.until || written.until >= deleted.time) return ok(null);
  return ok(isIdempotencyEntry(key, Buffer.from(written.value!, 'base64')) ? written.value : null);
}

export function kvMethods({ state, chain }: ModulePorts): Method[] {
  return [
    method({
      name: 'kv_get',
      summary: 'Returns the value of a key, now or at a recent height.',
      notes: [
        '`NOT_FOUND` means that the key had no value after the block `data.height`, or that the value has expired.',
        'An idempotency key never expires. If one was deleted as expired before version 8 of the rules, and the node ' +
          'has that history, `data.expiredValue` is its value.',
      ],
      params: { key: keyName, height: recentHeight, consistency: consistencyParam },
      result: extended(keyValueObject, { height: heightNumber }),
      errors: ['NOT_FOUND', 'NOT_FINAL_YET', 'PRUNED'],
      async handler({ key, height: wanted, consistency }, context) {
        const read = await readVersion(state, wanted, context, (version, height) => {
          const time = wanted === undefined ? presentTime(chain, consistency) : chain.header(height)!.header.time;
          return ok({ found: valueAt(version, key, time), height });
        });
        if (!read.ok) return read;
        const { found, height } = read.value;
        if (found !== null) return ok({ ...presentKeyValue(key, found, chain.status().rulesVersion), height });
        const expired = wanted === undefined ? await expiredValueOf(chain, key, context) : ok(null);
        if (!expired.ok) return expired;
        const data = { height, ...(expired.value !== null && { expiredValue: expired.value }) };
        return err(fault('NOT_FOUND', `the key ${key} has no value`, { hint: HINT, data }));
      },
    }),
    method({
      name: 'kv_list',
      summary:
        'Lists the values of all keys that begin with `prefix` and come after the key `after`, in order. With ' +
        '`expired`, lists expired keys instead, which anybody may delete.',
      notes: [
        '`after` must begin with `prefix`.',
        'A page shows the state after a single block. Only a key that expires during the call can be newer.',
      ],
      example: { prefix: 'org0/' },
      params: {
        prefix: v.optional(keyName),
        expired: v.optional(v.boolean()),
        after: v.optional(keyName),
        ...pageParams,
        consistency: consistencyParam,
      },
      result: pageObject(keyValueObject),
      async handler({ prefix = '', expired = false, after, consistency, ...request }, context) {
        if (after !== undefined && !after.startsWith(prefix))
          return err(
            fault('INVALID_PARAMS', 'parameter after is wrong: it must begin with prefix', {
              data: { parameter: 'after' },
            }),
          );
        const cursor = request.cursor ?? after?.slice(prefix.length);
        const page = { ...request, cursor };
        const { newest: minHeight } = state.range();
        const calledAt = presentTime(chain, consistency);
        return runInTurn('list', context, async () => {
          const entries = await listPage(state, PREFIX + prefix, page, minHeight);
          const newest = state.newest();
          const now = presentTime(chain, consistency);
          const { rulesVersion } = chain.status();
          // Only the listed values go with the listed keys. Those of a later block would show half of a transaction.
          const present = ([path, bytes]: StateEntry) => {
            const key = path.slice(PREFIX.length);
            const listed = keyValues.get({ get: () => bytes }, key);
            // But a lease that was renewed in time must never appear to have expired.
            const found =
              isLive(key, listed, calledAt) && !isLive(key, listed, now) ? keyValues.get(newest, key) : listed;
            return found !== null && isLive(key, found, now) !== expired
              ? presentKeyValue(key, found, rulesVersion)
              : null;
          };
          return ok(await presentPage(entries, PREFIX + prefix, page, context, present));
        });
      },
    }),
    method({
      name: 'kv_getHistory',
      summary:
        'Lists the transactions that changed a key, newest first, with the value that each of them left. The ' +
        'history starts at block `oldestHeight`.',
      notes: [HISTORY_NOTE],
      cost: HISTORY_COST,
      params: { key: keyName, ...historyParams },
      result: historyObject(changeObject),
      errors: HISTORY_ERRORS,
      handler: ({ key, ...request }, context) =>
        historyPage(chain, kvHistoryId(key), request, context, each => presentLastChange(each, key)),
    }),
  ];
}
