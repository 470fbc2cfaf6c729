/** etcd's errors. Its clients match on the code and the whole text. */
import { status } from '@grpc/grpc-js';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Outcome } from '../namespace/writer.ts';

export class EtcdError extends Error {
  readonly code: status;

  constructor(code: status, message: string) {
    super(message);
    this.code = code;
  }
}

const DENIED = [status.PERMISSION_DENIED, 'permission denied'] as const;
const TOO_MANY = [status.RESOURCE_EXHAUSTED, 'too many requests'] as const;
const NO_SPACE = [status.RESOURCE_EXHAUSTED, 'mvcc: database space exceeded'] as const;
const NO_LEADER = [status.UNAVAILABLE, 'no leader'] as const;

/** Also by the codes of declined requests, and of faults. */
const ERRORS = {
  EMPTY_KEY: [status.INVALID_ARGUMENT, 'key is not provided'],
  NO_KEY: [status.INVALID_ARGUMENT, 'key not found'],
  VALUE_PROVIDED: [status.INVALID_ARGUMENT, 'value is provided'],
  LEASE_PROVIDED: [status.INVALID_ARGUMENT, 'lease is provided'],
  TOO_MANY_STEPS: [status.INVALID_ARGUMENT, 'too many operations in txn request'],
  DUPLICATE_KEY: [status.INVALID_ARGUMENT, 'duplicate key given in txn request'],
  INVALID_SORT: [status.INVALID_ARGUMENT, 'invalid sort option'],
  TOO_LARGE: [status.INVALID_ARGUMENT, 'request is too large'],
  REVISION_COMPACTED: [status.OUT_OF_RANGE, 'mvcc: required revision has been compacted'],
  FUTURE_REVISION: [status.OUT_OF_RANGE, 'mvcc: required revision is a future revision'],
  TTL_TOO_LARGE: [status.OUT_OF_RANGE, 'too large lease TTL'],
  NAMESPACE_FULL: NO_SPACE,
  NO_LEASE: [status.NOT_FOUND, 'requested lease not found'],
  LEASE_EXISTS: [status.FAILED_PRECONDITION, 'lease already exists'],
  AUTH_NOT_ENABLED: [status.FAILED_PRECONDITION, 'authentication is not enabled'],
  KEY_LEASED: DENIED,
  LEASE_OF_OTHER: DENIED,
  NOT_A_WRITER: DENIED,
  NOT_AUTHORISED: DENIED,
  BUSY: TOO_MANY,
  RATE_LIMITED: TOO_MANY,
  OVER_BUDGET: NO_SPACE,
  NO_READ_QUORUM: NO_LEADER,
  NOT_CURRENT: NO_LEADER,
  OUTCOME_UNKNOWN: [status.UNAVAILABLE, 'request timed out'],
} as const;

/** Any other code is trouble with the node, which the gateway's log explains. */
export function etcdError(name: keyof typeof ERRORS | (string & {})): EtcdError {
  const [code, text] = ERRORS[name as keyof typeof ERRORS] ?? ERRORS.OUTCOME_UNKNOWN;
  return new EtcdError(code, `etcdserver: ${text}`);
}

export function applied(outcome: Outcome): Outcome {
  if (outcome.decline !== null) throw etcdError(outcome.decline.code);
  return outcome;
}

export function toEtcdError(error: unknown, onUnexpected: (error: unknown) => void): EtcdError {
  if (error instanceof EtcdError) return error;
  if (error instanceof FaultError) return etcdError(error.code);
  if (error instanceof Error && error.name === 'AbortError') return new EtcdError(status.CANCELLED, 'context canceled');
  onUnexpected(error);
  return new EtcdError(status.INTERNAL, 'the gateway has failed: see its log');
}
