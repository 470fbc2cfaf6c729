import type { Command } from 'commander';
import { contextOf, integer, keepTrying, printable, usageError } from '../../../cli/module.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { type FollowedValue, followKeys } from '../client/key-stream.ts';
import { parseKvKey, valueText } from './values.ts';

interface WatchOptions {
  readonly from?: number;
  readonly current?: true;
}

export function registerKvWatch(kv: Command): void {
  kv.command('watch [prefix]')
    .description('show changes of keys as soon as they are final, until Ctrl-C; with --json one per line')
    .option('--from <height>', 'start with this block (default: the next one)', integer(0, Number.MAX_SAFE_INTEGER))
    .option('--current', 'start with the current values')
    .addHelpText('after', '\nExample:\n  quorate kv watch org0/ --current')
    .action(async (prefix: string | undefined, { from, current }: WatchOptions, command: Command) => {
      if (current && from !== undefined)
        throw usageError('--current and --from cannot be used together', 'give one of them');
      const { rpc, urls, output } = contextOf(command);
      const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
      const start = current ? {} : { from: `${from ?? finalHeight + 1}:0` };
      const options = { ...start, ...keepTrying(output) };
      const keys = followKeys(urls, prefix === undefined ? '' : parseKvKey(prefix), options);
      for await (const { change, ...entry } of keys) {
        output.answerLine(
          { ...entry, ...change },
          () => `${change === null ? '' : `${change.time}  `}${lineOf(entry)}`,
        );
        await output.drained();
      }
    });
}

function lineOf({ revision, key, value, until }: Omit<FollowedValue, 'change'>): string {
  const text = value === null ? 'deleted' : valueText(value);
  return printable(`${revision}  ${key}  ${text}${until === null ? '' : `  until ${until}`}`);
}
