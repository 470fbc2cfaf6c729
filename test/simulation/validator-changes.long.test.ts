/** Validators leave and join while the network has the faults of a campaign. */
import { describe, expect, it } from 'vitest';
import { below, rng } from '../../consensus/rng.ts';
import type { FirstChange } from '../../ledger/system/validators/change.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { operationOf, operatorOf } from './ledger-model.ts';
import { tip } from './replica.ts';
import { submitOperation } from './scenario.ts';
import { runTrial } from './trial.ts';
import { schedule, type World } from './world.ts';

const SEEDS = 40;
/** Time between a proposal and the votes for it, and between these and the next proposal. */
const STEP_MS = 2000;
const CHANGES = 12;

const currentValidators = ({ replicas }: World): ValidatorSet =>
  replicas
    .flatMap(each => each.runtime?.chain.final ?? [])
    .reduce((a, b) => (b.header.height > a.header.height ? b : a)).validators;

/** Removes a random validator, or adds it again. At least `least` of them stay. */
function changeRepeatedly(world: World, least: number): void {
  const draw = rng(BigInt(world.seed), 9);
  const candidates = world.replicas.flatMap(({ key }, i) => (key === null ? [] : { key, i }));
  const change = (left: number): void => {
    if (left === 0) return;
    schedule(world, 2 * STEP_MS, () => change(left - 1));
    if (world.replicas.every(each => each.runtime === null)) return;
    const validators = currentValidators(world);
    const { key, i } = candidates[below(draw, candidates.length)]!;
    const isValidator = validators.some(each => each.key === key);
    if (isValidator && validators.length <= least) return;
    const proposed: FirstChange = isValidator
      ? { type: 'remove', key }
      : { type: 'add', key, power: 1, ...operatorOf(i) };
    const proposal = submitOperation(world, 0, operationOf(propose, { change: proposed }));
    schedule(world, STEP_MS, () => {
      for (const { i } of candidates.slice(1)) submitOperation(world, i, operationOf(vote, { proposal }));
    });
  };
  schedule(world, STEP_MS, () => change(CHANGES));
}

describe('validators leave and join under faults', () => {
  it.each([
    ['pbft', 4],
    ['raft', 3],
    ['paxos', 3],
  ])('%s agrees, and makes progress afterwards', (engine, least) => {
    let changes = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { world } = runTrial(engine, seed, {
        // With fewer honest validators, the Byzantine ones could have too much power.
        watch: world => world.byzantineKeys.size === 0 && changeRepeatedly(world, least),
      });
      const [longest] = world.replicas.toSorted((a, b) => tip(b).height - tip(a).height);
      const hashes = longest!.disk.blocks.map(each => each.block.header.nextValidatorsHash);
      changes += hashes.filter((each, i) => i > 0 && each !== hashes[i - 1]).length;
    }
    expect(changes).toBeGreaterThan(SEEDS);
  });
});
