import type { Command } from 'commander';
import { blocksFrom, type FullBlock } from '../../client/reading/block-stream.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { isHash } from '../../ledger/types/ids.ts';
import { contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { integer } from '../input/parse.ts';
import { keepTrying } from '../ledger/keep-trying.ts';
import { type Display, displayOf, toDisplayValue } from '../output/display-values.ts';
import { indentedText } from '../output/indented-text.ts';
import { pairsText, printable } from '../output/layout.ts';

export function registerBlock(program: Command): void {
  const block = program.command('block').description('show and follow final blocks');
  block
    .command('get <height>')
    .description('show a block by its height or id; latest is the newest')
    .option('--full', 'include its transactions with their receipts')
    .addHelpText('after', '\nExample:\n  quorate block get latest --full')
    .action(async (which: string, { full }: { full?: true }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const found = unwrap(await rpc.call('chain_getBlock', { ...parseBlockSelector(which), full: full === true }));
      const text = output.json ? '' : indentedText(await toDisplayValue(found, displayOf(context)));
      output.answer(found, () => text);
    });
  block
    .command('follow')
    .description('show events as soon as they are final, until Ctrl-C; with --json one full block per line')
    .option('--from <height>', 'start with this block (default: the next one)', integer(0, Number.MAX_SAFE_INTEGER))
    .addHelpText('after', '\nExample:\n  quorate block follow --from 1')
    .action(async ({ from }: { from?: number }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
      const display = displayOf(context);
      for await (const next of blocksFrom(rpc, from ?? finalHeight + 1, keepTrying(output))) {
        const lines = output.json ? [] : await linesOf(next, display);
        if (output.json || lines.length > 0) output.answerLine(next, () => lines.join('\n'));
        await output.drained();
      }
    });
}

function parseBlockSelector(text: string): { height?: number; id?: string } {
  if (text === 'latest') return {};
  if (isHash(text)) return { id: text };
  if (/^\d{1,15}$/.test(text)) return { height: Number(text) };
  throw usageError(`${JSON.stringify(text)} is neither a height nor an id`, 'give a number, 64 hex digits, or latest');
}

/** Returns a line for each event, and for each transaction that was refused. */
async function linesOf({ header, transactions }: FullBlock, display: Display): Promise<string[]> {
  const lines: string[] = [];
  for (const { id, receipt } of transactions) {
    if (receipt === null) continue;
    const { succeeded, code, concerns, reason, events } = (await toDisplayValue(receipt, display)) as typeof receipt;
    const texts = succeeded
      ? events.map(event => `${event.kind} ${pairsText(event.attributes)}`)
      : [`refused: ${code} ${reason === undefined ? concerns : JSON.stringify(reason)}`];
    for (const text of texts) lines.push(printable(`${header.time}  ${header.height}  ${text}  ${id}`));
  }
  return lines;
}
