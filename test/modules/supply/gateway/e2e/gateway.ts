/** A network of one validator, a gateway as a process, and receivers of webhooks on this machine. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import { runCommand, startUserNetwork } from '../../../../e2e/command-line.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { PROGRAM } from '../../../../unit/cli/run.ts';

// biome-ignore lint/suspicious/noExplicitAny: any shape that EPCIS has
export type Any = any;

export const CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld';

export const documentOf = (eventList: readonly object[], more: object = {}) => ({
  '@context': [CONTEXT, { ex: 'https://example.com/ns/' }],
  type: 'EPCISDocument',
  schemaVersion: '2.0',
  creationDate: '2026-01-01T00:00:00Z',
  epcisBody: { eventList },
  ...more,
});

export const itemOf = (serial: number): string => `urn:epc:id:sgtin:9521001.000601.${serial}`;

/** Commissions an item, as many seconds into the year as its serial number says. */
export const made = (serial: number, more: object = {}) => ({
  type: 'ObjectEvent',
  eventTime: new Date(Date.UTC(2026, 0, 1, 0, 0, serial)).toISOString(),
  eventTimeZoneOffset: '+00:00',
  action: 'ADD',
  bizStep: 'commissioning',
  epcList: [itemOf(serial)],
  ...more,
});

export const eventsIn = (document: Any): Any[] => document.epcisBody.queryResults.resultsBody.eventList;
export const serialsIn = (document: Any): number[] =>
  eventsIn(document).map(event => Number(event.epcList[0].split('.').at(-1)));

export async function startScene() {
  const network = await startUserNetwork(1);
  const common = ['--home', network.directory, '--rpc', network.urls[0]!, '--json'];
  const wallet = (name: string) => ['--wallet', name, '--passphrase-file', network.passphraseFile];
  const quorate = async (...args: string[]) => (await runCommand([...args, ...common])).json<Any>();
  await quorate('members', 'add-prefix', 'org0', '9521001', ...wallet('org0')).catch(async error => {
    await network.close();
    throw error;
  });
  let [base, errors] = ['', ''];
  let kill = async (): Promise<unknown> => null;
  const log: Any[] = [];

  /** Kills the gateway that runs, and starts one with these options. */
  async function start(...options: string[]): Promise<void> {
    await kill();
    const args = ['supply', 'gateway', '--port', '0', ...wallet('org0'), ...options, ...common];
    const child = spawn(process.execPath, [PROGRAM, ...args]);
    const exit = once(child, 'exit');
    kill = () => {
      child.kill('SIGKILL');
      return exit;
    };
    child.stderr.on('data', data => (errors += data));
    const from = log.length;
    createInterface(child.stdout).on('line', line => log.push(JSON.parse(line)));
    const ready = () => log.slice(from).find(line => line.baseUrl);
    await eventually('the gateway listens', () => child.exitCode !== null || ready() !== undefined);
    base = ready()?.baseUrl ?? expect.fail(errors);
  }

  async function call(method: string, path: string, body?: object | string, headers: Record<string, string> = {}) {
    const response = await fetch(base + path, {
      method,
      headers: { ...(body !== undefined && { 'content-type': 'application/json' }), ...headers },
      ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    });
    const text = await response.text();
    const json: Any = /json/.test(response.headers.get('content-type') ?? '') ? JSON.parse(text) : null;
    const next = /^<(.*)>; rel="next"$/.exec(response.headers.get('link') ?? '')?.[1];
    return { status: response.status, headers: response.headers, text, json, next };
  }

  const get = (path: string, headers: Record<string, string> = {}) => call('GET', path, undefined, headers);

  return {
    network,
    quorate,
    wallet,
    log,
    start,
    call,
    get,
    kill: () => kill(),
    url: () => base,
    /** Returns the job when it has ended, or has errors. */
    async capture(document: object | string, headers: Record<string, string> = {}): Promise<Any> {
      const accepted = await call('POST', '/capture', document, headers);
      expect(accepted.status, accepted.text).toBe(202);
      const job = async () => (await get(accepted.headers.get('location')!)).json;
      await eventually('the document is captured', () => job().then(({ running, success }) => !running || !success));
      return job();
    },
    async pages(path: string): Promise<Any[]> {
      const pages = [];
      for (let next: string | undefined = path; next !== undefined;) {
        const page = await get(next);
        expect(page.status, page.text).toBe(200);
        pages.push(page.json);
        next = page.next;
      }
      return pages;
    },
    async close() {
      await kill();
      await network.close();
      expect(errors).not.toMatch(/\n {4}at /);
    },
  };
}

export type Scene = Awaited<ReturnType<typeof startScene>>;

export interface Received {
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  readonly json: Any;
}

/** `answer` returns the status, or null to leave the request unanswered. */
export async function startReceiver(answer: (request: Received) => number | null = () => 200, location = '') {
  const received: Received[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request);
    received.push({ headers: request.headers, text: body, json: JSON.parse(body) });
    const status = answer(received.at(-1)!);
    if (status !== null) response.writeHead(status, { location }).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { received, host, dest: `http://${host}/events`, close: () => void server.close().closeAllConnections() };
}
