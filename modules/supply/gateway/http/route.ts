/** The resources of the REST interface, and how a request finds its own. */
import type { IncomingMessage } from 'node:http';
import type { Scheduler, Scope } from '../../../../cli/module-server.ts';
import { type Answer, type Headers, invalid, notFound, Refusal } from './answer.ts';
import type { Channel } from './websocket.ts';

export interface Call {
  readonly request: IncomingMessage;
  /** The path as it was sent. */
  readonly path: string;
  /** What the groups of the route's pattern have matched, decoded. */
  readonly ids: readonly string[];
  readonly params: URLSearchParams;
  /** Only true for an operation that has `xml`. */
  readonly wantsXml: boolean;
  readonly scheduler: Scheduler;
}

export interface Operation {
  /** Besides `submit` for POST, and `read` for any other method. */
  readonly alsoNeeds?: Scope;
  /** Whether it can answer in XML. */
  readonly xml?: true;
  /** Whether its answer has no body, so that any header Accept will do. */
  readonly isBodiless?: true;
  answer(call: Call): Answer | Promise<Answer>;
}

export interface Route {
  readonly path: RegExp;
  readonly GET?: Operation;
  readonly POST?: Operation;
  readonly DELETE?: Operation;
  /** Returns what OPTIONS tells besides the usual. Throws a refusal unless the resource exists. */
  discover?(call: Call): Headers | Promise<Headers>;
  /** Checks a request for a WebSocket, and returns what serves it. */
  subscribe?(call: Call): Promise<{ readonly headers: Headers; serve(channel: Channel): Promise<void> }>;
}

const METHODS = ['GET', 'POST', 'DELETE'] as const;
/** Leaves room for what is added on the way to a node, which reads 16 KiB of a request's head. */
const URL_LENGTH_MAX = 8 * 1024;

/** The `discover` of a resource that `find` looks up. */
export const existing =
  (find: (call: Call) => unknown) =>
  async (call: Call): Promise<Headers> => {
    await find(call);
    return {};
  };

export const allowedAt = (route: Route): string => ['OPTIONS', ...METHODS.filter(name => name in route)].join(', ');

export function operationOf(route: Route, method = ''): Operation {
  const name = METHODS.find(each => each === (method === 'HEAD' ? 'GET' : method));
  const operation = name && route[name];
  if (operation !== undefined) return operation;
  const allow = allowedAt(route);
  throw new Refusal(405, 'Implementation', `this resource has no method ${method}`, `use ${allow}`, { allow });
}

/** A plus sign stays a plus sign, as in a time zone. */
export const parseParams = (query: string): URLSearchParams => new URLSearchParams(query.replaceAll('+', '%2B'));
export const writeParams = (params: URLSearchParams): string => String(params).replaceAll('+', '%20');

function decoded(id: string): string {
  try {
    return decodeURIComponent(id);
  } catch {
    throw invalid('the path has a percent sign that escapes nothing', 'write a percent sign in an id as %25');
  }
}

/** Returns the first route that matches. */
export function match(routes: readonly Route[], url: string): Pick<Call, 'path' | 'ids' | 'params'> & { route: Route } {
  if (url.length > URL_LENGTH_MAX)
    throw new Refusal(414, 'URITooLong', `the URL is longer than ${URL_LENGTH_MAX} characters`, 'divide the query');
  const [, path, query] = /^([^?]*)\??(.*)$/s.exec(url) as unknown as [string, string, string];
  for (const route of routes) {
    const ids = route.path.exec(path.replace(/(?<=.)\/$/, ''))?.slice(1);
    if (ids !== undefined) return { route, path, ids: ids.map(decoded), params: parseParams(query) };
  }
  throw notFound('there is no such resource', 'GET / lists the resources; send documents to POST /capture');
}
