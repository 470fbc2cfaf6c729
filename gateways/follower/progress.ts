/** Shows how far an export is, and how far behind. */
import type { Output } from '../../cli/output/output.ts';

export interface Progress {
  /** The last block that is exported whole. */
  readonly height: number;
  /** The last final block that is known. */
  readonly finalHeight: number;
}

const NOTE_INTERVAL_MS = 10_000;

/** With `--json`, an export that follows prints each progress as a line. `to` names its target. */
export function progressReporter(output: Output, to: string, follow: boolean): (progress: Progress) => Promise<void> {
  const show = progressShower(output, follow);
  return async progress => {
    if (!(follow && output.json)) return show(progress);
    output.answerLine({ to, ...progress }, () => '');
    await output.drained();
  };
}

/** Shows a bar on a terminal until the export has caught up. Later, and elsewhere, a line says when it is behind. */
function progressShower(output: Output, follow: boolean): (progress: Progress) => void {
  let bar: { readonly from: number; readonly to: number; readonly show: (done: number) => void } | undefined;
  let quietUntil = performance.now() + NOTE_INTERVAL_MS;
  let hasCaughtUp = false;
  return ({ height, finalHeight }) => {
    if (!hasCaughtUp) {
      bar ??= { from: height, to: finalHeight, show: output.progress('Blocks', Math.max(0, finalHeight - height)) };
      bar.show(Math.min(height, bar.to) - bar.from);
      hasCaughtUp = height >= bar.to;
      if (hasCaughtUp && follow) output.note(`Exported up to block ${height}; following until Ctrl-C.`);
      if (process.stderr.isTTY) return;
    }
    if (height >= finalHeight) quietUntil = performance.now() + NOTE_INTERVAL_MS;
    if (performance.now() < quietUntil) return;
    quietUntil = performance.now() + NOTE_INTERVAL_MS;
    output.note(`Exported up to block ${height} of ${finalHeight}.`);
  };
}
