/** Serves a table of routes: admits the caller, checks the request, and writes the answer or the problem. */
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { isKindScope, kindFault, type Scope, scopeFault } from '../../../server/auth/scopes.ts';
import { JSON_HEADERS } from '../../../server/http/response.ts';
import type { Admission } from '../../../server/routes/admission.ts';
import type { Answer, Exchange, Protocol } from '../../../server/routes/protocol.ts';
import { Router, type RunningGateway } from '../../../server/routes/router.ts';
import { EVENT_STREAM, positionMessage, problemMessage } from './event-stream.ts';
import { checked, parseBody, parseIdempotencyKey, parseParams } from './input.ts';
import type { Metrics } from './metrics.ts';
import { Problem, problemHeaders, problemJson, problemOf, refusal } from './problem.ts';
import type { Route } from './route.ts';

/** More than the JSON of the largest transaction. */
const BODY_BYTES_MAX = 1024 * 1024;
/** Without it, callers that never finish a body would keep its connection. */
const REQUEST_MS = 120_000;
/** How long a stream goes on after its token has expired or was revoked. */
const READMISSION_MS = 1_000;

/** Proxies close a connection that is silent for long. */
const HEARTBEAT_MS = 15_000;

export interface ServerPorts {
  readonly admission: Admission;
  readonly metrics: Metrics;
  /** Learns of errors for which the caller is not to blame. */
  onFault(error: unknown): void;
}

function granted<T>(result: Result<T, Fault>): T {
  if (result.ok) return result.value;
  throw refusal(result.error);
}

function checkScopes(scopes: readonly Scope[], { needs, kind }: Route): void {
  const maySubmit = scopes.some(scope => scope === 'submit' || isKindScope(scope));
  if (needs !== 'read' && maySubmit && kind === undefined) return;
  const missing = kind ? kindFault(scopes, kind) : scopeFault(scopes, needs === 'submit' ? 'submit' : 'read');
  if (missing !== null) throw refusal(missing);
}

function watchStream(admission: Admission, { request, response }: Exchange<Route>): void {
  if (response.destroyed) return;
  const readmit = () =>
    admission
      .scopesOf(request)
      .then(granted)
      .catch(() => response.destroy());
  const beat = () => response.writableEnded || response.writableNeedDrain || response.write(':\n\n');
  const timers = [setInterval(readmit, READMISSION_MS), setInterval(beat, HEARTBEAT_MS)];
  response.once('close', () => timers.forEach(clearInterval));
}

function noRoute(routes: readonly Route[], { path: wanted, response }: Exchange<Route>): Problem {
  const parts = wanted.split('/');
  const fits = (declared: readonly string[]): boolean =>
    declared.length === parts.length && declared.every((part, i) => part === parts[i] || part.startsWith('{'));
  const allowed = routes.flatMap(({ path, method }) => (fits(path.split('/')) ? method : [])).join(', ');
  const hint = 'GET / lists the routes';
  if (allowed === '') return new Problem(404, { code: 'NO_SUCH_ROUTE', message: 'there is no such route', hint });
  response.setHeader('allow', allowed);
  return new Problem(405, { code: 'NO_SUCH_ROUTE', message: `this route takes only ${allowed}`, hint });
}

async function answerTo(admission: Admission, routes: readonly Route[], exchange: Exchange<Route>): Promise<Answer> {
  const { request, route } = exchange;
  const header = (name: string): string | undefined => request.headers[name]?.toString();
  const refused = admission.enter(exchange);
  if (refused !== null) throw refusal(refused);
  const needsToken = route?.needs !== 'nothing' || (route.usesToken && header('authorization') !== undefined);
  const scopes = needsToken ? granted(await admission.scopesOf(request)) : [];
  if (route === null) throw noRoute(routes, exchange);
  if (route.needs !== 'nothing') checkScopes(scopes, route);
  const idempotencyKey = route.needs === 'submit' ? parseIdempotencyKey(header('idempotency-key')) : '';
  const params = parseParams(route.params ?? {}, exchange.params!, exchange.query);
  const bytes = route.body && granted(await admission.receive(exchange, route.bodyBytesMax ?? BODY_BYTES_MAX));
  const body = bytes && checked(route.body!, parseBody(bytes));
  const answer = await route.answer({ params, body, scopes, idempotencyKey, header, signal: () => exchange.signal() });
  if (answer.stream !== undefined) watchStream(admission, exchange);
  return answer;
}

/**
 * An EventSource gives up for good at any status but 200, and connects again after a stream that has ended. So it gets
 * a problem that may pass as such a stream.
 */
function problemAnswer(problem: Problem, { request: { headers }, route }: Exchange<Route>): Answer {
  const { status } = problem;
  const isStream = route?.answers[200]?.type === EVENT_STREAM && headers.accept?.includes(EVENT_STREAM);
  if (!isStream || (status !== 429 && status < 500))
    return { status, headers: problemHeaders(problem), json: problemJson(problem) };
  const text = positionMessage(headers['last-event-id']?.toString()) + problemMessage(problem);
  return { headers: { 'content-type': EVENT_STREAM }, text };
}

export function startServer(routes: readonly Route[], port: number, ports: ServerPorts): Promise<RunningGateway> {
  const { admission, metrics, onFault } = ports;
  const count = ({ route, began }: Exchange<Route>, status = 200): void =>
    metrics.answered(route?.id ?? 'none', status, performance.now() - began);
  const protocol: Required<Protocol<Route>> = {
    headers: { ...JSON_HEADERS, 'cache-control': 'no-store' },
    statesLength: true,
    async answer(exchange) {
      const answer = await answerTo(admission, routes, exchange);
      count(exchange, answer.status);
      return answer;
    },
    refuse(error, exchange) {
      const problem = problemOf(error);
      if (problem.status >= 500 && !exchange.response.destroyed) onFault(error);
      count(exchange, problem.status);
      return problemAnswer(problem, exchange);
    },
  };
  // That answer of the framework would end an EventSource. The connection is closed anyway.
  const router = new Router(protocol, admission, { return503OnClosing: false }, { requestTimeout: REQUEST_MS });
  for (const route of routes) router.add(route, route.method);
  return router.listen(port);
}
