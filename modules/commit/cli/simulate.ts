/** `quorate simulate --commit`: our commit protocols beside those of the textbooks. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Option } from 'commander';
import { EXIT_FAILED, type Simulation, table, usageError } from '../../../cli/module.ts';

const ENDINGS = ['committed', 'aborted', 'blocked', 'split'] as const;
type Ending = (typeof ENDINGS)[number];
/** After this many seeds it lets Ctrl-C and the progress bar through. */
const SEEDS_PER_TURN = 50;

interface CommitSimulator {
  readonly commitProtocolNames: readonly string[];
  readonly commitFaultNames: readonly string[];
  runCommit(protocol: string, seed: number, only: ReadonlySet<string> | null, trace?: (line: string) => void): Ending;
}

interface CommitOptions {
  /** True for all protocols. */
  readonly commit: string | true;
  readonly seed: number;
  readonly seeds: number;
  readonly faults?: string;
  readonly trace?: boolean;
}

interface Summary extends Record<Ending, number> {
  readonly protocol: string;
  seeds: number;
  firstBlocked: number | null;
  firstSplit: number | null;
}

const isFailure = (ending: Ending): boolean => ending === 'blocked' || ending === 'split';
/** The failures of the textbook protocols are what they are here for. */
const isOurs = (protocol: string): boolean => !protocol.startsWith('textbook');

export const commitOption = (): Option =>
  new Option(
    '--commit [protocol]',
    "instead of an engine, run 2pc, 3pc and the textbooks' protocols, and count how often each blocks or splits",
  );

/** Returns false if `signal` has stopped it early. */
export async function simulateCommit({
  simulator,
  options,
  chooseFaults,
  output,
  signal,
}: Simulation): Promise<boolean> {
  const { commitProtocolNames: names, commitFaultNames, runCommit } = simulator as CommitSimulator;
  const { commit, seed: first, seeds, faults, trace } = options as CommitOptions;
  const only = chooseFaults(commitFaultNames);
  if (commit !== true && !names.includes(commit))
    throw usageError(`there is no protocol ${JSON.stringify(commit)}`, `one of ${names.join(', ')}`);
  if (trace === true) {
    if (commit === true) throw usageError('--trace shows a single protocol', `--commit ${names[0]}`);
    const lines: string[] = [];
    const ending = runCommit(commit, first, only, line => lines.push(line));
    output.answer({ lines, ending }, () => [...lines, ending].join('\n'));
    if (isOurs(commit) && isFailure(ending)) process.exitCode = EXIT_FAILED;
    return true;
  }

  const none = { seeds: 0, committed: 0, aborted: 0, blocked: 0, split: 0, firstBlocked: null, firstSplit: null };
  const summaries = (commit === true ? names : [commit]).map((protocol): Summary => ({ protocol, ...none }));
  const progress = output.progress('seeds', seeds);
  let done = 0;
  while (done < seeds && !signal.aborted) {
    for (const summary of summaries) {
      const ending = runCommit(summary.protocol, first + done, only);
      summary.seeds++;
      summary[ending]++;
      if (ending === 'blocked') summary.firstBlocked ??= first + done;
      if (ending === 'split') summary.firstSplit ??= first + done;
    }
    progress(++done);
    if (done % SEEDS_PER_TURN === 0) await nextTurn();
  }
  const rows = summaries.map(each => [each.protocol, each.seeds, ...ENDINGS.map(ending => each[ending])]);
  output.answer(summaries, () => table(['protocol', 'seeds', ...ENDINGS], rows));
  const chosen = faults === undefined ? '' : ` --faults '${faults}'`;
  for (const { protocol, firstBlocked, firstSplit } of summaries)
    for (const [how, seed] of Object.entries({ block: firstBlocked, split: firstSplit })) {
      if (seed === null) continue;
      output.note(`see it ${how}: quorate simulate --commit ${protocol} --seed ${seed}${chosen} --trace`);
      if (isOurs(protocol)) process.exitCode = EXIT_FAILED;
    }
  return done === seeds;
}
