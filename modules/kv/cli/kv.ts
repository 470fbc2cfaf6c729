import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  displayOf,
  eventDescription,
  fetchNewestItems,
  fieldTable,
  integer,
  keepTrying,
  printable,
  printableLines,
  readAccountNames,
  readBytes,
  type SendOptions,
  type SigningContext,
  sendAction,
  table,
  toDisplayValue,
  usageError,
  withSendOptions,
  writeStateProof,
} from '../../../cli/module.ts';
import type { KeyValue } from '../../../client/api.ts';
import { withIdempotencyNames } from '../../../client/idempotency/event-names.ts';
import { lookUpAll } from '../../../client/reading/lookups.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { ABSENT, type Condition, keyValues } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { type FollowedValue, followKeys } from '../client/key-stream.ts';
import { registerKvLock } from './lock.ts';
import { registerKvPrune } from './prune.ts';
import { checkValueSize, parseKvKey, parseTtl, valueText } from './values.ts';

interface ChangeOptions extends SendOptions {
  readonly ifAbsent?: true;
  readonly ifRevision?: number;
}

interface PutOptions extends ChangeOptions {
  readonly file?: string;
  readonly ttl?: number;
}

export function registerKv(program: Command): void {
  const kv = program.command('kv').description('store, read and watch shared values, and take locks');
  registerQueries(kv);
  registerKvWatch(kv);
  registerProof(kv);
  registerChanges(kv);
  registerKvPrune(kv);
  registerKvLock(kv);
}

function registerQueries(kv: Command): void {
  kv.command('get <key>')
    .description('show the value of a key, and which member owns it')
    .option('--raw', 'print the value only; byte for byte, except on a terminal')
    .addHelpText('after', '\nExample:\n  quorate kv get org0/price')
    .action(async (key: string, { raw }: { raw?: true }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const found = unwrap(await rpc.call('kv_get', { key: parseKvKey(key) }));
      if (raw) {
        const value = Buffer.from(found.value, 'base64');
        // Any member may have written the value.
        process.stdout.write(process.stdout.isTTY ? printableLines(value.toString()) : value);
        return;
      }
      const changes = output.json ? null : await rpc.call('kv_getHistory', { key: found.key, limit: 1 });
      const transaction = changes?.ok ? changes.value.items[0]?.transaction : undefined;
      const done = transaction === undefined ? null : await completedText(context, found.key, transaction);
      output.answer(found, () =>
        fieldTable([
          ['value', done ?? valueText(found.value)],
          ['member', found.member],
          ['revision', found.revision],
          ['created', `at revision ${found.createRevision}`],
          ['expires', found.until ?? 'never'],
          ...(transaction === undefined ? [] : [['transaction', transaction] as const]),
        ]),
      );
    });
  kv.command('list [prefix]')
    .description('list keys with their values: all, or those with a prefix')
    .option('--expired', 'list expired keys, which anyone may delete')
    .addHelpText('after', '\nExample:\n  quorate kv list org0/')
    .action(async (prefix: string | undefined, options: { expired?: true }, command: Command) => {
      const { rpc, output } = contextOf(command);
      const params = prefix === undefined ? options : { ...options, prefix: parseKvKey(prefix) };
      const items = unwrap(await everyItem(rpc, 'kv_list', params));
      output.answer({ keys: items }, () => (items.length === 0 ? 'no keys' : listOf(items)));
    });
  kv.command('history <key>')
    .description('show earlier values of a key, newest first, from a node that keeps the history')
    .option('--limit <count>', 'number of changes', integer(1, 1_000_000), 20)
    .addHelpText('after', '\nExample:\n  quorate kv history org0/price')
    .action(async (key: string, { limit }: { limit: number }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const { items, next, oldestHeight } = await fetchNewestItems(
        context,
        'kv_getHistory',
        { key: parseKvKey(key) },
        limit,
      );
      const members = output.json ? new Map() : await membersOf(rpc, new Set(items.map(item => item.sender)));
      const done = output.json
        ? []
        : await Promise.all(items.map(item => completedText(context, key, item.transaction)));
      output.answer({ key, items, next, oldestHeight }, () =>
        items.length === 0
          ? `no history of ${key}`
          : table(
              ['time', 'revision', 'value', 'by', 'transaction'],
              items.map(({ time, revision, value, sender, transaction }, i) => [
                time,
                revision,
                value === null ? 'deleted' : (done[i] ?? valueText(value)),
                members.get(sender),
                transaction,
              ]),
              { accountNames: readAccountNames(context.home) },
            ),
      );
    });
}

/**
 * Describes what a transaction did under an idempotency key. Returns null for any other key, or if the node no longer
 * has the transaction.
 */
async function completedText(context: Context, key: string, transaction: string): Promise<string | null> {
  const name = parseIdempotencyKey(key);
  const known = name === null ? null : await context.rpc.call('tx_get', { id: transaction });
  if (!known?.ok) return null;
  const done = withIdempotencyNames(known.value.receipt?.events ?? []).flatMap(([event, usedName]) =>
    usedName === name ? [event] : [],
  );
  const events = (await toDisplayValue(done, displayOf(context))) as typeof done;
  return events.length === 0 ? null : events.map(event => eventDescription(event, 0, context.modules)).join('; ');
}

