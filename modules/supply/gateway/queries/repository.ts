/** Reads from the query interface of the nodes (modules/supply/API.md), from the first that is up to date. */
import { parseFinalHeight } from '../../../../client/rpc/final-height.ts';
import { FINAL_HEIGHT_HEADER, GENESIS_HEADER, postTo, readText } from '../../../../client/rpc/http-post.ts';
import { type NodeUrl, parseNodeUrls } from '../../../../client/rpc/node-url.ts';
import { SeenHeight, seenOf } from '../../../../client/rpc/seen-height.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { tryParseJson } from '../../../../client/rpc/untrusted-json.ts';
import type { Height } from '../../../../ledger/types/ids.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { notFound, Refusal, unavailable } from '../http/answer.ts';
import { parseParams, writeParams } from '../http/route.ts';

interface Reading {
  /** Prefixes, as in the header GS1-Extensions. */
  readonly extensions?: string;
  readonly signal?: AbortSignal;
}

export interface NodePage {
  readonly body: JsonObject;
  /** The parameters of the next page; null on the last one. */
  readonly next: URLSearchParams | null;
  /** The time from which the node knows events. */
  readonly recordedSince: string;
}

export interface EventsPage extends NodePage {
  readonly events: readonly JsonObject[];
}

/** Paths are those below `/epcis/`. Reading throws the refusal of a node, or 503 if none answers. */
export interface Repository {
  get(path: string, params: URLSearchParams, reading?: Reading): Promise<NodePage>;
  events(path: string, params: URLSearchParams, reading?: Reading): Promise<EventsPage>;
  /** From now on, only nodes that have this block are believed. */
  require(height: Height): void;
}

const ANSWER_MS = 30_000;
/** Rounds over all nodes while some are busy, or a block behind. */
const ROUNDS = 5;
const ROUND_PAUSE_MS = 300;

/** Keeps numbers as they were written. The ledger's own parser would refuse a deep event inside its document. */
const parseExact = (text: string): Json =>
  JSON.parse(text, (_, value, context?: { source: string }) => {
    if (typeof value === 'number') return { decimal: context!.source };
    return typeof value !== 'object' || value === null || Array.isArray(value) ? value : new Map(Object.entries(value));
  });

export const objectAt = (json: JsonObject, ...names: readonly string[]): JsonObject =>
  names.reduce((outer, name) => {
    const inner = outer.get(name);
    return isJsonObject(inner) ? inner : new Map();
  }, json);

export const RESULTS_BODY = ['epcisBody', 'queryResults', 'resultsBody'] as const;

interface NodeProblem {
  readonly title?: string;
  readonly detail?: string;
  readonly data?: { readonly parameter?: string };
}

/** Why a node has no answer, and whether it may have one in a moment. */
interface Miss {
  readonly reason: string;
  readonly isBrief: boolean;
}

export function createRepository(urls: readonly string[]): Repository {
  const nodes = parseNodeUrls(urls);
  let heightMin = 0;
  let seen = new SeenHeight();

  async function ask(node: NodeUrl, target: string, { extensions = '', signal }: Reading): Promise<NodePage | Miss> {
    const needed = heightMin;
    const [before, heightBefore] = [seen, seen.height];
    const response = await fetch(`${node.url.replace(/\/?$/, '/')}epcis/${target}`, {
      headers: { ...node.headers, 'gs1-extensions': extensions },
      redirect: 'error',
      signal: AbortSignal.any([AbortSignal.timeout(ANSWER_MS), ...(signal ? [signal] : [])]),
    });
    const { status, headers } = response;
    const text = await readText(response);
    const { received, answered, isReady } = parseFinalHeight(headers.get(FINAL_HEIGHT_HEADER));
    if (received < needed) return { reason: 'is behind', isBrief: true };
    if (headers.has(GENESIS_HEADER)) seen = seenOf(headers.get(GENESIS_HEADER));
    // What other reads have seen meanwhile does not count.
    const mayBeOld = seen !== before || received < heightBefore;
    if (mayBeOld && (await seen.isAbove(received, postTo(node), AbortSignal.timeout(ANSWER_MS))))
      return { reason: 'is behind', isBrief: true };
    seen.note(answered);
    // What is final stays so. But a node that has only begun would call an empty ledger complete.
    if (!isReady && needed === 0) return { reason: 'is not ready', isBrief: true };
    if (status === 200) {
      const next = /\?([^>]*)>/.exec(headers.get('link') ?? '')?.[1];
      const recordedSince = headers.get('quorate-recorded-since') ?? '';
      return {
        body: parseExact(text) as JsonObject,
        next: next === undefined ? null : parseParams(next),
        recordedSince,
      };
    }
    const { title = `status ${status}`, detail = '', data } = (tryParseJson(text) ?? {}) as NodeProblem;
    if (data?.parameter === 'path') throw notFound(title, detail);
    if (status === 400) throw new Refusal(400, 'QueryParameter', title, detail);
    if (status === 404) throw notFound(title, detail);
    if (status === 413) throw new Refusal(413, 'QueryTooLarge', title, detail);
    if (status === 414 || status === 431) throw new Refusal(414, 'URITooLong', 'the query is too long', 'divide it');
    return { reason: `refuses the gateway: ${title}`, isBrief: status === 429 || status === 503 };
  }

  async function get(path: string, params: URLSearchParams, reading: Reading = {}): Promise<NodePage> {
    for (let round = 1; ; round++) {
      const misses: Miss[] = [];
      for (const node of [...nodes]) {
        const answer = await ask(node, `${path}?${writeParams(params)}`, reading).catch(error => {
          reading.signal?.throwIfAborted();
          if (error instanceof Refusal) throw error;
          // So that a node that hangs delays only one request.
          nodes.push(...nodes.splice(nodes.indexOf(node), 1));
          return { reason: 'does not answer', isBrief: false };
        });
        if ('body' in answer) return answer;
        misses.push({ ...answer, reason: `${node.url} ${answer.reason}` });
      }
      if (round === ROUNDS || !misses.some(({ isBrief }) => isBrief))
        throw unavailable(
          misses.map(({ reason }) => reason).join('; '),
          'try again later, or check the nodes in --rpc',
        );
      await pause(ROUND_PAUSE_MS * round, reading.signal);
    }
  }

  return {
    get,
    async events(path, params, reading) {
      const page = await get(path, params, reading);
      return { ...page, events: objectAt(page.body, ...RESULTS_BODY).get('eventList') as readonly JsonObject[] };
    },
    require(height) {
      heightMin = Math.max(heightMin, height);
    },
  };
}
