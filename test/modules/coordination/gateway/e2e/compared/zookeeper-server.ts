/** A server under comparison. Its replies are decoded, and what may differ between two servers is given neutral names. */
import type { JuteReader } from '../../../../../../modules/coordination/gateway/zookeeper/jute.ts';
import { OPCODES, type OpName } from '../../../../../../modules/coordination/gateway/zookeeper/protocol.ts';
import { openRaw, type RawSession } from '../zookeeper-session.ts';
import type { Call } from './zookeeper-requests.ts';

const NAMES = new Map(Object.entries(OPCODES).map(([name, code]) => [code as number, name as OpName]));
const SESSION_TIMEOUT_MS = 40_000;

export class ComparedServer {
  readonly #port: number;
  readonly #sessions: RawSession[] = [];
  /** A failed write takes a zxid only in ZooKeeper, so a zxid is named by the request that it first answered. */
  readonly #zxids = new Map<number, string>([[-1, 'none']]);
  readonly #owners = new Map<bigint, number>();

  constructor(port: number) {
    this.#port = port;
  }

  async open(at: number): Promise<void> {
    const session = await openRaw({ port: this.#port }, SESSION_TIMEOUT_MS);
    this.#sessions[at] = session;
    this.#owners.set(session.id, this.#owners.size);
  }

  /** Also returns the events that the request has caused in each session. */
  async call(at: number, count: number, [op, ...body]: Call) {
    const { zxid, error, reply, bytes } = await this.#sessions[at]!.call(op, ...body);
    if (zxid > 0 && !this.#zxids.has(zxid)) this.#zxids.set(zxid, `request ${count}`);
    const result = error === 0 ? this.#decode(op, reply) : null;
    if (op === 'closeSession') await this.open(at);
    for (const session of this.#sessions) await session.call('exists', '/', false);
    const events = this.#sessions.map(session =>
      session.events.splice(0).map(({ type, path, zxid }) => `${type} ${path} ${this.#nameOf(zxid)}`),
    );
    // ZooKeeper deletes the nodes of a session in no order.
    return { error, bytes, result, events: op === 'closeSession' ? events.map(each => each.sort()) : events };
  }

  #nameOf(zxid: number): string {
    return this.#zxids.get(zxid) ?? 'the beginning';
  }

  #stat(reply: JuteReader): object {
    const [created, modified] = [this.#nameOf(reply.long()), this.#nameOf(reply.long())];
    const [createdAt, modifiedAt] = [reply.long(), reply.long()];
    return {
      created,
      modified,
      isInOrder: createdAt <= modifiedAt,
      versions: [reply.int(), reply.int(), reply.int()],
      owner: this.#owners.get(BigInt(`0x${reply.id()}`)),
      length: reply.int(),
      children: reply.int(),
      childrenChanged: this.#nameOf(reply.long()),
    };
  }

  #results(reply: JuteReader): unknown[] {
    const results: unknown[] = [];
    for (;;) {
      const [opcode, isDone, error] = [reply.int(), reply.bool(), reply.int()];
      if (isDone) return results;
      const op = NAMES.get(opcode);
      results.push(op === undefined ? [error, reply.int()] : [op, ...this.#decode(op, reply)]);
    }
  }

  #decode(op: OpName, reply: JuteReader): unknown[] {
    const names = (): string[] => reply.list(() => reply.text()).sort();
    switch (op) {
      case 'create':
      case 'sync':
        return [reply.text()];
      case 'create2':
      case 'createContainer':
      case 'createTtl':
        return [reply.text(), this.#stat(reply)];
      case 'exists':
      case 'setData':
      case 'setAcl':
        return [this.#stat(reply)];
      case 'getData':
        return [reply.buffer()?.toString(), this.#stat(reply)];
      case 'getAcl':
        return [reply.list(() => [reply.int(), reply.text(), reply.text()].join()), this.#stat(reply)];
      case 'getChildren':
      case 'getEphemerals':
        return [names()];
      case 'getChildren2':
        return [names(), this.#stat(reply)];
      case 'getAllChildrenNumber':
      case 'addWatch':
        return [reply.int()];
      case 'multi':
      case 'multiRead':
        return this.#results(reply);
      default:
        return [];
    }
  }
}
