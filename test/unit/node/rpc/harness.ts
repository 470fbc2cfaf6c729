import * as v from 'valibot';
import { expect, onTestFinished } from 'vitest';
import { NODE_MODULES } from '../../../../app/node.ts';
import type { MethodName } from '../../../../client/api.ts';
import { isResultOf } from '../../../../client/rpc/result-check.ts';
import { startInstallations } from '../../../../modules/installed/api/installations.ts';
import { type Server, type ServerOptions, startServer } from '../../../../node/rpc/http/server.ts';
import type { Method } from '../../../../node/rpc/method.ts';
import { methods } from '../../../../node/rpc/methods/methods.ts';
import { NO_GUARD } from '../../../../server/auth/guard.ts';
import { memoryLedger } from './ledger.ts';

export interface RpcError {
  readonly code: number;
  readonly message: string;
  readonly data: { readonly code: string; readonly hint: string } & Record<string, unknown>;
}

// biome-ignore lint/suspicious/noExplicitAny: a test reads the shape that it expects, and the result's schema was checked
export type Json = any;

/** Error codes that every method can return. */
/** This home has no bundles. */
const SERVICES = new Map([['installed', startInstallations({ home: import.meta.dirname })]]);

const COMMON_CODES = ['METHOD_NOT_FOUND', 'INVALID_PARAMS', 'RATE_LIMITED', 'RESPONSE_TOO_LARGE', 'INTERNAL_ERROR'];

/**
 * Starts a real server on a free port, over a small ledger in memory. It is closed when the test ends, or with
 * `afterAll` after the last test of the file, and must not have failed unexpectedly.
 */
export async function rpcServer(
  options: Partial<ServerOptions> = {},
  atEnd: (close: () => Promise<void>) => void = onTestFinished,
  guard = NO_GUARD,
) {
  const ledger = memoryLedger();
  const list = methods({ ...ledger, services: SERVICES }, NODE_MODULES);
  const byName = new Map(list.map(each => [each.name, each]));
  const failures: unknown[] = [];
  const called: [string, string | null][] = [];
  const refusals: string[] = [];
  const throttled: string[] = [];
  const reporter = {
    recordThrottling: (limit: string) => void throttled.push(limit),
    recordRefusal: (limit: string, address?: string) => void refusals.push(`${limit} ${address}`),
    recordCall: (method: string, code: string | null) => void called.push([method, code]),
    recordError: (what: string, error: unknown) => void failures.push([what, error]),
  };
  const server: Server = await startServer(
    {
      listen: { host: '127.0.0.1', port: 0 },
      hosts: [],
      origins: [],
      proxies: [],
      callsPerSecond: 1_000,
      limitLoopback: false,
      connectionsMax: 100,
      ...options,
    },
    { ...ledger, methods: list, modules: NODE_MODULES, reporter, guard },
  );
  atEnd(async () => {
    await server.close();
    expect(failures).toEqual([]);
  });
  const { url } = server;

  const post = (body: string | Uint8Array<ArrayBuffer>, headers: Record<string, string> = {}) =>
    fetch(url, { method: 'POST', body, headers });

  async function answer(method: string, params?: unknown) {
    const request = { jsonrpc: '2.0', id: 1, method, ...(params === undefined ? {} : { params }) };
    const response = await post(JSON.stringify(request), { 'content-type': 'application/json' });
    expect(response.status).toBe(200);
    const body = await response.json();
    expect(body).toMatchObject({ jsonrpc: '2.0', id: 1 });
    return body as { result?: unknown; error?: RpcError };
  }

  /** Makes a call that must succeed, and checks the result against the schema of the method. */
  async function call(method: string, params?: unknown): Promise<Json> {
    const { result, error } = await answer(method, params);
    expect(error, method).toBeUndefined();
    const schema = byName.get(method)!.result;
    expect(v.parse(schema, result), `the result of ${method} has no fields beyond its schema`).toEqual(result);
    expect(
      isResultOf(method as MethodName, result, NODE_MODULES.clients),
      `the client library accepts the result of ${method}`,
    ).toBe(true);
    return result;
  }

  /** Makes a call that must fail, and checks that the method declares the error code. */
  async function refused(method: string, params?: unknown): Promise<RpcError> {
    const { result, error } = await answer(method, params);
    expect(result, method).toBeUndefined();
    const { code } = error!.data;
    expect([...COMMON_CODES, ...byName.get(method)!.errors], `${method} does not declare this error code`).toContain(
      code,
    );
    return error!;
  }

  /** The names of those methods that no call so far has succeeded with. */
  const untested = (wanted: readonly Method[]): string[] =>
    wanted.map(({ name }) => name).filter(name => !called.some(([method, code]) => method === name && code === null));

  return { ledger, server, untested, url, methods: list, called, refusals, throttled, post, call, refused };
}
