import { describe, expect, it, vi } from 'vitest';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { StructLogger } from '../../../../modules/evm/api/tracing/struct-logs.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import { hexOf, ZERO_HASH } from '../../../../modules/evm/rules/addresses.ts';
import { intrinsicGas } from '../../../../modules/evm/rules/gas.ts';
import { StepTooHeavy } from '../../../../modules/evm/rules/port.ts';
import { sized } from '../../../support/long.ts';
import { COSTLY_CODE, costlyRun } from './costly-code.ts';
import { messageTo, number, runOn, transactOn, worldWith } from './world.ts';

const [OUTER, INNER] = ['0a', '0b'].map(byte => `0x${byte.repeat(20)}`);
const names = Object.keys(COSTLY_CODE);

describe('endless code', () => {
  const some = sized(['powers', 'ecrecover', 'newSlots', 'logs', 'manyContracts', 'sameContracts'], names);
  it.each(some.flatMap(name => [7, 8].map(version => [name, version])))(
    'ends %s below the weight of a transaction in version %i, and uses only its nonce',
    (name, version) => {
      const { state, execution } = costlyRun(name, version);
      expect(execution).toMatchObject({ outcome: 'halted', gasUsed: 2 ** 24, logs: [] });
      expect(state.meter.weight).toBeLessThan(245_000);
      expect(state.writes().size).toBe(1);
    },
  );

  it.each(['powers', 'ecrecover', 'jumps'])('is overworked by %s in version 6', name => {
    expect(costlyRun(name, 6).execution.outcome).toBe('overworked');
  });
});

describe('weight in version 7', () => {
  it.each(
    sized(
      ['ecmul', 'logs'],
      names.filter(name => !/Contracts|longInitCode/.test(name)),
    ),
  )('of a callee with a cap on its gas, such as %s, leaves the gas of its caller as on Ethereum', name => {
    // call(3,000,000, INNER, 0, 0, 0, 0, 0) sstore(0, 1) log0(0, 32) staticcall(6,000, ecmul, 0, 0, 0, 0), return that
    const code = `0x5f5f5f5f5f73${INNER.slice(2)}622dc6c0f15060015f5560205fa05f5f5f5f6007611770fa5f5260205ff3`;
    const gasWith = inner => {
      const { state } = worldWith({ [OUTER]: { code }, [INNER]: { code: inner } });
      const { outcome, gasUsed, output } = transactOn(state, messageTo(OUTER, '0x', 3_200_000));
      return [outcome, gasUsed, BigInt(hexOf(output))];
    };
    expect(gasWith(COSTLY_CODE[name])).toEqual(['success', gasWith('0xfe')[1], 1n]);
  });

  it('of a callee is not left to its caller, even when none is free', () => {
    const LARGE = `0x${'0c'.repeat(20)}`;
    // call(10,000, INNER, 0, 0, 0, 0, 0), which asks for the size of LARGE.
    const gasWith = inner => {
      const { world } = worldWith({
        [OUTER]: { code: `0x5f5f5f5f5f73${INNER.slice(2)}612710f1` },
        [INNER]: { code: inner },
        [LARGE]: { code: `0x${'00'.repeat(24_576)}` },
      });
      return runOn(world, messageTo(OUTER), { gas: 1e6, freeWeight: 0 }).gasUsed;
    };
    expect(gasWith(`0x73${LARGE.slice(2)}3b`) - gasWith('0xfe')).toBeLessThan(2_000);
  });

  it('of one precompile can be bounded, for a run that is not recorded', () => {
    const blake2 = rounds => messageTo(`0x${number(9, 20)}`, `0x${number(rounds, 4)}${'00'.repeat(209)}`);
    const runWith = rounds => runOn(worldWith().world, blake2(rounds), { gas: 1e6, stepWeightMax: 100 });
    expect(runWith(45).outcome).toBe('success');
    expect(() => runWith(46)).toThrow(StepTooHeavy);
  });

  it('that a capped callee may use does not shrink with a higher limit', () => {
    // if (!call(2,000,000, INNER, 0, 0, 0, 0, 0)) invalid, where INNER checks 40 times a pairing of nothing.
    const accounts = {
      [OUTER]: { code: `0x5f5f5f5f5f73${INNER.slice(2)}621e8480f1602357fe5b` },
      [INNER]: { code: `0x${'5f5f5f5f60085afa50'.repeat(40)}` },
    };
    const runWith = gasLimit => transactOn(worldWith(accounts).state, messageTo(OUTER, '0x', gasLimit));
    expect(runWith(2_100_000).outcome).toBe('success');
    expect(runWith(2 ** 24)).toEqual(runWith(2_100_000));
  });

  it('is named as the reason whenever it has cost gas', () => {
    for (const gasLimit of [16_000_000, 16_000_700, 16_001_400, 16_002_100, 16_002_800]) {
      const { reason } = transactOn(worldWith().state, messageTo(null, COSTLY_CODE.logs, gasLimit));
      expect(reason).toContain('beyond its free weight');
    }
  });

  it('costs gas only beyond what is free', () => {
    // Ten times staticcall(gas, ecmul, 0, 0, 0, 0).
    const message = messageTo(null, `0x${'5f5f5f5f60075afa50'.repeat(10)}`);
    const runWith = freeWeight =>
      runOn(worldWith().world, message, { gas: 2 ** 24 - intrinsicGas(message), freeWeight });
    const [free, paid] = [runWith(1e6), runWith(0)];
    expect([paid.outcome, paid.weight, paid.gasUsed]).toEqual(['success', 0, free.gasUsed + 200 * free.weight]);
  });

  it('does not depend on what the node has decoded before', () => {
    const accounts = { [OUTER]: { code: `0x6003565b${'5f50'.repeat(5_000)}` } };
    const weights = [0, 1].map(() => runOn(worldWith(accounts).world, messageTo(OUTER), { gas: 1e6 }).weight);
    expect(weights[0]).toBeGreaterThan(10_000 / 32);
    expect(weights[1]).toBe(weights[0]);
  });
});

