/** How the calls of the JSON-RPC client reach one node, which of them share requests, and how responses are read. */

import { postTo } from '#http-post';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { ErrorObject, MethodName, Methods } from '../api.ts';
import type { ModuleClients } from '../module.ts';
import { Batcher, batchText, callText, responsesIn, unnumberedCall } from './call-batcher.ts';
import { familyOf, staysTrue, subjectOf } from './consistency.ts';
import type { Post, Reply } from './http-post.ts';
import { badAnswerFault, faultOf } from './node-faults.ts';
import type { NodeUrl } from './node-url.ts';
import { holdsReceipt } from './response-size.ts';
import { isResultOf } from './result-check.ts';
import { objectOf } from './untrusted-json.ts';

/** Characters of a call that can share a request. */
const SHARING_CALL_LENGTH_MAX = 2_000;
/** The longest wait of a brief poll. */
export const BRIEF_POLL_MS = 1_000;

export interface Node {
  readonly url: string;
  readonly isPlain: boolean;
  readonly post: Post;
  readonly batchers: Readonly<Record<Lane, Batcher>>;
  /** The network that it has named last; null if it has named none, or a request has failed since. */
  genesisId: string | null;
}

export function nodeAt(address: NodeUrl, fetch?: typeof globalThis.fetch): Node {
  const post = postTo(address, fetch);
  return {
    url: address.url,
    isPlain: address.isPlain === true,
    post,
    batchers: forEachLane(lane => new Batcher((body, signal) => post(body, signal, lane !== 'read'))),
    genesisId: null,
  };
}

/** The calls of one lane share requests. They take about equally long, and their answers are mostly small. */
export type Lane = 'read' | 'submit' | 'submitAndWait';

export const forEachLane = <T>(create: (lane: Lane) => T): Record<Lane, T> => ({
  read: create('read'),
  submit: create('submit'),
  submitAndWait: create('submitAndWait'),
});

/** They are quick, and their answers small. */
const SHARED_READS: ReadonlySet<MethodName> = new Set(['chain_getStatus', 'account_get', 'kv_get']);

function laneOf(method: MethodName, params: unknown): Lane | null {
  const { height, timeoutMs, consistency } = objectOf(params);
  // An earlier state has to be rebuilt first, and a linearizable read waits for other nodes.
  if (SHARED_READS.has(method)) return height === undefined && consistency !== 'linearizable' ? 'read' : null;
  // A transaction that does not become final holds up the others for its whole wait.
  if (method === 'tx_submitAndWait') return timeoutMs === BRIEF_POLL_MS ? 'submitAndWait' : null;
  return method === 'tx_submit' ? 'submit' : null;
}

/** What is sent to a node, and how to read the JSON of its response. */
export interface Message<T> {
  readonly isPrivate: boolean;
  /** null: it cannot share a request. */
  readonly lane: Lane | null;
  /** `lane` is that of the message, or null to give it a request of its own. */
  send(node: Node, signal: AbortSignal, lane: Lane | null): Promise<Reply>;
  parse(url: string, json: unknown): Result<T, Fault>;
  /** Whether no block after `finalHeight` can change the answer. */
  staysTrue(answer: Result<T, Fault>, finalHeight: Height): boolean;
}

export function singleCall<M extends MethodName>(
  method: M,
  params: unknown,
  modules: ModuleClients,
): Message<Methods[M]['result']> {
  const family = familyOf(method, modules);
  const call = unnumberedCall(method, params);
  return {
    isPrivate: family?.arePrivate === true,
    lane: call.length <= SHARING_CALL_LENGTH_MAX ? laneOf(method, params) : null,
    send: ({ post, batchers }, signal, lane) =>
      lane ? batchers[lane].call(call, signal) : post(callText(call, 0), signal, holdsReceipt(method)),
    parse: (url, json) => resultOf(url, method, json, modules),
    staysTrue: (answer, finalHeight) =>
      staysTrue(subjectOf(method, objectOf(params), family), finalHeight, answer, family),
  };
}

export function batchCall<M extends MethodName>(
  method: M,
  params: readonly unknown[],
  modules: ModuleClients,
): Message<Result<Methods[M]['result'], Fault>[]> {
  const family = familyOf(method, modules);
  const text = batchText(params.map(callParams => unnumberedCall(method, callParams)));
  return {
    isPrivate: family?.arePrivate === true,
    lane: null,
    send: ({ post }, signal) => post(text, signal),
    parse(url, json) {
      const responseTo = responsesIn(json);
      const results = params.map((_, id) => resultOf(url, method, responseTo(id), modules));
      const [first] = results;
      const isRefused = !Array.isArray(json) && first?.ok === false;
      return isRefused ? first : ok(results);
    },
    staysTrue: (answers, finalHeight) =>
      !answers.ok ||
      answers.value.every((answer, i) =>
        staysTrue(subjectOf(method, objectOf(params[i]), family), finalHeight, answer, family),
      ),
  };
}

/** The result in the JSON-RPC response to the call with the id 0. The id of an error can also be null. */
function resultOf<M extends MethodName>(
  url: string,
  method: M,
  answer: unknown,
  modules: ModuleClients,
): Result<Methods[M]['result'], Fault> {
  const { jsonrpc, id, error, result } = objectOf(answer);
  if (jsonrpc !== '2.0') return err(badAnswerFault(url));
  if (typeof error === 'object' && error !== null && (id === 0 || id === null))
    return err(faultOf(error as ErrorObject, familyOf(method, modules)));
  return id === 0 && isResultOf(method, result, modules) ? ok(result) : err(badAnswerFault(url));
}
