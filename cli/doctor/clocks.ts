/** Checks the clock of this machine against those of other nodes, and the time of the ledger against the clocks. */
import type { ChainStatus, NodeInfo } from '../../client/api.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { type Finding, fine, warning } from './finding.ts';

const seconds = (ms: Millis): string => `${(ms / 1_000).toFixed(1)} s`;

/** Judges the clock of this machine by what its running node has measured. */
export function judgeClock({ clockAheadMs: ahead }: Pick<NodeInfo, 'clockAheadMs'>, driftMs: Millis): Finding[] {
  if (ahead === null) return [];
  return [judgeOffset(ahead, 'the other validators', driftMs)];
}

/** Judges the clock of this machine by the status of another node, requested at `began` and received at `ended`. */
export function compareClock(
  url: string,
  status: Pick<ChainStatus, 'time' | 'now' | 'driftMs'>,
  [began, ended]: readonly [Millis, Millis],
): Finding {
  const nodeNow = Date.parse(status.now);
  // The next block is dated after the last one, so `now` does not show a clock that is behind the ledger.
  const [ledgerAhead] = nodeNow === Date.parse(status.time) + 1 ? judgeLedgerTime(status, ended) : [];
  // The node read its clock at some moment during the call, so only a time before or after the call shows a difference.
  const ahead = nodeNow < began ? began - nodeNow : nodeNow > ended ? ended - nodeNow : 0;
  return ledgerAhead ?? judgeOffset(ahead, url, status.driftMs);
}

function judgeOffset(aheadMs: Millis, others: string, driftMs: Millis): Finding {
  if (Math.abs(aheadMs) <= driftMs) return fine('clock', `agrees with ${others}`);
  return warning('clock', {
    code: 'CLOCK_OFF',
    message:
      `this machine is ${seconds(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} ${others}; ` +
      `the network tolerates ${seconds(driftMs)}`,
    hint: 'set the clock that is wrong, and run NTP on both',
  });
}

/** Finds nothing unless the last block is further ahead of `now` than the clocks of two validators may differ. */
export function judgeLedgerTime({ time, driftMs }: Pick<ChainStatus, 'time' | 'driftMs'>, now: Millis): Finding[] {
  const aheadMs = Date.parse(time) - now;
  if (aheadMs <= 2 * driftMs) return [];
  return [
    warning('ledger time', {
      code: 'LEDGER_TIME_AHEAD',
      message:
        `the last block is dated ${time}, ${seconds(aheadMs)} ahead of the clock: ` +
        'the time of the ledger stands still until then, and nothing on it expires',
      hint: 'set the clock if it is wrong; if it is right, see "A ledger whose time is ahead" in docs/recovery.md',
    }),
  ];
}