it.each([
  ['0xfe', 'invalid opcode'],
  ['0x600456605b', 'invalid jump destination'],
  ['0x01', 'stack underflow'],
  ['0x5b5f5f56', 'stack limit reached'],
  ['0x5f1951', 'out of gas'],
  ['0x60015f5f3e', 'return data out of bounds'],
  ['0x6160015ff3', 'max code size exceeded'],
  ['0x60ef5f5360015ff3', 'invalid code: must not begin with 0xef'],
  ['0x61c0015f5ff0', 'max initcode size exceeded'],
])('%s halts with the reason "%s"', (code, reason) => {
  expect(revertReasonOf(transactOn(worldWith().state, messageTo(null, code)).output)).toBe(reason);
});

it('tells a tracer of no instruction after its limit', () => {
  const tracer = new StructLogger({ limit: 1_000 });
  const step = vi.spyOn(tracer, 'step');
  expect(runOn(worldWith().world, messageTo(null, '0x5b5f56'), { gas: 100_000, tracer }).gasUsed).toBe(100_000);
  expect(step.mock.calls.length).toBeLessThan(20);
});

it('stops at a depth of 1,024, without using the stack of the host', () => {
  // sstore(0, sload(0) + 1) call(gas, address, 0, 0, 0, 0, 0)
  const { world } = worldWith({ [OUTER]: { code: '0x60015f54015f555f5f5f5f5f305af1' } });
  expect(runOn(world, messageTo(OUTER), { gas: 1e14 }).outcome).toBe('success');
  expect(world.slot(OUTER, ZERO_HASH)).toBe(1_025n);
});

it.each([6, 7])('takes a failure of the host for a fault in version %i, and works again afterwards', version => {
  const failing = new Overlay({
    get(key) {
      if (key.startsWith('evm/slot/')) throw new RangeError('Array buffer allocation failed');
      return null;
    },
  });
  const message = messageTo(null, '0x5f54');
  expect(() => transactOn(failing, message, version)).toThrow(expect.objectContaining({ code: 'EVM_FAILED' }));
  expect(transactOn(worldWith().state, message, version).outcome).toBe('success');
});
