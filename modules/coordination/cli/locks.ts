/** Who holds a lock, and who has held it. */

import type { Command } from 'commander';
import { contextOf, integer, paragraph, table, usageError } from '../../../cli/module.ts';
import { firstItems } from '../../../client/reading/pages.ts';
import { applyRule } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { type Bytes, concatBytes, fromHex, utf8 } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { fetchHolder } from '../client/lock.ts';
import { KEY_BYTES_MAX, nameOf } from '../rules/records.ts';
import { type Holder, isLive, leases } from '../rules/state.ts';
import { findNamespace } from './namespaces.ts';

/** As `holders` prints it: `%` and two hex digits stand for a byte. */
export function parseKey(text: string): Bytes {
  const parts = text
    .split(/%([0-9a-f]{2})/i)
    .map((part, at) => (at % 2 === 0 ? utf8(part) : fromHex(part.toLowerCase())!));
  const key = concatBytes(...parts);
  if (key.length > 0 && key.length <= KEY_BYTES_MAX && !text.includes('\ufffd')) return key;
  throw usageError('that is no key', `use 1 to ${KEY_BYTES_MAX} bytes, and write those that are no text like %ff`);
}

/** False once the lease has run out, although no gateway has ended it yet. */
async function isHeld(rpc: Rpc, namespace: string, { lease }: Holder): Promise<boolean> {
  const time = Date.parse(unwrap(await rpc.call('chain_getStatus', {})).now);
  return applyRule(rpc, state => {
    const found = leases.get(state, namespace, lease);
    return found !== null && isLive(state, namespace, found.lease, time);
  });
}

export const LOCK_NAMES =
  'The lock of a recipe of etcd or ZooKeeper is its folder, with a / at the end. Any other lock is a key. Write % as %25, and any byte like %ff.';

export const holderFields = ({ key, member, sequencer, since }: Holder) => ({
  key: nameOf(key),
  member,
  sequencer,
  since: formatTimestamp(since),
});

export function registerLocks(group: Command): void {
  group
    .command('holders <namespace> <lock>')
    .description('show who holds a lock, and who has held it, with their sequencers')
    .option('--limit <count>', 'number of former holders', integer(1, 10_000), 20)
    .addHelpText('after', paragraph(LOCK_NAMES))
    .addHelpText('after', '\nExample:\n  quorate coordination holders apps billing/')
    .action(async (name: string, text: string, { limit }: { limit: number }, command: Command) => {
      const { rpc, output } = contextOf(command);
      const lock = parseKey(text);
      const namespace = await findNamespace(rpc, name);
      const found = await fetchHolder(rpc, { namespace, lock });
      const released = unwrap(
        await firstItems(rpc, 'coordination_getLockHistory', { namespace, lock: nameOf(lock) }, limit),
      );
      const holder = found && { ...holderFields(found), isLive: await isHeld(rpc, namespace, found) };
      const former = released.items
        .flatMap(({ tenures }) => tenures.toReversed())
        .filter(each => each.sequencer !== holder?.sequencer)
        .slice(0, limit);
      const rows = [
        ...(holder ? [{ ...holder, until: holder.isLive ? 'holds it' : 'its lease has run out' }] : []),
        ...former,
      ];
      output.answer({ holder, former }, () =>
        rows.length === 0
          ? `nobody has held it${text.endsWith('/') ? '' : `; the lock of a recipe ends in /`}`
          : table(
              ['member', 'sequencer', 'since', 'until', 'key'],
              rows.map(each => [each.member, each.sequencer, each.since, each.until, each.key]),
            ),
      );
    });
}
