/** Proofs of keys and locks: the command that writes them, and what `quorate verify` shows. */
import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  type Fields,
  type ModuleCli,
  matching,
  type ProvableEntry,
  paragraph,
  parseTimeOption,
  usageError,
  writeProof,
  writeStateProof,
} from '../../../cli/module.ts';
import { eachPage } from '../../../client/reading/pages.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { fetchHolder, type Lock } from '../client/lock.ts';
import { nameOf } from '../rules/records.ts';
import { holders, isNamespaceName, keys } from '../rules/state.ts';
import { holderFields, LOCK_NAMES, parseKey } from './locks.ts';
import { findNamespace } from './namespaces.ts';

interface ProofOptions {
  readonly out: string;
  readonly lock?: true;
  readonly at?: string;
}

async function proveEntry(context: Context, out: string, key: string): Promise<void> {
  if (unwrap(await context.rpc.call('state_get', { key })).value === null)
    context.output.warn('warning: this proves that there is none; the lock of a recipe ends in /');
  await writeStateProof(context, out, key);
}

/** The present holder is proven by the state, and a former one by the receipt of its release. */
async function proveHolder(context: Context, of: Lock, out: string, at: Millis | null): Promise<void> {
  const { rpc, output } = context;
  const namespace = of.namespace;
  const lock = nameOf(of.lock);
  const since = (await fetchHolder(rpc, of))?.since ?? Number.POSITIVE_INFINITY;
  if (at === null || since <= at) return proveEntry(context, out, holders.path(namespace, lock));
  for await (const page of eachPage(rpc, 'coordination_getLockHistory', {
    namespace,
    lock,
    since: formatTimestamp(at),
  })) {
    const found = page.find(({ tenures }) => tenures.some(each => Date.parse(each.since) <= at));
    if (found) return writeProof(output, out, unwrap(await rpc.call('tx_getProof', { id: found.transaction })));
  }
  const message = `nobody held ${lock} at ${formatTimestamp(at)}, as far as the history of the node goes`;
  throw new FaultError({ code: 'NOT_FOUND', message, hint: 'see quorate coordination holders' });
}

export function registerProof(group: Command): void {
  group
    .command('proof <namespace> <key>')
    .description('write a proof of the value of a key or node, or of who held a lock, for quorate verify')
    .option('--lock', 'prove who holds the lock of that name, and since when')
    .option('--at <time>', 'with --lock: who held it then, such as 2027-12-31T08:00:00Z')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', paragraph(LOCK_NAMES))
    .addHelpText('after', '\nExample:\n  quorate coordination proof apps billing/ --lock --out leader.proof')
    .action(async (name: string, text: string, { out, lock, at }: ProofOptions, command: Command) => {
      if (at !== undefined && !lock)
        throw usageError('--at is for locks', 'add --lock; a value is proven as it is now');
      const context = contextOf(command);
      const key = parseKey(text);
      const time = at === undefined ? null : parseTimeOption('--at', at);
      if (time !== null && time > Date.now()) throw usageError(`${at} is in the future`, 'leave --at out for now');
      const namespace = await findNamespace(context.rpc, name);
      if (lock) await proveHolder(context, { namespace, lock: key }, out, time);
      else await proveEntry(context, out, keys.path(namespace, nameOf(key)));
    });
}

function describeKey(stored: Bytes | null): Fields {
  if (stored === null) return { present: false };
  const { key: _, value, time, ...record } = decodeTrusted(keys.codec, stored).record;
  const text = decodePrintable(value);
  return {
    present: true,
    ...(text !== null && { text }),
    value: toBase64(value),
    ...record,
    written: formatTimestamp(time),
  };
}

const describeHolder = (stored: Bytes | null): Fields =>
  stored === null
    ? { present: false }
    : {
        present: true,
        holder: holderFields(decodeTrusted(holders.codec, stored)),
        note: 'nobody else held it; its lease may have run out',
      };

/** One part, because a key can have a `/`. */
const isNamed = (path: string): boolean => isNamespaceName(path.split('/')[0]!) && /^[^/]+\/[!-~]{1,160}$/.test(path);

const family = (entry: typeof keys | typeof holders, describe: (stored: Bytes | null) => Fields): ProvableEntry => ({
  entry: { ...entry, path: (name: string) => entry.path(name, '').slice(0, -1) } as ProvableEntry['entry'],
  parts: { name: matching(isNamed) },
  command: 'quorate coordination proof',
  describe,
});

export const PROVABLE: readonly ProvableEntry[] = [family(keys, describeKey), family(holders, describeHolder)];

/** A receipt shows who held each lock that its transaction has released. */
export const verifyReleases: NonNullable<ModuleCli['verify']> = {
  options: () => [],
  run({ claim, time }) {
    const events = claim.type === 'transaction' ? claim.receipt.events : [];
    const heldLocks = events
      .filter(({ kind }) => kind === 'coordination.released')
      .map(({ attributes }) => ({
        ...attributes,
        since: formatTimestamp(Number(attributes.since)),
        until: formatTimestamp(time),
      }));
    return heldLocks.length === 0 ? {} : { heldLocks };
  },
};
