/**
 * The server of the REST interface of EPCIS 2.0, for the software of one organisation, such as packaging lines and ERP
 * systems, which has no keys of a ledger. Whoever it admits can record events in the name of the wallet, so without a
 * guard it listens only on this machine.
 */

import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { endpointText } from '../../../cli/module.ts';
import {
  bearerToken,
  challengeOf,
  checkOrigin,
  createPlainServer,
  createScheduler,
  discardBody,
  type Guard,
  httpStatus,
  isPipelined,
  openFilesLimit,
  type Scheduler,
  type Scope,
  scopeFault,
} from '../../../cli/module-server.ts';
import { LIMIT_HEADERS } from './document-limits.ts';
import { type Answer, Refusal, type RequestProblem, refusalOf, unavailable } from './http/answer.ts';
import {
  checkVersions,
  DISCOVERY_HEADERS,
  headerOf,
  isXmlType,
  negotiateType,
  preferredType,
  VERSION_HEADERS,
} from './http/negotiation.ts';
import { allowedAt, match, operationOf, type Route } from './http/route.ts';
import { createWebSockets } from './http/websocket.ts';
import { problemXml } from './xml/resources.ts';

/** Each can hold a list of jobs that its client does not read. */
const CONNECTIONS_MAX = 2_048;
/**
 * Longer than the pools of most clients keep a connection. If it is closed at the moment when a client uses it again,
 * the document is lost to a client that does not repeat a POST.
 */
const KEEP_ALIVE_MS = 75_000;

/** Where the gateway listens, and who may call it. */
export interface Access {
  readonly host: string;
  /** The names under which it is called. */
  readonly hosts: readonly string[];
  readonly guard: Guard | null;
}

interface GatewayPorts {
  readonly access: Access;
  readonly routes: readonly Route[];
  readonly scheduler: Scheduler;
}

/** Throws a refusal unless the caller may call this server, and has the scope. */
async function admit({ access, scheduler }: GatewayPorts, request: IncomingMessage, scope: Scope): Promise<void> {
  const originFault = checkOrigin(request.headers, { hosts: access.hosts, origins: [] });
  if (originFault?.code === 'HOST_REFUSED')
    throw new Refusal(403, 'Security', 'not served under that host name', 'have a reverse proxy send Host: localhost');
  if (originFault !== null)
    throw new Refusal(403, 'Security', 'pages of other origins are not served', 'programs send no Origin');
  if (access.guard === null) return;
  const applicant = () => ({ caller: request.socket.remoteAddress ?? null, scheduler, charge: () => null });
  const verdict = await access.guard.check(request, bearerToken(request), applicant);
  const reason = verdict.ok ? scopeFault(verdict.value, scope) : verdict.error;
  if (reason === null) return;
  const title = `${reason.code}: ${reason.message}`;
  const [status, challenge] = [httpStatus(reason.code), challengeOf(reason)];
  if (status === 503) throw unavailable(title, reason.hint);
  throw new Refusal(
    status,
    'Security',
    title,
    reason.hint,
    challenge === null ? {} : { 'www-authenticate': challenge },
  );
}

async function answerTo(ports: GatewayPorts, request: IncomingMessage): Promise<Answer> {
  const { method, url = '' } = request;
  await admit(ports, request, method === 'POST' ? 'submit' : 'read');
  const { route, ...target } = match(ports.routes, url);
  const operation = method === 'OPTIONS' ? null : operationOf(route, method);
  if (operation?.alsoNeeds !== undefined) await admit(ports, request, operation.alsoNeeds);
  checkVersions(request);
  const type = operation === null || operation.isBodiless ? undefined : negotiateType(request, operation.xml === true);
  const call = { ...target, request, wantsXml: isXmlType(type), scheduler: ports.scheduler };
  if (operation === null) {
    const own = await route.discover?.(call);
    return { status: 204, headers: { allow: allowedAt(route), ...DISCOVERY_HEADERS, ...own } };
  }
  const answer = await operation.answer(call);
  if (type === undefined || answer.text === undefined) return answer;
  return { ...answer, headers: { 'content-type': call.wantsXml ? `${type}; charset=utf-8` : type, ...answer.headers } };
}

