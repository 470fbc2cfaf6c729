import type { IncomingMessage } from 'node:http';
import { finished } from 'node:stream';
import { errorCodes } from 'fastify';

const NO_BODY = Buffer.alloc(0);
/** The buffer grows with what arrives. If it took the announced length at once, two bytes could cost megabytes. */
const GROWTH_FACTOR = 4;

const enlarged = (buffer: Buffer, length: number): Buffer => Buffer.concat([buffer], length);

/**
 * Reads the body of a request into one buffer. The framework would keep each chunk until the end, and a chunk of one
 * byte takes hundreds in memory. Fails with the status 413 if there are more than `bytesMax`. `done` is not called if
 * the connection closes before the end. `reserve` is called before more memory is taken, and may throw to refuse that.
 */
export function readBody(
  request: IncomingMessage,
  bytesMax: number,
  done: (error: Error | null, body?: Buffer) => void,
  reserve?: (bytes: number) => void,
): void {
  const announced = Number(request.headers['content-length'] ?? 0);
  let body: Buffer = NO_BODY;
  let length = 0;

  function append(chunk: Buffer): void {
    const at = length;
    length += chunk.length;
    if (length > bytesMax) throw new errorCodes.FST_ERR_CTP_BODY_TOO_LARGE();
    if (length > body.length) {
      const capacity = at === 0 ? length : Math.min(GROWTH_FACTOR * length, announced || bytesMax);
      reserve?.(capacity - body.length);
      body = at === 0 ? chunk : enlarged(body, capacity);
    }
    if (at > 0) body.set(chunk, at);
  }

  function receive(chunk: Buffer): void {
    try {
      append(chunk);
    } catch (error) {
      fail(error as Error);
    }
  }

  const finish = () => done(null, body.subarray(0, length));

  function fail(error: Error): void {
    request.off('data', receive).off('end', finish);
    done(error);
  }

  if (announced > bytesMax) fail(new errorCodes.FST_ERR_CTP_BODY_TOO_LARGE());
  else request.on('data', receive).on('end', finish);
}

/** Like {@link readBody}. Returns null if the body is too long, and rejects if the connection closes first. */
export const receiveBody = (
  request: IncomingMessage,
  bytesMax: number,
  reserve?: (bytes: number) => void,
): Promise<Buffer | null> =>
  new Promise((resolve, reject) => {
    finished(request, error => error && reject(error));
    function done(error: Error | null, body?: Buffer): void {
      if (error === null || error instanceof errorCodes.FST_ERR_CTP_BODY_TOO_LARGE) resolve(body ?? null);
      else reject(error);
    }
    readBody(request, bytesMax, done, reserve);
  });

/** Call it as soon as a body will not be read. Node would keep up to 65,536 chunks until the response is sent. */
export function discardBody(request: IncomingMessage): void {
  request.resume();
}
