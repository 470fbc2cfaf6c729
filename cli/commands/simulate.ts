/**
 * Tests the engines in a simulated network under attack. The simulator is part of the tests, so it exists only in a
 * checkout.
 */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import type { Command } from 'commander';
import { FaultError } from '../../ledger/types/errors.ts';
import { contextOf, modulesOf } from '../context.ts';
import { EXIT_FAILED, usageError } from '../fault.ts';
import { integer } from '../input/parse.ts';
import { paragraph } from '../output/help.ts';
import { printable, table } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { SIMULATOR } from '../package-paths.ts';

const SEED_MAX = 2 ** 32 - 1;
const JOBS_MAX = 256;
const ALL = 'all';
/** Networks whose validators keep changing the engine by vote. */
const HANDOVER = 'handover';

/** What the simulator returns for the seeds of one engine. */
interface Summary {
  readonly engine: string;
  readonly seeds: number;
  readonly simulatedHours: number;
  readonly cpuSeconds: number;
  readonly elapsedSeconds: number;
  readonly simulatedHoursPerCpuHour: number;
  readonly simulatedHoursPerHour: number;
  readonly events: number;
  readonly blocks: number;
  readonly finalityMs: number;
  readonly submitted: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly reached: Readonly<Record<string, number>>;
  readonly messagesPerBlock: Readonly<Record<string, number>>;
  readonly digest: string;
  readonly failure: { readonly seed: number; readonly violation: string } | null;
}

/** A failing seed, reduced to the faults that are needed to reproduce the violation. */
interface Shrunk {
  readonly violation: string;
  readonly choices: readonly string[];
  readonly before: number;
  readonly runs: number;
  readonly path: string;
}

interface Simulator {
  readonly engineNames: readonly string[];
  readonly faultNames: readonly string[];
  runCampaign(campaign: {
    readonly engine: string;
    readonly first: number;
    readonly seeds: number;
    readonly jobs: number;
    readonly only: Faults;
    readonly signal: AbortSignal;
    readonly progress: (done: number) => void;
  }): Promise<Summary>;
  shrink(engine: string, seed: number, only: Faults): Shrunk;
  traceSeed(
    engine: string,
    seed: number,
    options: { readonly only: Faults },
  ): { readonly lines: readonly string[]; readonly violation: string | null };
}

/** The faults to inject, by kind or by name; null for all. */
type Faults = ReadonlySet<string> | null;

interface SimulateOptions {
  readonly engine: string;
  readonly seeds: number;
  readonly seed: number;
  readonly jobs: number;
  readonly faults?: string;
  readonly trace?: boolean;
  readonly shrink?: boolean;
}

