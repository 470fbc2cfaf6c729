/** Runs an export of events for the command line. */
import type { Context } from '../../cli/context.ts';
import { usageError } from '../../cli/fault.ts';
import { pinExport } from '../../cli/gateway/network.ts';
import { keepTrying } from '../../cli/ledger/keep-trying.ts';
import { printable } from '../../cli/output/layout.ts';
import { abortOnTerminationSignal } from '../../cli/termination-signals.ts';
import type { AskNode } from '../../client/module-tables.ts';
import type { Selection } from './checkpoint.ts';
import { fetchEventFilter } from './filter.ts';
import { type Cursor, Follower } from './follower.ts';
import type { EventOptions } from './options.ts';
import { progressReporter } from './progress.ts';

export interface EventExport {
  readonly follower: Follower;
  readonly selection: Selection;
  /** Call it once the cursor is known. Only the first call counts. */
  begin(next: Cursor, isNew: boolean): void;
  /** Call it whenever the cursor is stored. `events` were delivered since the last call. */
  report(next: Cursor, events: number, failure?: object): Promise<void>;
}

/** `to` names the target, without secrets. `anew` says how to begin a new export. */
export async function runEventExport(
  options: EventOptions,
  context: Context,
  { to, anew }: { readonly to: string; readonly anew: string },
  work: (run: EventExport) => Promise<void>,
): Promise<void> {
  const { follow = false, from } = options;
  if (follow && from === 'next')
    throw usageError(
      'a service with --from next and --follow would skip events whenever its cursor is lost',
      'run it once with --from next to create the export, and then with --follow and without --from',
    );
  const { rpc, output } = await pinExport(context, options, anew);
  const onProgress = progressReporter(output, to, follow);
  const { onRetry } = keepTrying(output);
  const progress = { from: '', isNew: false, height: 0, finalHeight: 0, events: 0 };

  await abortOnTerminationSignal(async signal => {
    const asking = follow ? { signal, onRetry, retryTimeoutMs: Number.POSITIVE_INFINITY } : { signal };
    const conditions = { modules: options.module, kinds: options.kind, accounts: options.account };
    const ask: AskNode = (method, params) => rpc.call(method, params, asking);
    const filter = await fetchEventFilter(ask, conditions, context.modules.rules);
    if (!filter.ok) throw usageError(filter.error.message, filter.error.hint);
    const selection = { filter: filter.value, from };
    const follower = await Follower.open({ rpc, follow, signal, onRetry, anew });
    function begin({ height, index }: Cursor, isNew: boolean): void {
      if (progress.from !== '') return;
      const what = isNew ? 'Beginning a new export' : 'Continuing the export';
      output.note(`${what} at block ${height}${index > 0 ? `, event ${index}` : ''}.`);
      progress.from = `${height}:${index}`;
      progress.isNew = isNew;
    }
    function report({ height }: Cursor, events: number, failure?: object): Promise<void> {
      progress.height = height - 1;
      progress.finalHeight = follower.finalHeight;
      progress.events += events;
      return onProgress({ ...progress, ...(failure && { failure }) });
    }
    await work({ follower, selection, begin, report });
  });
  const sent = `${progress.events} event${progress.events === 1 ? '' : 's'} sent`;
  output.answer({ to, ...progress }, () => `${printable(to)} has the events up to block ${progress.height}; ${sent}`);
}
