import type { Command } from 'commander';
import {
  checkNotRunning,
  contextOf,
  fieldTable,
  loadSuccession,
  openWallet,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
} from '../../../cli/module.ts';
import { createTransactionBody, signTransaction } from '../../../client/transactions/transaction.ts';
import type { Wallet } from '../../../client/wallet/wallet.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { RegisteredValidator } from '../../../ledger/system/validators/active-set.ts';

interface SucceedOptions extends PassphraseOptions {
  readonly node: string;
  readonly keep: readonly string[];
  readonly lost?: readonly string[];
  readonly wallet: readonly string[];
}

const listed = (names: string): readonly string[] => names.split(',').map(name => name.trim());

export function registerSucceed(validators: Command): void {
  validators
    .command('succeed')
    .description('recover a network that has lost its quorum for good, with the validators that remain')
    .requiredOption('--node <dir>', 'the home of the stopped node that has the most blocks')
    .requiredOption('--keep <names>', 'the validators that remain: names or keys, comma-separated', listed)
    .option('--lost <names>', 'all others, to confirm that their keys are gone for good', listed)
    .requiredOption(
      '--wallet <names>',
      'an account with the role validate; if it needs several keys, all their wallets, comma-separated',
      listed,
    )
    .option(...PASSPHRASE_OPTION)
    .addHelpText(
      'after',
      '\nExample:\n  quorate validators succeed --node net/node0 --keep node0,node1 --lost node2,node3 --wallet org0',
    )
    .action(succeed);
}

async function succeed(
  { node, keep, lost = [], wallet: names, ...options }: SucceedOptions,
  command: Command,
): Promise<void> {
  const { home, modules, output } = contextOf(command);
  checkNotRunning(node);
  const wallets: Wallet[] = [];
  // Open the wallets one after the other, because each may ask for its passphrase.
  for (const name of names) wallets.push(await openWallet(home, name, options));
  const sender = wallets[0]!.address;
  const keys = wallets.map(wallet => wallet.key);
  const { makeSuccession } = await loadSuccession();
  const succession = await makeSuccession({
    home: node,
    modules: await modules.loadNode(),
    keep,
    lost,
    sign: (chainId, validUntil, operation) =>
      signTransaction(createTransactionBody({ chainId, sender, validUntil, operations: [operation] }), keys),
  });
  const named = (validators: readonly RegisteredValidator[]) =>
    validators.map(validator => ({
      name: validator.name,
      member: validator.member,
      key: publicKeyText(validator.key),
    }));
  const namesOf = (validators: readonly RegisteredValidator[]) =>
    validators.map(validator => validator.name).join(', ');
  const { height, block, genesis, successors, leftOut, replaced } = succession;
  for (const succession of replaced)
    output.note(
      `warning: this replaces the succession by block ${succession}; if another node has a genesis.json that names ` +
        'that block, replace it before the node starts, or there are two networks',
    );
  output.answer({ height, block, genesis, validators: named(successors), leftOut: named(leftOut), replaced }, () =>
    [
      fieldTable([
        ['remaining', namesOf(successors)],
        ['removed', namesOf(leftOut)],
        ['block', `${block}, height ${height}`],
      ]),
      '',
      `Replace the genesis.json of every node that remains with ${genesis}, and restart these nodes.`,
      'Everybody who verifies proofs needs it, too, and has to confirm the id of the block with several members.',
    ].join('\n'),
  );
}
