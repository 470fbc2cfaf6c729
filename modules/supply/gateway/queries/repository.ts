/** Reads from the query interface of the nodes (modules/supply/API.md), from one that is up to date. */
import { createFailover } from '../../../../client/rpc/failover.ts';
import { parseFinalHeight } from '../../../../client/rpc/final-height.ts';
import { FINAL_HEIGHT_HEADER, GENESIS_HEADER, postTo, readText } from '../../../../client/rpc/http-post.ts';
import type { NetworkPin } from '../../../../client/rpc/network-pin.ts';
import { type NodeUrl, parseNodeUrls } from '../../../../client/rpc/node-url.ts';
import { SeenHeight, seenOf } from '../../../../client/rpc/seen-height.ts';
import { createDeadline, pause } from '../../../../client/rpc/timer.ts';
import { tryParseJson } from '../../../../client/rpc/untrusted-json.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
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

const ANSWER_MS = 30_000;
/** Rounds over all nodes while some are busy, or a block behind. */
const ROUNDS = 5;
const ROUND_PAUSE_MS = 300;
const EACH_ONCE = { endsAt: Number.POSITIVE_INFINITY, mayRetry: false };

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

/** What a node answers, or why another one is asked. */
type Reply = Result<NodePage | Refusal, Fault>;

/** The code tells whether the node may have an answer in a moment. */
const miss = (code: string, message: string): Reply => err({ code, message, hint: '' });
const BEHIND = miss('NOT_CURRENT', 'is behind');
const SILENT = miss('UNREACHABLE', 'does not answer');

function replyOf({ status, headers }: Response, text: string): Reply {
  if (status === 200) {
    const next = /\?([^>]*)>/.exec(headers.get('link') ?? '')?.[1];
    return ok({
      body: parseExact(text) as JsonObject,
      next: next === undefined ? null : parseParams(next),
      recordedSince: headers.get('quorate-recorded-since') ?? '',
    });
  }
  const { title = `status ${status}`, detail = '', data } = (tryParseJson(text) ?? {}) as NodeProblem;
  if (status === 404 || data?.parameter === 'path') return ok(notFound(title, detail));
  if (status === 400) return ok(new Refusal(400, 'QueryParameter', title, detail));
  if (status === 413) return ok(new Refusal(413, 'QueryTooLarge', title, detail));
  if (status === 414 || status === 431) return ok(new Refusal(414, 'URITooLong', 'the query is too long', 'divide it'));
  return miss(status === 429 || status === 503 ? 'BUSY' : 'ACCESS_REFUSED', `refuses the gateway: ${title}`);
}

/** Paths are those below `/epcis/`. Reading throws the refusal of a node, or 503 if none answers. */
export class Repository {
  readonly #failOver: ReturnType<typeof createFailover<NodeUrl>>;
  readonly #pin: NetworkPin | undefined;
  #heightMin = 0;
  #seen = new SeenHeight();

  constructor(urls: readonly string[], pin?: NetworkPin) {
    this.#pin = pin;
    this.#failOver = createFailover(parseNodeUrls(urls));
  }

  /** From now on, only nodes that have this block are believed. */
  require(height: Height): void {
    this.#heightMin = Math.max(this.#heightMin, height);
  }

  async events(path: string, params: URLSearchParams, reading?: Reading): Promise<EventsPage> {
    const page = await this.get(path, params, reading);
    return { ...page, events: objectAt(page.body, ...RESULTS_BODY).get('eventList') as readonly JsonObject[] };
  }

  async get(path: string, params: URLSearchParams, { extensions = '', signal }: Reading = {}): Promise<NodePage> {
    const target = `${path}?${writeParams(params)}`;
    for (let round = 1; ; round++) {
      const reasons: string[] = [];
      const answer = await this.#failOver(EACH_ONCE, async (node, cancelled) => {
        const deadline = createDeadline(ANSWER_MS, cancelled, signal);
        const reply = await this.#ask(node, target, extensions, deadline.signal).catch(() => SILENT);
        deadline.release();
        if (!reply.ok) reasons.push(`${node.url} ${reply.error.message}`);
        return reply;
      });
      signal?.throwIfAborted();
      if (answer.ok) return answer.value instanceof Refusal ? Promise.reject(answer.value) : answer.value;
      // The failover returns the most hopeful of the faults.
      if (round === ROUNDS || !['BUSY', 'NOT_CURRENT'].includes(answer.error.code))
        throw unavailable(reasons.join('; '), 'try again later, or check the nodes in --rpc');
      await pause(ROUND_PAUSE_MS * round, signal);
    }
  }

  async #ask(node: NodeUrl, target: string, extensions: string, signal: AbortSignal): Promise<Reply> {
    const needed = this.#heightMin;
    const before = this.#seen;
    const heightBefore = before.height;
    const response = await fetch(`${node.url.replace(/\/?$/, '/')}epcis/${target}`, {
      headers: { ...node.headers, 'gs1-extensions': extensions },
      redirect: 'error',
      signal,
    });
    const { headers } = response;
    const text = await readText(response);
    const foreign = this.#pin?.check(node.url, headers.get(GENESIS_HEADER));
    if (foreign) return miss(foreign.code, `is of another network (${foreign.code})`);
    const { received, answered, isReady } = parseFinalHeight(headers.get(FINAL_HEIGHT_HEADER));
    if (received < needed) return BEHIND;
    if (headers.has(GENESIS_HEADER)) this.#seen = seenOf(headers.get(GENESIS_HEADER));
    // What other reads have seen meanwhile does not count.
    const mayBeOld = this.#seen !== before || received < heightBefore;
    if (mayBeOld && (await this.#seen.isAbove(received, postTo(node), AbortSignal.timeout(ANSWER_MS)))) return BEHIND;
    this.#seen.note(answered);
    // What is final stays so. But a node that has only begun would call an empty ledger complete.
    if (!isReady && needed === 0) return miss('NOT_CURRENT', 'is not ready');
    return replyOf(response, text);
  }
}
