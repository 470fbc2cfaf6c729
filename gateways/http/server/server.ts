/** Serves a table of routes: admits the caller, checks the request, and writes the answer or the problem. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { type Access, admit, originFault } from '../../../cli/gateway/access.ts';
import { receiveBody } from '../../../cli/gateway/body.ts';
import { createGatewayApp, listenAt, type RunningGateway } from '../../../cli/gateway/server.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { isKindScope, kindFault, type Scope, scopeFault } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import { createScheduler, discardBody, isPipelined } from '../../../server/http/plain-server.ts';
import { createQuotas, type Quota, type QuotaOptions } from '../../../server/http/quota.ts';
import { JSON_HEADERS } from '../../../server/http/response.ts';
import { EVENT_STREAM, positionMessage, problemMessage } from './event-stream.ts';
import { checked, parseIdempotencyKey, parseParams } from './input.ts';
import { parseBody } from './json-body.ts';
import type { Metrics } from './metrics.ts';
import { Problem, problemHeaders, problemJson, problemOf, refusal } from './problem.ts';
import type { Answer, Route } from './route.ts';

/** More than the JSON of the largest transaction. */
const BODY_BYTES_MAX = 1024 * 1024;
/** Without it, callers that never finish a body would keep its connection. */
const REQUEST_MS = 120_000;
/** How long a stream goes on after its token has expired or was revoked. */
const READMISSION_MS = 1_000;

