/**
 * Before version 8 of the rules, a change is made by the deciding vote, and no node can know which one that will be. So
 * a node admits a client's vote only while enough validators say that they are ready. That changes no result.
 */

import { checkAgainstState, createAdmissionContext } from '../../ledger/admission.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { READINESS_DECLARED } from '../../ledger/rules-version.ts';
import { activeSet, powerOf } from '../../ledger/system/validators/active-set.ts';
import type { Change } from '../../ledger/system/validators/change.ts';
import { findOpenProposal } from '../../ledger/system/validators/proposal.ts';
import { changeProposedBy } from '../../ledger/system/validators/proposed-change.ts';
import { tallyOf } from '../../ledger/system/validators/tally.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { quorumForEngine } from '../../ledger/types/certificate.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { MemberId, Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { fault } from '../../server/errors.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Intake } from '../intake/intake.ts';
import type { Submitter } from '../rpc/ports.ts';
import { OBSTACLE_HINTS } from './obstacles.ts';
import { type Poll, type Polling, SILENT } from './poll.ts';
import { guardSubmissions } from './submissions.ts';

export interface VoteGuardPorts extends Pick<Polling, 'poll'>, Pick<Intake, 'check'>, Pick<Submitter, 'submit'> {
  readonly chain: Pick<Chain, 'final' | 'rules'>;
  now(): Millis;
  /** Returns a transaction of the pool. */
  waiting(id: TransactionId): IdentifiedTransaction | null;
}

/** The transactions of one submission so far. */
type Batch = Map<TransactionId, IdentifiedTransaction>;

const KIND = /validators\.(propose|vote)/;

function notReady({ needed, validators }: Poll): Fault | null {
  const ready = totalPower(validators.filter(({ obstacle }) => obstacle === null));
  if (ready >= needed) return null;
  const others = validators.flatMap(({ name, member, obstacle }) => (obstacle ? { name, member, ...obstacle } : []));
  const message =
    `this vote could stop the network or lose values: it needs validators with a voting power of ${needed} to be ` +
    `ready, and ${ready} are; ${others.map(each => `${each.name} of ${each.member} ${each.message}`).join('; ')}`;
  const [code, hint] = Object.entries(OBSTACLE_HINTS).find(([each]) => others.some(({ code }) => code === each))!;
  return others.some(each => each.code === 'UPGRADE_UNTRIED') ? fault('BUSY', message) : { code, message, hint };
}

const outdated = (name: string): Fault => ({
  code: 'UNKNOWN_PROPOSAL',
  message: `another version of ${name} has come into force since this was proposed`,
  hint: 'see quorate module list, and propose it again if it is still wanted',
});

export function guardVotes(ports: VoteGuardPorts): Submitter['submit'] {
  const { chain, poll, submit } = ports;
  const engine = (): string => configAfter(chain.rules, chain.final).engine;

  async function refusalOfChange(change: Change): Promise<Fault | null> {
    // Nobody can tell here whether a new key is meant to come into use later.
    const polled = await poll(change, change.type === 'replace');
    const refusal = notReady(polled);
    if (refusal?.code !== 'QUORUM_AWAY') return refusal;
    const silent = polled.validators.filter(({ obstacle }) => obstacle?.message === SILENT.message);
    const { validators } = activeSet.get(chain.final.tree)!;
    const reached = powerOf(validators, ({ key }) => silent.every(each => each.key !== key));
    // A node that has just started is still connecting.
    return reached < quorumForEngine(engine())(totalPower(validators)) ? fault('BUSY', refusal.message) : refusal;
  }

  async function refusalOf(operation: Operation, member: MemberId, batch: Batch): Promise<Fault | null> {
    const { tree, voted } = chain.final;
    const proposed = changeProposedBy(operation);
    if (proposed !== null) {
      // Operators learn from a proposal which bundle to install.
      const { inFavour, needed } = tallyOf(tree, engine(), proposed, [member]);
      return proposed.type === 'module' && inFavour < needed ? null : refusalOfChange(proposed);
    }
    const payload = operation.kind === vote.kind ? decode(vote.schema, operation.payload) : null;
    if (!payload?.ok) return null;
    const id = payload.value.proposal as TransactionId;
    const open = findOpenProposal(tree, id, ports.now());
    const proposing = batch.get(id) ?? ports.waiting(id);
    const change = open?.change ?? proposing?.body.operations.map(changeProposedBy).findLast(each => each !== null);
    if (!change) return null;
    const running = change.type === 'module' ? voted.modules.find(({ name }) => name === change.name) : undefined;
    if (open !== null && running !== undefined && running.from > open.height) return outdated(running.name);
    return refusalOfChange(change);
  }

  /** Returns null unless the transaction is new here, and could vote. */
  function voterOf(transaction: IdentifiedTransaction): MemberId | null {
    if (ports.waiting(transaction.id) !== null) return null;
    const sender = checkAgainstState(chain.rules, createAdmissionContext(chain.final, ports.now()), transaction);
    return sender.ok && sender.value.roles.includes('validate') ? sender.value.member : null;
  }

  /** Whatever else is wrong with the transaction is for the intake to say, and so is that it has it already. */
  async function refusalOfTransaction(bytes: Bytes, caller: CallerId, batch: Batch): Promise<Fault | null> {
    const checked = await ports.check(bytes, caller);
    if (!checked.ok) return checked.error.code === 'BUSY' ? checked.error : null;
    const transaction = checked.value;
    batch.set(transaction.id, transaction);
    const member = voterOf(transaction);
    if (member === null) return null;
    for (const operation of transaction.body.operations) {
      const refusal = await refusalOf(operation, member, batch);
      // Another node may have admitted it meanwhile.
      if (refusal !== null && voterOf(transaction) !== null) return refusal;
    }
    return null;
  }

  const kinds = (): RegExp[] => (chain.final.rulesVersion < READINESS_DECLARED ? [KIND] : []);
  return guardSubmissions(submit, kinds, () => {
    const batch: Batch = new Map();
    return (bytes, caller) => refusalOfTransaction(bytes, caller, batch);
  });
}
