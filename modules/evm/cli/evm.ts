import type { Command } from 'commander';
import {
  contextOf,
  fieldTable,
  paragraph,
  parseMemberId,
  type SendOptions,
  type SigningContext,
  sendAction,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { isDeadEnd, numericChainId } from '../rules/addresses.ts';
import { allow, revoke } from '../rules/allow.ts';
import { linking, readAddress } from './addresses.ts';
import { registerImport } from './import/command.ts';
import { registerIndexSupply } from './index-supply.ts';

interface AllowOptions extends SendOptions {
  readonly member: MemberId;
  readonly deploy?: true;
}

const WALLET = ['--wallet <name>', 'a manager of the member, or an administrator'] as const;
const EXAMPLE = '0x70997970C51812dc3A010C7d01b50e0d17dc79C8';

export function registerEvm(program: Command): void {
  const evm = program
    .command('evm')
    .description('let Ethereum addresses send transactions, look them up, and import a state');
  withSendOptions(evm.command('allow <address>').description('let an address send, as an account of a member'))
    .requiredOption('--member <id>', 'the member that answers for it', parseMemberId)
    .option('--deploy', 'let it deploy contracts too; without this, it loses that right')
    .requiredOption(...WALLET)
    .addHelpText('after', `\nExample:\n  quorate evm allow ${EXAMPLE} --member org0 --deploy --wallet org0`)
    .action(
      sendAction(async (context: SigningContext<AllowOptions>, text: string) => {
        const { member, deploy: mayDeploy = false } = context.options;
        const [address, named] = await readAddress(context, text);
        if (isDeadEnd(address))
          throw usageError(`${text} is no address of a key`, 'give 0x and 40 hex digits, or a wallet');
        return [...linking(named), operationOf(allow, { address, member, mayDeploy })];
      }),
    );
  withSendOptions(evm.command('revoke <address>').description('end that; the address keeps its tokens'))
    .requiredOption(...WALLET)
    .addHelpText('after', `\nExample:\n  quorate evm revoke ${EXAMPLE} --wallet org0`)
    .action(
      sendAction(async (context: SigningContext, text: string) => [
        operationOf(revoke, { address: (await readAddress(context, text))[0] }),
      ]),
    );
  withSendOptions(evm.command('link <account>').description('make the address of a wallet or account stand for it'))
    .requiredOption('--wallet <name>', 'any account')
    .addHelpText('after', paragraph('Do this before Ethereum tools pay it. quorate contract does it by itself.'))
    .addHelpText('after', '\nExample:\n  quorate evm link treasury --wallet org0')
    .action(
      sendAction(async (context: SigningContext, text: string) => {
        const [, named] = await readAddress(context, text);
        if (named.length === 0) throw usageError(`${text} needs no link`, 'give a wallet, or an account: qr1…');
        return linking(named);
      }),
    );
  evm
    .command('show [address]')
    .description('show the numeric chain id, or the address of a wallet, account or token, and its rights')
    .addHelpText('after', '\nExample:\n  quorate evm show QRT')
    .action(async (text: string | undefined, _options: object, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const [address, [account]] = text === undefined ? [null, []] : await readAddress(context, text);
      const shown = address
        ? unwrap(await rpc.call('evm_getAddress', { address }))
        : { chainId: numericChainId(unwrap(await rpc.call('chain_getStatus', {})).chainId) };
      if ('account' in shown && account && account !== shown.account)
        output.note(`the address does not stand for that account yet: run quorate evm link ${text} --wallet NAME`);
      output.answer(shown, () => fieldTable(Object.entries(shown).filter(([, value]) => value !== null)));
    });
  registerImport(evm);
  registerIndexSupply(evm);
}
