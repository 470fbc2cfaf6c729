/** Waits out the library's errors, or turns them into faults. Those show only messages, which never have a password. */
import { retry } from '../../../client/rpc/timer.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { UNAVAILABLE } from '../port.ts';

interface Cause extends Error {
  readonly code?: string;
  /** The name of an error of the protocol. */
  readonly apiId?: string;
  readonly serverErrorMessage?: string | null;
  /** Of an error of OpenSSL. */
  readonly reason?: string;
  readonly canRetry?: boolean;
  readonly errors?: readonly unknown[];
}

/** The broker has ended the producer's epoch: for another producer, or because a transaction has timed out. */
export const EPOCH_ENDED = /^(PRODUCER_FENCED|INVALID_PRODUCER_EPOCH|INVALID_TXN_STATE)$/;
/** A producer with a new epoch may succeed. */
const PRODUCER_LOST =
  /^(INVALID_PRODUCER_ID_MAPPING|UNKNOWN_PRODUCER_ID|OUT_OF_ORDER_SEQUENCE_NUMBER|TRANSACTION_ABORTABLE|UNKNOWN_SERVER_ERROR|OFFSET_OUT_OF_RANGE|TOPIC_ALREADY_EXISTS|BROKER_NOT_AVAILABLE|OPERATION_NOT_ATTEMPTED)$/;

/** The error, and all that it wraps. */
function causesOf(error: unknown): Cause[] {
  if (!(error instanceof Error)) return [];
  const { errors = [], cause } = error as Cause;
  return [error, ...[...errors, cause].flatMap(causesOf)];
}

export const hasProtocolError = (error: unknown, names: RegExp): boolean =>
  causesOf(error).some(({ apiId = '' }) => names.test(apiId));

export const hasMessage = (error: unknown, text: RegExp): boolean =>
  causesOf(error).some(({ message }) => text.test(message));

export const unavailable = (reason: string): FaultError =>
  new FaultError({
    code: UNAVAILABLE,
    message: `Kafka is not available: ${reason}`,
    hint: 'check --brokers, whether they use TLS, and their logs',
  });

export const loginFailed = (reason: string): FaultError =>
  new FaultError({
    code: 'KAFKA_LOGIN_FAILED',
    message: `Kafka has refused the login: ${reason}`,
    hint: 'check --sasl, --user and the password',
  });

function textOf({ apiId, serverErrorMessage, reason, message, code }: Cause): string {
  const text = (serverErrorMessage || reason || message || String(code)).trim().replace(/\.$/, '');
  return apiId === undefined ? text : `${apiId}: ${text}`;
}

/** A certificate or the version is refused by either side. Other errors of TLS may be those of a broken connection. */
const isOfTls = ({ message, code = '' }: Cause): boolean =>
  message === 'Broker requires TLS.' ||
  /CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^ERR_SSL_.*(UNKNOWN_CA|HANDSHAKE_FAILURE|VERSION)/.test(code);

export const isTlsError = (error: unknown): boolean => causesOf(error).some(isOfTls);

/** `action` says what was tried, as in `read ledger.cursor`. An error that is not the library's is returned as it is. */
export function kafkaFault(error: unknown, action: string): unknown {
  const causes = causesOf(error);
  const own = causes.find(each => each instanceof FaultError);
  if (own !== undefined || !causes.some(({ code }) => code?.startsWith('PLT_KFK_'))) return own ?? error;
  const fault = (code: string, cause: Cause, hint: string): FaultError =>
    new FaultError({ code, message: `cannot ${action}: ${textOf(cause)}`, hint });

  const tls = causes.find(isOfTls);
  if (tls) return fault('KAFKA_TLS_FAILED', tls, 'check --broker-tls, --broker-ca and --broker-client-cert');
  // The library also calls it that if a broker goes down during the login.
  const login = causesOf(causes.find(({ code }) => code === 'PLT_KFK_AUTHENTICATION'));
  if (login.length > 0 && !login.some(({ code }) => code === 'PLT_KFK_NETWORK'))
    return loginFailed(textOf(login.at(-1)!));
  const denial = causes.find(({ apiId }) => apiId?.endsWith('_AUTHORIZATION_FAILED'));
  if (denial) return fault('KAFKA_NOT_ALLOWED', denial, 'grant the rights that gateways/kafka/README.md lists');
  const refusal = causes.find(
    ({ apiId, code, canRetry }) =>
      code === 'PLT_KFK_UNSUPPORTED_API' ||
      (apiId !== undefined && !canRetry && !EPOCH_ENDED.test(apiId) && !PRODUCER_LOST.test(apiId)),
  );
  if (refusal) return fault('KAFKA_REFUSED', refusal, 'check the settings of the brokers and of the topics');
  return unavailable(textOf(causes.find(({ code }) => code === 'PLT_KFK_USER') ?? causes.at(-1)!));
}

/** With these pauses, some four seconds. */
const ATTEMPTS_MAX = 16;
const BACKOFF = { firstMs: 5, msMax: 500 };

/** Repeats a request while the cluster answers that it is not ready for it, which is no outage. */
export function whenReady<T>(
  request: () => Promise<T>,
  isEarly: (error: unknown) => boolean,
  signal: AbortSignal,
): Promise<T> {
  return retry(request, BACKOFF, signal, ({ error, attempts }) => {
    if (attempts === ATTEMPTS_MAX || !isEarly(error)) throw error;
  });
}