/** Returns the member of each account. */
async function membersOf(rpc: Rpc, accounts: ReadonlySet<string>): Promise<ReadonlyMap<string, string | null>> {
  const members = new Map<string, string | null>();
  await lookUpAll([...accounts], async address =>
    members.set(address, unwrap(await rpc.call('account_get', { address })).member),
  );
  return members;
}

function registerProof(kv: Command): void {
  kv.command('proof <key>')
    .description('write a proof of the value of a key, or that it does not exist, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate kv proof org0/price --out price.proof')
    .action((key: string, { out }: { out: string }, command: Command) =>
      writeStateProof(contextOf(command), out, keyValues.path(parseKvKey(key))),
    );
}

const listOf = (items: readonly KeyValue[]): string =>
  table(
    ['key', 'value', 'member', 'revision', 'until'],
    items.map(({ key, value, member, revision, until }) => [key, valueText(value), member, revision, until ?? '']),
  );

function registerChanges(kv: Command): void {
  withChangeOptions(kv.command('put <key> [value]').description('set the value of a key'))
    .option('--if-absent', 'only if the key does not exist')
    .option('--file <file>', 'read the value from a file')
    .option('--ttl <time>', 'expire after this time, such as 90s, 10m, 24h, 7d (default: never)', parseTtl)
    .addHelpText('after', '\nExample:\n  quorate kv put org0/price 12.50 --wallet org0')
    .action(
      sendAction(({ options }: SigningContext<PutOptions>, key: string, text: string | undefined) => {
        const value = readValue(text, options.file);
        const payload = { key: parseKvKey(key), value, ttlMs: options.ttl ?? null, condition: conditionOf(options) };
        return [operationOf(put, payload)];
      }),
    );
  withChangeOptions(kv.command('delete <key...>').description('delete keys, all of them or none'))
    .addHelpText('after', '\nExample:\n  quorate kv delete org0/price --wallet org0')
    .action(
      sendAction(({ options }: SigningContext<ChangeOptions>, keys: string[]) => {
        if (keys.length > 1 && options.ifRevision !== undefined)
          throw usageError('--if-revision is for one key', 'delete them one by one: each has its own revision');
        return keys.map(key => operationOf(remove, { key: parseKvKey(key), condition: conditionOf(options) }));
      }),
    );
}

const withChangeOptions = (command: Command): Command =>
  withSendOptions(command)
    .requiredOption('--wallet <name>', 'an account of the member that owns the key')
    .option(
      '--if-revision <n>',
      'only if the key is still at this revision, which kv get prints',
      integer(1, Number.MAX_SAFE_INTEGER),
    );

function conditionOf({ ifAbsent, ifRevision }: ChangeOptions): Condition | null {
  if (ifAbsent && ifRevision !== undefined)
    throw usageError('--if-absent and --if-revision cannot be used together', 'give one of them');
  if (ifAbsent) return ABSENT;
  return ifRevision === undefined ? null : { type: 'changed', revision: ifRevision };
}

function readValue(text: string | undefined, file: string | undefined): Bytes {
  if ((text === undefined) === (file === undefined))
    throw usageError('give exactly one value', 'write it after the key, or use --file');
  return checkValueSize(file === undefined ? utf8(text!) : readBytes(file));
}

interface WatchOptions {
  readonly from?: number;
  readonly current?: true;
}

function registerKvWatch(kv: Command): void {
  kv.command('watch [prefix]')
    .description('show changes of keys as soon as they are final, until Ctrl-C; with --json one per line')
    .option('--from <height>', 'start with this block (default: the next one)', integer(0, Number.MAX_SAFE_INTEGER))
    .option('--current', 'start with the current values')
    .addHelpText('after', '\nExample:\n  quorate kv watch org0/ --current')
    .action(async (prefix: string | undefined, { from, current }: WatchOptions, command: Command) => {
      if (current && from !== undefined)
        throw usageError('--current and --from cannot be used together', 'give one of them');
      const { rpc, urls, output } = contextOf(command);
      const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
      const start = current ? {} : { from: `${from ?? finalHeight + 1}:0` };
      const options = { ...start, ...keepTrying(output) };
      const keys = followKeys(urls, prefix === undefined ? '' : parseKvKey(prefix), options);
      for await (const { change, ...entry } of keys) {
        output.answerLine(
          { ...entry, ...change },
          () => `${change === null ? '' : `${change.time}  `}${lineOf(entry)}`,
        );
        await output.drained();
      }
    });
}

function lineOf({ revision, key, value, until }: Omit<FollowedValue, 'change'>): string {
  const text = value === null ? 'deleted' : valueText(value);
  return printable(`${revision}  ${key}  ${text}${until === null ? '' : `  until ${until}`}`);
}