export function registerSimulate(program: Command): void {
  const simulations = modulesOf(program).clis.flatMap(({ simulation }) =>
    simulation ? [{ option: simulation.option().conflicts(['engine', 'jobs', 'shrink']), run: simulation.run }] : [],
  );
  const simulate = program
    .command('simulate')
    .description('test an engine in a simulated network with crashes, partitions, lost disks and lying validators')
    .option('--engine <name>', 'the engine, all, or handover for networks that change their engine by vote', ALL)
    .option('--seeds <n>', 'number of runs (default: 100, or 1 with --seed)', integer(1, SEED_MAX))
    .option('--seed <s>', 'the first seed', integer(0, SEED_MAX))
    .option('--jobs <n>', 'number of parallel runs (default: one per processor core)', integer(1, JOBS_MAX))
    .option('--faults <list>', 'inject only these, such as crash,partition or crash@15173:2, or none')
    .option('--trace', 'show one run as a sequence diagram: each message, state and fault')
    .option('--shrink', 'reduce the first violation to the faults that reproduce it, and save it as a regression test');
  for (const { option } of simulations) simulate.addOption(option);
  simulate
    .addHelpText(
      'after',
      paragraph(
        'Needs a checkout. Each seed is a minute of faults in virtual time, after which the network must heal. ' +
          'The findings depend only on the seeds. Ctrl-C prints those so far, and exits with 1.',
      ),
    )
    .addHelpText(
      'after',
      paragraph(
        'In a trace, o sends a message, > and < receive it, and x loses it. ' +
          '* is a new state, and a gap is a node that is down. Blocks 3a and 3b compete for height 3.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate simulate --engine pbft --seeds 200')
    .action(async (given: Partial<SimulateOptions>, command: Command) => {
      const { output } = contextOf(command);
      const jobs = Math.min(availableParallelism(), JOBS_MAX);
      const options = { engine: ALL, seeds: given.seed === undefined ? 100 : 1, seed: 1, jobs, ...given };
      const simulator = await loadSimulator(SIMULATOR);
      const chosen = simulations.find(({ option }) => option.attributeName() in given);
      if (chosen !== undefined) {
        const chooseFaults = (names: readonly string[]) => faultsOf(names, options.faults, false);
        const isWhole = await untilInterrupted(signal =>
          chosen.run({ simulator, options, chooseFaults, output, signal }),
        );
        if (!isWhole) throw interrupted();
        return;
      }
      const names = enginesOf(simulator, options.engine);
      const only = faultsOf(simulator.faultNames, options.faults, true);
      if (options.trace === true) {
        trace(simulator, names, options.seed, only, output);
        return;
      }
      const summaries = await untilInterrupted(signal => attackAll(simulator, names, options, only, output, signal));
      output.answer(summaries, () => summariesText(summaries));
      const broken = summaries.filter(summary => summary.failure !== null);
      for (const summary of broken) report(simulator, summary, options, only, output);
      if (broken.length > 0) process.exitCode = EXIT_FAILED;
      if (
        summaries.length < names.length ||
        summaries.some(summary => summary.failure === null && summary.seeds < options.seeds)
      )
        throw interrupted();
    });
}

async function loadSimulator(url: URL): Promise<Simulator> {
  if (existsSync(url)) return (await import(url.href)) as Simulator;
  throw new FaultError({
    code: 'SIMULATOR_NOT_INSTALLED',
    message: 'the simulator is not part of the installed package',
    hint: 'run it in a checkout of the repository: npm ci && npx quorate simulate',
  });
}

function enginesOf({ engineNames }: Simulator, wanted: string): readonly string[] {
  if (wanted === ALL) return engineNames;
  if (wanted === HANDOVER || engineNames.includes(wanted)) return [wanted];
  throw usageError(
    `there is no engine ${JSON.stringify(wanted)}`,
    `one of ${[...engineNames, HANDOVER, ALL].join(', ')}`,
  );
}

/** With `hasSingles`, a fault can be one occurrence of its kind, such as `crash@15173:2`. */
function faultsOf(faultNames: readonly string[], list: string | undefined, hasSingles: boolean): Faults {
  if (list === undefined) return null;
  const faults = list === 'none' ? [] : list.split(',');
  for (const fault of faults)
    if (!faultNames.includes(hasSingles ? fault.split('@')[0]! : fault))
      throw usageError(`there is no fault ${JSON.stringify(fault)}`, `none, or some of ${faultNames.join(',')}`);
  return new Set(faults);
}

function trace(simulator: Simulator, engines: readonly string[], seed: number, only: Faults, output: Output): void {
  const [engine, ...others] = engines;
  if (others.length > 0) throw usageError('--trace shows a single engine', `--engine ${engine}`);
  const { lines, violation } = simulator.traceSeed(engine!, seed, { only });
  output.answer({ lines, violation }, () => lines.join('\n'));
  if (violation === null) return;
  output.note(violationText(violation));
  process.exitCode = EXIT_FAILED;
}

const violationText = (violation: string): string => `\nviolation: ${violation.split('\n').map(printable).join('\n')}`;

/** The first Ctrl-C aborts the signal, so that `work` can keep what it has found so far. */
async function untilInterrupted<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const stop = new AbortController();
  const interrupt = (): void => stop.abort();
  process.once('SIGINT', interrupt);
  try {
    return await work(stop.signal);
  } finally {
    process.off('SIGINT', interrupt);
  }
}

