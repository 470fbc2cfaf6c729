import { type Command, Option } from 'commander';
import {
  parseHash,
  resolveAddress,
  type SendOptions,
  sendAction,
  usageError,
  withSendOptions,
} from '../../../../cli/module.ts';
import { fetchEntries, fetchEntry } from '../../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../../client/transactions/recorded-transaction.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { type SentEvent, sentEvents } from '../../client/epcis.ts';
import { retract } from '../../rules/admit.ts';
import { capture } from '../../rules/capture.ts';
import { eventRecords, witnesses } from '../../rules/record.ts';

interface Options extends SendOptions {
  readonly reason: string;
  readonly asAdministrator?: true;
}

/** The field of an EPCIS event that declares it an error. */
interface ErrorDeclaration {
  readonly declarationTime: string;
  readonly reason: string;
}

/** Something recorded that can be taken back. */
interface Retractable {
  /** The member that recorded it, then those that recorded the same event. */
  readonly members: readonly string[];
  retraction(declaration: ErrorDeclaration): Operation;
}

export function registerRetract(supply: Command): void {
  withSendOptions(
    supply
      .command('retract <id>')
      .description(
        'take back what was recorded by mistake: the events or existing stock of a transaction, or one event',
      ),
  )
    .requiredOption('--wallet <name>', 'an account of the member that recorded it, or an administrator')
    .option('--as-administrator', 'take back what another member recorded')
    .addOption(
      new Option('--reason <word>', 'why an event is an error')
        .choices(['incorrect_data', 'did_not_occur'])
        .default('incorrect_data'),
    )
    .addHelpText('after', '\nExample:\n  quorate supply retract 98d05a26… --wallet org0')
    .action(
      sendAction<Options, [string]>(async (context, text) => {
        const { rpc, options } = context;
        const found = await findRetractable(rpc, parseHash(text));
        if (found.length === 0)
          throw usageError(
            `${text} is no event, and no transaction that has recorded events or stock`,
            'quorate supply item and quorate supply events show the transactions that did',
          );
        const address = resolveAddress(context, options.wallet);
        const { member, roles } = unwrap(await rpc.call('account_get', { address }));
        // An administrator takes an event back for all members, others only their own record of it.
        const affected = found.flatMap(({ members }) => (roles.includes('administer') ? members : members.slice(0, 1)));
        const other = affected.find(other => other !== member);
        if (other !== undefined && !options.asAdministrator)
          throw usageError(
            `${other} recorded this too, or alone`,
            `ask ${other} to take it back; an administrator can do so for all members with --as-administrator`,
          );
        // Later events may be based on earlier ones.
        const retractions = (declarationTime: string) =>
          found.map(record => record.retraction({ declarationTime, reason: options.reason })).reverse();
        return { operations: retractions(new Date().toISOString()), withoutTimestamps: retractions('') };
      }),
    );
}

/** An event may be recorded under another of its hashes. */
const underEachHash = (sent: SentEvent): readonly SentEvent[] => [
  sent,
  ...sent.event.otherHashes.map(hash => ({ ...sent, event: { ...sent.event, hash } })),
];

/**
 * Finds what was recorded under `id`: the hash of an event, or a transaction. Of a transaction, leaves out the events
 * that it did not record, because they were refused, or recorded before by another.
 */
async function findRetractable(rpc: Rpc, id: Hash): Promise<Retractable[]> {
  const direct = await fetchEntry(rpc, eventRecords, id);
  if (direct?.type === 'OpeningStock')
    return [{ members: [direct.member], retraction: () => operationOf(retract, { admission: id }) }];
  const transaction = direct?.transaction ?? id;
  const { operations } = unwrap(await fetchTransaction(rpc, transaction)).body;
  const sent = sentEvents(operations)
    .flatMap(underEachHash)
    .filter(({ event }) => event.declaration === null && (direct === null || event.hash === id));
  const hashes = sent.map(({ event }) => event.hash);
  const records = direct === null ? await fetchEntries(rpc, eventRecords, hashes) : new Map([[id, direct]]);
  const attested = await fetchEntries(rpc, witnesses, hashes);
  const found: Retractable[] = [];
  for (const { json, ignoreFields, event } of sent) {
    const record = records.get(event.hash);
    if (record?.transaction !== transaction) continue;
    const attesting = attested.get(event.hash);
    found.push({
      members: [record.member, ...(attesting?.members ?? [])],
      retraction(declaration) {
        // The rest of the text stays as it is: with a number written in another way, it would be another event.
        const text = fromUtf8(json)!.replace('{', `{"errorDeclaration":${JSON.stringify(declaration)},`);
        return operationOf(capture, { type: 'event', event: utf8(text), ignoreFields });
      },
    });
  }
  return found;
}
