import { expect, it } from 'vitest';
import { evmAddressOf } from '../../ledger/system/members/alias.ts';
import { nonceOf } from '../../modules/evm/rules/state.ts';
import { runTrial } from './trial.ts';
import type { World } from './world.ts';

it('every fourth seed runs contracts under faults, and the replicas agree', () => {
  let world!: World;
  runTrial('pbft', 4, {
    faultMs: 20_000,
    watch(started) {
      world = started;
    },
  });
  const { tree } = world.replicas.find(({ runtime }) => runtime !== null)!.runtime!.chain.final;
  expect(world.model.accounts.reduce((runs, each) => runs + nonceOf(tree, evmAddressOf(each)), 0n)).toBeGreaterThan(4n);
});
