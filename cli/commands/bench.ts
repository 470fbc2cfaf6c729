/** Runs benchmarks of real processes on this machine. They are part of the tests, so they exist only in a checkout. */
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { FaultError } from '../../ledger/types/errors.ts';
import { VALIDATORS_MAX } from '../../ledger/types/validator.ts';
import { contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { integer } from '../input/parse.ts';
import { paragraph } from '../output/help.ts';
import { fieldTable, table } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { BENCHES } from '../package-paths.ts';

/** The result of a benchmark: its main figure, and the limit of this machine as measured in the same run. */
export interface BenchResult {
  readonly name: string;
  readonly value: number;
  readonly unit: string;
  /** value / limit for rates, limit / value for times; 1 is the best that this machine can do. */
  readonly ratio: number;
  readonly limit: number;
  readonly figures: Readonly<Record<string, unknown>>;
}

/** Reports how far a step of a benchmark is. */
export type BenchProgress = (what: string, done: number, total: number) => void;

/** Sizes from the command line. */
export interface BenchSizes {
  readonly transactions?: number;
  readonly validators?: number;
  /** How long a load at a constant rate lasts. */
  readonly seconds?: number;
  /** Number of entries in the state. */
  readonly keys?: number;
  /** Length to which the values of the state are padded. */
  readonly valueBytes?: number;
  /** Clients that submit at the same time. */
  readonly clients?: number;
  readonly blocks?: number;
  /** Measurements whose median is reported. */
  readonly rounds?: number;
  /** Time that data takes from one node to another. */
  readonly delayMs?: number;
  /** What a node can send to the others in a second. */
  readonly megabits?: number;
  /** How much longer a durable write takes on a slow disk. */
  readonly syncMs?: number;
}

export interface Bench<Size extends keyof BenchSizes = never> {
  /** What it measures, in one line. */
  readonly about: string;
  /** The sizes that it takes, each with its default. */
  readonly defaults: { readonly [Each in Size]: number };
  /**
   * Sizes for the short set, and the ratio below which something is wrong: half of the target. Absent if it takes too
   * long for that set.
   */
  readonly short?: BenchSizes & { readonly floor: number };
  run(sizes: { readonly [Each in Size]: number }, progress: BenchProgress): Promise<BenchResult>;
}

type Suite = Readonly<Record<string, Bench>>;

export function registerBench(program: Command): void {
  program
    .command('bench')
    .description('run benchmarks on this machine')
    .argument('[name]', 'the benchmark to run (default: a short set)')
    .option('--transactions <n>', 'number of transactions', integer(1, 10_000_000))
    .option(
      '--validators <n>',
      'number of validators; for wide-area, of the largest network',
      integer(1, VALIDATORS_MAX),
    )
    .option('--seconds <n>', 'duration of benchmarks with a constant load', integer(1, 3_600))
    .option('--keys <n>', 'number of state entries; for accounts, of accounts', integer(10_000, 20_000_000))
    .option('--value-bytes <n>', 'for state-cache, length to which values are padded', integer(0, 4_096))
    .option('--clients <n>', 'number of clients that submit at the same time', integer(1, 400))
    .option('--blocks <n>', 'number of blocks, for wide-area and benchmarks of the state', integer(1, 1_000_000))
    .option('--rounds <n>', 'number of measurements; rpc reports their median', integer(1, 100))
    .option('--delay-ms <n>', 'time that data takes from one node to another', integer(0, 250))
    .option('--megabits <n>', 'what a node can send to the others in a second; 0 is unlimited', integer(0, 1_000))
    .option('--sync-ms <n>', 'how much longer a durable write takes on a slow disk', integer(1, 1_000))
    // The help lists the benchmarks, which must be loaded first. So the action handles --help itself.
    .helpOption(false)
    .option('-h, --help', 'display help for command')
    .addHelpText(
      'after',
      paragraph(
        'Needs a checkout, in which --help lists the benchmarks with their options. ' +
          'The short set marks ratios below half of their target.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate bench tps --json')
    .action(async (name: string | undefined, { help, ...sizes }: BenchSizes & { help?: true }, command: Command) => {
      if (help) {
        if (existsSync(BENCHES)) command.addHelpText('after', `\nBenchmarks:\n${listText(await loadSuite(BENCHES))}`);
        return command.outputHelp();
      }
      const { output } = contextOf(command);
      const suite = await loadSuite(BENCHES);
      if (name === undefined) {
        refuseOtherSizes('the short set', sizes, {}, 'name a benchmark: quorate bench --help lists them');
        return runShort(suite, output);
      }
      const bench = Object.hasOwn(suite, name) ? suite[name] : undefined;
      if (!bench)
        throw usageError(`there is no benchmark ${JSON.stringify(name)}`, `one of ${Object.keys(suite).join(', ')}`);
      refuseOtherSizes(name, sizes, bench.defaults, `it takes ${optionsText(bench)}`);
      const result = await run(bench, sizes, output);
      output.answerLine(result, () => resultText(result));
    });
}

const flagOf = (size: string): string => `--${size.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`;

/** The options of a benchmark with their defaults. */
const optionsText = ({ defaults }: Bench): string =>
  Object.entries(defaults)
    .map(([size, value]) => `${flagOf(size)} ${value}`)
    .join(' ');

/** An option that was ignored would make the result look like that of another measurement. */
function refuseOtherSizes(name: string, given: BenchSizes, taken: BenchSizes, hint: string): void {
  const other = Object.keys(given).find(size => !(size in taken));
  if (other !== undefined) throw usageError(`${name} has no option ${flagOf(other)}`, hint);
}

const listText = (suite: Suite): string =>
  fieldTable(
    Object.entries(suite).flatMap(([name, bench]) => [
      [`  ${name}`, bench.about],
      ['', optionsText(bench)],
    ]),
  );

async function loadSuite(url: URL): Promise<Suite> {
  if (existsSync(url)) return ((await import(url.href)) as { readonly benches: Suite }).benches;
  throw new FaultError({
    code: 'BENCHES_NOT_INSTALLED',
    message: 'the benchmarks are not part of the installed package',
    hint: 'run them in a checkout of the repository: npm ci && npx quorate bench',
  });
}

/** Runs the short set and prints a table at the end. A low figure is reported, but does not make the command fail. */
async function runShort(suite: Suite, output: Output): Promise<void> {
  const results: (BenchResult & { readonly floor: number })[] = [];
  for (const [name, bench] of Object.entries(suite)) {
    if (bench.short === undefined) continue;
    output.note(`${name}: ${bench.about}`);
    results.push({ ...(await run(bench, bench.short, output)), floor: bench.short.floor });
  }
  const rows = results.map(({ name, value, unit, limit, ratio, floor }) => [
    name,
    value,
    unit,
    limit,
    ratio,
    floor,
    ratio < floor ? 'BELOW' : '',
  ]);
  output.answer(results, () => table(['name', 'value', 'unit', 'limit', 'ratio', 'floor', ''], rows));
}

/** Shows a progress bar for each step of the benchmark, one after the other. */
function run(bench: Bench, sizes: BenchSizes, output: Output): Promise<BenchResult> {
  let current = '';
  let showDone = (_done: number): void => {};
  return bench.run({ ...bench.defaults, ...sizes }, (step, done, total) => {
    if (step !== current) showDone = output.progress(step, total);
    current = step;
    showDone(done);
  });
}

type Row = Readonly<Record<string, unknown>>;

/** The points of a curve are printed as a table of their own, below the other figures. */
const isTable = (figure: unknown): figure is readonly Row[] =>
  Array.isArray(figure) && figure.length > 0 && figure.every(part => part?.constructor === Object);

function resultText({ name, value, unit, ratio, limit, figures }: BenchResult): string {
  const plain = (part: unknown) => (typeof part === 'object' ? JSON.stringify(part) : part);
  const entries = Object.entries(figures).filter(([, each]) => each !== undefined);
  const head = fieldTable([
    [name, `${value} ${unit}`],
    ['limit', `${limit} ${unit} in this run (ratio ${ratio})`],
    ...entries.flatMap(([key, figure]) => (isTable(figure) ? [] : [[key, plain(figure)] as const])),
  ]);
  const tables = entries.flatMap(([key, figure]) => (isTable(figure) ? [`${key}\n${tableOf(figure)}`] : []));
  return [head, ...tables].join('\n\n');
}

function tableOf(rows: readonly Row[]): string {
  const names = [...new Set(rows.flatMap(Object.keys))];
  return table(
    names,
    rows.map(row => names.map(name => row[name] ?? '')),
  );
}
