/** Routes other than API calls: the explorer for people, and health and version for monitoring. */

import { hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import helmet from '@fastify/helmet';
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteHandlerMethod } from 'fastify';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { PageLayout } from '../../../explorer/layout.ts';
import type { PageHandler, PageResponse, Query } from '../../../explorer/page-handler.ts';
import { faultPage, renderPage, routes } from '../../../explorer/routes.ts';
import { STYLE } from '../../../explorer/style.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Guard } from '../../../server/auth/guard.ts';
import { cancelled, fault } from '../../../server/errors.ts';
import { beginError, sendError } from '../../../server/http/response.ts';
import { VERSION } from '../../../server/version.ts';
import { PROTOCOL_VERSION } from '../../network/hello.ts';
import type { Dispatcher } from '../json-rpc.ts';
import type { Lag } from '../lag.ts';
import { type CallContext, LARGE_BYTES } from '../method.ts';
import type { NodeModules } from '../module-api.ts';
import type { ChainReader, NodeReader } from '../ports.ts';
import type { ContextOf } from './api-routes.ts';
import { cookieToken, serveSignIn } from './auth-routes.ts';
import { parseMaxBlocksBehind, readiness } from './health.ts';
import { inProcessClient } from './in-process-client.ts';
import { workbook } from './workbook.ts';

export interface PagePorts {
  readonly modules: Pick<NodeModules, 'pages' | 'loadScripts'>;
  readonly dispatcher: Dispatcher;
  readonly chain: ChainReader;
  readonly node: NodeReader;
  readonly lag: Lag;
  readonly guard: Guard;
  readonly genesisFile?: string;
}

/** Returns the source expression that allows exactly this inline style (Content Security Policy Level 3). */
const cspHash = (text: string): string => `'sha256-${hash('sha256', text, 'base64')}'`;

export function servePages(app: FastifyInstance, ports: PagePorts, contextOf: ContextOf): void {
  app.register(helmet, {
    strictTransportSecurity: false,
    // Under `no-referrer`, a browser does not name the origin of a form, and signing in would be refused.
    referrerPolicy: { policy: ports.guard.needsToken ? 'same-origin' : 'no-referrer' },
    contentSecurityPolicy: {
      useDefaults: false,
      // Only our own style and scripts can be active on a page, whatever text from the ledger it shows. Nothing
      // but those scripts is served as JavaScript, and `nosniff` keeps browsers from running anything else.
      directives: {
        defaultSrc: ["'none'"],
        styleSrc: [cspHash(STYLE)],
        scriptSrc: ["'self'"],
        connectSrc: ["'self'"],
        formAction: ["'self'"],
        baseUri: ["'none'"],
        frameAncestors: ["'none'"],
      },
    },
  });
  serveExplorer(app, ports, contextOf);
  servePageFiles(app, ports, contextOf);
  serveHealth(app, ports);
  if (ports.guard.needsToken) serveSignIn(app, ports.guard, contextOf);
}

function serveExplorer(app: FastifyInstance, ports: PagePorts, contextOf: ContextOf): void {
  const { dispatcher, chain, node, lag } = ports;
  const layoutOf = (address: string, { q = '' }: Query): PageLayout => {
    const { chainId, finalHeight, time } = chain.status();
    const asOf = formatTimestamp(chain.header(finalHeight)?.header.time ?? time);
    const isReady = lag.isCurrent() && readiness(chain, node).ready;
    return { chainId, version: VERSION, searchText: q, asOf, address, isReady };
  };

  const serve =
    (handle: PageHandler): RouteHandlerMethod =>
    async (request, reply) => {
      const context = contextOf(request, reply);
      const query = queryOf(request);
      await lag.confirmation();
      // Read the time before the page is rendered: the page may miss what is recorded meanwhile.
      const isSignedIn = ports.guard.needsToken && cookieToken(request.raw) !== null;
      const layout = { ...layoutOf(request.url, query), isSignedIn };
      const handled = await handle(inProcessClient(dispatcher, context), query);
      const answer = handled.ok ? await begin(handled.value, request, context, lag) : handled;
      if (!answer.ok) beginError(reply, answer.error);
      const content = answer.ok ? answer.value : faultPage(answer.error);
      if (content.type === 'redirect') return reply.redirect(content.to);
      if (content.type === 'spreadsheet') return download(reply, content.name).send(content.stream);
      const body = content.type === 'file' ? content.bytes : renderPage(content, layout, ports.modules.pages);
      if (body.length >= LARGE_BYTES && !context.tryReserve(body.length))
        return sendError(reply, fault('BUSY', 'too many large pages are being sent'));
      if (content.type === 'page') return reply.type('text/html; charset=utf-8').send(body);
      return download(reply, content.name).send(body);
    };

  const options = { config: { isPage: true } };
  for (const [path, handle] of Object.entries(routes(() => readiness(chain, node), ports.modules.pages)))
    app.get(path, options, serve(handle));
  const notFound = serve(async () => err(fault('NOT_FOUND', 'there is no such page', { hint: 'search for it above' })));
  app.get('/*', options, function (request, reply) {
    const isBrowser = request.headers.accept?.includes('text/html') === true;
    return isBrowser ? notFound.call(this, request, reply) : reply.callNotFound();
  });
}

