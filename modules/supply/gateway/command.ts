import type { Command } from 'commander';
import { contextOf, GENESIS_OPTION, integer, type ModuleCli, PASSPHRASE_OPTION } from '../../../cli/module.ts';
import { attributesOption, contextOption, fieldNames, onConflictOption } from '../capture/options.ts';
import type { GatewayOptions } from './serve.ts';
import { parseAllowedHosts } from './subscriptions/allowed-hosts.ts';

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
    .action(async (options: GatewayOptions, command: Command) => {
      // Other commands start faster without the server.
      const { serve } = await import('./serve.ts');
      await serve(options, contextOf(command));
    });
}
