/**
 * Routes for JSON-RPC calls and binary transactions. They are registered apart from the routes of web pages, so that
 * the hooks that only pages need do not slow them down.
 */

import { isUtf8 } from 'node:buffer';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { OutcomeOf } from '../../../client/transactions/outcome.ts';
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { cancelled, errorText, fault, responseBacklogFull } from '../../../server/errors.ts';
import { isPipelined, sendError, sendJson } from '../../../server/http/response.ts';
import { createGroup, endOfTurn } from '../../../server/scheduling/scheduler.ts';
import type { Admission } from '../../intake/outcomes.ts';
import { afterExecution, type Dispatcher, respond, tooManyLargeRequests } from '../json-rpc.ts';
import { type CallContext, createReservation, LARGE_REQUEST_BYTES } from '../method.ts';
import { presentAdmission, SUBMIT_BYTES_MAX, SUBMIT_TRANSACTIONS_MAX, tooManyBytes } from '../methods/tx.ts';
import type { ChainReader, NodeReader, Submitter } from '../ports.ts';
import { finalHeightHeader } from './health.ts';

/** Fits 2 MB of transactions in base64, and the JSON around them. */
export const BODY_BYTES_MAX = 3 * 1024 * 1024;

/** Bytes that are reserved for a request without a Content-Length. The body can be larger, but few are. */
const UNKNOWN_BYTES = 1024 * 1024;

/** Refusals that proxies and clients of HTTP understand. Other errors of JSON-RPC are sent with the status 200. */
const CODES_WITH_STATUS = ['RATE_LIMITED', 'BUSY', 'AUTH_SCOPE_MISSING'];

export interface CallPorts {
  readonly chain: ChainReader;
  readonly node: NodeReader;
  readonly submitter: Submitter;
}

/** Builds the call context of an HTTP request: its caller, quota and cancellation. */
export type ContextOf = (request: FastifyRequest, reply: FastifyReply) => CallContext;

export function serveCalls(app: FastifyInstance, dispatcher: Dispatcher, ports: CallPorts, contextOf: ContextOf): void {
  const { chain, node, submitter } = ports;
  const { slices } = dispatcher;
  const { genesisId } = chain.status();
  const beginHeader = finalHeightHeader(chain, node);
  // Small requests that arrive together pass each stage together, while its code is in the processor's caches (Larus
  // and Parkes, "Using Cohort Scheduling to Enhance Server Performance", 2002). Waiting would stall the body of a large
  // one.
  const cohort = createGroup(slices);

  app.addHook('onRequest', (request, reply, pass) => {
    const length = request.headers['content-length'];
    const bytes = length === undefined ? UNKNOWN_BYTES : Number(length);
    const isSmall = bytes < LARGE_REQUEST_BYTES;
    // No request can leave a cohort. Each closed connection could leave thousands of pipelined ones there.
    if (isSmall && !isPipelined(reply.raw)) void cohort.nextSlice().then(() => pass());
    else if (isSmall || contextOf(request, reply).tryReserve(bytes)) pass();
    else sendError(reply, tooManyLargeRequests());
  });

  app.post('/', { config: { needs: 'methods' } }, async (request, reply) => {
    const body = bodyOf(request);
    const context = contextOf(request, reply);
    // Many bodies can be complete at the same time, and parsing them all at once would take seconds.
    while (slices.shouldYield() && !context.isCancelled) await slices.nextSlice(context);
    if (context.isCancelled) return sendError(reply, cancelled());
    if (!isUtf8(body)) return sendJson(reply, errorText(null, fault('PARSE_ERROR', 'Parse error')));
    const header = beginHeader();
    const { text, refused } = await respond(body.toString('utf8'), dispatcher, context);
    if (text === null) return reply.code(204).send();
    reply.header('quorate-final-height', header()).header('quorate-genesis', genesisId);
    await endOfTurn();
    return refused && CODES_WITH_STATUS.includes(refused.code)
      ? sendError(reply, refused, text)
      : sendJson(reply, text);
  });

  app.post(
    '/v1/transactions',
    { bodyLimit: BINARY_BODY_BYTES_MAX, config: { needs: 'submit' } },
    async (request, reply) => {
      const transactions = splitTransactions(bodyOf(request));
      if (!transactions.ok) return sendError(reply, transactions.error);
      const context = contextOf(request, reply);
      const limited = context.charge(transactions.value.length);
      if (limited) return sendError(reply, limited);
      const began = performance.now();
      // Many bodies can be complete at the same time, and decoding them all at once would take seconds.
      while (slices.shouldYield() && !context.isCancelled) await slices.nextSlice(context);
      if (context.isCancelled) return sendError(reply, cancelled());
      const admissions = await submitter.submit(transactions.value, context.caller);
      const busy = busyForAll(admissions);
      const text = busy ? '' : admissionsText(admissions, chain.outcomeOf);
      const failure = createReservation(context)(text.length) ? busy : afterExecution(responseBacklogFull());
      dispatcher.recordCall('v1_transactions', failure?.code ?? null, performance.now() - began);
      return failure ? sendError(reply, failure) : sendJson(reply, text);
    },
  );
}

