import type { Command } from 'commander';
import {
  buildSigned,
  contextOf,
  explainFault,
  openSignatory,
  PASSPHRASE_OPTION,
  prepareSend,
  refusalOf,
  type SendOptions,
  type SigningContext,
  timeoutOption,
} from '../../../cli/module.ts';
import { eachPage } from '../../../client/reading/pages.ts';
import { BatchSender, operationCapacity } from '../../../client/transactions/batches.ts';
import { submitUntilFinal } from '../../../client/transactions/submit.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { ABSENT } from '../../../ledger/system/kv/key-value.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { isTicketKey } from '../client/lock-place.ts';
import { parseKvKey } from './values.ts';

/** Progress is reported in lines, this far apart: a bar would need the number of keys in advance. */
const PROGRESS_MS = 5_000;
/** The refusals of a key that was deleted, or written again, after it was listed. */
const CHANGED_CODES: readonly string[] = ['UNKNOWN_KEY', 'CONDITION_FAILED'];

export function registerKvPrune(kv: Command): void {
  kv.command('prune [prefix]')
    .description('delete expired keys: all, or those with a prefix')
    .requiredOption('--wallet <name>', 'any account that may submit transactions')
    .option(...PASSPHRASE_OPTION)
    .addOption(timeoutOption())
    .addHelpText('after', '\nExample:\n  quorate kv prune --wallet org0')
    .action(async (text: string | undefined, options: SendOptions, command: Command) => {
      const prefix = text === undefined ? '' : parseKvKey(text);
      const { context, chainInfo } = await prepareSend(contextOf(command), options);
      const wallet = await openSignatory(context, options.wallet, options);
      const deleted = await prune({ ...context, options, chainInfo }, wallet, prefix);
      context.output.answer({ deleted }, () => deletedText(deleted));
    });
}

const badAnswer = (message: string) => new FaultError({ code: 'BAD_ANSWER', message, hint: 'ask another node' });

const deletedText = (count: number): string => `deleted ${count} expired ${count === 1 ? 'key' : 'keys'}`;

interface Removal {
  readonly key: string;
  readonly operation: Operation;
}

/** An expired key counts as absent. Without the condition, a key that was written again could be deleted. */
const removalOf = (key: string): Removal => ({ key, operation: operationOf(remove, { key, condition: ABSENT }) });
const operationsOf = (batch: readonly Removal[]): Operation[] => batch.map(({ operation }) => operation);

/** Returns the number of keys that it has deleted. */
async function prune(context: SigningContext, wallet: Signatory, prefix: string): Promise<number> {
  const { rpc, output, options, chainInfo } = context;
  const sender = new BatchSender<Removal>(operationCapacity(chainInfo.limits), async batch => {
    const signed = await buildSigned(wallet, chainInfo, options, operationsOf(batch));
    const sent = await submitUntilFinal(rpc, signed, { timeoutMs: options.timeout });
    if (sent.ok) return sent;
    throw new FaultError(await explainFault(context, signed, sent.error, 'run the same command again, which is safe'));
  });
  const pagesAfter = (after: string) =>
    eachPage(rpc, 'kv_list', { expired: true, ...(prefix && { prefix }), ...(after && { after }) });
  /** Keys have to ascend, or a node could have the same ones signed again and again. */
  let last = '';
  let pages = pagesAfter(last);
  /** Listed, and not yet deleted: at most a transaction and a page. */
  const removals: Removal[] = [];
  let deleted = 0;
  let notedAt = performance.now();
  for (;;) {
    if (performance.now() - notedAt >= PROGRESS_MS) {
      output.note(`${deletedText(deleted)} so far`);
      notedAt = performance.now();
    }
    const page = removals.length < chainInfo.limits.operationsMax ? await pages.next() : null;
    if (page?.done === false) {
      for (const { key } of page.value) {
        if (key <= last) throw badAnswer('the keys of a list are not in order');
        last = key;
        if (key.startsWith(prefix) && !isTicketKey(key)) removals.push(removalOf(key));
      }
      continue;
    }
    if (removals.length === 0) return deleted;
    const { batch, outcome } = await sender.sendFirst(removals);
    const receipt = unwrap(outcome);
    if (receipt.succeeded) {
      deleted += removals.splice(0, batch.length).length;
      continue;
    }
    if (batch[receipt.operation] === undefined) throw badAnswer('a receipt names an operation that does not exist');
    if (!CHANGED_CODES.includes(receipt.code)) throw await refusalOf(receipt, operationsOf(batch), context);
    // List the rest again. If it is gone, too, each of its keys would cost another refused transaction.
    last = removals.splice(receipt.operation)[0]!.key;
    pages = pagesAfter(last);
  }
}
