/** The interpreter beside a real go-ethereum, on generated code. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hexOf, ZERO_HASH } from '../../../../modules/evm/rules/addresses.ts';
import { executionOf } from '../../../../modules/evm/rules/execution.ts';
import { intrinsicGas } from '../../../../modules/evm/rules/gas.ts';
import { callOf, overridesOf, quantity, startGeth } from './geth.ts';
import { precompileCase, programCase } from './programs.ts';
import { ENVIRONMENT, runOn, worldWith } from './world.ts';

let geth: Awaited<ReturnType<typeof startGeth>>;
beforeAll(async () => {
  geth = await startGeth();
});
afterAll(() => geth[Symbol.asyncDispose]());

const blockOverrides = {
  number: quantity(ENVIRONMENT.number),
  time: quantity(ENVIRONMENT.timestamp),
  gasLimit: quantity(ENVIRONMENT.gasLimit),
  feeRecipient: ENVIRONMENT.coinbase,
  prevRandao: ZERO_HASH,
  baseFeePerGas: '0x0',
  blobBaseFee: '0x1',
};

const runOwn = ({ accounts, message }, tracer) =>
  executionOf(
    message,
    runOn(worldWith(accounts).world, message, { gas: message.gasLimit - intrinsicGas(message), tracer }),
  );

it.each([
  ['programs', programCase, 10_000],
  ['input for precompiles', precompileCase, 5_000],
])('gives the gas, result and logs of geth for generated %s', async (_, caseOf, count) => {
  for (let seed = 0; seed < count; seed++) {
    const generated = caseOf(seed);
    const block = {
      blockOverrides,
      stateOverrides: overridesOf(generated.accounts),
      calls: [callOf(generated.message)],
    };
    const [{ calls }] = await geth.rpc('eth_simulateV1', { blockStateCalls: [block] }, 'latest');
    const { status, gasUsed, returnData, logs, error } = calls[0];
    const own = runOwn(generated);
    expect(
      {
        outcome: own.outcome,
        gasUsed: own.gasUsed,
        output: hexOf(own.output),
        logs: own.logs.map(({ address, topics, data }) => [address, topics, hexOf(data)]),
      },
      `seed ${seed}`,
    ).toEqual({
      outcome: status === '0x1' ? 'success' : error.message.startsWith('execution reverted') ? 'reverted' : 'halted',
      gasUsed: Number(gasUsed),
      output: status === '0x1' ? returnData : (error.data ?? '0x'),
      logs: logs.map(({ address, topics, data }) => [address, topics, data]),
    });
  }
});

it('traces the steps that geth does', async () => {
  for (let seed = 0; seed < 300; seed++) {
    const generated = programCase(seed);
    const steps = [];
    const step = ({ pc, gas, depth, stack, height }) =>
      steps.push([pc, gas, depth + 1, stack.slice(0, height).slice(-3).map(quantity)].join()) > 0;
    runOwn(generated, { enter() {}, step, exit() {} });
    const options = {
      blockOverrides,
      stateOverrides: overridesOf(generated.accounts),
      disableStorage: true,
      limit: 5e6,
    };
    const { structLogs } = await geth.rpc('debug_traceCall', callOf(generated.message), 'latest', options);
    const theirs = structLogs.map(({ pc, gas, depth, stack }) => [pc, gas, depth, stack.slice(-3)].join());
    expect(steps.slice(0, 5_000), `seed ${seed}`).toEqual(theirs.slice(0, 5_000));
  }
});
