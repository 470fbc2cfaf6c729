/** The command that prints an anchored value as contracts and modules take it. */
import type { Command } from 'commander';
import { contextOf, fieldTable, paragraph } from '../../../cli/module.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { type Bytes, toHex } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { chooseVersion, VERSION_OPTION, withAnchorHint } from './choice.ts';
import { openCollection, type PrivateOptions, parseKey, withWallet } from './options.ts';

interface DisclosureOptions extends PrivateOptions {
  readonly id?: string;
  readonly base64?: true;
}

async function print(name: string, key: string, options: DisclosureOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const collection = await openCollection(context, name, options);
  const chosen = await chooseVersion(collection, parseKey(key), options.id);
  const { version, body } = unwrap(withAnchorHint(await collection.disclosure(chosen)));
  const textOf = (bytes: Bytes): string => (options.base64 ? toBase64(bytes) : `0x${toHex(bytes)}`);
  const fields = { id: chosen.id, version: textOf(version), body: textOf(body) };
  context.output.answer(fields, () => fieldTable(Object.entries(fields)));
}

export function registerDisclosure(group: Command): void {
  withWallet(
    group.command('disclosure <name> <key>').description('print an anchored value so that a contract can check it'),
  )
    .option(...VERSION_OPTION)
    .option('--base64', 'print base64, for the payload of an operation (default: hex, for a contract)')
    .addHelpText(
      'after',
      paragraph('This sends nothing. Once the body is in a transaction, every member can read the value for good.'),
    )
    .addHelpText('after', '\nExample:\n  quorate collection disclosure prices juice --wallet org0')
    .action(print);
}
