/** Runs an export of events for the command line. */
import type { Context } from '../../cli/context.ts';
import { usageError } from '../../cli/fault.ts';
import { keepTrying } from '../../cli/ledger/keep-trying.ts';
import { printable } from '../../cli/output/layout.ts';
import { abortOnTerminationSignal } from '../../cli/termination-signals.ts';
import type { Selection } from './checkpoint.ts';
import { eventFilter } from './filter.ts';
import { type Cursor, Follower } from './follower.ts';
import type { EventOptions } from './options.ts';
import { progressReporter } from './progress.ts';

export interface EventExport {
  readonly follower: Follower;
  readonly selection: Selection;
  /** Call it once the cursor is known, and whenever it is stored. `events` were delivered since the last call. */
  report(next: Cursor, events: number, failure?: object): Promise<void>;
}

/** `to` names the target, without secrets. */
export async function runEventExport(
  options: EventOptions,
  { rpc, output }: Context,
  to: string,
  work: (run: EventExport) => Promise<void>,
): Promise<void> {
  const { follow = false, from } = options;
  const filter = eventFilter({ modules: options.module, kinds: options.kind, accounts: options.account });
  if (!filter.ok) throw usageError(filter.error.message, filter.error.hint);
  const selection = { filter: filter.value, from };
  const onProgress = progressReporter(output, to, follow);
  const { onRetry } = keepTrying(output);
  let progress = { from: '', height: 0, finalHeight: 0, events: 0 };

  await abortOnTerminationSignal(async signal => {
    const follower = await Follower.open({ rpc, follow, signal, onRetry });
    function report({ height, index }: Cursor, events: number, failure?: object): Promise<void> {
      if (progress.from === '') output.note(`Beginning at block ${height}${index > 0 ? `, event ${index}` : ''}.`);
      progress = {
        from: progress.from || `${height}:${index}`,
        height: height - 1,
        finalHeight: follower.finalHeight,
        events: progress.events + events,
      };
      return onProgress({ ...progress, ...(failure && { failure }) });
    }
    await work({ follower, selection, report });
  });
  const sent = `${progress.events} event${progress.events === 1 ? '' : 's'} sent`;
  output.answer({ to, ...progress }, () => `${printable(to)} has the events up to block ${progress.height}; ${sent}`);
}
