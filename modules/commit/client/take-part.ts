/** What an application calls to do its part of a distributed transaction. */

import { pause } from '../../../client/rpc/timer.ts';
import { COMMIT_SINCE } from '../../../ledger/rules-version.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { isDecided, WORKING } from '../protocol/standing.ts';
import { commitId, type Terms } from '../rules/terms.ts';
import type { JournalEntry } from './participant.ts';
import { checkLedger, faultOf, finishBranch, type Party, stepTwoPhase } from './party.ts';
import { checkTerms } from './terms.ts';

/** The pause between two looks at the outcome grows from the first to the second. */
const POLL_MS = 20;
const POLL_MS_MAX = 250;
/** How long `3pc` waits for a node that may be down. */
const LEDGER_CHECK_MS = 500;

export interface TakePartOptions {
  /** How long after the deadline it still waits for the outcome; a minute by default. */
  readonly graceMs?: number;
}

/**
 * Does the work, votes, and commits or aborts as all others do. A yes also agrees to the payments in the terms, so
 * check terms that came from somebody else. The work runs at most once for the same terms: after a crash or a fault,
 * call this again to learn the outcome.
 *
 * Returns the id once the work is committed. Otherwise returns a fault:
 *
 * - ABORTED: nothing has changed anywhere. If this party is the reason, `data.cause` has what the work threw, or the
 *   ledger's refusal of the vote.
 * - OUTCOME_UNKNOWN: the work may be in doubt, and hold its locks until the agent or another call finishes it.
 * - any other: this call has not begun the work.
 */
export async function takePart<Work>(
  party: Party<Work>,
  terms: Terms,
  work: Work,
  { graceMs = 60_000 }: TakePartOptions = {},
): Promise<Result<Hash, Fault>> {
  const { participant, wallet } = party;
  const begun: JournalEntry = { id: commitId(terms), account: wallet.address, terms, standing: WORKING };
  let isNew: boolean;
  try {
    await checkParty(party, terms);
    isNew = await participant.journal.add(begun);
  } catch (error) {
    return err(faultOf(error));
  }
  let cause: unknown = null;
  /** What the journal has yet to be told. */
  let result: 'prepared' | 'aborted' | null = null;
  if (isNew)
    try {
      await participant.prepare(begun, work, terms.until);
      result = 'prepared';
    } catch (error) {
      result = 'aborted';
      cause = error;
    }

  const giveUpAt = Math.max(terms.until, Date.now()) + graceMs;
  for (let pauseMs = POLL_MS; ;) {
    let trouble: Fault | null = null;
    try {
      // This changes nothing if the agent has aborted meanwhile.
      if (result !== null) await participant.journal.replace(begun, { ...WORKING, phase: result });
      result = null;
      const entry = (await participant.journal.get(begun))!;
      const { phase } = entry.standing;
      if (isDecided(phase)) {
        await finishBranch(party, entry, phase);
        // A no spares the others the wait for the deadline. If it cannot be sent now, the agent sends it.
        if (terms.protocol === '2pc') await stepTwoPhase(party, entry).catch(() => {});
        return phase === 'committed' ? ok(entry.id) : err(aborted(entry, cause));
      }
      if (terms.protocol === '2pc') {
        const { isWaiting, refusal } = await stepTwoPhase(party, entry);
        cause ??= refusal;
        if (!isWaiting && Date.now() <= giveUpAt) continue;
      }
    } catch (error) {
      trouble = faultOf(error);
    }
    if (Date.now() > giveUpAt) return err(unknownOutcome(begun, trouble));
    await pause(pauseMs);
    pauseMs = Math.min(1.5 * pauseMs, POLL_MS_MAX);
  }
}

/** A party that cannot vote under `2pc` could not learn the outcome either, and would keep its locks. */
async function checkParty({ rpc, wallet: { address } }: Party, terms: Terms): Promise<void> {
  unwrap(checkTerms(terms));
  if (!terms.participants.includes(address))
    throw new FaultError({
      code: 'NOT_A_PARTICIPANT',
      message: `the terms do not name ${address} as a participant`,
      hint: 'use the wallet of an account that they name',
    });
  if (terms.protocol === '3pc') {
    // It works without a ledger, but could never report its outcome to a wrong one.
    const status = await rpc.call('chain_getStatus', {}, { retryTimeoutMs: 0, totalTimeoutMs: LEDGER_CHECK_MS });
    if (status.ok) checkLedger(terms, status.value.chainId);
    return;
  }
  const [status, account] = await Promise.all([rpc.call('chain_getStatus', {}), rpc.call('account_get', { address })]);
  const { chainId, rulesVersion } = unwrap(status);
  const { member, roles, suspended } = unwrap(account);
  checkLedger(terms, chainId);
  if (rulesVersion < COMMIT_SINCE)
    throw new FaultError({
      code: 'RULES_TOO_OLD',
      message: `the ledger follows version ${rulesVersion} of the rules, which has no atomic commit`,
      hint: `its validators can vote for version ${COMMIT_SINCE}: see docs/operations.md`,
    });
  if (suspended || !roles.includes('submit'))
    throw new FaultError({
      code: member === null ? 'UNKNOWN_SENDER' : 'NOT_AUTHORISED',
      message: `${address} cannot send transactions, so it cannot vote`,
      hint: 'use an account that a member has added with the role submit, and that is not suspended',
    });
}

function aborted({ id, terms }: JournalEntry, cause: unknown): Fault {
  const { message = String(cause), hint } = Object(cause) as Partial<Fault>;
  const byOthers =
    Date.now() <= terms.until ? 'another participant has voted no' : 'not every participant voted yes in time';
  return {
    code: 'ABORTED',
    message: `${terms.name} was aborted: ${cause === null ? byOthers : message}`,
    hint: hint ?? 'nothing has changed; to try again, create new terms',
    data: { id, cause },
  };
}

const unknownOutcome = ({ id, terms }: JournalEntry, trouble: Fault | null): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message: `${terms.name} is not finished yet${trouble === null ? '' : ` (${trouble.code}: ${trouble.message})`}`,
  hint:
    terms.protocol === '2pc'
      ? 'quorate commit agent finishes it, or call takePart again with the same terms'
      : 'quorate commit agent must run for this database, and reach a majority of the agents',
  data: { id },
});
