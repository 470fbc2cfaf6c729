/** The steps that an application and its agent have in common. Both may take them at once, and any number of times. */

import { fetchEntry } from '../../../client/reading/state-reader.ts';
import { type Rpc, readingLocally } from '../../../client/rpc/rpc.ts';
import { sendTransaction } from '../../../client/transactions/send.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { type Fault, FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { isDecided } from '../protocol/standing.ts';
import { nextAction } from '../protocol/two-phase.ts';
import { expire } from '../rules/expire.ts';
import { records } from '../rules/record.ts';
import { report } from '../rules/report.ts';
import { type Decision, NO_VOTES } from '../rules/tally.ts';
import type { Terms } from '../rules/terms.ts';
import { vote } from '../rules/vote.ts';
import type { Branch, JournalEntry, Participant } from './participant.ts';

export interface Party<Work = never> {
  /** Nodes that the member trusts: the database does what they report. */
  readonly rpc: Rpc;
  readonly wallet: Signatory;
  readonly participant: Participant<Work>;
}

/** After this, the step is taken anew from what the ledger has by then. */
const SEND_MS = 10_000;
/** Refusals that only show that somebody else was quicker, or that a node's clock is ahead of the blocks. */
const OVERTAKEN: readonly string[] = ['ALREADY_DECIDED', 'PARTICIPANT_VOTED', 'BEFORE_DEADLINE'];

/** Drivers of databases throw errors of their own. */
export function faultOf(error: unknown): Fault {
  if (error instanceof FaultError) return error;
  const { message, code } = Object(error) as { readonly message?: string; readonly code?: string };
  return {
    code: 'DATABASE_FAILED',
    message: message || (code ?? String(error)),
    hint: 'check that the database runs, the user in its URL, the password (PGPASSWORD), and what that user may do',
  };
}

export const finishBranch = ({ participant }: Party, branch: Branch, outcome: Decision): Promise<void> =>
  outcome === 'committed' ? participant.commit(branch) : participant.abort(branch);

/** Returns the refusal if the ledger has recorded one that matters. Throws if it has recorded nothing. */
async function send({ rpc, wallet }: Party, { ledger }: Terms, operation: Operation): Promise<Fault | null> {
  const sent = await sendTransaction(rpc, wallet, [operation], { chainId: ledger, timeoutMs: SEND_MS });
  if (sent.ok || OVERTAKEN.includes(sent.error.code)) return null;
  if (sent.error.data?.receipt === undefined) throw new FaultError(sent.error);
  return sent.error;
}

export function checkLedger({ ledger }: Terms, chainId: string): void {
  if (ledger === chainId) return;
  throw new FaultError({
    code: 'WRONG_LEDGER',
    message: `the terms are for the ledger ${ledger}, but the node is of ${chainId}`,
    hint: `use a node of ${ledger}`,
  });
}

export interface Progress {
  /** Whether the next step depends on others. */
  readonly isWaiting: boolean;
  /** Why the ledger has not accepted a yes. */
  readonly refusal: Fault | null;
}

/** Takes one step of `2pc`. Closes the entry once it has the ledger's outcome. */
export async function stepTwoPhase(party: Party, entry: JournalEntry): Promise<Progress> {
  const { participant } = party;
  // An outcome never changes, so a node that is cut off may still tell it, and free the locks.
  const rpc = readingLocally(party.rpc);
  const { id, account, terms, standing } = entry;
  const [status, record] = await Promise.all([rpc.call('chain_getStatus', {}), fetchEntry(rpc, records, id)]);
  const { chainId, now, time, height, finalHeight } = unwrap(status);
  checkLedger(terms, chainId);
  const self = terms.participants.indexOf(account);
  // Any vote after the deadline aborts. So an account that can no longer vote need not keep its locks.
  const isDoomed =
    record === null &&
    standing.phase === 'prepared' &&
    height === finalHeight &&
    Date.parse(time) > terms.until &&
    unwrap(await rpc.call('state_get', { key: records.path(id), height })).value === null;
  const action = isDoomed
    ? 'aborted'
    : nextAction(standing.phase, self, record ?? NO_VOTES, Date.parse(now) > terms.until);
  const voting = (yes: boolean) => send(party, terms, operationOf(vote, { terms, yes }));
  let refusal: Fault | null = null;
  if (action === 'vote-yes') {
    refusal = await voting(true);
    // The branch stays prepared until the ledger has decided: another yes of this account may be under way.
    if (refusal !== null) await voting(false);
  } else if (action === 'vote-no') await voting(false);
  else if (action === 'expire') await send(party, terms, operationOf(expire, { id }));
  else if (action !== 'wait') {
    if (!isDecided(standing.phase)) await participant.journal.replace(entry, { ...standing, phase: action });
    else await close(party, entry, standing.phase === action);
  }
  return { isWaiting: action === 'wait' || action === 'expire', refusal };
}

/** Records the outcome of `3pc` on the ledger, and closes the entry. */
export async function reportOutcome(party: Party, entry: JournalEntry, outcome: Decision): Promise<void> {
  const { terms } = entry;
  checkLedger(terms, unwrap(await party.rpc.call('chain_getStatus', {})).chainId);
  const refusal = await send(party, terms, operationOf(report, { terms, outcome }));
  if (refusal !== null && refusal.code !== 'OTHER_OUTCOME') throw new FaultError(refusal);
  await close(party, entry, refusal === null);
}

async function close({ participant }: Party, entry: JournalEntry, doesLedgerAgree: boolean): Promise<void> {
  await participant.journal.close(entry);
  if (doesLedgerAgree) return;
  throw new FaultError({
    code: 'OTHER_OUTCOME',
    message: `${entry.id} is ${entry.standing.phase} in this database, but the ledger has the opposite`,
    hint: 'repair the data by hand; an account must serve one database, whose journal nobody changes',
  });
}
