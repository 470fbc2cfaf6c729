/** The requests of a session on one connection. They take effect, and are answered, in their order. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { IDENTITIES_MAX } from '../../rules/multi.ts';
import { IDENTITY_BYTES_MAX, isPath } from '../../rules/tree.ts';
import type { Backend } from '../namespace/gateway.ts';
import { type Jute, juteFrame, juteList } from './jute.ts';
import { ERRORS, EVENTS, type EventName, type Reply } from './protocol.ts';
import { ephemeralsOf, read, readMany, schemeAndId } from './reads.ts';
import { decodeRequest, isWrite, type Request, type Write } from './requests.ts';
import type { Session } from './session.ts';
import type { Watcher, Watches, WatchKind } from './watches.ts';
import type { Statistics } from './words.ts';
import { writeMany, writeOne } from './writes.ts';

const WRITES_AT_ONCE = 1_000;
/** Events do not wait for a client that has stopped reading. */
const UNREAD_BYTES_MAX = 32 * 1024 * 1024;
/** A client gives up on a silent server after two thirds of its timeout. Its session must outlast that. */
const SLACK = 1 / 3;
const EVENT_XID = -1;
const CONNECTED = 3;

/** By the type in checkWatches and removeWatches. */
const KINDS: readonly (readonly WatchKind[])[] = [
  [],
  ['children'],
  ['data'],
  ['children', 'data', 'persistent', 'recursive'],
  ['persistent'],
  ['recursive'],
];

export class Connection implements Watcher {
  identities: readonly string[] = [];
  /** Set once the client has asked to end its session, and waits for the reply. */
  isLeaving = false;
  readonly #backend: Backend;
  readonly #watches: Watches;
  readonly #statistics: Statistics;
  readonly #socket: Socket;
  readonly #session: Session;
  /** Resolves once all writes so far are answered. */
  #answered: Promise<void> = Promise.resolve();
  #unanswered = 0;

  constructor(backend: Backend, watches: Watches, statistics: Statistics, socket: Socket, session: Session) {
    this.#backend = backend;
    this.#watches = watches;
    this.#statistics = statistics;
    this.#socket = socket;
    this.#session = session;
  }

  notify(event: EventName, path: string, zxid: number): void {
    this.#send([EVENT_XID, BigInt(zxid), 0, EVENTS[event], CONNECTED, path]);
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Returns once the next request can be taken. Writes do not wait for the writes before them. */
  async handle(frame: Buffer): Promise<void> {
    const end = this.#statistics.begin();
    try {
      await this.#take(frame);
    } finally {
      void this.#answered.then(end);
    }
    if (this.#socket.writableNeedDrain) await drainedOrClosed(this.#socket);
  }

  async #take(frame: Buffer): Promise<void> {
    const { follower } = this.#backend.namespace;
    const { xid, request } = decodeRequest(frame);
    const { id, isOnLedger } = this.#session;
    if (isOnLedger && !(await this.#backend.keeper.keepAlive(id, SLACK))) this.close();
    if (this.#socket.destroyed) return;
    if (request !== null && (request.op === 'multi' || isWrite(request))) {
      const caller = { session: id, identities: this.identities };
      const reply =
        request.op === 'multi'
          ? writeMany(this.#backend, caller, request.steps)
          : writeOne(this.#backend, caller, request);
      this.#answered = this.#answerInTurn(
        this.#answered,
        xid,
        reply.catch(error => this.#fail(error)),
      );
      if (this.#unanswered >= WRITES_AT_ONCE) await this.#answered;
    } else {
      if (request?.op !== 'ping') await this.#answered;
      if (request?.op === 'sync' || !follower.isRecent) await follower.sync();
      if (request?.op === 'closeSession') await this.#leave();
      // Nothing may come between a read and its reply, or the event of its watch would arrive first.
      const reply = request === null ? 'unimplemented' : this.#answer(request);
      this.#reply(xid, reply);
      if (this.isLeaving || reply === 'authFailed') this.#socket.destroySoon();
    }
  }

  async #answerInTurn(earlier: Promise<void>, xid: number, pending: Promise<Reply | null>): Promise<void> {
    this.#unanswered++;
    const [reply] = await Promise.all([pending, earlier]);
    this.#unanswered--;
    if (reply !== null) this.#reply(xid, reply);
    // A client opens a new session only if it hears that when it connects.
    if (reply === 'sessionExpired') this.#socket.destroySoon();
  }

  #fail(error: unknown): null {
    this.#socket.destroy(error as Error);
    return null;
  }

  async #leave(): Promise<void> {
    const { id, isOnLedger } = this.#session;
    this.isLeaving = true;
    this.#watches.removeAll(this);
    if (isOnLedger) await this.#backend.keeper.revoke(id, { order: id, isOnlyIfKept: true });
  }

  #answer(request: Exclude<Request, Write | { op: 'multi' }>): Reply {
    const view = this.#backend.namespace.replica.at();
    const watches = this.#watches;
    switch (request.op) {
      case 'ping':
      case 'closeSession':
        return [];
      case 'sync':
        return [request.path];
      case 'auth':
        return this.#authenticate(request.scheme, request.credentials ?? Buffer.of());
      case 'whoAmI':
        return [juteList(this.identities.map(schemeAndId).map(([scheme, id]) => [scheme, id.split(':')[0]!]))];
      case 'getEphemerals':
        return ephemeralsOf(view, this.#session.id, request.path);
      case 'multiRead':
        return readMany(view, watches, this, request.steps);
      case 'setWatches':
      case 'setWatches2':
        watches.restore(this, request.zxid, request.paths);
        return [];
      case 'addWatch':
        if (!isPath(request.path)) return 'badArguments';
        watches.add(this, request.type === 0 ? 'persistent' : 'recursive', request.path);
        return [ERRORS.ok];
      case 'checkWatches':
      case 'removeWatches': {
        const kinds = (KINDS[request.type] ?? []).filter(kind => watches.has(this, kind, request.path));
        if (request.op === 'removeWatches') for (const kind of kinds) watches.remove(this, kind, request.path);
        return kinds.length > 0 ? [] : 'noWatcher';
      }
      default:
        return read(view, watches, this, request);
    }
  }

  /** The protocol prescribes SHA-1. */
  #authenticate(scheme: string, credentials: Buffer): Reply {
    const [user] = credentials.toString().split(':');
    const identity = `digest:${user}:${createHash('sha1').update(credentials).digest('base64')}`;
    const identities = [...new Set([...this.identities, identity])];
    if (scheme !== 'digest' || identities.length > IDENTITIES_MAX || Buffer.byteLength(identity) > IDENTITY_BYTES_MAX)
      return 'authFailed';
    this.identities = identities;
    return [];
  }

  #reply(xid: number, reply: Reply): void {
    const zxid = BigInt(this.#backend.namespace.replica.head.revision);
    this.#send(typeof reply === 'string' ? [xid, zxid, ERRORS[reply]] : [xid, zxid, ERRORS.ok, reply]);
  }

  #send(message: Jute): void {
    if (this.#socket.writableLength > UNREAD_BYTES_MAX) this.close();
    if (!this.#socket.writable) return;
    this.#socket.write(juteFrame(message));
    this.#statistics.sent++;
  }
}

async function drainedOrClosed(socket: Socket): Promise<void> {
  const done = new AbortController();
  await Promise.race(['drain', 'close'].map(event => once(socket, event, { signal: done.signal }))).finally(() =>
    done.abort(),
  );
}
