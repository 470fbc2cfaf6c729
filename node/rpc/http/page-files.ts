/** What the pages of the explorer load: their scripts, and the genesis against which those check proofs. */

import { hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { fault } from '../../../server/errors.ts';
import { sendError } from '../../../server/http/response.ts';
import type { NodeModules } from '../module-api.ts';
import type { ContextOf } from './api-routes.ts';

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

export interface PageFilePorts {
  readonly modules: Pick<NodeModules, 'loadScripts'>;
  /** The path of the node's genesis.json. */
  readonly genesisFile?: string;
}

export function servePageFiles(
  app: FastifyInstance,
  { modules, genesisFile }: PageFilePorts,
  contextOf: ContextOf,
): void {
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
