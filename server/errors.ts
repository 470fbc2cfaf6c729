/**
 * The errors that clients can get: the code word with its JSON-RPC number, its HTTP status, and what to do next. Codes
 * never change. A code that is not listed here is a refusal by a rule of the ledger; it is sent with the number −32010
 * and its word in `data.code`.
 */

import { formatTimestamp } from '../client/text/timestamp.ts';
import { concernsValidity } from '../ledger/admission.ts';
import { assert } from '../ledger/types/assert.ts';
import { err, type Fault, FaultError, type Result } from '../ledger/types/errors.ts';
import type { Height } from '../ledger/types/ids.ts';

interface ErrorRow {
  /** JSON-RPC error number: one of the specification, −32001 … −32012 for this API, or one of Ethereum's. */
  readonly number: number;
  /**
   * HTTP status of the error outside JSON-RPC, and of requests that are refused because of their size, their origin, a
   * rate limit or the load of the node. Other JSON-RPC errors are sent with status 200.
   */
  readonly status: number;
  readonly hint: string;
  /** For the errors of another protocol: what takes the place of the usual `data`. */
  dataOf?(fault: Fault): unknown;
}

export const LEDGER_REFUSAL = -32010;
const BUSY = -32006;
const NO_ACCESS = -32012;
/** Default of `data.retryAfterMs` in BUSY errors. */
const RETRY_MS_DEFAULT = 1_000;

