/** The resources of the REST interface. */
import type { IncomingMessage } from 'node:http';
import type { Scope } from '../../../../server/auth/scopes.ts';
import type { Scheduler } from '../../../../server/scheduling/scheduler.ts';
import { type Answer, type Headers, Refusal } from './answer.ts';
import type { Stream } from './websocket.ts';

export interface Call {
  readonly request: IncomingMessage;
  /** The path as it was sent. */
  readonly path: string;
  /** The values of the parameters in the route's path, decoded. */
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
  /** A parameter is written as `{name}`. */
  readonly path: string;
  readonly GET?: Operation;
  readonly POST?: Operation;
  readonly DELETE?: Operation;
  /** Returns what OPTIONS tells besides the usual. Throws a refusal unless the resource exists. */
  discover?(call: Call): Headers | Promise<Headers>;
  /** Checks a request for a WebSocket, and returns what serves it. */
  subscribe?(call: Call): Promise<Stream>;
}

const METHODS = ['GET', 'POST', 'DELETE'] as const;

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