/** An estimate of what a spreadsheet keeps while it is written: pages of its list, and text that waits for compression. */
const SPREADSHEET_BYTES = 8 * 1024 * 1024;

type BegunResponse =
  | Exclude<PageResponse, { type: 'spreadsheet' }>
  | { readonly type: 'spreadsheet'; readonly name: string; readonly stream: Readable };

/** Waits for the first rows of a spreadsheet. Until they are sent, a fault can still be the response. */
async function begin(
  content: PageResponse,
  { method }: FastifyRequest,
  context: CallContext,
  lag: Lag,
): Promise<Result<BegunResponse, Fault>> {
  if (content.type !== 'spreadsheet') return ok(content);
  // Unlike a page, a spreadsheet has no place for a warning.
  if (!lag.isCurrent())
    return err(fault('NOT_CURRENT', 'this node is behind or cut off', { hint: 'use another node' }));
  // The framework would read the whole file, after the response and so outside of all limits.
  if (method === 'HEAD') return ok({ ...content, stream: Readable.from([]) });
  if (!context.tryReserve(SPREADSHEET_BYTES)) return err(fault('BUSY', 'too many downloads are under way'));
  try {
    const stream = await workbook(content.sheet, context);
    return context.isCancelled ? err(cancelled()) : ok({ ...content, stream });
  } catch (error) {
    if (error instanceof FaultError) return err(error);
    throw error;
  }
}

const download = (reply: FastifyReply, name: string): FastifyReply =>
  reply.header('content-disposition', `attachment; filename="${name}"`).type('application/octet-stream');

/** The parameters of the path and the query. If a name is given twice, the first value counts. */
function queryOf({ params, query }: FastifyRequest): Query {
  const given = { ...(query as Record<string, string | string[]>), ...(params as Record<string, string>) };
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, [value].flat()[0]]));
}

function serveHealth(app: FastifyInstance, { chain, node, lag }: PagePorts): void {
  const open = { config: { needs: 'nothing' } } as const;
  app.get('/health/live', open, () => ({ live: true }));

  app.get<{ Querystring: Record<string, unknown> }>('/health/ready', open, async (request, reply) => {
    const maxBlocksBehind = parseMaxBlocksBehind(request.query.maxBlocksBehind);
    if (maxBlocksBehind === null)
      return sendError(
        reply,
        fault('INVALID_PARAMS', 'maxBlocksBehind must be a number', { hint: 'such as ?maxBlocksBehind=2' }),
      );
    await lag.confirmation();
    const answer = readiness(chain, node, maxBlocksBehind);
    return reply.code(answer.ready ? 200 : 503).send(answer);
  });

  app.get('/version', () => {
    const { chainId, genesisId, engine } = chain.status();
    return { version: VERSION, protocolVersion: PROTOCOL_VERSION, chainId, genesisId, engine };
  });
}

/** Bytes of a file that count as one call. */
const BYTES_PER_CALL = 64 * 1024;

interface Script {
  readonly bytes: Buffer;
  readonly tag: string;
}

async function readScripts({ loadScripts }: Pick<NodeModules, 'loadScripts'>): Promise<ReadonlyMap<string, Script>> {
  const texts = [...(await loadScripts())];
  return new Map(texts.map(([name, code]) => [name, { bytes: Buffer.from(code), tag: `"${hash('sha256', code)}"` }]));
}

interface PageFilePorts {
  readonly modules: Pick<NodeModules, 'loadScripts'>;
  /** The path of the node's genesis.json. */
  readonly genesisFile?: string;
}

/** What the pages of the explorer load: their scripts, and the genesis against which those check proofs. */
function servePageFiles(app: FastifyInstance, { modules, genesisFile }: PageFilePorts, contextOf: ContextOf): void {
  const options = { config: { isPage: true } };
  let scripts: ReturnType<typeof readScripts> | undefined;

  /** Counts a file towards the rate limit. Returns the refusal, if it has sent one. */
  function refuse(reply: FastifyReply, bytes: number): FastifyReply | null {
    const limited = contextOf(reply.request, reply).charge(1 + Math.floor(bytes / BYTES_PER_CALL));
    return limited && sendError(reply, limited);
  }

  app.get<{ Params: { name: string } }>('/scripts/:name', options, async (request, reply) => {
    scripts ??= readScripts(modules).catch(error => {
      scripts = undefined;
      throw error;
    });
    const script = (await scripts).get(request.params.name);
    if (script === undefined) return sendError(reply, fault('NO_SUCH_PAGE', 'there is no such script'));
    const { bytes, tag } = script;
    if (request.headers['if-none-match']?.includes(tag)) return reply.code(304).header('etag', tag).send();
    return refuse(reply, bytes.length) ?? reply.header('etag', tag).type('text/javascript; charset=utf-8').send(bytes);
  });

  app.get('/genesis.json', options, async (_request, reply) => {
    const found = genesisFile === undefined ? null : await stat(genesisFile).catch(() => null);
    if (found === null) return sendError(reply, fault('NO_SUCH_PAGE', 'this node cannot read its genesis.json'));
    return (
      refuse(reply, found.size) ??
      reply.header('content-length', found.size).type('application/json').send(createReadStream(genesisFile!))
    );
  });
}
