/** Measures the interpreter alone: on contracts that compute, and on code that is built to be slow. */
import { encodeFunctionData } from 'viem';
import { hexOf } from '../../modules/evm/rules/addresses.ts';
import { artifactOf } from '../modules/evm/contracts.ts';
import { COSTLY_CODE, costlyRun } from '../modules/evm/machine/costly-code.ts';
import { callOf, hasGeth, startGeth } from '../modules/evm/machine/geth.ts';
import { messageTo, runOn, worldWith } from '../modules/evm/machine/world.ts';
import { type BenchProgress, type BenchResult, percentile, rounded } from './result.ts';

const CONTRACT = `0x${'11'.repeat(20)}` as const;
/** Half of the default view timeout. */
const TRANSACTION_MS_MAX = 500;

async function timed(work: () => unknown): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

/** Millions of gas a second. The two take turns, and the time of an empty call is taken off that of geth. */
async function computing(functionName: string, rounds: number, geth: Awaited<ReturnType<typeof startGeth>> | null) {
  const { abi, bytecode } = artifactOf('Computing');
  const code = hexOf(runOn(worldWith().world, messageTo(null, bytecode), { gas: 2 ** 24 }).output);
  const message = messageTo(CONTRACT, encodeFunctionData({ abi, functionName }));
  const run = () => runOn(worldWith({ [CONTRACT]: { code } }).world, message, { gas: 2 ** 24 });
  const call = (code: string) =>
    timed(() => geth?.rpc('eth_call', callOf(message), 'latest', { [CONTRACT]: { code } }));
  const { outcome, gasUsed } = run();
  if (outcome !== 'success') throw new Error(`${functionName} has ${outcome}`);
  const own: number[] = [];
  const theirs: number[] = [];
  while (own.length < rounds) {
    own.push(await timed(run));
    if (geth) theirs.push((await call(code)) - (await call('0x00')));
  }
  const rate = (times: number[]) => Math.round(gasUsed / percentile(times, 0.5) / 1_000);
  return { megagasPerSecond: rate(own), geth: geth && rate(theirs) };
}

/** The value is the time of the slowest transaction, and its limit half of a view. */
export async function benchMachine(rounds: number, progress: BenchProgress): Promise<BenchResult> {
  await using geth = hasGeth() ? await startGeth() : null;
  const arithmetic = await computing('arithmetic', rounds, geth);
  const hashing = await computing('hashing', rounds, geth);
  const names = Object.keys(COSTLY_CODE) as (keyof typeof COSTLY_CODE)[];
  const slowest = names.map((name, done) => {
    progress('Costly code', done + 1, names.length);
    const times = [0, 1, 2].map(() => costlyRun(name).ms);
    return [name, rounded(percentile(times, 0.5))] as const;
  });
  slowest.sort((a, b) => b[1] - a[1]);
  const value = slowest[0]![1];
  return {
    name: 'machine',
    value,
    unit: 'ms',
    ratio: rounded(TRANSACTION_MS_MAX / value, 2),
    limit: TRANSACTION_MS_MAX,
    figures: { arithmetic, hashing, slowestMs: Object.fromEntries(slowest.slice(0, 10)) },
  };
}
