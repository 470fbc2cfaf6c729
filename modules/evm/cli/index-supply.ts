import type { Command } from 'commander';
import {
  contextOf,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  paragraph,
  selectSynced,
} from '../../../cli/module.ts';
import { eachPage } from '../../../client/reading/pages.ts';
import { applyRule } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { sendTransaction } from '../../../client/transactions/send.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { KEYS_LISTED } from '../../../ledger/rules-version.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { LISTED_PREFIXES } from '../../supply/rules/key-lists.ts';
import { isSupplyIndexed } from '../../supply/rules/recall/recall-verdict.ts';
import { INDEXED_KEYS_MAX, indexSupply } from '../rules/index-supply.ts';

/** Leaves room for the rest of a transaction. */
const PAYLOAD_SHARE = 0.5;

export function registerIndexSupply(evm: Command): void {
  evm
    .command('index-supply')
    .description('let contracts see the recalls and goods that were recorded before version 7 of the rules')
    .requiredOption('--wallet <name>', 'an administrator')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', paragraph('Run it once after the vote for version 7. If it is interrupted, run it again.'))
    .addHelpText('after', '\nExample:\n  quorate evm index-supply --wallet org0')
    .action(async (options: PassphraseOptions & { wallet: string }, command: Command) => {
      const { rpc, home, output } = await selectSynced(contextOf(command));
      const { rulesVersion, limits } = unwrap(await rpc.call('chain_getStatus', {}));
      if (rulesVersion < KEYS_LISTED)
        throw new FaultError({
          code: 'RULES_TOO_OLD',
          message: `the network follows version ${rulesVersion} of the rules`,
          hint: `validators vote for version ${KEYS_LISTED} first: quorate validators propose rules ${rulesVersion + 1}`,
        });
      if (await applyRule(rpc, isSupplyIndexed))
        return output.answer({ keys: 0 }, () => 'contracts see all goods already; nothing was sent');
      const wallet = await openSignatory({ home, output }, options.wallet, options);
      const send = async (keys: readonly string[], isLast: boolean) =>
        unwrap(await sendTransaction(rpc, wallet, [operationOf(indexSupply, { keys, isLast })]));
      let count = 0;
      for await (const keys of batchesOfKeys(rpc, PAYLOAD_SHARE * limits.transactionBytesMax)) {
        await send(keys, false);
        count += keys.length;
        output.note(`${count} keys so far`);
      }
      await send([], true);
      output.answer({ keys: count }, () => `indexed ${count} keys; contracts see all goods`);
    });
}

async function* batchesOfKeys(rpc: Rpc, bytesMax: number): AsyncGenerator<readonly string[], void> {
  let batch: string[] = [];
  let bytes = 0;
  for (const prefix of LISTED_PREFIXES)
    for await (const items of eachPage(rpc, 'state_list', { prefix }))
      for (const { key } of items) {
        if (batch.length === INDEXED_KEYS_MAX || bytes + key.length > bytesMax) {
          yield batch;
          batch = [];
          bytes = 0;
        }
        batch.push(key);
        bytes += key.length;
      }
  if (batch.length > 0) yield batch;
}
