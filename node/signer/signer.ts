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
  if (!('secret' in key)) return connectSigner(ports, key);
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

export interface RemoteSigner extends Signer {
  /** Sends a frame of the extension, in order with the payloads that are being signed. */
  request(frame: Bytes, answered: (value: Bytes) => void): void;
  /** Sends a last frame, and connects anew. */
  hangUp(frame: Bytes): void;
}

const NOT_ANSWERED = 'it has not answered yet';

/** Keeps a connection with the signer, and opens it again whenever it is lost. */
export function connectSigner(ports: SignerPorts, address: SignerAddress, extension?: Extension): RemoteSigner {
  const { self, chainId, log, bound, signerAnswered, refused } = ports;
  const authorisation = bindingPayload(chainId, publicKeyOf(ports.nodeKey));
  const signer = signerAddressText(address);
  let socket: Socket;
  let enqueue: Sign;
  let retry: NodeJS.Timeout | undefined;
  /** What the signer has not answered yet, in order. The first answer on a connection is its greeting. */
  let requests: Request[] = [];
  let fault: string | null = NOT_ANSWERED;
  let loggedFault: string | null = null;
  let binding: Hello['validator'] = null;
  let closed = false;

  /** Gives up the connection. The engine repeats the messages that still matter. */
  function lose(reason: string): void {
    requests = [];
    fault = reason;
    socket.destroy();
    extension?.lost();
    if (closed || loggedFault === reason) return;
    loggedFault = reason;
    log.warn({ signer, reason }, 'the signer does not sign: this validator does not vote until it does');
  }

  function greeted(key: Bytes): void {
    if (!equalBytes(key, encode(publicKey, self))) lose('it has another key than validator.signer names');
    else if (extension) request(extension.greeting, authorise, reason => lose(`it takes no standby: ${reason}`));
    else authorise();
  }

  function request(frame: Bytes, answered: Request['answered'], onRefusal = lose): void {
    requests.push({ length: null, answered, refused: onRefusal });
    socket.write(encodeFrames([frame]));
  }

  function authorise(): void {
    ask(authorisation, signature => {
      fault = null;
      loggedFault = null;
      log.info({ signer }, 'connected to the signer');
      if (binding !== null) return;
      binding = { key: self, signature };
      bound();
    });
    if (ports.hasRecord()) return;
    request(
      keyUseQuestion(chainId),
      answer => ports.heardOfKey(readKeyUse(answer)),
      () => ports.heardOfKey('unknown'),
    );
  }

  function ask(payload: Bytes, signed: (signature: Bytes) => void, onRefusal = lose, frame = payload): void {
    const answered = (signature: Bytes): void =>
      verify(self, payload, signature) ? signed(signature) : lose('its signature is not valid');
    requests.push({ length: SIGNATURE_BYTES, answered, refused: onRefusal });
    socket.write(encodeFrames([frame]));
  }

  /**
   * Only a vote can contradict anything. Any other refusal is a fault of the signer, and no sign of forgotten votes.
   */
  const askVote: Ask = (payload, answered) => {
    const since = performance.now();
    const signed = (signature: Bytes): void => {
      signerAnswered(performance.now() - since);
      answered(signature);
    };
    ask(payload, signed, reason => {
      refused(reason);
      answered(null);
    });
  };

  function take(frame: Bytes): void {
    const request = requests.shift();
    const answer = request === undefined ? null : readAnswer(frame, request.length);
    if (answer === null) lose('its answer is malformed');
    else if (answer.ok) request!.answered(answer.value);
    else request!.refused(answer.error);
  }

  function open(): void {
    const reader = createFrameReader(extension?.frameBytesMax ?? FRAME_BYTES_MAX);
    requests = [{ length: encode(publicKey, self).length, answered: greeted, refused: lose }];
    enqueue = createSigningQueue({ chainId, askVote, askInformation: ask });
    socket = connect(address).setNoDelay();
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk);
      for (let frame = reader.next(); frame !== null && socket.writable; frame = reader.next()) take(frame);
      if (reader.isTooLarge) lose('its answer is too long');
    });
    socket.on('error', error => lose(error.message));
    socket.on('close', () => {
      if (fault === null) lose('it has closed the connection');
      if (!closed) retry = setTimeout(open, RETRY_MS);
    });
  }

  let oldest: Request | undefined;
  const watch = setInterval(() => {
    if (oldest !== undefined && oldest === requests[0]) lose('it does not answer');
    // While there is nothing to sign, each side must still notice when the other has vanished.
    if (fault === null && requests.length === 0) ask(authorisation, () => {});
    oldest = requests[0];
  }, ANSWER_MS_MAX);
  open();
  return {
    self,
    sign(payload, signed, audience) {
      if (fault === null) enqueue(payload, signed, audience);
    },
    signDeclaration(body, answered) {
      if (fault !== null) return;
      const signed = (signature: Bytes): void => answered(ok(signature));
      ask(signedBytesOf(body), signed, reason => answered(err(reason)), declarationRequest(body));
    },
    request,
    hangUp(frame) {
      requests = [];
      fault = NOT_ANSWERED;
      socket.end(encodeFrames([frame])).destroySoon();
      extension?.lost();
    },
    get binding() {
      return binding;
    },
    get fault() {
      return fault;
    },
    close() {
      closed = true;
      clearInterval(watch);
      clearTimeout(retry);
      socket.destroy();
    },
  };
}
