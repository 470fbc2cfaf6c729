import type { Command } from 'commander';
import {
  contextOf,
  paragraph,
  type SendOptions,
  type SigningContext,
  sendAction,
  table,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { decodeEntry, fetchEntries, fetchEntry } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { setAccess } from '../rules/namespace.ts';
import { heads, namespaces } from '../rules/state.ts';
import { type AccessOptions, accessOf, accessText, parseNamespace, withAccessOptions } from './access.ts';

/** Returns the name, if a namespace has it. */
export async function findNamespace(rpc: Rpc, name: string): Promise<string> {
  if ((await fetchEntry(rpc, namespaces, parseNamespace(name))) !== null) return name;
  throw new FaultError({
    code: 'NOT_FOUND',
    message: `there is no namespace ${name}`,
    hint: 'see quorate coordination list',
  });
}

async function list(_options: object, command: Command): Promise<void> {
  const { rpc, output } = contextOf(command);
  const prefix = namespaces.path('');
  const entries = unwrap(await everyItem(rpc, 'state_list', { prefix }));
  const found = await fetchEntries(
    rpc,
    heads,
    entries.map(({ key }) => key.slice(prefix.length)),
  );
  const all = entries.map(({ key, value }) => {
    const name = key.slice(prefix.length);
    const { revision, compacted, bytes } = found.get(name)!;
    const { protocol, owner, writers } = decodeEntry(namespaces, value, name)!;
    return { name, protocol, owner, writers, revision, compacted, bytes };
  });
  const rows = all.map(each => [each.name, each.protocol, each.owner, each.revision, each.bytes, accessText(each)]);
  output.answer({ namespaces: all }, () =>
    rows.length === 0
      ? 'no namespaces: quorate gateway creates one'
      : table(['name', 'protocol', 'owner', 'revision', 'bytes', 'access'], rows),
  );
}

export function registerNamespaces(group: Command): void {
  group
    .command('list')
    .description('list the namespaces of the network')
    .addHelpText('after', '\nExample:\n  quorate coordination list')
    .action(list);
  withAccessOptions(
    withSendOptions(group.command('set-access <namespace>').description('set who may write to a namespace')),
  )
    .requiredOption('--wallet <name>', 'a manager of the member that has created it')
    .addHelpText('after', paragraph('It replaces the list. A member keeps the leases that it has.'))
    .addHelpText('after', '\nExample:\n  quorate coordination set-access apps --writers org0,org1 --wallet org0')
    .action(
      sendAction(({ options }: SigningContext<SendOptions & AccessOptions>, name: string) => {
        if (options.writers === undefined) throw usageError('--writers is missing', "name members, or '*' for all");
        return [operationOf(setAccess, { namespace: parseNamespace(name), ...accessOf(options) })];
      }),
    );
}
