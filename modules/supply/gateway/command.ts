import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  GENESIS_OPTION,
  type GenesisOptions,
  integer,
  isLoopback,
  type ModuleCli,
  needsCredentials,
  type Output,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  unencryptedFault,
  usageError,
} from '../../../cli/module.ts';
import type { Access } from '../../../server/routes/admission.ts';
import { createConcealer } from '../capture/disclosures.ts';
import { readLocalContexts } from '../capture/documents/local-contexts.ts';
import { attributesOption, contextOption, fieldNames, onConflictOption } from '../capture/options.ts';
import { type AllowedHosts, parseAllowedHosts } from './subscriptions/allowed-hosts.ts';

interface GatewayOptions extends PassphraseOptions, GenesisOptions {
  readonly wallet: string;
  readonly port: number;
  readonly host: string;
  readonly authHome?: string;
  readonly conceal?: readonly string[];
  readonly onConflict: 'refuse' | 'flag';
  readonly attributes?: readonly string[];
  readonly context?: readonly string[];
  readonly webhookHosts?: AllowedHosts;
}

export const epcisGatewayCli: ModuleCli = {
  name: 'epcis',
  commands: [{ word: 'supply', after: 'supply retract', load: async () => registerGateway }],
};

function registerGateway(supply: Command): void {
  supply
    .command('gateway')
    .description('serve the REST interface of EPCIS 2.0 to other programs: capture, queries and subscriptions')
    .requiredOption('--wallet <name>', 'an account with the role commission, which signs for any program that may call')
    .option('--port <number>', 'the port to listen on; 0 picks a free one', integer(0, 65_535), 7500)
    .option('--auth-home <dir>', 'admit callers as the node of this home does: by its [auth] and [tls] settings')
    .option('--host <address>', 'the address to listen on; other machines need --auth-home', '127.0.0.1')
    .addOption(onConflictOption())
    .addOption(attributesOption())
    .addOption(contextOption())
    .option('--conceal <names>', 'own fields to conceal in everything that arrives, comma-separated', fieldNames)
    .option(
      '--webhook-hosts <hosts>',
      'the only hosts to which webhooks may go, such as erp.example,10.0.0.7:9000',
      parseAllowedHosts,
    )
    .option(...GENESIS_OPTION)
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', '\nExample:\n  quorate supply gateway --wallet org0 --passphrase-file org0.passphrase')
    .action((options: GatewayOptions, command: Command) => run(options, contextOf(command)));
}

async function accessOf({ host, port, authHome }: GatewayOptions, output: Output): Promise<Access> {
  const { checkHost, loadAuthSettings, openAccess } = await import('../../../cli/module-server.ts');
  checkHost(host);
  if (authHome === undefined && isLoopback(host)) return { host, hosts: [], guard: null };
  const config = authHome === undefined ? null : loadAuthSettings(authHome, { host, port });
  if (config === null || !needsCredentials(config))
    throw usageError(
      `whoever reaches ${host} could record events in the name of the wallet`,
      'give --auth-home a directory in which quorate auth init has run',
    );
  const access = await openAccess(authHome!, config, output);
  const unencrypted = unencryptedFault(config);
  if (unencrypted) output.warn(`warning: ${unencrypted.message}; ${unencrypted.hint}`);
  return access;
}

async function run(options: GatewayOptions, context: Context): Promise<void> {
  const { wallet: walletName, port, onConflict, attributes = [], webhookHosts: allowedHosts = [] } = options;
  const conceal = options.conceal === undefined ? null : createConcealer(options.conceal, context.home);
  const contexts = readLocalContexts(options.context);
  const access = await accessOf(options, context.output);
  const wallet = await openSignatory(context, walletName, { ...options, timeout: Number.POSITIVE_INFINITY });
  // Other commands start faster without the server.
  const { serve } = await import('./serve.ts');
  const { genesis } = options;
  await serve(
    { walletName, wallet, genesis, port, access, conceal, contexts, onConflict, attributes, allowedHosts },
    context,
  );
}