export const ERRORS = {
  PARSE_ERROR: { number: -32700, status: 400, hint: 'send one JSON value in UTF-8' },
  INVALID_REQUEST: {
    number: -32600,
    status: 400,
    hint: 'send {"jsonrpc": "2.0", "method": …, "params": …, "id": …}; an id is a string, an integer or null',
  },
  METHOD_NOT_FOUND: { number: -32601, status: 404, hint: 'docs/reference/rpc.md lists the methods' },
  INVALID_PARAMS: { number: -32602, status: 400, hint: 'see docs/reference/rpc.md for the parameters of this method' },
  INTERNAL_ERROR: {
    number: -32603,
    status: 500,
    hint: 'this node has a fault: check its log, and use another node meanwhile',
  },
  STORE_DAMAGED: { number: -32603, status: 500, hint: 'use another node: the log of this one says how to repair it' },
  DISK_FULL: { number: -32603, status: 500, hint: 'use another node, until the operator of this one has freed space' },
  COPY_IN_HOME: {
    number: -32603,
    status: 500,
    hint: 'the operator of this node moves data/sealed-KEY out of its home',
  },
  STORE_FAILED: { number: -32603, status: 500, hint: 'use another node: the log of this one names the cause' },

  DUPLICATE: {
    number: -32001,
    status: 409,
    hint: 'this transaction is recorded: its receipt is in data.receipt',
  },
  BAD_SIGNATURE: {
    number: -32002,
    status: 400,
    hint:
      'each key has to sign data.signedBytes, which end with the transaction id in data.id; sort by key; for p256 ' +
      'and secp256k1, s must be the lower of the two',
  },
  EXPIRED: {
    number: -32003,
    status: 410,
    hint: 'build and sign the transaction anew with a later validUntil, which is in milliseconds since 1970',
  },
  BEYOND_WINDOW: {
    number: -32003,
    status: 400,
    hint: 'choose an earlier validUntil: at most limits.offlineWindowMs after block time',
  },

  NOT_FOUND: { number: -32004, status: 404, hint: 'check the id or height, or ask again once it is final' },

  BATCH_TOO_LARGE: { number: -32005, status: 413, hint: 'send at most 1000 calls in one batch' },
  REQUEST_TOO_LARGE: { number: -32005, status: 413, hint: 'send fewer calls or transactions in one request' },
  RESPONSE_TOO_LARGE: {
    number: -32005,
    status: 413,
    hint: 'ask for less: a smaller limit, fewer calls, no full bodies',
  },
  TOO_MANY_TRANSACTIONS: { number: -32005, status: 413, hint: 'send at most 1000 transactions and 2 MB at once' },
  TRANSACTION_TOO_LARGE: { number: -32005, status: 413, hint: 'split it into several transactions' },
  TOO_MANY_OPERATIONS: { number: -32005, status: 413, hint: 'split it into several transactions' },
  OFFLINE_FULL: {
    number: -32005,
    status: 429,
    hint:
      'this account has the maximum number of transactions beyond the ordinary window: choose an earlier ' +
      'validUntil',
  },
  OVER_BUDGET: {
    number: -32005,
    status: 429,
    hint:
      'wait until then, or have the validators raise budget.bytesPerDay; quorate members budget shows the use; ' +
      'suspending, voting and replacing keys still work, from a reserve for each account',
  },
  QUORUM_AWAY: {
    number: LEDGER_REFUSAL,
    status: 422,
    hint: 'first start the other validators, or restart a node with its new key; quorate node status shows who is connected',
  },
  TOO_MANY_SUBSCRIPTIONS: {
    number: -32005,
    status: 429,
    hint: 'end one of them with unsubscribe, or open another connection',
  },
  RATE_LIMITED: { number: -32005, status: 429, hint: 'wait data.retryAfterMs, then send fewer calls in a second' },

  BUSY: { number: BUSY, status: 503, hint: 'send the same again after data.retryAfterMs' },

  POOL_FULL: { number: BUSY, status: 503, hint: 'send the same again a little later, or to another node' },
  MEMBER_FULL: {
    number: BUSY,
    status: 503,
    hint:
      'the accounts of this member have the maximum number of pending transactions: send the same again when some ' +
      'are final',
  },
  SENDER_FULL: {
    number: BUSY,
    status: 503,
    hint: 'this sender has the maximum number of pending transactions: send the same again when some are final',
  },

  NOT_AUTHORISED: {
    number: -32007,
    status: 403,
    hint:
      'the sender is suspended or lacks the role submit: an administrator or a manager of its member can ' +
      'change that',
  },
  UNKNOWN_SENDER: {
    number: -32007,
    status: 403,
    hint: 'a manager of its member can add the account to the network, with quorate members add-account',
  },
  WRONG_KEYS: {
    number: -32007,
    status: 403,
    hint:
      'sign with exactly as many of the account’s current keys as its threshold: the accounts of its member show ' +
      'both',
  },

  SYNCING: {
    number: -32008,
    status: 503,
    hint: 'wait until the status of the node says that syncing is false, or ask another node',
  },

  NOT_CURRENT: {
    number: -32008,
    status: 503,
    hint: 'try again, or ask another node; to read its old state, give a height, consistency "local" or --allow-stale',
  },
  NO_READ_QUORUM: {
    number: -32008,
    status: 503,
    hint: 'try again, or ask a node that is connected to enough validators',
  },
  NOT_LINEARIZABLE: {
    number: -32602,
    status: 400,
    hint: 'leave out consistency, or choose another engine for a new network',
  },

  NO_STANDBY: { number: -32602, status: 409, hint: 'call the standby, or make one with quorate node standby create' },
  NOT_PROMOTED: {
    number: -32008,
    status: 503,
    hint: 'check that this node reaches its signer and the other validators, then try again',
  },

  HISTORY_NOT_KEPT: {
    number: -32009,
    status: 410,
    hint: 'ask a node that keeps it, or set storage.accountHistory in config.toml',
  },
  LIST_CHANGED: { number: -32009, status: 410, hint: 'read the list again from its first page' },
  PRUNED: { number: -32009, status: 410, hint: 'ask for data.oldestHeight or later' },

  BAD_ID: {
    number: -32602,
    status: 400,
    hint: 'write the id as an EPC URN or a GS1 Digital Link; queries also accept it as printed on a label: (01)…(21)…',
  },
  BAD_CHECK_DIGIT: { number: -32602, status: 400, hint: 'one of the digits is wrong: compare them with the label' },
  MALFORMED_TRANSACTION: {
    number: -32602,
    status: 400,
    hint: 'encode the transaction as docs/protocol/transactions.md describes: every value has exactly one encoding',
  },
  MALFORMED_PAYLOAD: {
    number: LEDGER_REFUSAL,
    status: 400,
    hint:
      'docs/reference/modules/ lists the fields of the payload, and docs/vectors.json has an example with its ' +
      'encoding',
  },
  UNKNOWN_OPERATION: {
    number: LEDGER_REFUSAL,
    status: 400,
    hint:
      'docs/reference/modules/ lists the operations; one of a newer release exists once the validators have voted ' +
      'for its rules: docs/operations.md, New rules',
  },
  WRONG_CHAIN: { number: LEDGER_REFUSAL, status: 400, hint: 'sign for the chain id that the status of the node shows' },
  AFTER_NOT_RECORDED: {
    number: LEDGER_REFUSAL,
    status: 409,
    hint: 'first have the transaction recorded whose id is in `after`',
  },

  NONCE_USED: {
    number: LEDGER_REFUSAL,
    status: 409,
    hint: 'sign it with the next nonce of its sender',
  },
  NONCE_TAKEN: {
    number: LEDGER_REFUSAL,
    status: 409,
    hint: 'to replace the transaction that waits with this nonce, offer a higher fee; it is not charged',
  },
  NONCE_AHEAD: {
    number: LEDGER_REFUSAL,
    status: 409,
    hint: 'send the earlier nonces first',
  },

  NOT_FINAL_YET: {
    number: -32011,
    status: 504,
    hint: 'wait for it again, or send the same bytes again: both are safe',
  },

  AUTH_TOKEN_MISSING: {
    number: NO_ACCESS,
    status: 401,
    hint:
      'get a token from the operator of the node, and give it with --auth-token, as authToken or in the header ' +
      'Authorization: Bearer',
  },
  AUTH_TOKEN_INVALID: { number: NO_ACCESS, status: 401, hint: 'use a token that was issued for this node, all of it' },
  AUTH_TOKEN_EXPIRED: { number: NO_ACCESS, status: 401, hint: 'get a new token' },
  AUTH_TOKEN_REVOKED: { number: NO_ACCESS, status: 401, hint: 'ask the operator of the node for a new token' },
  AUTH_CERTIFICATE_MISSING: {
    number: NO_ACCESS,
    status: 401,
    hint: 'get a client certificate from the operator of the node, and give it with --tls-client-cert and --tls-client-key',
  },
  AUTH_SCOPE_MISSING: { number: NO_ACCESS, status: 403, hint: 'use a token that also has this scope' },
  AUTH_UNAVAILABLE: {
    number: BUSY,
    status: 503,
    hint: 'send the same again later: the log of the node names the cause',
  },

  TLS_NEEDED: {
    number: NO_ACCESS,
    status: 403,
    hint: 'call it with https; its operator sets [tls], or rpc.plainHttp if the network encrypts by itself',
  },
  HOST_REFUSED: { number: -32600, status: 403, hint: 'add the name to rpc.hosts in config.toml' },
  ORIGIN_REFUSED: { number: -32600, status: 403, hint: 'add the origin to rpc.origins in config.toml' },
  NO_SUCH_PAGE: { number: -32601, status: 404, hint: 'JSON-RPC is served at POST /' },
  BAD_HTTP_REQUEST: { number: -32600, status: 400, hint: 'send an HTTP/1.1 request' },
} as const satisfies Readonly<Record<string, ErrorRow>>;