function problemAnswer(request: IncomingMessage, { problem, headers }: Refusal): Required<Answer> {
  const isXml = isXmlType(preferredType(request, true));
  return {
    status: problem.status,
    headers: { 'content-type': `application/problem+${isXml ? 'xml' : 'json'}`, ...headers },
    text: isXml ? problemXml(problem) : JSON.stringify(problem),
  };
}

interface GatewayOptions {
  /** 0 picks a free one. */
  readonly port: number;
  /** By default, any program on this machine. */
  readonly access?: Access;
  /** Called for each POST that is not accepted. */
  onRefusal?(problem: RequestProblem): void;
}

interface Gateway {
  readonly url: string;
  close(): Promise<void>;
}

export async function startGateway(routes: readonly Route[], options: GatewayOptions): Promise<Gateway> {
  const { port, onRefusal, access = { host: '127.0.0.1', hosts: [], guard: null } } = options;
  const scheduler = createScheduler();
  const ports = { routes, scheduler, access };
  const tls = access.guard?.tls;
  const webSockets = createWebSockets();

  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let answer: Answer;
    try {
      // The answers would otherwise pile up without a bound, if the client does not read them.
      if (isPipelined(response))
        throw unavailable('requests must not be pipelined', 'wait for each answer', { connection: 'close' });
      answer = await answerTo(ports, request);
    } catch (error) {
      const refusal = refusalOf(error);
      if (request.method === 'POST') onRefusal?.(refusal.problem);
      answer = problemAnswer(request, refusal);
    }
    discardBody(request);
    response.writeHead(answer.status, { ...VERSION_HEADERS, ...LIMIT_HEADERS, ...answer.headers });
    response.end(answer.text);
  }

  async function upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => socket.destroy());
    try {
      const checkAccess = () => admit(ports, request, 'read');
      await checkAccess();
      checkVersions(request);
      const { route, ...target } = match(routes, request.url ?? '');
      if (route.subscribe === undefined)
        throw new Refusal(400, 'Validation', 'this resource has no WebSocket', 'open /queries/NAME/events?stream=true');
      const { headers, serve } = await route.subscribe({ ...target, request, wantsXml: false, scheduler });
      webSockets.open({ request, socket, head, checkAccess, serve, headers: { ...VERSION_HEADERS, ...headers } });
    } catch (error) {
      const { status, headers, text } = problemAnswer(request, refusalOf(error));
      const all = { ...headers, connection: 'close', 'content-length': Buffer.byteLength(text) };
      const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
      socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join('')}\r\n${text}`, () => socket.destroy());
    }
  }

  const server = createPlainServer(
    {
      keepAliveTimeout: KEEP_ALIVE_MS,
      // Java's client offers an upgrade to HTTP/2 with ordinary requests.
      shouldUpgradeCallback: request => headerOf(request, 'upgrade').toLowerCase() === 'websocket',
    },
    scheduler,
    (request, response) => serve(request, response).catch(() => response.destroy()),
    tls,
  );
  server.on('upgrade', upgrade);
  // The other half is left for documents, and for the connections to nodes.
  server.maxConnections = Math.min(CONNECTIONS_MAX, (openFilesLimit(process.pid) ?? Number.POSITIVE_INFINITY) / 2);
  server.listen(port, access.host);
  await once(server, 'listening');
  return {
    url: `${tls ? 'https' : 'http'}://${endpointText({ host: access.host, port: (server.address() as AddressInfo).port })}`,
    async close() {
      const closed = once(server, 'close');
      server.close();
      webSockets.close();
      server.closeAllConnections();
      await closed;
    },
  };
}
