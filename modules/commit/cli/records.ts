/** The commands about what the ledger has of distributed transactions. */
import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  fieldTable,
  integer,
  matching,
  type ProvableEntry,
  parseHash,
  readAccountNames,
  resolveAddress,
  sendAction,
  table,
  unitsOfNode,
  withSendOptions,
  writeStateProof,
} from '../../../cli/module.ts';
import type { DistributedTransaction } from '../../../client/api.ts';
import { firstItems } from '../../../client/reading/pages.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { isHash } from '../../../ledger/types/ids.ts';
import { expire } from '../rules/expire.ts';
import { records } from '../rules/record.ts';

const UNDECIDED = 'undecided';

async function commitText({ home, rpc }: Context, found: DistributedTransaction): Promise<string> {
  const { id, name, protocol, until, outcome, participants, signers, payments } = found;
  const options = { accountNames: readAccountNames(home) };
  const unitOf = unitsOfNode(rpc);
  const paid = await Promise.all(
    payments.map(async ({ from, to, token, amount }) => {
      const unit = await unitOf(token);
      return [from, to, unit ? formatAmount(BigInt(amount), unit.decimals) : `${amount} base units`, token];
    }),
  );
  const signed = participants.map(each => [each, signers.includes(each) ? 'yes' : '-']);
  return [
    fieldTable(Object.entries({ id, name, protocol, deadline: until, outcome: outcome ?? UNDECIDED })),
    table(['participant', protocol === '2pc' ? 'voted' : 'reported'], signed, options),
    ...(paid.length === 0 ? [] : [table(['from', 'to', 'amount', 'token'], paid, options)]),
  ].join('\n\n');
}

export function registerRecords(group: Command): void {
  group
    .command('list <account>')
    .description('list the distributed transactions of an account, the newest first')
    .option('--limit <count>', 'how many', integer(1, 100_000), 20)
    .addHelpText('after', '\nExample:\n  quorate commit list org0')
    .action(async (account: string, { limit }: { limit: number }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const address = resolveAddress(context, account);
      const { items, next } = unwrap(await firstItems(rpc, 'commit_list', { address }, limit));
      if (next !== null) output.note(`note: there may be more than these ${items.length}: see --limit`);
      const rows = items.map(each => [each.id, each.name, each.protocol, each.outcome ?? UNDECIDED, each.until]);
      output.answer(items, () =>
        rows.length === 0 ? 'none' : table(['id', 'name', 'protocol', 'outcome', 'deadline'], rows),
      );
    });
  group
    .command('show <id>')
    .description('show the terms, the votes and the outcome')
    .addHelpText('after', '\nExample:\n  quorate commit show 5a1c9d44…')
    .action(async (id: string, _: unknown, command: Command) => {
      const context = contextOf(command);
      const found = unwrap(await context.rpc.call('commit_get', { id: parseHash(id) }));
      const text = context.output.json ? '' : await commitText(context, found);
      context.output.answer(found, () => text);
    });
  withSendOptions(
    group
      .command('expire <id>')
      .description('abort one whose deadline has passed, and return its payments; any account may')
      .requiredOption('--wallet <name>', 'the account that signs'),
  )
    .addHelpText('after', '\nExample:\n  quorate commit expire 5a1c9d44… --wallet org0')
    .action(sendAction((_, id: string) => [operationOf(expire, { id: parseHash(id) })]));
  group
    .command('proof <id>')
    .description('write a proof of the terms and the outcome, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate commit proof 5a1c9d44… --out order.proof')
    .action(async (id: string, { out }: { out: string }, command: Command) => {
      const context = contextOf(command);
      const { outcome } = unwrap(await context.rpc.call('commit_get', { id: parseHash(id) }));
      // A proof that it is not decided yet could be mistaken for an answer.
      if (outcome === null)
        throw new FaultError({
          code: 'NOT_DECIDED',
          message: `${id} has no outcome yet`,
          hint: 'wait for the votes, or run quorate commit expire after the deadline',
        });
      await writeStateProof(context, out, records.path(parseHash(id)));
    });
}

export const PROVABLE: ProvableEntry = {
  entry: records as ProvableEntry['entry'],
  parts: { id: matching(isHash) },
  command: 'quorate commit proof',
  describe(stored) {
    if (stored === null) return { present: false };
    const { terms, signers, outcome } = decodeTrusted(records.codec, stored);
    const { name, protocol, participants, payments, until } = terms;
    return {
      present: true,
      name,
      protocol,
      outcome: outcome ?? UNDECIDED,
      until: formatTimestamp(until),
      participants,
      [protocol === '2pc' ? 'votedYes' : 'reportedBy']: signers.map(position => participants[position]),
      payments: payments.map(payment => ({ ...payment, amount: String(payment.amount) })),
    };
  },
};
