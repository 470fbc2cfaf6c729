/** Errors as problem details (RFC 9457), with the codes of Quorate. */
import { STATUS_CODES } from 'node:http';
import * as v from 'valibot';
import type { FinalReceipt } from '../../../client/api.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { challengeOf } from '../../../server/auth/bearer.ts';
import { httpStatus } from '../../../server/errors.ts';
import { countNumber, finalReceiptObject, named, note, showing, textLike } from '../../../server/schemas.ts';

export const problemObject = named(
  'Problem',
  'An error, as RFC 9457 describes it.',
  v.object({
    type: note('Always `about:blank`: tell errors apart by `code`.', textLike('about:blank')),
    title: note('The name of the status.', textLike('Bad Request')),
    status: showing(400, countNumber),
    code: note('Stable, such as `INSUFFICIENT_BALANCE`.', textLike('INVALID_PARAMS')),
    detail: note('What has happened.', textLike('/operations/0/payload/amount must be a decimal string')),
    hint: note('What to do.', textLike('write base units in quotes, such as "1250"')),
    final: note(
      'true: this is the outcome of a write under its key, for ever. false: it is no outcome, and says nothing about ' +
        'earlier attempts; the request may be sent again with the same key.',
      v.boolean(),
    ),
    pointer: v.optional(note('The place in the body, as a JSON pointer.', textLike('/operations/0/payload/amount'))),
    parameter: v.optional(note('The parameter or header that is wrong.', textLike('limit'))),
    receipt: v.optional(note('Of the transaction that the ledger has refused.', finalReceiptObject)),
    data: v.optional(note('More about some codes.', v.record(v.string(), v.unknown()))),
  }),
);

interface Details {
  readonly final?: boolean;
  readonly pointer?: string | undefined;
  readonly receipt?: FinalReceipt | undefined;
}

/** A fault of the gateway itself. Any other `FaultError` is taken for that of a node or of the library. */
export class Problem extends FaultError {
  readonly status: number;
  readonly details: Details;

  constructor(status: number, fault: Fault, details: Details = {}) {
    super(fault);
    this.status = status;
    this.details = details;
  }
}

/** For the codes that a node has too. */
export const refusal = (fault: Fault): Problem => new Problem(httpStatus(fault.code), fault);

const SCHEMA_HINT = '/openapi.json describes every field';

export const invalidAt = (pointer: string, what: string, hint: string = SCHEMA_HINT): Problem =>
  new Problem(400, { code: 'INVALID_PARAMS', message: `${pointer || 'the body'} ${what}`, hint }, { pointer });

export const invalidParameter = (parameter: string, what: string, hint: string = SCHEMA_HINT): Problem =>
  new Problem(400, { code: 'INVALID_PARAMS', message: `${parameter} ${what}`, hint, data: { parameter } });

export const unknownKind = (kind: string, pointer: string, kinds: readonly string[]): Problem =>
  invalidAt(`${pointer}/kind`, 'is no kind of operation', didYouMean(kind.slice(0, 64), kinds, 'GET / lists them'));

/** Those of the library, and those that mean something else to a caller who has not signed. */
const STATUSES: Readonly<Record<string, number>> = {
  CONFLICT: 409,
  OTHER_HISTORY: 409,
  EXPIRED: 503,
  OUTCOME_UNKNOWN: 503,
  METHOD_NOT_FOUND: 501,
  UNKNOWN_CONTRACT: 404,
};

/** A caller would take these for a refusal of its own token. */
const isAboutCredentials = ({ code }: Fault): boolean =>
  /^(AUTH_|SIGN_IN_NEEDED$|TLS_NEEDED$|HOST_REFUSED$)/.test(code);

/** That of the library names options which a caller does not have. */
const NOT_CURRENT_HINT =
  'try again, or use another gateway; a read with consistency=local and no minHeight takes old state';

export function problemOf(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (!(error instanceof FaultError))
    return new Problem(500, { code: 'INTERNAL_ERROR', message: 'the gateway has a fault', hint: 'check its log' });
  if (isAboutCredentials(error))
    return new Problem(502, {
      code: 'GATEWAY_NOT_ADMITTED',
      message: `the node does not admit the gateway: ${error.code}: ${error.message}`,
      hint: 'start the gateway with a token of the node in QUORATE_AUTH_TOKEN, with the scopes read and submit',
    });
  const declared = httpStatus(error.code);
  const isUnavailable = error.code.startsWith('VAULT_') || (isUnanswered(error) && error.code !== 'ACCESS_REFUSED');
  // 422 is kept for outcomes.
  const status = STATUSES[error.code] ?? (isUnavailable && declared !== 429 ? 503 : declared === 422 ? 400 : declared);
  const { code, message, hint, data } = error;
  return new Problem(status, { code, message, hint: code === 'NOT_CURRENT' ? NOT_CURRENT_HINT : hint, data });
}

export function problemJson({ status, code, message, hint, data, details }: Problem): object {
  const { number: _, parameter, ...more } = data;
  return {
    type: 'about:blank',
    title: STATUS_CODES[status],
    status,
    code,
    detail: message,
    hint,
    final: false,
    parameter,
    ...details,
    ...(Object.keys(more).length > 0 && { data: more }),
  };
}

export function problemHeaders(problem: Problem): Record<string, string> {
  // The refusal of an installed module can have any code.
  const challenge = problem.details.receipt === undefined && problem.status !== 422 ? challengeOf(problem) : null;
  const { retryAfterMs = problem.status === 503 ? 1_000 : null } = problem.data;
  return {
    'content-type': 'application/problem+json',
    ...(challenge !== null && { 'www-authenticate': challenge }),
    ...(typeof retryAfterMs === 'number' && { 'retry-after': String(Math.ceil(retryAfterMs / 1_000)) }),
  };
}
