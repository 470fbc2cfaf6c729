import { accessSync, constants } from 'node:fs';
import type { Command } from 'commander';
import {
  type Context,
  chainInfoFromNode,
  contextOf,
  exitCodeOf,
  type Output,
  onTerminationSignal,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  printable,
  readBytes,
  roundRobinClients,
  selectSynced,
  timeoutOption,
} from '../../../../cli/module.ts';
import { wordsOf } from '../../../../client/text/enum-words.ts';
import { type Fault, FaultError } from '../../../../ledger/types/errors.ts';
import { type CapturePorts, captureDocument, captureDocuments } from '../../capture/capture.ts';
import { concealedIn } from '../../capture/disclosures.ts';
import { readLocalContexts } from '../../capture/documents/local-contexts.ts';
import type { ReadOptions } from '../../capture/documents/read-document.ts';
import { type MasterDataResult, masterDataRefused, masterDataText } from '../../capture/master-data/record.ts';
import { attributesOption, checkCanFlag, contextOption, onConflictOption } from '../../capture/options.ts';
import { type CaptureResult, captureAlertText, countsOf, type Outcome } from '../../capture/results.ts';
import { documentsIn, hasLines } from '../document-files.ts';

interface CaptureOptions extends PassphraseOptions {
  readonly wallet: string;
  readonly timeout: number;
  readonly onConflict: 'refuse' | 'flag';
  readonly attributes?: readonly string[];
  readonly context?: readonly string[];
}

const PROGRESS_AFTER_MS = 1_000;
/** How often a load that takes hours says how far it is. */
const NOTE_INTERVAL_MS = 10_000;

export function registerCapture(supply: Command): void {
  supply
    .command('capture <files...>')
    .description('record the events and master data of EPCIS documents, JSON or XML; run it again to resume')
    .requiredOption('--wallet <name>', 'an account with the role commission')
    .addOption(onConflictOption())
    .addOption(attributesOption())
    .addOption(contextOption())
    .option(...PASSPHRASE_OPTION)
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply capture harvest.jsonld --wallet org0\n' +
        '  quorate supply capture feed.xml --on-conflict flag --wallet org0\n' +
        '  quorate supply capture 2025-*.jsonl --wallet org0      # a document or event in each line',
    )
    .action((files: string[], options: CaptureOptions, command: Command) =>
      capture(files, options, contextOf(command)),
    );
}

async function capture(files: readonly string[], options: CaptureOptions, context: Context): Promise<void> {
  // Report a missing file now, not when the others are recorded.
  for (const file of files) accessSync(file, constants.R_OK);
  const reading = { contexts: readLocalContexts(options.context) };
  const synced = await selectSynced(context);
  const { home, rpc, output } = synced;
  if (options.onConflict === 'flag') await checkCanFlag(rpc);
  const ports = {
    nodes: roundRobinClients(synced),
    chainInfo: await chainInfoFromNode(rpc),
    wallet: await openSignatory({ home, output }, options.wallet, options),
    timeoutMs: options.timeout,
    onConflict: options.onConflict,
    attributes: options.attributes,
    wasConcealed: concealedIn(home),
  };
  using listeners = new DisposableStack();
  const interrupted = outcomeUnknown('interrupted while events were being sent');
  listeners.defer(onTerminationSignal(() => output.fault(interrupted)));
  // Other commands end with success once their reader has seen enough. This one still has work to do.
  const onOutputLost = () => {
    const fault = outcomeUnknown('the output was closed while events were being sent');
    output.fault(fault);
    process.exit(exitCodeOf(fault));
  };
  process.stdout.prependListener('error', onOutputLost);
  listeners.defer(() => process.stdout.off('error', onOutputLost));
  const [file] = files;
  const { counts, refusedElements } =
    files.length > 1 || hasLines(file!)
      ? await captureAll(files, ports, output, reading)
      : await captureFile(file!, ports, output, reading);
  const { refused, unknown } = counts;
  const total = Object.values(counts).reduce((sum, count) => sum + count);
  if (counts.flagged)
    output.note(
      'note: flagged events have moved nothing; quorate supply conflicts lists them until you capture them again without a conflict',
    );
  if (unknown > 0)
    throw new FaultError(outcomeUnknown(`the outcome of ${unknown} of ${total} events is not known yet`));
  if (refused > 0)
    throw new FaultError({
      code: 'EVENTS_REFUSED',
      message: `${refused} of ${total} events were refused`,
      hint: 'see the reasons above; the same files can safely be captured again',
    });
  if (refusedElements > 0) throw masterDataRefused(refusedElements);
}

interface Totals {
  readonly counts: CaptureResult['counts'];
  readonly refusedElements: number;
}

