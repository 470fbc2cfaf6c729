/**
 * Building blocks for scripted scenarios: a simulated network without faults, and the actions of its users and
 * operators.
 */
import { expect } from 'vitest';
import type { FirstChange } from '../../ledger/system/validators/change.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { operationOf } from './ledger-model.ts';
import { submitOperation } from './operators.ts';
import { crash, type Replica, start, submit, tip } from './replica.ts';
import { commonHeight, newWorld, run, startAll, type World, type WorldOptions } from './world.ts';

export const FOUR = [1, 1, 1, 1];

/** Starts a network and lets its nodes connect. */
export function startWorld(options: Partial<WorldOptions> = {}): World {
  const world = newWorld({ seed: 1, powers: FOUR, ...options });
  startAll(world);
  run(world, 100);
  return world;
}

const submitted = new WeakMap<World, number>();

/** The number of the next transaction in this network. */
function nextNumber(world: World): number {
  const number = submitted.get(world) ?? 0;
  submitted.set(world, number + 1);
  return number;
}

/** Submits a new transfer to each of the replicas that is running. */
export function submitTo(world: World, replicas: readonly Replica[] = world.replicas): void {
  const transaction = nextNumber(world);
  for (const replica of replicas) if (replica.runtime !== null) submit(world, replica, transaction);
}

/**
 * Submits a transfer to all nodes and waits until all have a new final block. Returns how long that took, in virtual
 * ms.
 */
export function measureBlockTime(world: World, withinMs: number): number {
  const before = world.now;
  const target = Math.max(...world.replicas.map(each => tip(each).height)) + 1;
  submitTo(world);
  expect(
    run(world, withinMs, () => commonHeight(world) >= target),
    `no block within ${withinMs} ms`,
  ).toBe(true);
  return world.now - before;
}

/** Total number of engine messages sent so far. */
export const sent = (world: World): number => [...world.checks.sent.values()].reduce((a, b) => a + b, 0);
export const restart = (world: World, replica: Replica): void => {
  crash(world, replica);
  start(world, replica);
};
export const viewOf = (replica: Replica): number => replica.runtime!.core.status().view;

/** Changes the validator set: the first organisation proposes the change and the others vote for it. */
export function changeValidators(world: World, change: FirstChange, organisations: readonly number[]): void {
  const [first, ...others] = organisations as [number, ...number[]];
  const submitAndCommit = (organisation: number, operation: Operation): TransactionId => {
    const height = commonHeight(world);
    const id = submitOperation(world, organisation, operation);
    run(world, 1000, () => commonHeight(world) > height);
    return id;
  };
  const proposal = submitAndCommit(first, operationOf(propose, { change }));
  for (const each of others) submitAndCommit(each, operationOf(vote, { proposal }));
}
