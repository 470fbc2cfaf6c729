/** What every command receives besides its own options: the global options, parsed once. */

import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { FinalReceipt } from '../client/api.ts';
import { withoutPassword, withToken } from '../client/rpc/node-url.ts';
import { type Credentials, checkedToken } from './auth/credentials.ts';
import { type Nodes, nodesAt } from './ledger/nodes.ts';
import type { Fields, Modules } from './module-cli.ts';
import type { Output } from './output/output.ts';

export const RPC_URL_DEFAULT = 'http://127.0.0.1:7401';

/** Formats node addresses for an option, without their passwords. */
export const redactedUrls = (urls: readonly string[]): string => urls.map(withoutPassword).join(',');

/**
 * The --rpc option that makes another command use the same nodes; empty for the default address. It lists all
 * addresses, because QUORATE_RPC may not be set in the terminal where the command is pasted.
 */
export function rpcOptionText(urls: readonly string[]): string {
  const text = redactedUrls(urls);
  return text === RPC_URL_DEFAULT || text === `${RPC_URL_DEFAULT}/` ? '' : ` --rpc ${text}`;
}

export const HOME_DEFAULT = './.quorate';

export interface Context extends Nodes {
  /** Absolute. */
  readonly home: string;
  readonly credentials: Credentials;
  readonly output: Output;
  readonly modules: Modules;
  /** Set by a command that reads a receipt better than its events tell: the fields to show in their place. */
  readonly describeReceipt?: (receipt: FinalReceipt) => Fields;
}

interface GlobalOptions extends Credentials {
  /** Set by `main`, not by the user, as are the modules. */
  readonly output: Output;
  readonly modules: Modules;
  readonly rpc: readonly string[];
  readonly home: string;
  readonly linearizable?: true;
  readonly allowStale?: true;
}

/** QUORATE_AUTH_TOKEN is for the nodes of QUORATE_RPC, also if --rpc names others. */
const nodesOfToken = (command: Command): string[] | undefined =>
  command.getOptionValueSourceWithGlobals('authToken') === 'env' && process.env.QUORATE_RPC
    ? process.env.QUORATE_RPC.split(',').filter(url => url.trim() !== '')
    : undefined;

export function contextOf(command: Command): Context {
  const { output, modules, rpc, home, linearizable, allowStale, ...credentials } =
    command.optsWithGlobals<GlobalOptions>();
  const { authToken } = credentials;
  const urls = authToken ? withToken(rpc, checkedToken(authToken), nodesOfToken(command)) : rpc;
  return {
    home: resolve(home),
    ...nodesAt({ urls, clients: modules.clients, consistency: allowStale ? 'local' : linearizable && 'linearizable' }),
    credentials,
    output,
    modules,
  };
}

/** Unlike the rest of the context, the modules are known before the arguments are parsed. */
export const modulesOf = (command: Command): Modules => command.optsWithGlobals<GlobalOptions>().modules;
