/** `quorate genesis`: several organisations found a network, and no key leaves its owner. */
import { type Command, Option } from 'commander';
import { contextOf } from '../context.ts';
import { readLossyText } from '../input/input-files.ts';
import { parseDisplayName, parseGs1Prefix, parseHash, parseKey, parseMemberId, repeatable } from '../input/parse.ts';
import { withNetworkOptions } from '../network/options.ts';
import { paragraph } from '../output/help.ts';
import { indentedText } from '../output/indented-text.ts';
import { PASSPHRASE_OPTION } from '../wallet/passphrase.ts';
import { type AssembleOptions, assemble } from './assemble.ts';
import { cardSummary, parseNodeAddress, parsePeerAddress } from './card.ts';
import { isCardText, readDraftCard } from './card-file.ts';
import { readGenesisFile } from './genesis-file.ts';
import { type JoinOptions, joinNetwork } from './join.ts';
import { type CardOptions, makeCard, type SignOptions, signCard } from './sign-card.ts';
import { summaryOf, summaryText } from './summary.ts';

export function registerGenesis(program: Command): void {
  const genesis = program.command('genesis').description('found a network with other organisations, or join one');
  registerCard(genesis);
  registerSign(genesis);
  registerAssemble(genesis);
  registerJoin(genesis);
  genesis
    .command('show <file>')
    .description('check a card or a genesis, and show its content and its id')
    .addHelpText('after', '\nExample:\n  quorate genesis show north.card')
    .action(show);
}

function registerCard(genesis: Command): void {
  genesis
    .command('card')
    .description("write your organisation's card: its name, address and public keys, signed by these keys")
    .requiredOption('--member <id>', 'the id of your organisation on the ledger', parseMemberId)
    .requiredOption('--name <name>', 'its display name', parseDisplayName)
    .requiredOption(
      '--address <address>',
      'where the others reach your node: a multiaddr, or HOST:PORT',
      parseNodeAddress,
    )
    .requiredOption('--out <file>', 'the file to write')
    .option('--wallet <name>', 'the wallet of the account that manages your organisation and votes for it')
    .option('--wallet-home <dir>', 'the directory that holds wallets/ (default: --home)')
    .option(...PASSPHRASE_OPTION)
    .option('--gs1-prefix <digits>', 'a GS1 prefix of your organisation; can be repeated', repeatable(parseGs1Prefix))
    .addOption(
      new Option('--account-key <key>', 'instead of --wallet: the key of a wallet that signs later')
        .argParser(parseKey)
        .conflicts(['wallet', 'walletHome']),
    )
    .option('--validator-key <key>', "the key of a signer's home, which signs later", parseKey)
    .addOption(new Option('--observer', 'take part without a validator').conflicts('validatorKey'))
    .addHelpText(
      'after',
      paragraph(
        '--home is the home of the node, as quorate node create has made it. It keeps a copy of the card, with which ' +
          'quorate genesis join compares the genesis. Keys that are kept elsewhere sign with quorate genesis sign.',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n  quorate genesis card --home node --wallet north --member north --name "North Orchard" ' +
        '--address /dns4/north.example/tcp/7400 --out north.card',
    )
    .action((options: CardOptions, command: Command) => makeCard(contextOf(command), options));
}

function registerSign(genesis: Command): void {
  genesis
    .command('sign <card>')
    .description('add to a card the signature of the validator key of --home, or that of a wallet')
    .option('--wallet <name>', 'the wallet with the key of the account')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', '\nExample:\n  quorate genesis sign north.card --home signer')
    .action((file: string, options: SignOptions, command: Command) => signCard(contextOf(command), file, options));
}

function registerAssemble(genesis: Command): void {
  withNetworkOptions(genesis.command('assemble <cards...>'))
    .description('make the genesis of a new network from the cards of its founders')
    .requiredOption('--out <file>', 'the file to write')
    .option(
      '--administrator <member>',
      'a member that admits others and creates tokens; can be repeated (default: that of the first card)',
      repeatable(parseMemberId),
    )
    .addHelpText(
      'after',
      paragraph(
        'The network gets a new chain id and the newest rules, and all validators have the same voting power. ' +
          'Under pos, they have equal bonds in a token STK. An existing file is never replaced.',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n  quorate genesis assemble north.card east.card south.card west.card ' +
        '--chain orchards --out genesis.json',
    )
    .action((paths: string[], options: AssembleOptions, command: Command) =>
      assemble(contextOf(command), paths, options),
    );
}

function registerJoin(genesis: Command): void {
  genesis
    .command('join <genesis>')
    .description('check a genesis against your card, show it, and set up the node of --home for its network')
    .option('--id <id>', 'refuse a genesis that has another id than this', parseHash)
    .option('--later', 'join a network that others have founded; an administrator has to admit your card')
    .option(
      '--peer <address>',
      'a node to dial besides those of the founders; can be repeated',
      repeatable(parsePeerAddress),
    )
    .addHelpText(
      'after',
      paragraph(
        'Installs genesis.json, and adds the founders to network.peers in config.toml. Sets network.listen and ' +
          'network.announce for the address on your card, unless you have set them. The genesis of another network ' +
          'is never replaced.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate genesis join genesis.json --home node')
    .action((path: string, options: JoinOptions, command: Command) => joinNetwork(contextOf(command), path, options));
}

function show(path: string, _options: unknown, command: Command): void {
  const { output } = contextOf(command);
  if (isCardText(readLossyText(path))) {
    const card = cardSummary(readDraftCard(path));
    output.answer(card, () => indentedText(card));
    return;
  }
  const summary = summaryOf(readGenesisFile(path));
  output.answer(summary, () => summaryText(summary));
}
