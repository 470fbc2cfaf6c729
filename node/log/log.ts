/**
 * The node's log: one JSON object a line. Text from peers and clients is only logged as a value, in which newlines are
 * escaped, so that it cannot forge a line.
 */
import { type DestinationStream, pino } from 'pino';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { isPublicKey } from '../../ledger/types/ids.ts';

/**
 * Fields that are removed at the top level of a line's data and one level below. Logs are copied to places that keys
 * must not reach.
 */
const SECRETS = ['secret', 'secretKey', 'seed', 'passphrase', 'password', 'mnemonic'];

export interface Log {
  debug(data: Readonly<Record<string, unknown>>, message: string): void;
  info(data: Readonly<Record<string, unknown>>, message: string): void;
  warn(data: Readonly<Record<string, unknown>>, message: string): void;
  error(data: Readonly<Record<string, unknown>>, message: string): void;
}

/**
 * Bytes of log lines that are buffered while output is blocked, by a pipe whose reader has stopped or by a full disk.
 * Further lines are dropped.
 */
const BUFFERED_BYTES_MAX = 1_048_576;

export interface LogOptions {
  readonly level: string;
  /** Standard output by default. */
  readonly destination?: DestinationStream;
}

/** Shows keys in the text form that commands accept, such as `members add-node` and `validators propose remove`. */
const keyText = (value: unknown): unknown =>
  typeof value === 'string' && isPublicKey(value) ? publicKeyText(value) : value;

/**
 * Writes to standard output. An output error loses log lines and never stops the node. Buffered lines are retried with
 * the next line, so logging continues where it stopped.
 */
function standardOutput(): DestinationStream {
  const output = pino.destination({ dest: 1, maxLength: BUFFERED_BYTES_MAX });
  output.on('error', () => {});
  // At exit, pino calls `flushSync`, which retries until it succeeds: for ever on a full disk. Buffered lines have
  // already been written where that was possible.
  output.flushSync = () => {};
  return output;
}

/** The lowest level that is logged. Setting it takes effect at once. */
export interface LogLevel {
  level: string;
}

export function createLog({ level, destination = standardOutput() }: LogOptions): Log & LogLevel {
  const options = {
    level,
    base: null,
    timestamp: () => `,"time":"${new Date().toISOString()}"`,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: { paths: SECRETS.flatMap(name => [name, `*.${name}`]), remove: true },
    serializers: { error: pino.stdSerializers.err, node: keyText, self: keyText, peer: keyText, offender: keyText },
  };
  return pino(options, destination);
}
