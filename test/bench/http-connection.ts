/**
 * A minimal HTTP/1.1 client. It uses a fraction of the processor time of the client in Node.js, so that a load of many
 * small requests measures the server. It supports one request at a time on one connection, without pipelining, and
 * requires a Content-Length in responses.
 */
import { connect, type Socket } from 'node:net';

const HEAD_END = Buffer.from('\r\n\r\n');
const LENGTH = /\r\ncontent-length: (\d+)/i;

interface PendingRequest {
  resolve(body: Buffer): void;
  reject(error: Error): void;
}

export class HttpConnection {
  readonly #socket: Socket;
  readonly #head: string;
  #parts: Buffer[] = [];
  #received = 0;
  /** Length of the whole response, including its head; null until the head is complete. */
  #expected: number | null = null;
  #bodyAt = 0;
  #pending: PendingRequest | null = null;

  private constructor(socket: Socket, head: string) {
    this.#socket = socket;
    this.#head = head;
    socket.setNoDelay(true);
    socket.on('data', part => this.#receive(part as Buffer));
    socket.on('error', error => this.#pending?.reject(error));
    socket.on('close', () => this.#pending?.reject(new Error('the server closed the connection')));
  }

  /** Connects to the server of `url`. All requests go to the path of `url`. */
  static open(url: string, localAddress?: string): Promise<HttpConnection> {
    const { hostname, port, host, pathname } = new URL(url);
    const head = `POST ${pathname} HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\n`;
    return new Promise((resolve, reject) => {
      const options = { host: hostname, port: Number(port), localAddress };
      const socket = connect(options, () => resolve(new HttpConnection(socket, head)));
      socket.once('error', reject);
    });
  }

  /**
   * Posts `body` and resolves with the body of the response, whatever its status. Wait for the response before the next
   * call.
   */
  post(body: Buffer | string, headerLines = ''): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#pending = { resolve, reject };
      const head = `${this.#head}${headerLines}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n`;
      if (typeof body === 'string') return this.#socket.write(head + body, 'latin1');
      this.#socket.cork();
      this.#socket.write(head, 'latin1');
      this.#socket.write(body);
      this.#socket.uncork();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(part: Buffer): void {
    this.#parts.push(part);
    this.#received += part.length;
    if (this.#expected === null) this.#readHead();
    if (this.#expected === null || this.#received < this.#expected) return;
    const whole = this.#parts.length === 1 ? part : Buffer.concat(this.#parts);
    const body = whole.subarray(this.#bodyAt);
    this.#parts = [];
    this.#received = 0;
    this.#expected = null;
    const pending = this.#pending!;
    this.#pending = null;
    pending.resolve(body);
  }

  #readHead(): void {
    const received = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts);
    const end = received.indexOf(HEAD_END);
    if (end < 0) return;
    const length = LENGTH.exec(received.toString('latin1', 0, end))?.[1];
    if (length === undefined) {
      this.#socket.destroy(new Error('the response has no Content-Length'));
      return;
    }
    this.#bodyAt = end + HEAD_END.length;
    this.#expected = this.#bodyAt + Number(length);
  }
}
