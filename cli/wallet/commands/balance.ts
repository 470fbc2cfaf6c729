import type { Command } from 'commander';
import type { Balance } from '../../../client/api.ts';
import { readAccount } from '../../../client/reading/account-stream.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { holdings } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { contextOf, modulesOf } from '../../context.ts';
import { parseTokenSymbol } from '../../input/parse.ts';
import { writeStateProof } from '../../ledger/proof.ts';
import { setAsideLabel } from '../../module-cli.ts';
import { printable, table } from '../../output/layout.ts';
import { accountOfKeys } from '../rotated-key.ts';
import { readWallets, resolveAddress } from '../store.ts';

export function registerWalletBalance(wallet: Command): void {
  const asideLabel = setAsideLabel(modulesOf(wallet));
  wallet
    .command('balance <name-or-address>')
    .description(`show the balances of an account, and what it has ${asideLabel} or staked`)
    .addHelpText('after', '\nExample:\n  quorate wallet balance alice')
    .action(async (owner: string, _options, command: Command) => {
      const context = contextOf(command);
      const { home, rpc, output } = context;
      const address = resolveAddress(context, owner);
      const { balances, member } = unwrap(await readAccount(rpc, address));
      const other = balances.length === 0 && member === null ? await otherAccount(rpc, home, address) : null;
      if (other !== null) output.note(`note: no member has registered this account; ${printable(other)}`);
      const rows = balances.flatMap(balance => rowsOf(balance, asideLabel));
      output.answer({ address, balances }, () =>
        balances.length === 0 ? `${address} holds nothing` : table(['token', 'amount', ''], rows),
      );
    });
}

/** Says which other account the key of a local wallet signs for; null if there is none. */
async function otherAccount(rpc: Rpc, home: string, address: Address): Promise<string | null> {
  const wallet = readWallets(home).wallets.find(local => local.address === address);
  return wallet ? accountOfKeys(rpc, [wallet.publicKey]) : null;
}

/** Returns a row for the balance, and one for each amount that belongs to the account but cannot be spent now. */
const rowsOf = ({ token, amount, decimals, frozen, setAside, staked }: Balance, asideLabel: string): string[][] =>
  [
    { units: amount, what: frozen ? 'frozen' : '' },
    { units: setAside, what: asideLabel },
    { units: staked, what: 'staked' },
  ].flatMap(({ units, what }, i) =>
    i === 0 || units !== '0' ? [[token, formatAmount(BigInt(units), decimals), what]] : [],
  );

export function registerWalletProof(wallet: Command): void {
  const asideLabel = setAsideLabel(modulesOf(wallet));
  wallet
    .command('proof <name-or-address>')
    .description(`write a proof of a balance, and of what is ${asideLabel} or staked, for quorate verify`)
    .requiredOption('--token <symbol>', 'the token', parseTokenSymbol)
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate wallet proof alice --token QRT --out balance.proof')
    .action(async (owner: string, { token, out }: { token: string; out: string }, command: Command) => {
      const context = contextOf(command);
      const address = resolveAddress(context, owner);
      // Check that the token exists: a proof that the account holds none of it could be mistaken for an answer.
      unwrap(await context.rpc.call('token_get', { token }));
      await writeStateProof(context, out, holdings.path(token, address));
    });
}
