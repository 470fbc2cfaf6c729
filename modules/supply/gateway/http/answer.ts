/** Answers of the REST interface, and its errors. */
import { faultOf, isSystemError } from '../../../../cli/module.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Answer, Headers } from '../../../../server/routes/protocol.ts';

export type { Answer, Headers };

/** Why a request was refused, in the form of RFC 7807, with the exception names of EPCIS. */
export interface RequestProblem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
}

export const jsonAnswer = (json: unknown, headers: Headers = {}, status = 200): Answer => ({ status, headers, json });

/** Thrown to refuse a request. `exception` is a name of the standard without its ending, such as `NoSuchName`. */
export class Refusal extends Error {
  readonly problem: RequestProblem;
  readonly headers: Headers;

  constructor(status: number, exception: string, title: string, detail: string, headers: Headers = {}) {
    super(title);
    this.problem = { type: `epcisException:${exception}Exception`, title, status, detail };
    this.headers = headers;
  }
}

const RETRY_AFTER_S = '30';

export const unavailable = (title: string, detail: string, headers: Headers = {}): Refusal =>
  new Refusal(503, 'Implementation', title, detail, { 'retry-after': RETRY_AFTER_S, ...headers });

export const notFound = (title: string, detail: string): Refusal => new Refusal(404, 'NoSuchName', title, detail);

export const notAcceptable = (title: string, detail: string): Refusal =>
  new Refusal(406, 'NotAcceptable', title, detail);

export const invalid = (title: string, detail: string): Refusal => new Refusal(400, 'Validation', title, detail);

/** A fault that no handler has blamed on the request is one of the nodes or of this machine, and may pass. */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  const { message, hint } = faultOf(error);
  return error instanceof FaultError || isSystemError(error)
    ? unavailable(message, hint)
    : new Refusal(500, 'Implementation', message, hint);
}
