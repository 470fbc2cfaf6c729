import type { Command } from 'commander';
import {
  contextOf,
  parseHash,
  readGenesis,
  type SendOptions,
  send,
  sendAction,
  table,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { genesis as genesisCodec } from '../../../ledger/genesis/genesis.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { callOff } from '../rules/call-off.ts';
import { GENESIS_BYTES_MAX, isProvable } from '../rules/remote-ledgers.ts';
import { trust } from '../rules/trust.ts';
import { parseChainId } from './ledgers.ts';
import { registerOffer, registerOpen } from './offer.ts';
import { registerSettling } from './settle.ts';
import { registerDealShow } from './show.ts';

export function registerDeal(program: Command): void {
  const deal = program.command('deal').description('atomic payments on one or more ledgers: all are made, or none');
  registerLedgers(deal);
  registerOffer(deal);
  registerOpen(deal);
  registerSettling(deal);
  registerCallOff(deal);
  registerDealShow(deal);
}

function registerLedgers(deal: Command): void {
  deal
    .command('ledgers')
    .description('list the ledgers that this one trusts, or trusted')
    .addHelpText('after', '\nExample:\n  quorate deal ledgers')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'deal_listLedgers', {}));
      output.answer({ ledgers: items }, () =>
        items.length === 0
          ? 'this ledger trusts no other one'
          : table(
              ['ledger', 'engine', 'validators', 'genesis id', 'successions', 'trusted'],
              items.map(trusted => [
                trusted.ledger,
                trusted.engine,
                trusted.validators,
                trusted.genesisId,
                trusted.successions.map(({ height, block }) => `${height}: ${block}`).join(' ') || 'none',
                trusted.distrusted === null ? 'yes' : `no, since ${trusted.distrusted}`,
              ]),
            ),
      );
    });
  withSendOptions(deal.command('trust <genesis>').description('trust the ledger with this genesis.json'))
    .requiredOption('--wallet <name>', 'an account with the role administer')
    .addHelpText('after', '\nExample:\n  quorate deal trust other/genesis.json --wallet org0')
    .action(
      sendAction((_context, path: string) => {
        const genesis = readGenesis(path);
        const { chainId: ledger, consensus, successions } = genesis;
        if (!isProvable(consensus.engine))
          throw usageError(
            `${ledger} runs ${consensus.engine}, whose blocks cannot be proved to other ledgers`,
            'see docs/engines.md',
          );
        const encoding = encode(genesisCodec, genesis);
        if (encoding.length > GENESIS_BYTES_MAX) throw tooLarge(ledger, encoding.length);
        return [operationOf(trust, { ledger, genesis: { encoding, successions } })];
      }),
    );
  withSendOptions(deal.command('distrust <ledger>').description('stop trusting a ledger, by its chain id'))
    .requiredOption('--wallet <name>', 'an account with the role administer')
    .addHelpText('after', '\nExample:\n  quorate deal distrust quorate-1f2e --wallet org0')
    .action(sendAction((_context, id: string) => [operationOf(trust, { ledger: parseChainId(id), genesis: null })]));
}

const tooLarge = (ledger: ChainId, bytes: number): FaultError =>
  new FaultError({
    code: 'GENESIS_TOO_LARGE',
    message: `the genesis of ${ledger} has ${bytes} bytes; at most ${GENESIS_BYTES_MAX} fit into a transaction`,
    hint: 'no other ledger can trust it: make deals on it alone, or use a network with fewer accounts in its genesis',
  });

function registerCallOff(deal: Command): void {
  withSendOptions(
    deal.command('call-off <id>').description('cancel your offer before it expires; then run deal settle'),
  )
    .requiredOption('--wallet <name>', 'the wallet that made the offer')
    .addHelpText(
      'after',
      '\nIf the ledger that decides the deal does not answer any more, ' +
        'anyone can have the others return what is set aside, 30 days after the deal\n' +
        'has expired and that ledger is no longer trusted.\n\nExample:\n' +
        '  quorate deal call-off 5a1c9d44… --wallet alice',
    )
    .action(async (id: string, options: SendOptions, command: Command) => {
      const context = contextOf(command);
      await send(context, options, () => [operationOf(callOff, { deal: parseHash(id) })]);
      context.output.note('quorate deal settle returns what is set aside on another ledger');
    });
}
