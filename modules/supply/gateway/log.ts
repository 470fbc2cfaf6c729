import { faultLine, type Output, printable } from '../../../cli/module.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { masterDataText } from '../capture/master-data/record.ts';
import type { JobPorts } from './capture-jobs.ts';
import type { RequestProblem } from './http/answer.ts';
import { warningsOf } from './job-records.ts';

type GatewayLog = Pick<JobPorts, 'onResult' | 'onDelay'> & {
  onRefusal(problem: RequestProblem): void;
  /** Called when a subscription cannot be served for a new reason, and with null when it is served again. */
  onSubscription(subscriptionID: string, error: string | null): void;
};

/** Without it, a program that has stopped reading the log fills the gateway's memory. */
const UNREAD_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Writes what happens in a gateway: a line for each result, and with --json everything on stdout. While too much of it
 * is unread, results and refusals are only counted.
 */
export function createGatewayLog(output: Output, unreadBytes: () => number): GatewayLog {
  let lastDelay = '';
  let dropped = 0;

  function admitEntry(): boolean {
    const hasCapacity = unreadBytes() <= UNREAD_BYTES_MAX;
    if (hasCapacity && dropped > 0)
      output.answerLine({ dropped }, () => `entries dropped while the log was not read: ${dropped}`);
    dropped = hasCapacity ? 0 : dropped + 1;
    return hasCapacity;
  }

  return {
    onResult(job, captured, refusedPath) {
      lastDelay = '';
      if (!admitEntry()) return;
      const summary = Object.entries(captured?.counts ?? {}).map(([outcome, count]) => `${count} ${wordsOf(outcome)}`);
      const warnings = captured === null ? [] : warningsOf(captured);
      const masterData = captured?.masterData;
      if (masterData !== undefined) summary.push(masterDataText(masterData));
      const events = captured?.events.map(({ position, eventID, outcome, transaction }) => {
        return { position, eventID, outcome, transaction };
      });
      for (const warning of warnings) output.note(printable(warning));
      output.answerLine({ ...job, events, masterData, warnings, ...(refusedPath !== null && { refusedPath }) }, () =>
        [
          `${job.createdAt}  ${job.captureID}  ${summary.join(', ')}`,
          ...job.errors.map(({ title }) => `  ${title}`),
          ...(refusedPath === null ? [] : [`  the document is kept in ${refusedPath}`]),
          ...(job.running ? [`  waits for events of other documents until ${job.retriedUntil}`] : []),
        ]
          .map(printable)
          .join('\n'),
      );
    },
    onDelay({ code, message, hint }) {
      const text = faultLine({ code, message, hint });
      // It is called every few seconds while a node is down.
      if (text === lastDelay) return;
      lastDelay = text;
      if (output.json) output.answerLine({ waiting: { code, message, hint } }, () => '');
      else output.note(`waiting: ${text}`);
    },
    onSubscription(subscriptionID, error) {
      if (!admitEntry()) return;
      output.answerLine({ subscriptionID, error }, () =>
        printable(`${new Date().toISOString()}  subscription ${subscriptionID}: ${error ?? 'delivered again'}`),
      );
    },
    onRefusal(problem) {
      if (!admitEntry()) return;
      const { status, title, detail } = problem;
      output.answerLine({ refused: problem }, () =>
        printable(`${new Date().toISOString()}  refused (${status}): ${title}: ${detail}`),
      );
    },
  };
}
