/**
 * Parses the input of HTTP and WebSocket connections in slices of time. Node would parse up to 2 MB of each connection
 * in one turn of the event loop, which takes a second if they are tiny requests, chunks or frames. No rate limit sees
 * that work, and consensus would wait for all of it (docs/decisions/fairness.md).
 */

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { assert } from '../../ledger/types/assert.ts';
import { certificateErrorOf, type Tls } from '../auth/tls.ts';
import { callerOf } from '../scheduling/caller.ts';
import { endOfTurn, type Scheduler, type Slices } from '../scheduling/scheduler.ts';

/** Bytes that are parsed without a pause: at worst 400 requests. */
export const PIECE_BYTES = 8 * 1024;
/** For how long in each turn of the event loop input is parsed as it arrives. The rest has to queue. */
const DIRECT_MS = 3;
/** How long a client may go on sending after its last response, and pause. It could otherwise keep the connection. */
const LINGER_MS = 15_000;
const LINGER_IDLE_MS = 2_000;

let directUntil: number | null = null;

function canParseDirectly(): boolean {
  if (directUntil !== null) return performance.now() < directUntil;
  directUntil = performance.now() + DIRECT_MS;
  void endOfTurn().then(() => {
    directUntil = null;
  });
  return true;
}

type Done = (error?: Error | null) => void;

/** Stands in for a socket, with as much of its interface as the HTTP server and the WebSocket library use. */
class ScheduledSocket extends Duplex {
  readonly remoteAddress: string | undefined;
  readonly localAddress: string | undefined;
  /** As in a socket with TLS. */
  readonly encrypted: boolean;
  /** Null if the client has a certificate that counts. */
  readonly certificateError: string | null;
  readonly #socket: Socket;
  readonly #slices: Slices;
  /** What is left of the last read. The socket is paused while there is any. */
  #unparsed: Buffer | null = null;
  #isQueued = false;
  /** Set once the connection is being closed. */
  #linger: NodeJS.Timeout | null = null;

  constructor(socket: Socket, slices: Slices) {
    super({ decodeStrings: false });
    this.remoteAddress = socket.remoteAddress;
    this.localAddress = socket.localAddress;
    this.encrypted = socket instanceof TLSSocket;
    this.certificateError = socket instanceof TLSSocket ? certificateErrorOf(socket) : 'no TLS';
    this.#socket = socket;
    this.#slices = slices;
    socket.on('data', (data: Buffer) => {
      if (this.#linger !== null) return;
      this.#unparsed = data;
      this.#advance();
    });
    socket.on('end', () => this.#advance());
    socket.on('timeout', () => this.emit('timeout'));
    socket.on('error', error => this.destroy(error));
    socket.on('close', () => this.destroy());
    // Bytes that a parser has put back flow only after this event. Pieces would pile up behind them.
    this.on('resume', () => process.nextTick(() => this.#advance()));
  }

  get #canParse(): boolean {
    return this.#unparsed !== null && this.readableFlowing === true;
  }

  #advance(): void {
    if (this.#isQueued || this.destroyed) return;
    while (this.#canParse && canParseDirectly()) this.#parsePiece();
    if (this.#canParse) void this.#parseInTurns();
    if (this.#unparsed !== null) this.#socket.pause();
    else if (this.#socket.readableEnded) this.push(null);
    else this.#socket.resume();
  }

  /** Addresses take turns, and so do the connections of each. */
  async #parseInTurns(): Promise<void> {
    const waiter = { caller: callerOf(this.remoteAddress).address };
    this.#isQueued = true;
    while (this.#canParse) {
      // Wait before each piece, so that the work that the last one has started counts against the slice.
      await this.#slices.nextSlice(waiter);
      if (this.#canParse) this.#parsePiece();
    }
    this.#isQueued = false;
    this.#advance();
  }

  #parsePiece(): void {
    const data = this.#unparsed!;
    const isLast = data.length <= PIECE_BYTES;
    this.#unparsed = isLast ? null : data.subarray(PIECE_BYTES);
    this.push(isLast ? data : data.subarray(0, PIECE_BYTES));
  }

  setTimeout(ms: number): this {
    this.#socket.setTimeout(ms);
    return this;
  }

  /**
   * Closes in stages (RFC 9112, 9.6): ends the output, and discards the input until the client closes too. Closing with
   * unread input would reset the connection, and a client that is still sending would lose the response.
   */
  destroySoon(): void {
    if (this.#linger !== null || this.destroyed) return;
    this.#linger = setTimeout(() => this.destroy(), LINGER_MS).unref();
    this.#unparsed = null;
    this.#socket.setTimeout(LINGER_IDLE_MS, () => this.destroy()).resume();
    this.end();
  }

  override _read(): void {}

  override _writev(writes: { chunk: Buffer | string; encoding: BufferEncoding }[], done: Done): void {
    // Most responses are one text followed by an empty one, and a single write is faster.
    if (writes.length > 1 && writes.at(-1)!.chunk.length === 0) writes = writes.slice(0, -1);
    const last = writes.at(-1);
    this.#socket.cork();
    for (const each of writes) this.#socket.write(each.chunk, each.encoding, each === last ? done : undefined);
    this.#socket.uncork();
  }

  override _final(done: Done): void {
    this.#socket.end(done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#unparsed = null;
    clearTimeout(this.#linger ?? undefined);
    this.#socket.destroy();
    done(error);
  }
}

/** Options of a server. By default a paused socket buffers 64 KiB, which can be as many packets of one byte. */
export const UNBUFFERED = { highWaterMark: 0 };

/**
 * Makes a server parse the input of its connections in slices. It must have been created {@link UNBUFFERED}, and have
 * no listener for `connection` yet.
 */
export function scheduleInput(server: Server, scheduler: Scheduler, tls: Tls | null = null): void {
  const [serveHttp, ...others] = server.listeners('connection') as ((socket: Duplex) => void)[];
  assert(serveHttp && others.length === 0, 'a listener for connections would be lost');
  server.removeAllListeners('connection');
  const slices = scheduler.slicesOf('input');
  const serve = (socket: Socket): void => void serveHttp.call(server, new ScheduledSocket(socket, slices));
  server.on('connection', tls?.(serve) ?? serve);
}