async function captureFile(file: string, ports: CapturePorts, output: Output, reading: ReadOptions): Promise<Totals> {
  const progress = lateProgress(output);
  const captured = await captureDocument(readBytes(file), { ...ports, onProgress: progress.update }, reading).finally(
    progress.stop,
  );
  for (const notice of captured.notices) output.note(printable(`note: ${notice}`));
  const described = captured.masterData === undefined ? [] : [masterDataText(captured.masterData)];
  output.answer(captured, () =>
    [...eventLines(captured), '', ...described, countsText(captured.counts)].map(printable).join('\n'),
  );
  return { counts: captured.counts, refusedElements: captured.masterData?.refused.length ?? 0 };
}

/** Captures documents without keeping their results. As text, it only reports those with something wrong. */
async function captureAll(
  files: readonly string[],
  ports: CapturePorts,
  output: Output,
  reading: ReadOptions,
): Promise<Totals> {
  const total = countsOf([], ports);
  const described: MasterDataResult[] = [];
  let notedAt = performance.now();
  const onUnreadable = (source: string, { code, message, hint }: Fault) => {
    total.refused++;
    output.answerLine({ source, error: { code, message, hint } }, () => printable(`${source}: ${code}: ${message}`));
    return output.drained();
  };
  for await (let group of documentsIn(files, onUnreadable, reading))
    while (group.length > 0) {
      const results = await captureDocuments(
        group.map(({ document }) => document),
        ports,
      );
      for (const [i, { events, counts, notices, masterData, firstUnrecorded }] of results.entries()) {
        const { source } = group[i]!;
        for (const [outcome, count] of Object.entries(counts))
          total[outcome as Outcome] = (total[outcome as Outcome] ?? 0) + count;
        if (masterData !== undefined) described[0] = sumOf([...described, masterData]);
        const wrong = events.filter(event => event.code !== null || event.alerts.length > 0);
        const lines = [...notices.map(notice => `note: ${notice}`), ...eventLines({ events: wrong })];
        if (output.json || lines.length > 0)
          output.answerLine({ source, events, counts, notices, ...(masterData && { masterData }) }, () =>
            [source, ...lines].map(printable).join('\n'),
          );
        if (firstUnrecorded.length > 0)
          throw new FaultError(outcomeUnknown(`not all events of ${source} were recorded`));
      }
      if (performance.now() - notedAt > NOTE_INTERVAL_MS) {
        notedAt = performance.now();
        output.note(printable(`${group[results.length - 1]!.source}: ${countsText(total)}`));
      }
      group = group.slice(results.length);
      await output.drained();
    }
  output.answerLine({ counts: total }, () => [...described.map(masterDataText), countsText(total)].join('\n'));
  return { counts: total, refusedElements: described[0]?.refused.length ?? 0 };
}

const sumOf = (results: readonly MasterDataResult[]): MasterDataResult =>
  results.reduce((sum, { recorded, unchanged, refused }) => ({
    recorded: sum.recorded + recorded,
    unchanged: sum.unchanged + unchanged,
    refused: refused.length === 0 ? sum.refused : [...sum.refused, ...refused],
  }));

/** Shows nothing if everything is done within {@link PROGRESS_AFTER_MS}. */
function lateProgress(output: Output) {
  let done = 0;
  let total = 0;
  let showDone = (_done: number): void => {};
  const timer = setTimeout(() => {
    output.note(`waiting for the network: ${done} of ${total} events are done`);
    showDone = output.progress('Events', total);
    showDone(done);
  }, PROGRESS_AFTER_MS);
  return {
    update(value: number, of: number) {
      done = value;
      total = of;
      showDone(done);
    },
    stop: () => clearTimeout(timer),
  };
}

const outcomeUnknown = (message: string): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message,
  hint:
    'run the same command again, which records no event twice; ' +
    'quorate node status shows when the last block was made',
});

const countsText = (counts: CaptureResult['counts']): string =>
  Object.entries(counts)
    .map(([outcome, count]) => `${count} ${wordsOf(outcome)}`)
    .join(', ');

const eventLines = ({ events }: Pick<CaptureResult, 'events'>): readonly string[] =>
  events.flatMap(event => {
    const where = event.height === null ? '' : ` at height ${event.height}`;
    const concerns = event.concerns === '' ? '' : ` (${event.concerns})`;
    const details = [
      ...(event.code === null && event.transaction !== null ? [`transaction ${event.transaction}`] : []),
      ...event.alerts.map(captureAlertText),
      ...(event.outcome === 'refused' || event.outcome === 'flagged'
        ? [`${event.code}${concerns}: ${event.hint}`]
        : []),
    ];
    return [
      `${String(event.position).padStart(4)} ${wordsOf(event.outcome)}${where} ${event.eventID ?? '-'}`,
      ...details.map(line => `     ${line}`),
    ];
  });
