/** From version 8 on, a run computes what it would without the ledger's limits, or halts as a whole. */
import { describe, expect, it } from 'vitest';
import { hexOf } from '../../../../modules/evm/rules/addresses.ts';
import { executionOf } from '../../../../modules/evm/rules/execution.ts';
import { intrinsicGas } from '../../../../modules/evm/rules/gas.ts';
import { NO_WORK_LEFT } from '../../../../modules/evm/rules/port.ts';
import { sized } from '../../../support/long.ts';
import { COSTLY_CODE } from './costly-code.ts';
import { messageTo, number, runOn, transactOn, worldWith } from './world.ts';

const [OUTER, INNER, INNERMOST] = ['0a', '0b', '0c'].map(byte => `0x${byte.repeat(20)}`);
const ALL_GAS = '5a';
const capOf = (gas: number) => `62${number(gas, 3)}`;
const calling = (address: string, gas: string, inputBytes = 0, kind = '5f') =>
  `5f5f61${number(inputBytes, 2)}5f${kind}73${address.slice(2).padStart(40, '0')}${gas}${kind ? 'f1' : 'f4'}`;
const RETURN_TOP = '5f5260205ff3';
/** P-256 weighs 2,000, so this uses up the free weight of version 7. Empty input takes no time. */
const HEAVY = `${calling('0x100', ALL_GAS)}50`.repeat(61);

function run(codes: readonly string[], version = 8, fields = {}) {
  const accounts = Object.fromEntries(codes.map((code, at) => [[OUTER, INNER, INNERMOST][at], { code: `0x${code}` }]));
  const message = { ...messageTo(OUTER), ...fields };
  const { state } = worldWith(accounts);
  const pick = ({ outcome, gasUsed, output, logs }) => ({ outcome, gasUsed, output: hexOf(output), logs });
  const execution = transactOn(state, message, version);
  const gas = message.gasLimit - intrinsicGas(message);
  const unlimited = () => pick(executionOf(message, runOn(worldWith(accounts).world, message, { gas })));
  return { state, execution, result: pick(execution), unlimited };
}

describe('after heavy work', () => {
  it.each([
    ['a capped precompile', [calling('0x100', capOf(50_000))]],
    ['a capped callee that stores', [calling(INNER, capOf(25_000)), '60015f55']],
    ['a log within the stipend', [calling(INNER, capOf(2_300)), '5f5fa0']],
    ['the gas that is left', ['5a']],
    ['the gas that a callee gets', [calling(INNER, ALL_GAS), '5a5f5260205fa0']],
    ['a callee that uses up its gas', [calling(INNER, ALL_GAS), 'fe']],
  ])('%s is as on Ethereum', (_, [code, ...others]) => {
    const codes = [HEAVY + code + RETURN_TOP, ...others];
    const { result, unlimited } = run(codes);
    expect(result).toEqual({ ...unlimited(), outcome: 'success' });
    expect(run(codes, 7).result).not.toEqual(result);
    expect(run(codes, 7).execution.mayDeviate).toBe(true);
  });

  it('a limit that suffices on Ethereum suffices', () => {
    const gasLimit = run([HEAVY]).unlimited().gasUsed + 1_000;
    expect(run([`${HEAVY}5f5fa0`], 8, { gasLimit }).result.logs).toHaveLength(1);
  });
});

it.each(
  sized(
    ['logs', 'powers'],
    Object.keys(COSTLY_CODE).filter(name => !/Contracts|ledger/.test(name)),
  ),
)('a caller of endless %s goes on as on Ethereum, or halts with it', name => {
  const { execution, result, unlimited } = run([calling(INNER, capOf(8e6)) + RETURN_TOP, COSTLY_CODE[name].slice(2)]);
  if (execution.outcome === 'success') expect(result).toEqual(unlimited());
  else expect(execution.reason).toBe(NO_WORK_LEFT);
});

describe('no caller can catch', () => {
  const LEDGER = '0x7172';
  it.each([
    ['too much work', HEAVY + HEAVY, NO_WORK_LEFT],
    ['too much gas after much weight', `${HEAVY}5b5f5f2050${capOf(HEAVY.length / 2)}56`, NO_WORK_LEFT],
    ['a proof of KZG', calling('0x0a', ALL_GAS, 192), 'the precompile for KZG proofs is not available'],
    [
      'a delegated call of a native contract',
      calling(LEDGER, ALL_GAS, 0, ''),
      'a native contract takes no delegated call',
    ],
    ['the price of a native contract', calling(LEDGER, capOf(2_300)), 'out of gas'],
  ])('%s', (_, code, reason) => {
    const codes = [`${calling(INNER, ALL_GAS)}60015f55`, calling(INNERMOST, ALL_GAS), code];
    if (reason === NO_WORK_LEFT) codes[0] = `${calling('0x100', ALL_GAS)}50`.repeat(10) + codes[0];
    const { execution, state } = run(codes);
    expect(execution).toMatchObject({ outcome: 'halted', reason, gasUsed: 2 ** 24 });
    expect(state.writes().size).toBe(1);
  });

  it('the lack of gas in a frame that has paid for a native contract, but that of a callee with its own cap', () => {
    const paying = `${calling(LEDGER, ALL_GAS)}50`;
    expect(run([calling(INNER, capOf(20_000)), `${paying}60015f55`]).execution.outcome).toBe('halted');
    expect(run([paying + calling(INNER, capOf(20_000)), '60015f55']).execution.outcome).toBe('success');
  });

  it('the lack of gas that the transaction has asked for', () => {
    const codes = [calling(INNER, ALL_GAS), '5f1951'];
    expect(run(codes).execution.outcome).toBe('success');
    expect(run(codes, 8, { isGasCut: true }).execution.outcome).toBe('halted');
    expect(run(codes, 7, { isGasCut: true }).execution.outcome).toBe('success');
  });
});
