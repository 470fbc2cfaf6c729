/** Who may call a gateway, and how much: whom a node with the same settings would admit. */
import type { IncomingMessage } from 'node:http';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import { bearerToken } from '../auth/bearer.ts';
import type { Guard, Verdict } from '../auth/guard.ts';
import { fault } from '../errors.ts';
import { checkOrigin } from '../http/origin-check.ts';
import { createQuotas, type Quota, type QuotaOptions } from '../http/quota.ts';
import { receiveBody } from '../http/request-body.ts';
import { isPipelined } from '../http/response.ts';
import { createScheduler } from '../scheduling/scheduler.ts';
import type { Exchange } from './protocol.ts';

/** Where a gateway listens, and who may call it. */
export interface Access {
  readonly host: string;
  /** The names under which it is called. */
  readonly hosts: readonly string[];
  /** null: any program on this machine. */
  readonly guard: Guard | null;
}

export const PIPELINED: Fault = fault('BUSY', 'requests must not be pipelined', { hint: 'wait for each answer' });

const cutOff = (): Fault => fault('BAD_HTTP_REQUEST', 'the connection has closed before the end of the body');

export class Admission {
  readonly access: Access;
  readonly scheduler = createScheduler();
  readonly #quotaOf: ((request: IncomingMessage) => Quota) | undefined;

  /** Without `limits`, callers have no quotas. */
  constructor(access: Access, limits?: QuotaOptions) {
    this.access = access;
    this.#quotaOf = limits && createQuotas(limits, () => {});
  }

  /** The checks of every request, whether or not there is such a route. */
  enter({ request, response }: Exchange<unknown>): Fault | null {
    // The answers would otherwise pile up without a bound, if the client does not read them.
    if (isPipelined(response)) {
      response.setHeader('connection', 'close');
      return PIPELINED;
    }
    const misdirected = checkOrigin(request.headers, { hosts: this.access.hosts, origins: [] });
    return misdirected ?? this.#quotaOf?.(request).charge(1) ?? null;
  }

  /** Returns the scopes of a caller who has entered, or why it may not call. Ask again for as long as a stream lasts. */
  async scopesOf(request: IncomingMessage): Promise<Verdict> {
    const applicant = () => ({
      caller: this.#quotaOf?.(request).caller ?? request.socket.remoteAddress ?? null,
      scheduler: this.scheduler,
      charge: () => null,
    });
    return this.access.guard?.check(request, bearerToken(request), applicant) ?? ok(['read', 'submit']);
  }

  /** The memory counts against the caller's quota until the response ends. */
  async receive({ request, response }: Exchange<unknown>, bytesMax: number): Promise<Result<Bytes, Fault>> {
    if (response.destroyed) return err(cutOff());
    const quota = this.#quotaOf?.(request);
    let reserved = 0;
    response.once('close', () => quota?.release(reserved));
    function reserve(bytes: number): void {
      if (quota?.tryReserve(bytes) === false)
        throw new FaultError(fault('BUSY', 'too many large requests are in progress'));
      reserved += bytes;
    }
    try {
      const body = await receiveBody(request, bytesMax, reserve);
      if (body !== null) return ok(body);
      return err(fault('REQUEST_TOO_LARGE', `the body has more than ${bytesMax} bytes`, { hint: 'divide it' }));
    } catch (error) {
      return err(error instanceof FaultError ? error : cutOff());
    }
  }
}