export type ErrorCode = keyof typeof ERRORS;

const rows = new Map<string, ErrorRow>(Object.entries(ERRORS));

/** The errors of the node, and those of the modules that are loaded. */
export const KNOWN_ERRORS: ReadonlyMap<string, ErrorRow> = rows;

type Details = Partial<Pick<Fault, 'hint' | 'data'>>;

/** Declares the errors of a module's methods. Returns the function that creates their faults, like {@link fault}. */
export function moduleErrors<Code extends string>(
  declared: Readonly<Record<Code, ErrorRow>>,
): (code: Code, message: string, more?: Details) => Fault {
  for (const [code, row] of Object.entries<ErrorRow>(declared)) {
    assert(!rows.has(code), `the error ${code} is declared twice`);
    rows.set(code, row);
  }
  return (code, message, more) => ({ code, message, hint: declared[code].hint, ...more });
}

/**
 * Creates a fault with a code of {@link ERRORS}. Pass a `hint` only if there is a better one than that of the table.
 */
export function fault(code: ErrorCode, message: string, more: Details = {}): Fault {
  return { code, message, hint: ERRORS[code].hint, ...more };
}

/** Whether the database is damaged, or an access to it has failed. */
export const isDatabaseFault = (error: unknown): error is FaultError =>
  error instanceof FaultError && ['STORE_DAMAGED', 'STORE_FAILED', 'DISK_FULL'].includes(error.code);

/**
 * What a client learns of an exception. The details of this node's own faults name its files, and a code that is not in
 * {@link ERRORS} would pass for a refusal by the ledger.
 */