/** Proxies close a connection that is silent for long. */
const HEARTBEAT_MS = 15_000;
const STREAM_HEADERS = { 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' };

export interface ServerOptions {
  readonly access: Access;
  readonly port: number;
  readonly limits: QuotaOptions;
  readonly metrics: Metrics;
  /** Learns of errors for which the caller is not to blame. */
  onFault(error: unknown): void;
}

function checkScopes(scopes: readonly Scope[], { needs, kind }: Route): void {
  const maySubmit = scopes.some(scope => scope === 'submit' || isKindScope(scope));
  if (needs !== 'read' && maySubmit && kind === undefined) return;
  const missing = kind ? kindFault(scopes, kind) : scopeFault(scopes, needs === 'submit' ? 'submit' : 'read');
  if (missing !== null) throw refusal(missing);
}

/** The memory counts against the caller's quota until the response ends. */
async function receive(response: ServerResponse, quota: Quota, bytesMax: number): Promise<Bytes> {
  const cutOff = (): Problem =>
    refusal(fault('BAD_HTTP_REQUEST', 'the connection has closed before the end of the body'));
  if (response.destroyed) throw cutOff();
  let reserved = 0;
  response.once('close', () => quota.release(reserved));
  function reserve(bytes: number): void {
    if (!quota.tryReserve(bytes)) throw refusal(fault('BUSY', 'too many large requests are in progress'));
    reserved += bytes;
  }
  const body = await receiveBody(response.req, bytesMax, reserve).catch(error => {
    throw error instanceof Problem ? error : cutOff();
  });
  if (body !== null) return body;
  throw refusal(fault('REQUEST_TOO_LARGE', `the body has more than ${bytesMax} bytes`, { hint: 'divide it' }));
}

function signalOf(response: ServerResponse): AbortSignal {
  const closed = new AbortController();
  if (response.destroyed) closed.abort();
  response.once('close', () => closed.abort());
  return closed.signal;
}

function send(reply: FastifyReply, answer: Answer): void {
  discardBody(reply.request.raw);
  reply.code(answer.status ?? 200).headers({ ...JSON_HEADERS, 'cache-control': 'no-store', ...answer.headers });
  if ('json' in answer) reply.send(JSON.stringify(answer.json));
  // The framework would add a charset to the media type of a string.
  else if ('text' in answer) reply.header('content-type', answer.type).send(Buffer.from(answer.text));
  else reply.headers(STREAM_HEADERS).send(Readable.from(answer.events, { objectMode: false }));
}

const problemAnswer = (problem: Problem): Answer => ({
  status: problem.status,
  headers: problemHeaders(problem),
  type: 'application/problem+json',
  text: JSON.stringify(problemJson(problem)),
});

/**
 * An EventSource gives up for good at any status but 200, and connects again after a stream that has ended. So it gets
 * a problem that may pass as such a stream.
 */
function failureAnswer({ headers }: IncomingMessage, isStream: boolean, problem: Problem): Answer {
  const mayPass = problem.status === 429 || problem.status >= 500;
  if (!isStream || !mayPass || !headers.accept?.includes(EVENT_STREAM)) return problemAnswer(problem);
  const text = positionMessage(headers['last-event-id']?.toString()) + problemMessage(problem);
  return { type: EVENT_STREAM, text };
}

export async function startServer(routes: readonly Route[], options: ServerOptions): Promise<RunningGateway> {
  const { access, metrics, onFault } = options;
  const scheduler = createScheduler();
  const quotaOf = createQuotas(options.limits, () => {});

  async function scopesOf(request: IncomingMessage, quota: Quota): Promise<readonly Scope[]> {
    const verdict = await admit(access, request, () => ({ caller: quota.caller, scheduler, charge: () => null }));
    if (verdict.ok) return verdict.value;
    throw refusal(verdict.error);
  }

  /** The checks of every request, whether or not there is such a route. */
  async function enter({ raw }: FastifyRequest, reply: FastifyReply, needsToken: boolean): Promise<readonly Scope[]> {
    // The answers would otherwise pile up without a bound, if the client does not read them.
    if (isPipelined(reply.raw)) {
      reply.header('connection', 'close');
      throw refusal(fault('BUSY', 'requests must not be pipelined', { hint: 'wait for each answer' }));
    }
    const quota = quotaOf(raw);
    const refused = originFault(access, raw) ?? quota.charge(1);
    if (refused !== null) throw refusal(refused);
    return needsToken ? scopesOf(raw, quota) : [];
  }

  function watchStream(request: IncomingMessage, response: ServerResponse): void {
    if (response.destroyed) return;
    const readmit = () => scopesOf(request, quotaOf(request)).catch(() => response.destroy());
    const beat = () => response.writableEnded || response.writableNeedDrain || response.write(':\n\n');
    const timers = [setInterval(readmit, READMISSION_MS), setInterval(beat, HEARTBEAT_MS)];
    response.once('close', () => timers.forEach(clearInterval));
  }

  async function answerTo(route: Route, request: FastifyRequest, reply: FastifyReply): Promise<Answer> {
    const { raw, url } = request;
    const hasToken = route.usesToken === true && raw.headers.authorization !== undefined;
    const scopes = await enter(request, reply, route.needs !== 'nothing' || hasToken);
    if (route.needs !== 'nothing') checkScopes(scopes, route);
    const header = (name: string): string | undefined => raw.headers[name]?.toString();
    const idempotencyKey = route.needs === 'submit' ? parseIdempotencyKey(header('idempotency-key')) : '';
    const query = url.includes('?') ? url.slice(url.indexOf('?') + 1) : '';
    const params = parseParams(route.params ?? {}, request.params as object, query);
    const bytes = route.body && (await receive(reply.raw, quotaOf(raw), route.bodyBytesMax ?? BODY_BYTES_MAX));
    const body = bytes && checked(route.body!, parseBody(bytes));
    const answer = await route.answer({
      params,
      body,
      scopes,
      idempotencyKey,
      header,
      signal: () => signalOf(reply.raw),
    });
    if ('events' in answer) watchStream(raw, reply.raw);
    return answer;
  }

  async function respond(reply: FastifyReply, route: Route | null, answering: Promise<Answer>): Promise<void> {
    const began = performance.now();
    let failedWith: number | undefined;
    const answer = await answering.catch(error => {
      const problem = problemOf(error);
      failedWith = problem.status;
      if (problem.status >= 500 && !reply.raw.destroyed) onFault(error);
      return failureAnswer(reply.request.raw, route?.answers[200]?.type === EVENT_STREAM, problem);
    });
    metrics.answered(route?.id ?? 'none', failedWith ?? answer.status ?? 200, performance.now() - began);
    send(reply, answer);
  }

  async function noRoute(request: FastifyRequest, reply: FastifyReply): Promise<never> {
    await enter(request, reply, true);
    const parts = request.url.split('?')[0]!.split('/');
    const fits = (declared: readonly string[]): boolean =>
      declared.length === parts.length && declared.every((part, i) => part === parts[i] || part.startsWith('{'));
    const allowed = routes.flatMap(({ path, method }) => (fits(path.split('/')) ? method : [])).join(', ');
    const hint = 'GET / lists the routes';
    if (allowed === '') throw new Problem(404, { code: 'NO_SUCH_ROUTE', message: 'there is no such route', hint });
    reply.header('allow', allowed);
    throw new Problem(405, { code: 'NO_SUCH_ROUTE', message: `this route takes only ${allowed}`, hint });
  }

  const refuse = (request: FastifyRequest, reply: FastifyReply): void =>
    void respond(reply, null, noRoute(request, reply));
  const appOptions = {
    // That answer of the framework would end an EventSource. The connection is closed anyway.
    return503OnClosing: false,
    frameworkErrors: (_: Error, request: FastifyRequest, reply: FastifyReply) => refuse(request, reply),
  };
  const app = createGatewayApp(access, scheduler, appOptions, { requestTimeout: REQUEST_MS });
  app.setNotFoundHandler(refuse);
  for (const route of routes)
    app.route({
      method: route.method,
      url: route.path.replace(/\{(\w+)\}/g, ':$1'),
      handler: (request, reply) => void respond(reply, route, answerTo(route, request, reply)),
    });
  return listenAt(app, access, options.port);
}
