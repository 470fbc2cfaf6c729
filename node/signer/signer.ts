/** How a validator's node gets its signatures: from the key in its home, or from the signer that has the key. */
import { connect, type Socket } from 'node:net';
import { publicKeyOf, sign, verify } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Bytes, equalBytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { err, ok, type Result } from '../../ledger/types/errors.ts';
import { type Millis, type NodeId, publicKey } from '../../ledger/types/ids.ts';
import { SIGNATURE_BYTES, type TransactionBody } from '../../ledger/types/transaction.ts';
import type { KeyUse } from '../home/key-use.ts';
import { type SignerAddress, signerAddressText } from '../home/settings.ts';
import type { Log } from '../log/log.ts';
import { createFrameReader, encodeFrames } from '../network/framing.ts';
import { bindingPayload, type Hello, validatorBinding } from '../network/hello.ts';
import { type Ask, createSigningQueue, type Sign, type SigningQueuePorts } from './signing-queue.ts';
import { declarationRequest, FRAME_BYTES_MAX, keyUseQuestion, readAnswer, readKeyUse, signedBytesOf } from './wire.ts';

export interface Signer {
  readonly self: NodeId;
  /**
   * Calls `signed` with the signature: at once if the key is here. A signer may answer later, or never if it cannot be
   * reached or a later message supersedes this one: to the engine, it is then lost on the way.
   */
  readonly sign: Sign;
  /** Like `sign`, for a transaction in which the validator declares its readiness. An earlier release refuses it. */
  signDeclaration(body: TransactionBody, answered: (signature: Result<Bytes, string>) => void): void;
  /** The authorisation of this node for its hello; null until the signer has given it. */
  readonly binding: Hello['validator'];
  /** Why there are no signatures at present; null if there are. */
  readonly fault: string | null;
  close(): void;
}

export interface SignerPorts extends Pick<SigningQueuePorts, 'chainId'> {
  readonly self: NodeId;
  readonly key: SecretKey | SignerAddress;
  readonly nodeKey: SecretKey;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** The signer has authorised this node after the start. Peers do not know that yet. */
  bound(): void;
  /** The signer has signed a vote, this long after it was asked. */
  signerAnswered(durationMs: Millis): void;
  /** The signer refuses a vote, because the validator has signed something that contradicts it. */
  refused(reason: string): void;
  /** Whether this node has a record of its votes. If not, the signer is asked about the key on each connection. */
  hasRecord(): boolean;
  /** Gets the answer, before any message is signed on that connection. */
  heardOfKey(use: KeyUse): void;
}

export function openSigner(ports: SignerPorts): Signer {
  const { self, key, chainId, nodeKey } = ports;
  if (!('secret' in key)) return new RemoteSigner(ports, key);
  return {
    self,
    sign: (payload, signed) => signed(sign(key, payload)),
    signDeclaration: (body, answered) => answered(ok(sign(key, signedBytesOf(body)))),
    binding: validatorBinding(key, self, chainId, publicKeyOf(nodeKey)),
    fault: null,
    close() {},
  };
}

const RETRY_MS = 500;
/** A hardware module may take a second. A connection is given up if an answer takes this long, or up to twice. */
const ANSWER_MS_MAX = 5_000;

interface Request {
  /** The length of the value that is expected; null for any. */
  readonly length: number | null;
  answered(value: Bytes): void;
  refused(reason: string): void;
}

/** For a node that asks the signer for more than signatures. */
export interface Extension {
  /** Sent first on each connection. A signer that refuses it is of no use. */
  readonly greeting: Bytes;
  readonly frameBytesMax: number;
  /** The connection has ended, and its requests get no answer. */
  lost(): void;
}

/** `fault`: why the last connection was lost. It stands until the signer has authorised this node again. */
type State =
  | { readonly type: 'connecting'; readonly fault: string }
  | { readonly type: 'signing'; readonly enqueue: Sign }
  /** The connection has been given up, and its socket is closing. */
  | { readonly type: 'lost'; readonly fault: string }
  | { readonly type: 'waiting'; readonly fault: string; readonly retry: NodeJS.Timeout }
  | { readonly type: 'closed'; readonly fault: string };

const NOT_ANSWERED = 'it has not answered yet';
const CLOSED = 'it has closed the connection';

/** Keeps a connection with the signer, and opens it again whenever it is lost. */
export class RemoteSigner implements Signer {
  readonly self: NodeId;
  binding: Hello['validator'] = null;
  readonly #ports: SignerPorts;
  readonly #address: SignerAddress;
  readonly #extension: Extension | undefined;
  readonly #authorisation: Bytes;
  readonly #watch = setInterval(() => this.#checkAnswers(), ANSWER_MS_MAX);
  #state: State = { type: 'connecting', fault: NOT_ANSWERED };
  #socket: Socket;
  /** What the signer has not answered yet, in order. The first answer on a connection is its greeting. */
  #requests: Request[] = [];
  /** The first of them at the last check. */
  #oldest: Request | undefined;
  #loggedFault: string | null = null;

  constructor(ports: SignerPorts, address: SignerAddress, extension?: Extension) {
    this.self = ports.self;
    this.#ports = ports;
    this.#address = address;
    this.#extension = extension;
    this.#authorisation = bindingPayload(ports.chainId, publicKeyOf(ports.nodeKey));
    this.#socket = this.#connect();
  }

  get fault(): string | null {
    return this.#state.type === 'signing' ? null : this.#state.fault;
  }