/** Tests one engine after the other. */
async function attackAll(
  { runCampaign }: Simulator,
  engines: readonly string[],
  { seed, seeds, jobs }: SimulateOptions,
  only: Faults,
  output: Output,
  signal: AbortSignal,
): Promise<readonly Summary[]> {
  const summaries: Summary[] = [];
  for (const engine of engines) {
    const progress = output.progress(engine, seeds);
    const summary = await runCampaign({ engine, first: seed, seeds, jobs, only, signal, progress });
    summaries.push(summary);
    output.note(outcomeText(summary));
    if (signal.aborted) break;
  }
  return summaries;
}

function outcomeText({ engine, seeds, cpuSeconds, elapsedSeconds, failure }: Summary): string {
  const took = `${elapsedSeconds.toFixed(1)} s (${cpuSeconds.toFixed(1)} s of processor time)`;
  const outcome = failure === null ? 'no violation' : `violation at seed ${failure.seed}`;
  return `${engine}: ${seeds} ${seeds === 1 ? 'seed' : 'seeds'} in ${took}: ${outcome}`;
}

const interrupted = (): FaultError =>
  new FaultError({
    code: 'INTERRUPTED',
    message: 'stopped before the last seed',
    hint: 'the results so far are valid; continue with a later --seed',
  });

function report(
  simulator: Simulator,
  { engine, failure }: Summary,
  { faults, shrink }: SimulateOptions,
  only: Faults,
  output: Output,
): void {
  if (failure === null) return;
  output.note(violationText(failure.violation));
  const chosen = faults === undefined ? '' : ` --faults '${faults}'`;
  output.note(`see what happened: quorate simulate --engine ${engine} --seed ${failure.seed}${chosen} --trace`);
  if (shrink !== true) return;
  const { choices, before, runs, path } = simulator.shrink(engine, failure.seed, only);
  output.note(
    `${choices.length} of ${before} faults are enough (${runs} runs): ${choices.join(' ')}\nsaved in ${path}`,
  );
}

/** One table for all engines, with a column for each. */
function summariesText(summaries: readonly Summary[]): string {
  const factsOf = (summary: Summary): [string, string | number][] => [
    ['seeds', summary.seeds],
    ['simulated hours', summary.simulatedHours.toFixed(2)],
    ['CPU seconds', summary.cpuSeconds.toFixed(1)],
    ['elapsed seconds', summary.elapsedSeconds.toFixed(1)],
    ['simulated hours per CPU hour', Math.round(summary.simulatedHoursPerCpuHour)],
    ['simulated hours per hour', Math.round(summary.simulatedHoursPerHour)],
    ['events', summary.events],
    ['blocks', summary.blocks],
    ['ms until a block is final', Math.round(summary.finalityMs)],
    ['transactions', summary.submitted],
    ['digest', summaries.length === 1 ? summary.digest : summary.digest.slice(0, 8)],
    ['violation', summary.failure === null ? 'none' : `seed ${summary.failure.seed}`],
  ];
  const columns = summaries.map(factsOf);
  const names = summaries.map(summary => summary.engine);
  const facts = table(
    ['engine', ...names],
    columns[0]!.map(([name], row) => [name, ...columns.map(column => column[row]![1])]),
  );
  const counts = (kind: string, countsOf: (summary: Summary) => Readonly<Record<string, number>>): unknown[][] =>
    [...new Set(summaries.flatMap(summary => Object.keys(countsOf(summary))))]
      .toSorted()
      .map(what => [kind, what, ...summaries.map(summary => Math.round(10 * (countsOf(summary)[what] ?? 0)) / 10)]);
  const rows = [
    ...counts('fault', summary => summary.faults),
    ...counts('sent per block', summary => summary.messagesPerBlock),
    ...counts('reached', summary => summary.reached),
  ];
  return rows.length === 0 ? facts : `${facts}\n\n${table(['kind', 'what', ...names], rows)}`;
}
