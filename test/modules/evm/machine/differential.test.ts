/** The interpreter beside `@ethereumjs/evm`, on generated code. `FIRST_SEED=1000000` runs other seeds. */
import { expect, it } from 'vitest';
import { machine } from '#evm';
import { hexOf } from '../../../../modules/evm/rules/addresses.ts';
import { intrinsicGas } from '../../../../modules/evm/rules/gas.ts';
import { meteredWorld } from '../../../../modules/evm/rules/version-6.ts';
import { sized } from '../../../support/long.ts';
import { precompileCase, programCase } from './programs.ts';
import { ENDLESS_WEIGHT, ENVIRONMENT, runOn, worldWith } from './world.ts';

const FIRST_SEED = Number(process.env.FIRST_SEED ?? 0);

const RUNNERS = {
  own: (world, message, gas) => runOn(world, message, { gas }),
  traced: (world, message, gas) => runOn(world, message, { gas, tracer: { enter() {}, step: () => true, exit() {} } }),
  library: (world, message, gas) =>
    machine.runVersion6(
      meteredWorld(world, () => ENDLESS_WEIGHT / 1_000),
      ENVIRONMENT,
      message,
      gas,
    ),
};

function resultOf(runner, { accounts, message }) {
  const { state, world } = worldWith(accounts);
  const gas = message.gasLimit - intrinsicGas(message);
  const run = runner(world, message, gas);
  const { outcome, gasUsed, gasRefund, output, created, logs } = run;
  const writes = [...state.writes()].map(([key, value]) => `${key} ${value && hexOf(value)}`);
  return {
    // The library calls some failures of precompiles reverts, although they use all gas.
    outcome: outcome === 'reverted' && gasUsed === gas ? 'halted' : outcome,
    gasUsed,
    gasRefund,
    created,
    output: outcome === 'halted' ? '0x' : hexOf(output),
    logs: logs.map(({ address, topics, data }) => [address, ...topics, hexOf(data)].join(' ')),
    writes: writes.sort(),
  };
}

it.each([
  ['programs', programCase, sized(150, 20_000), ['halted', 'reverted', 'success']],
  ['input for precompiles', precompileCase, sized(90, 5_000), ['halted', 'success']],
])('gives the gas, output, logs and state of the library for generated %s', (_, caseOf, count, expected) => {
  const outcomes = new Set();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + count; seed++) {
    const generated = caseOf(seed);
    const own = resultOf(RUNNERS.own, generated);
    expect(own, `seed ${seed}`).toEqual(resultOf(RUNNERS.library, generated));
    expect(resultOf(RUNNERS.traced, generated), `seed ${seed}, traced`).toEqual(own);
    outcomes.add(own.outcome);
  }
  expect([...outcomes].sort()).toEqual(expected);
});
