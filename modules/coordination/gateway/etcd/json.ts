/** Serves the methods as JSON over HTTP/1.1, as etcd's gRPC gateway does. */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import { isForThisHost } from '../../../../cli/module.ts';
import { receiveBody } from '../../../../server/http/request-body.ts';
import { type Answer, type Exchange, type Protocol, serveConnections } from '../../../../server/routes/protocol.ts';
import type { Backend } from '../namespace/gateway.ts';
import type { Namespace } from '../namespace/namespace.ts';
import type { Method } from './call.ts';
import { EtcdError, etcdError } from './errors.ts';
import { REQUEST_BYTES_MAX } from './grpc.ts';
import { VERSION } from './methods.ts';
import { decodeRequest, messageType } from './schema.ts';

const JSON_TYPE = 'application/json';
const HTTP_STATUSES: Partial<Record<status, number>> = {
  [status.INVALID_ARGUMENT]: 400,
  [status.OUT_OF_RANGE]: 400,
  [status.FAILED_PRECONDITION]: 400,
  [status.PERMISSION_DENIED]: 403,
  [status.NOT_FOUND]: 404,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
};

const invalid = (text: string): EtcdError => new EtcdError(status.INVALID_ARGUMENT, text);
const camelCase = (name: string): string => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

const isInt64 = (text: string): boolean =>
  /^-?\d{1,19}$/.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text);

/** The library would make something of any value: a key that is no base64 must not become another key. */
function checkedValue({ name, type, resolvedType }: protobuf.Field, value: unknown): unknown {
  if (resolvedType instanceof protobuf.Type) return checkedFields(resolvedType, value);
  if (resolvedType instanceof protobuf.Enum) {
    if (Number.isInteger(value) || Object.hasOwn(resolvedType.values, String(value))) return value;
  } else if (type === 'bytes') {
    if (typeof value === 'string' && /^[\w+/-]*={0,2}$/.test(value) && value.length % 4 !== 1)
      return Buffer.from(value, 'base64');
  } else if (type === 'bool' ? typeof value === 'boolean' : isInt64(String(value))) return value;
  throw invalid(`${name} must be ${type === 'bytes' ? 'in base64' : `of the type ${type}`}`);
}

/** A field may also be named in camel case. Unknown ones are left out. */
function checkedFields(type: protobuf.Type, json: unknown): object {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw invalid('expected a JSON object');
  const given = json as Readonly<Record<string, unknown>>;
  return Object.fromEntries(
    type.fieldsArray.flatMap(field => {
      const value = given[field.name] ?? given[camelCase(field.name)] ?? null;
      if (value === null) return [];
      if (field.repeated && !Array.isArray(value)) throw invalid(`${field.name} must be a list`);
      return [
        [
          field.name,
          field.repeated ? (value as unknown[]).map(each => checkedValue(field, each)) : checkedValue(field, value),
        ],
      ];
    }),
  );
}

function parseRequest(type: protobuf.Type, text: string): never {
  try {
    // Ids of leases have more digits than a number keeps.
    const json = JSON.parse(text || '{}', (_, value, context?: { readonly source?: string }) =>
      typeof value === 'number' && !Number.isSafeInteger(value) ? context?.source : value,
    );
    return decodeRequest(type, type.encode(type.fromObject(checkedFields(type, json))).finish()) as never;
  } catch (error) {
    throw error instanceof EtcdError ? error : invalid(`the body is no valid request: ${(error as Error).message}`);
  }
}

/** Encoding drops the fields that have their default, as etcd does. */
function responseJson(type: protobuf.Type, response: object): object {
  const encoded = type.encode(type.fromObject(response)).finish();
  return withoutDefaults(type.toObject(type.decode(encoded), { longs: String, bytes: String, enums: String }));
}

const DEFAULTS: readonly unknown[] = ['0', '', false, 'PUT'];

const withoutDefaults = (message: object): object =>
  JSON.parse(JSON.stringify(message, (_, value) => (DEFAULTS.includes(value) ? undefined : value)));

const lineOf = (json: object): string => `${JSON.stringify(json)}\n`;
const answerOf = (json: object, status = 200): Answer => ({ status, text: lineOf(json) });

async function call(method: Method, exchange: Exchange): Promise<Answer> {
  const { request, response } = exchange;
  const input = messageType(method.request);
  const output = messageType(method.response);
  const signal = exchange.signal();
  const authority = request.headers.host ?? '';
  const bytes = await receiveBody(request, REQUEST_BYTES_MAX);
  if (bytes === null) throw etcdError('TOO_LARGE');
  const body = String(bytes).trim();
  if ('unary' in method)
    return answerOf(responseJson(output, await method.unary(parseRequest(input, body), { authority, signal })));
  // The requests of a stream are objects one after the other. None has a text with braces.
  const parsed = body.split(/(?<=\})\s*(?=\{)/).map(text => parseRequest(input, text));
  response.setHeader('content-type', JSON_TYPE);
  await method.stream({
    authority,
    signal,
    needsLeader: request.headers['grpc-metadata-hasleader'] === 'true',
    requests: (async function* () {
      yield* parsed;
    })(),
    send: message => void (response.writableEnded || response.write(lineOf({ result: responseJson(output, message) }))),
    drained: () => (response.writableNeedDrain ? once(response, 'drain', { signal }).catch(() => {}) : null),
  });
  return {};
}

async function healthOf({ follower }: Namespace): Promise<Answer> {
  const reason =
    follower.trouble?.code ??
    (await follower.sync().then(
      () => '',
      ({ code }) => code,
    ));
  return answerOf({ health: String(reason === ''), reason }, reason === '' ? 200 : 503);
}

export function jsonServer(
  { namespace, options: { hostNames = [] } }: Backend,
  methods: readonly Method[],
  explain: (error: unknown) => EtcdError,
): (socket: Socket) => void {
  const byRoute = new Map(methods.flatMap(method => method.routes.map(route => [route, method])));
  const protocol: Protocol = {
    headers: { 'content-type': JSON_TYPE },
    async answer(exchange) {
      const { request, path } = exchange;
      // Any web page can post to this machine, and would write in the name of the wallet.
      if (request.headers.origin !== undefined) throw new EtcdError(status.PERMISSION_DENIED, 'browsers may not call');
      if (!isForThisHost(request, hostNames))
        throw new EtcdError(status.PERMISSION_DENIED, 'not served under that host name: add it to --host-names');
      if (path === '/version') return answerOf({ etcdserver: VERSION, etcdcluster: VERSION });
      if (path === '/livez') return answerOf({ health: 'true' });
      if (path === '/health' || path === '/readyz') return healthOf(namespace);
      const method = request.method === 'POST' && byRoute.get(/^\/v3(?:alpha|beta)?\/(.*)/.exec(path)?.[1] ?? '');
      if (!method) throw new EtcdError(status.NOT_FOUND, 'Not Found: POST to a route below /v3/, such as /v3/kv/range');
      return call(method, exchange);
    },
    refuse(error, { request, response }) {
      if (response.destroyed) return {};
      const { code, message } = explain(error);
      if (response.headersSent) return answerOf({ error: { code, message } });
      if (!request.complete) response.setHeader('connection', 'close');
      return answerOf({ error: message, code, message }, HTTP_STATUSES[code] ?? 500);
    },
  };
  return serveConnections(protocol, { keepAliveTimeout: 120_000 });
}