  readonly sign: Sign = (payload, signed, audience) => {
    if (this.#state.type === 'signing') this.#state.enqueue(payload, signed, audience);
  };

  signDeclaration(body: TransactionBody, answered: (signature: Result<Bytes, string>) => void): void {
    if (this.#state.type !== 'signing') return;
    const signed = (signature: Bytes): void => answered(ok(signature));
    this.#ask(signedBytesOf(body), signed, reason => answered(err(reason)), declarationRequest(body));
  }

  /** Sends a frame, in order with the payloads that are being signed. */
  request(frame: Bytes, answered: Request['answered'], refused = this.#lose, length: Request['length'] = null): void {
    this.#requests.push({ length, answered, refused });
    this.#socket.write(encodeFrames([frame]));
  }

  /** Sends a last frame, and connects anew. */
  hangUp(frame: Bytes): void {
    if (this.#state.type !== 'signing') return;
    this.#requests = [];
    this.#state = { type: 'lost', fault: NOT_ANSWERED };
    this.#socket.end(encodeFrames([frame])).destroySoon();
    this.#extension?.lost();
  }

  readonly close = (): void => {
    clearInterval(this.#watch);
    if (this.#state.type === 'waiting') clearTimeout(this.#state.retry);
    this.#state = { type: 'closed', fault: this.fault ?? CLOSED };
    this.#socket.destroy();
  };

  #connect(): Socket {
    const reader = createFrameReader(this.#extension?.frameBytesMax ?? FRAME_BYTES_MAX);
    const key = encode(publicKey, this.self);
    const greeted = (offered: Bytes): void =>
      equalBytes(offered, key) ? this.#greet() : this.#lose('it has another key than validator.signer names');
    this.#requests = [{ length: key.length, answered: greeted, refused: this.#lose }];
    const socket = connect(this.#address).setNoDelay();
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk);
      for (let frame = reader.next(); frame !== null && socket.writable; frame = reader.next()) this.#take(frame);
      if (reader.isTooLarge) this.#lose('its answer is too long');
    });
    socket.on('error', error => this.#lose(error.message));
    socket.on('close', () => this.#connectLater());
    return socket;
  }

  #connectLater(): void {
    if (this.#state.type === 'signing') this.#lose(CLOSED);
    if (this.#state.type === 'closed') return;
    const fault = this.fault!;
    const retry = setTimeout(() => {
      this.#state = { type: 'connecting', fault };
      this.#socket = this.#connect();
    }, RETRY_MS);
    this.#state = { type: 'waiting', fault, retry };
  }

  /** Gives up the connection. The engine repeats the messages that still matter. */
  readonly #lose = (reason: string): void => {
    if (this.#state.type === 'waiting' || this.#state.type === 'closed') return;
    this.#requests = [];
    this.#state = { type: 'lost', fault: reason };
    this.#socket.destroy();
    this.#extension?.lost();
    if (this.#loggedFault === reason) return;
    this.#loggedFault = reason;
    const signer = signerAddressText(this.#address);
    this.#ports.log.warn({ signer, reason }, 'the signer does not sign: this validator does not vote until it does');
  };

  #greet(): void {
    const refused = (reason: string): void => this.#lose(`it takes no standby: ${reason}`);
    if (this.#extension) this.request(this.#extension.greeting, () => this.#authorise(), refused);
    else this.#authorise();
  }

  #authorise(): void {
    const ports = this.#ports;
    this.#ask(this.#authorisation, signature => this.#authorised(signature));
    if (ports.hasRecord()) return;
    const heard = (answer: Bytes): void => ports.heardOfKey(readKeyUse(answer));
    this.request(keyUseQuestion(ports.chainId), heard, () => ports.heardOfKey('unknown'));
  }

  #authorised(signature: Bytes): void {
    const { chainId, log, bound } = this.#ports;
    const enqueue = createSigningQueue({ chainId, askVote: this.#askVote, askInformation: this.#ask });
    this.#state = { type: 'signing', enqueue };
    this.#loggedFault = null;
    log.info({ signer: signerAddressText(this.#address) }, 'connected to the signer');
    if (this.binding !== null) return;
    this.binding = { key: this.self, signature };
    bound();
  }

  readonly #ask = (payload: Bytes, signed: Request['answered'], refused = this.#lose, frame = payload): void => {
    const answered = (signature: Bytes): void =>
      verify(this.self, payload, signature) ? signed(signature) : this.#lose('its signature is not valid');
    this.request(frame, answered, refused, SIGNATURE_BYTES);
  };

  /** Only a vote can contradict anything. Any other refusal is a fault of the signer, and no sign of forgotten votes. */
  readonly #askVote: Ask = (payload, answered) => {
    const since = performance.now();
    const signed = (signature: Bytes): void => {
      this.#ports.signerAnswered(performance.now() - since);
      answered(signature);
    };
    this.#ask(payload, signed, reason => {
      this.#ports.refused(reason);
      answered(null);
    });
  };

  #take(frame: Bytes): void {
    const request = this.#requests.shift();
    const answer = request === undefined ? null : readAnswer(frame, request.length);
    if (answer === null) this.#lose('its answer is malformed');
    else if (answer.ok) request!.answered(answer.value);
    else request!.refused(answer.error);
  }

  #checkAnswers(): void {
    if (this.#oldest !== undefined && this.#oldest === this.#requests[0]) this.#lose('it does not answer');
    // While there is nothing to sign, each side must still notice when the other has vanished.
    if (this.#state.type === 'signing' && this.#requests.length === 0) this.#ask(this.#authorisation, () => {});
    this.#oldest = this.#requests[0];
  }
}
