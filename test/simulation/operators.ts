/** The operators of a simulated network, who put changes to the vote and all agree. */
import { below, type Rng } from '../../consensus/rng.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { READINESS_DECLARED } from '../../ledger/rules-version.ts';
import type { FirstChange } from '../../ledger/system/validators/change.ts';
import { declarationBody } from '../../ledger/system/validators/declare-ready.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { awaitedIn, lacksDeclaration } from '../../ledger/system/validators/readiness.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { operationOf, operatorOf, signedBy, transactionOf } from './ledger-model.ts';
import { admit, type Replica } from './replica.ts';
import { keyOf } from './stub-keys.ts';
import { schedule, type World } from './world.ts';

/** Above the numbers of all transfers. */
const FIRST_NUMBER = 4_000_000;
/** For so long after a proposal, and this often, nodes look whether they have something to declare. */
const DECLARING_MS = 8_000;
const DECLARATION_PAUSE_MS = 250;

/** Submits a transaction of an organisation to all nodes. Returns its id. */
export function submitOperation(world: World, organisation: number, operation: Operation): TransactionId {
  const { model, now, replicas } = world;
  const transaction = transactionOf(model, organisation, [operation], FIRST_NUMBER + model.submitted.size, now);
  for (const replica of replicas) admit(world, replica, transaction);
  return transaction.id;
}

/** Sends what the node of a validator would. */
function declareReadiness(world: World, { key, runtime }: Replica): void {
  if (key === null || runtime === null) return;
  const { rules, final } = runtime.chain;
  const { height, chainId } = final.header;
  const { voting, phase } = runtime.core.status();
  const canVote = final.validators.some(each => each.key === key) ? voting : phase !== 'recovering';
  const awaited = awaitedIn(final.tree, configAfter(rules, final).engine, world.now);
  for (const { subject } of awaited.filter(each => canVote && lacksDeclaration(each, key, height))) {
    const body = declarationBody(chainId, world.now + 30_000, { validator: key, subject, height });
    const transaction = signedBy(world.model, key, body);
    for (const replica of world.replicas) admit(world, replica, transaction);
  }
}

/** Until when the nodes of a world look for changes that wait. */
const declaringUntil = new WeakMap<World, number>();

function keepDeclaring(world: World): void {
  const isRunning = declaringUntil.has(world);
  declaringUntil.set(world, world.now + DECLARING_MS);
  function look(): void {
    for (const replica of world.replicas) declareReadiness(world, replica);
    if (world.now < declaringUntil.get(world)!) schedule(world, DECLARATION_PAUSE_MS, look);
    else declaringUntil.delete(world);
  }
  if (!isRunning) look();
}

export function putToVote(world: World, proposer: number, operation: Operation): void {
  const proposal = submitOperation(world, proposer, operation);
  if (world.model.genesis.rulesVersion >= READINESS_DECLARED) keepDeclaring(world);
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
