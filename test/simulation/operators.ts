/** The operators of a simulated network, who put changes to the vote and all agree. */
import { below, type Rng } from '../../consensus/rng.ts';
import type { FirstChange } from '../../ledger/system/validators/change.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { operationOf, operatorOf, transactionOf } from './ledger-model.ts';
import { admit } from './replica.ts';
import { keyOf } from './stub-keys.ts';
import { schedule, type World } from './world.ts';

/** Above the numbers of all transfers. */
const FIRST_NUMBER = 4_000_000;

/** Submits a transaction of an organisation to all nodes. Returns its id. */
export function submitOperation(world: World, organisation: number, operation: Operation): TransactionId {
  const { model, now, replicas } = world;
  const transaction = transactionOf(model, organisation, [operation], FIRST_NUMBER + model.submitted.size, now);
  for (const replica of replicas) admit(world, replica, transaction);
  return transaction.id;
}

export function putToVote(world: World, proposer: number, operation: Operation): void {
  const proposal = submitOperation(world, proposer, operation);
  // Once more, in case the proposal was not recorded yet.
  for (const delayMs of [300, 2500])
    schedule(world, delayMs, () => {
      for (const i of world.model.accounts.keys()) submitOperation(world, i, operationOf(vote, { proposal }));
    });
}

export interface ValidatorChanges {
  readonly forMs: number;
  readonly pauseMsMax: number;
  /** So many validators stay. */
  readonly least: number;
  /** The greatest power that a validator is given. */
  readonly powerMax: number;
}

/** Keeps voting validators out, in, and to another power. */
export function changeValidatorsRepeatedly(world: World, draw: Rng, changes: ValidatorChanges): void {
  const end = world.now + changes.forMs;
  const organisations = [...world.model.accounts.keys()];

  function drawChange(validators: ValidatorSet): FirstChange {
    const i = below(draw, organisations.length);
    const key = keyOf(i + 1);
    const power = 1 + below(draw, changes.powerMax);
    if (!validators.some(each => each.key === key)) return { type: 'add', key, power, ...operatorOf(i) };
    const stays = validators.length <= changes.least || below(draw, changes.powerMax) > 1;
    return stays ? { type: 'power', key, power } : { type: 'remove', key };
  }

  function change(): void {
    if (world.now >= end) return;
    schedule(world, 1 + below(draw, changes.pauseMsMax), change);
    const finals = world.replicas.flatMap(each => each.runtime?.chain.final ?? []);
    if (finals.length === 0) return;
    const { validators } = finals.reduce((a, b) => (b.header.height > a.header.height ? b : a));
    const proposer = organisations.find(i => keyOf(i + 1) === validators[0]!.key)!;
    putToVote(world, proposer, operationOf(propose, { change: drawChange(validators) }));
  }

  schedule(world, below(draw, changes.pauseMsMax), change);
}
