/** `quorate gateway`: etcd and ZooKeeper. */
import { type Command, Option } from 'commander';
import {
  contextOf,
  GENESIS_OPTION,
  integer,
  type ModuleCli,
  PASSPHRASE_OPTION,
  parseDuration,
  usageError,
  withListenOptions,
} from '../../../cli/module.ts';
import { parseNamespace, withAccessOptions } from '../cli/access.ts';
import { LOCK_DELAY_MS_MAX } from '../rules/records.ts';
import type { GatewayOptions, Serve } from './namespace/gateway.ts';

/** On demand, so that other commands start without gRPC. */
async function loadEtcd(): Promise<Serve> {
  const { serveEtcd } = await import('./etcd/server.ts');
  return serveEtcd;
}

async function loadZooKeeper(): Promise<Serve> {
  const { serveZooKeeper } = await import('./zookeeper/server.ts');
  return serveZooKeeper;
}

function parseClientUrl(text: string): string {
  if (/^https?:\/\/[^/@\s]+:\d+$/.test(text) && URL.canParse(text)) return text;
  throw usageError(`${text} is no URL of a gateway`, 'write it like https://etcd-1.example.com:2379');
}

const OWN_OPTIONS = {
  etcd: new Option(
    '--advertise-client-url <url>',
    "where clients of this member's other gateways reach this one; every member can read it",
  ).argParser(parseClientUrl),
  zookeeper: new Option(
    '--allow-public-acls',
    'take ACLs that limit reading or have digests, although every member can read the data and the digests',
  ),
};

const GATEWAYS = [
  { protocol: 'etcd', of: "etcd's v3 API", port: 2379, revisions: 100_000, load: loadEtcd },
  { protocol: 'zookeeper', of: 'ZooKeeper', port: 2181, revisions: 1_000, load: loadZooKeeper },
] as const;

function parseLockDelay(text: string): number {
  const ms = parseDuration(text);
  if (ms > LOCK_DELAY_MS_MAX) throw usageError(`${text} is too long`, 'give at most 60s');
  return ms;
}

function register(group: Command): void {
  for (const { protocol, of, port, revisions, load } of GATEWAYS) {
    const gateway = group
      .command(protocol)
      .description(`serve a namespace to clients of ${of}, until Ctrl-C`)
      .requiredOption('--wallet <name>', 'an account that signs for all clients')
      .requiredOption('--namespace <name>', 'created at its first use, with --writers', parseNamespace);
    withAccessOptions(gateway)
      .option('--port <number>', 'the port to listen on; 0 picks a free one', integer(0, 65_535), port)
      .option('--host <address>', 'the address to listen on; other machines need --trusted-ca-file', '127.0.0.1');
    withListenOptions(gateway)
      .option('--allow-anyone', 'admit clients of other machines without a certificate')
      .option(
        '--lock-delay <time>',
        'keep the keys and locks of a client that has failed this long, up to 60s',
        parseLockDelay,
      )
      .option('--keep-revisions <count>', 'compact older history', integer(1, 1_000_000_000), revisions)
      .addOption(OWN_OPTIONS[protocol])
      .option(...GENESIS_OPTION)
      .option(...PASSPHRASE_OPTION)
      .addHelpText('after', `\nExample:\n  quorate gateway ${protocol} --wallet org0 --namespace ${protocol}-apps`)
      .action(async (options: GatewayOptions, command: Command) => {
        const { runGateway } = await import('./namespace/gateway.ts');
        await runGateway(protocol, await load(), options, contextOf(command));
      });
  }
}

export const gatewayCli: ModuleCli = {
  name: 'gateway',
  commands: [{ word: 'gateway', after: 'gateway http', load: async () => register }],
};
