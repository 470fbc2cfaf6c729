import { MalformedError } from './jute.ts';

/** ZooKeeper's default of `jute.maxbuffer`. Beyond it, ZooKeeper ends the connection too. */
const FRAME_BYTES_MAX = 0xfffff;
/** Whoever has no session yet gets no more memory. */
const FIRST_BYTES_MAX = 1_024;

/** Splits a stream into frames. A connection can instead begin with a word of four letters, which is all of it. */
export async function* framesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer | string, void> {
  let parts: Buffer[] = [];
  let [buffered, needed, isFirst] = [0, 4, true];
  for await (const chunk of chunks) {
    parts.push(chunk);
    buffered += chunk.length;
    if (buffered < needed) continue;
    let rest = parts.length === 1 ? chunk : Buffer.concat(parts);
    for (needed = 4; rest.length >= 4; isFirst = false, needed = 4) {
      if (isFirst && /^[a-z]{4}$/.test(rest.toString('latin1', 0, 4))) return yield rest.toString('latin1', 0, 4);
      needed = 4 + rest.readUInt32BE();
      if (needed > 4 + (isFirst ? FIRST_BYTES_MAX : FRAME_BYTES_MAX)) throw new MalformedError();
      if (rest.length < needed) break;
      yield rest.subarray(4, needed);
      rest = rest.subarray(needed);
    }
    [parts, buffered] = [rest.length > 0 ? [rest] : [], rest.length];
  }
}
