/** The options of `quorate commit agent`. */
import { type Command, Option } from 'commander';
import {
  type Context,
  contextOf,
  GENESIS_OPTION,
  integer,
  PASSPHRASE_OPTION,
  paragraph,
  parseKey,
  repeatable,
  resolveAddress,
  usageError,
  withListenOptions,
} from '../../../cli/module.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Peer, Peers } from '../client/peers.ts';
import type { AgentSettings } from './run-agent.ts';

type Pair = readonly [account: string, value: string];

interface AgentOptions extends AgentSettings {
  readonly peer?: readonly Pair[];
  readonly peerKey?: readonly Pair[];
}

const pairOf = (example: string) =>
  repeatable((text): Pair => {
    const [, account, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
    if (account === undefined) throw usageError(`${JSON.stringify(text)} names no account`, `write it like ${example}`);
    return [account.trim(), value!.trim()];
  });

function peersOf(context: Context, { peer = [], peerKey = [] }: AgentOptions): Peers {
  const peers = new Map<Address, Peer>();
  for (const [account, url] of peer) {
    const parsed = URL.parse(url);
    if (!/^https?:$/.test(parsed?.protocol ?? '') || parsed!.username + parsed!.password !== '')
      throw usageError(`the URL of the peer ${account} is not valid`, 'write it like http://10.0.0.2:7500');
    peers.set(resolveAddress(context, account), { url });
  }
  for (const [account, key] of peerKey) {
    const address = resolveAddress(context, account);
    const known = peers.get(address);
    if (known === undefined) throw usageError(`${account} has a key, but is no peer`, `add --peer ${account}=URL`);
    peers.set(address, { ...known, key: parseKey(key) });
  }
  return peers;
}

function checkOptions({ database, port, peer }: AgentOptions): void {
  // The text is not shown, because it may have a password.
  if (!/^postgres(ql)?:\/\//.test(database))
    throw usageError('--database is not a URL of PostgreSQL', 'write it like postgres://user@host/database');
  if ((port === undefined) !== (peer === undefined))
    throw usageError('3pc needs both --port and --peer', 'give both, or neither for 2pc alone');
}

export function registerAgent(group: Command): void {
  const agent = group
    .command('agent')
    .description('finish what applications have left in doubt in a database, and speak 3pc for them, until Ctrl-C')
    .addOption(
      new Option('--database <url>', "the application's database and user, as postgres://user@host/database")
        .env('QUORATE_COMMIT_DATABASE')
        .makeOptionMandatory(),
    )
    .requiredOption('--wallet <name>', "the application's account")
    .option('--peer <account=url>', 'for 3pc: the agent of another participant; repeat it', pairOf('org1=http://…'))
    .option('--peer-key <account=key>', 'the key of a peer that has replaced its first one', pairOf('org1=ed25519:…'))
    .option('--port <number>', 'for 3pc: the port on which peers reach this agent', integer(1, 65_535))
    .option('--host <address>', 'the address to listen on', '127.0.0.1');
  withListenOptions(agent)
    .option(...GENESIS_OPTION)
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', paragraph('It prints a line for each transaction that it finishes. PGPASSWORD is honoured.'))
    .addHelpText('after', '\nExample:\n  quorate commit agent --database postgres://shop@localhost/shop --wallet org0')
    .action(async (options: AgentOptions, command: Command) => {
      const context = contextOf(command);
      checkOptions(options);
      const peers = peersOf(context, options);
      // On demand, so that other commands start without the driver.
      const { runAgent } = await import('./run-agent.ts');
      await runAgent(context, options, peers);
    });
}
