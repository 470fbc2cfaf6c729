/** `quorate gateway http`. Modules add their gateways to its group. */
import type { Command } from 'commander';
import { contextOf } from '../../cli/context.ts';
import { GENESIS_OPTION } from '../../cli/gateway/genesis-option.ts';
import { integer } from '../../cli/input/parse.ts';
import type { ModuleCli } from '../../cli/module-cli.ts';
import { paragraph } from '../../cli/output/help.ts';
import { PASSPHRASE_OPTION } from '../../cli/wallet/passphrase.ts';
import type { ModuleHttp } from './module-http.ts';
import type { RunOptions } from './run.ts';

type LoadParts = () => Promise<readonly ModuleHttp[]>;

function register(program: Command, loadParts: LoadParts): void {
  program
    .command('gateway')
    .description('serve programs in any language over HTTP, and clients of other protocols')
    .command('http')
    .description('serve transactions, reads and events as plain JSON, with an OpenAPI document, until Ctrl-C')
    .requiredOption('--wallet <name>', 'an account that signs for all callers')
    .requiredOption('--auth-home <dir>', 'admit callers by the [auth], [tls] and [rpc] settings in this directory')
    .option('--port <number>', 'the port to listen on; 0 picks a free one', integer(0, 65_535), 7600)
    .option('--host <address>', 'the address to listen on; other machines need TLS', '127.0.0.1')
    .option(...GENESIS_OPTION)
    .option(...PASSPHRASE_OPTION)
    .addHelpText(
      'after',
      paragraph('Every caller needs a token. docs/any-language.md has first programs in Python and Go.'),
    )
    .addHelpText('after', '\nExample:\n  quorate gateway http --wallet shop --auth-home gateway')
    .action(async (options: RunOptions, command: Command) => {
      const { runGateway } = await import('./run.ts');
      await runGateway(options, contextOf(command), await loadParts());
    });
}

export const httpGatewayCli = (loadParts: LoadParts): ModuleCli => ({
  name: 'http',
  commands: [{ word: 'gateway', after: 'coordination', load: async () => program => register(program, loadParts) }],
  async loadKinds() {
    const parts = await loadParts();
    return parts.flatMap(({ translator, kinds = [] }) => [...(translator?.kinds ?? []), ...kinds]);
  },
});
