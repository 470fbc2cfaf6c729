/** `quorate export webhook`. */
import type { Command } from 'commander';
import { contextOf } from '../../cli/context.ts';
import { paragraph } from '../../cli/output/help.ts';
import { withEventOptions } from '../follower/options.ts';
import type { RunOptions } from './run.ts';

export function addWebhookCommand(parent: Command): void {
  const command = parent
    .command('webhook')
    .description('post each event to a URL, signed and in order, or continue to do so')
    .requiredOption('--url <url>', 'the receiver; https unless it is on this machine')
    .option('--secret-file <file>', 'the secrets to sign with, as whsec_… (default: QUORATE_WEBHOOK_SECRET)')
    .option('--state <folder>', 'where the cursor is kept (default: a folder for this URL in --home)');
  withEventOptions(command)
    .addHelpText('after', paragraph('Requests are CloudEvents, signed as Standard Webhooks says. They may repeat.'))
    .addHelpText(
      'after',
      '\nExample:\n  quorate export webhook --url https://erp.example/hook --secret-file hook.secret --follow',
    )
    .action(async (options: RunOptions, command: Command) => {
      const { runExport } = await import('./run.ts');
      await runExport(options, contextOf(command));
    });
}
