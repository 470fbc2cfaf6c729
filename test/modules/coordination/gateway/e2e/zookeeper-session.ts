/** A session of ZooKeeper without a client library, which would lack some requests and check others itself. */
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import {
  framesOf,
  type Jute,
  JuteReader,
  juteFrame,
} from '../../../../../modules/coordination/gateway/zookeeper/jute.ts';
import { OPCODES, type OpName } from '../../../../../modules/coordination/gateway/zookeeper/protocol.ts';

export interface WatchEvent {
  readonly type: number;
  readonly path: string;
  readonly zxid: number;
}

export interface Answer {
  readonly zxid: number;
  readonly error: number;
  readonly reply: JuteReader;
  readonly bytes: number;
}

export interface RawSession {
  readonly socket: Socket;
  readonly frames: ReturnType<typeof framesOf>;
  readonly granted: number;
  readonly id: bigint;
  readonly password: Buffer;
  /** Those that came before the last reply. */
  readonly events: WatchEvent[];
  call(op: OpName, ...body: Jute[]): Promise<Answer>;
}

const EVENT_XID = -1;

export const askWord = (port: number, word: string): Promise<string> => text(connect(port, '127.0.0.1').end(word));

export async function openRaw(
  { port }: { readonly port: number },
  timeoutMs = 30_000,
  session = 0n,
  password: Buffer = Buffer.alloc(16),
): Promise<RawSession> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).on('error', () => {});
  onTestFinished(() => void socket.destroy());
  const frames = framesOf(socket);
  async function next(): Promise<Buffer> {
    const { value } = await frames.next();
    if (value === undefined) throw new Error('the connection has ended');
    return value as Buffer;
  }
  socket.write(juteFrame([0, 0n, timeoutMs, session, password]));
  const greeting = new JuteReader(await next());
  const [, granted, id] = [greeting.int(), greeting.int(), greeting.id()];
  const events: WatchEvent[] = [];
  async function call(op: OpName, ...body: Jute[]): Promise<Answer> {
    socket.write(juteFrame([1, OPCODES[op], body]));
    for (;;) {
      const frame = await next();
      const reply = new JuteReader(frame);
      const [xid, zxid, error] = [reply.int(), reply.long(), reply.int()];
      if (xid !== EVENT_XID) return { zxid, error, reply, bytes: frame.length };
      const [type, , path] = [reply.int(), reply.int(), reply.text()];
      events.push({ type, path, zxid });
    }
  }
  return { socket, frames, granted, id: BigInt(`0x${id}`), password: greeting.buffer()!, events, call };
}
