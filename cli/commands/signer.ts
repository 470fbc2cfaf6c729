import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { paragraph } from '../output/help.ts';

export function registerSigner(program: Command): void {
  program
    .command('signer')
    .description('hold the validator key of --home, and sign for a node until Ctrl-C or SIGTERM')
    .option('--listen <address>', 'path of a socket, or a port such as 127.0.0.1:7403; default: signer.sock in --home')
    .option(
      '--votes-lost',
      'sign without a record of earlier signatures; read "A signer that does not sign" in docs/recovery.md first',
    )
    .addHelpText(
      'after',
      paragraph(
        'For every engine but pow. The home needs keys/validator.key and genesis.json, and the node must not ' +
          'keep the key. A key in a vault needs VAULT_ADDR and a token: see docs/vault.md. ' +
          'Windows needs a port, through which every user of the machine can use the signer.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate signer --home signer0')
    .action(async ({ listen, votesLost }: { listen?: string; votesLost?: true }, command: Command) => {
      const { home, output } = contextOf(command);
      const { startSigner } = await import('../../node/signer/server.ts');
      const stopRequested = new Promise<void>(resolve => {
        for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => resolve());
      });
      const signer = await startSigner({ home, listen, votesLost: votesLost === true });
      // Like a node, it prints only its log on stdout.
      output.note(`write this into config.toml of the node:\n[validator]\nsigner = "${signer.setting}"`);
      await Promise.race([stopRequested, signer.failed]).finally(signer.stop);
    });
}