export function publicFault(error: unknown): Fault {
  if (isDatabaseFault(error)) return fault(error.code as ErrorCode, 'this node cannot use a part of its database');
  return error instanceof FaultError && rows.has(error.code) ? error : fault('INTERNAL_ERROR', 'Internal error');
}

/** The error of a call whose caller has disconnected, or that is cancelled because the server closes. */
export const cancelled = (): Fault => fault('BUSY', 'the call was cancelled');

export const responseBacklogFull = (): Fault =>
  fault('BUSY', 'too many large responses are waiting to be read by their callers');

export const badAddress = (parameter: string): Fault =>
  fault('INVALID_PARAMS', `parameter ${parameter} is not a valid address: its checksum does not match`, {
    data: { parameter },
  });

export const parameterError = (parameter: string, message: string, hint: string): Result<never, Fault> =>
  err(fault('INVALID_PARAMS', message, { hint, data: { parameter } }));

export const invalidValue = (parameter: string, text: string, hint: string): Result<never, Fault> =>
  parameterError(parameter, `parameter ${parameter} cannot be ${JSON.stringify(text.slice(0, 64))}`, hint);

/** About the time of a block. Clients with several nodes try the next one immediately. */
const RETRY_AFTER_MS = 250;

/**
 * Returned instead of NOT_FOUND, which would mean that nothing is there. A client that reads after its own write may
 * reach a node that is slightly behind.
 */
export const notFinalYet = (height: Height, finalHeight: Height): Fault =>
  fault('NOT_FINAL_YET', `height ${height} is not final on this node yet`, {
    hint: 'ask again, or another node',
    data: { finalHeight, retryAfterMs: RETRY_AFTER_MS },
  });

/** A refusal by a rule of the ledger. `concerns` is the id, operation, time or number that the code is about. */
export interface LedgerRefusal {
  readonly code: string;
  readonly concerns: string;
}

/** Converts a refusal by a rule of the ledger to a fault. */
export function refusalFault({ code, concerns: raw }: LedgerRefusal): Fault {
  if (code === 'OVER_BUDGET') return overBudget(formatTimestamp(Number(raw)));
  const concerns = concernsValidity(code) ? formatTimestamp(Number(raw)) : raw;
  const message = concerns === '' ? `refused: ${code}` : `refused: ${code} (${concerns})`;
  return { code, message, hint: hintOf(code), data: { concerns } };
}

/** It has no `retryAfterMs`, with which clients would try again by themselves, for hours. */
const overBudget = (resumesAt: string): Fault =>
  fault('OVER_BUDGET', `the sender's member has used up its budget of bytes, and can go on at ${resumesAt}`, {
    data: { resumesAt },
  });

const hintOf = (code: string): string => rows.get(code)?.hint ?? 'docs/protocol/README.md says what this code means';

/** The HTTP status of a code; 422 for a refusal by a rule of the ledger. */
export const httpStatus = (code: string): number => rows.get(code)?.status ?? 422;

/** A JSON-RPC error object. `data` always has `code` and `hint`; if the node is busy, also `retryAfterMs`. */
export interface ErrorObject {
  readonly code: number;
  readonly message: string;
  readonly data: { readonly code: string; readonly hint: string } & Readonly<Record<string, unknown>>;
}

/** A fault for which another protocol has a number of its own. */
export interface NumberedFault extends Fault {
  readonly number?: number;
}

export function errorObject(reason: NumberedFault): ErrorObject {
  const { code, message, hint, data } = reason;
  const row = rows.get(code);
  const number = reason.number ?? row?.number ?? LEDGER_REFUSAL;
  if (row?.dataOf) return { code: number, message, data: row.dataOf(reason) as never };
  const retry = number === BUSY ? { retryAfterMs: RETRY_MS_DEFAULT } : {};
  return { code: number, message, data: { ...retry, ...data, code, hint: hint === '' ? hintOf(code) : hint } };
}

/** The response of JSON-RPC to the call with this id. */
export function errorText(id: string | number | null, reason: Fault): string {
  const { code, message, data } = errorObject(reason);
  // If an error has `data`, clients such as web3j show nothing else of it.
  const error = { code, message, data: typeof data === 'object' ? { message, ...data } : data };
  return JSON.stringify({ jsonrpc: '2.0', error, id });
}
