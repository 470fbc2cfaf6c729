/**
 * Pauses and resumes reading from a yamux stream. The library's `resume` first delivers the buffered data and then tells
 * flow control to go on. If the reader pauses again during the delivery, the stream stops delivering but keeps granting
 * window, until its read buffer overflows and it is reset. Here such a pause takes effect after `resume`.
 */
import type { Stream } from './transport.ts';

type Pausable = Pick<Stream, 'pause' | 'resume'>;

/** The returned functions may be called at any time, also after the stream has ended. */
export function pauseSafely(stream: Pausable & { readonly readStatus: string }): Pausable {
  let isPaused = false;
  let isResuming = false;

  function setPaused(paused: boolean): void {
    isPaused = paused;
    if (isResuming) return;
    if (!isPaused && stream.readStatus === 'paused') {
      isResuming = true;
      try {
        stream.resume();
      } finally {
        isResuming = false;
      }
    }
    if (isPaused && stream.readStatus === 'readable') stream.pause();
  }

  return { pause: () => setPaused(true), resume: () => setPaused(false) };
}
