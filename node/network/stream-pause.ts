import type { Stream } from './transport.ts';

type Pausable = Pick<Stream, 'pause' | 'resume'>;

/** Unlike the library's own functions, the returned ones may also be called after the stream has ended. */
export const pauseSafely = (stream: Pausable & { readonly readStatus: string }): Pausable => ({
  pause() {
    if (stream.readStatus === 'readable') stream.pause();
  },
  resume() {
    if (stream.readStatus === 'paused') stream.resume();
  },
});