/** The body of a request; empty if there is none. */
const bodyOf = (request: FastifyRequest): Buffer => (Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0));

/**
 * The common fault if this node was too busy to accept any of the transactions, so that one error is sent instead of
 * one per transaction. null if at least one was accepted or checked.
 */
function busyForAll(admissions: readonly Admission[]): Fault | null {
  const [first] = admissions;
  const isBusy = (each: Admission) => each.type === 'refused' && each.fault.code === 'BUSY';
  return first?.type === 'refused' && admissions.every(isBusy) ? first.fault : null;
}

function admissionsText(admissions: readonly Admission[], outcomeOf: OutcomeOf): string {
  const texts = new Array<string>(admissions.length);
  for (let i = 0; i < texts.length; i++) {
    // A busy node refuses all of them with the same object.
    const isSame = i > 0 && admissions[i] === admissions[i - 1];
    texts[i] = isSame ? texts[i - 1]! : admissionText(admissions[i]!, outcomeOf);
  }
  return `[${texts.join(',')}]`;
}

const admissionText = (admission: Admission, outcomeOf: OutcomeOf): string =>
  admission.type === 'admitted' ? `{"id":"${admission.id}"}` : JSON.stringify(presentAdmission(admission, outcomeOf));

// `POST /v1/transactions`: transactions in their canonical encoding, each preceded by its length (u32, big-endian). For
// clients that submit so many transactions that the cost of base64 and JSON matters.

const LENGTH_BYTES = 4;
/** Fits the maximum number of transactions with their lengths. */
export const BINARY_BODY_BYTES_MAX = SUBMIT_BYTES_MAX + SUBMIT_TRANSACTIONS_MAX * LENGTH_BYTES;

/** Splits a body into its transactions, as views without copying. The body must not contain anything else. */
export function splitTransactions(body: Bytes): Result<readonly Bytes[], Fault> {
  const view = dataViewOf(body);
  // A plain Uint8Array rather than a Buffer, so that the decoder can use its parts as they are.
  const whole = new Uint8Array(body.buffer, body.byteOffset, body.byteLength);
  const transactions: Bytes[] = [];
  for (let at = 0; at < body.length;) {
    if (transactions.length === SUBMIT_TRANSACTIONS_MAX)
      return err(fault('TOO_MANY_TRANSACTIONS', `more than ${SUBMIT_TRANSACTIONS_MAX} transactions`));
    const left = body.length - at - LENGTH_BYTES;
    const length = left < 0 ? 0 : view.getUint32(at);
    if (left < 0 || length > left) return err(badBody(`a transaction at byte ${at} ends after the body`));
    transactions.push(whole.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length));
    at += LENGTH_BYTES + length;
  }
  if (transactions.length === 0) return err(badBody('no transactions'));
  const bytes = body.length - transactions.length * LENGTH_BYTES;
  return bytes > SUBMIT_BYTES_MAX ? err(tooManyBytes(bytes)) : ok(transactions);
}

const badBody = (message: string): Fault =>
  fault('INVALID_PARAMS', message, {
    hint: 'send the length of each transaction in front of it, as u32 in big-endian order',
  });
