/**
 * JSON-RPC 2.0 (jsonrpc.org/specification) without a transport: turns the text of a request into the text of its
 * response. Every input results in a response of bounded size, or in none if all calls were notifications.
 *
 * Stricter than the specification where that leaves a choice: an id must be null, an integer that a double represents
 * exactly, or a string of at most {@link ID_LENGTH_MAX} characters. A client could not match any other id to its
 * request.
 */

import { holdsReceipt, RESPONSE_BYTES_MAX, resultBytesMax } from '../../client/rpc/response-size.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { HASHED_LENGTH_MAX } from '../../ledger/types/json.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { scopeFault } from '../../server/auth/scopes.ts';
import { cancelled, ERRORS, errorText, fault, publicFault, responseBacklogFull } from '../../server/errors.ts';
import { createGroup, createTurnBudget, type Slices } from '../../server/scheduling/scheduler.ts';
import { type CallContext, LARGE_BYTES, LARGE_REQUEST_BYTES, type Method, type Params, VALUE_BYTES } from './method.ts';
import type { Reporter } from './ports.ts';

/**
 * Without this bound, a single request could contain a million calls. Answering them, if only with errors, would block
 * the event loop, and with it consensus.
 */
export const BATCH_CALLS_MAX = 1_000;
/**
 * JSON values in one request: 50 for each call of a full batch. Without this bound, parsing and checking a request of a
 * million empty arrays would block the event loop for a second.
 */
const VALUES_MAX = 50_000;
const ID_LENGTH_MAX = 256;
/**
 * Calls of one batch that are executed in parallel. The number is high because calls that wait for transactions often
 * wait for the same block.
 */
const BATCH_CONCURRENCY = 128;
const METHOD_LENGTH_SHOWN = 64;

export type Id = string | number | null;

export interface Dispatcher extends Reporter {
  readonly methods: ReadonlyMap<string, Method>;
  /** Yields to other work between calls. */
  readonly slices: Slices;
}

export interface Response {
  /** null: there is no response, since all calls were notifications. */
  readonly text: string | null;
  /** Why the request was refused as a whole; null if its calls were executed. */
  readonly refused: Fault | null;
}

interface Call {
  readonly method: string;
  readonly params: Params;
  /** undefined: a notification. */
  readonly id: Id | undefined;
}

/** Executes a request, which is a single call or a batch. */
export async function respond(text: string, dispatcher: Dispatcher, context: CallContext): Promise<Response> {
  /** Parsing an invalid request costs as much as a call, so it counts as one. */
  const refuseAsCall = (reason: Fault): Response => refuse(context.charge(1) ?? reason);
  const values = countValues(text);
  if (values > VALUES_MAX)
    return refuseAsCall(fault('REQUEST_TOO_LARGE', `the request has more than ${VALUES_MAX} JSON values`));
  if (mayHaveLongName(text))
    return refuseAsCall(
      fault('REQUEST_TOO_LARGE', 'the request has too many quotation marks, or a name that is too long'),
    );
  let request: unknown;
  try {
    request = JSON.parse(text);
  } catch {
    return refuseAsCall(fault('PARSE_ERROR', 'Parse error'));
  }
  // The text and what was parsed from it stay in memory for as long as a call waits.
  const bytes = 2 * text.length + values * VALUE_BYTES;
  const admit = (calls: number): Fault | null => context.charge(calls) ?? reserveRequest(bytes, context);
  if (!Array.isArray(request)) {
    const refusal = admit(1) ?? scopeRefusal(request, dispatcher, context);
    if (refusal) return refuse(refusal, readId(request));
    const text = await respondToCall(request, dispatcher, context);
    const hasNoRoom = text !== null && text.length >= LARGE_BYTES && !context.tryReserve(text.length);
    return {
      text: hasNoRoom ? errorText(readId(request), afterExecution(responseBacklogFull())) : text,
      refused: null,
    };
  }
  if (request.length === 0) return refuseAsCall(fault('INVALID_REQUEST', 'Invalid Request: an empty batch'));
  if (request.length > BATCH_CALLS_MAX)
    return refuseAsCall(
      fault('BATCH_TOO_LARGE', `a batch of ${request.length} calls is above the limit of ${BATCH_CALLS_MAX}`),
    );
  const limited = admit(request.length);
  return limited ? refuse(limited) : { text: await answerBatch(request, dispatcher, context), refused: null };
}

/** A single call that lacks its scope is refused as a whole, so that it gets the status of HTTP for that. */
function scopeRefusal(request: unknown, { methods }: Dispatcher, { scopes }: CallContext): Fault | null {
  const method = methods.get((request as Partial<Call> | null)?.method as string);
  return method ? scopeFault(scopes, method.scope) : null;
}

/** Estimates the values by `[`, `{` and `,`. Those in strings count too, but long strings in requests are base64. */
function countValues(text: string): number {
  let count = 0;
  for (const character of ['[', '{', ','])
    for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1))
      if (++count > VALUES_MAX) return count;
  return count;
}

const COLON = /\s*:/y;

/**
 * V8 keeps the names of all requests in one table until its next full garbage collection, where long ones collide.
 * Gives up after more quotation marks, and backslashes before them, than {@link VALUES_MAX} texts and their names need.
 */
function mayHaveLongName(text: string): boolean {
  if (text.length <= HASHED_LENGTH_MAX) return false;
  let previous = 0;
  let left = 4 * VALUES_MAX;
  for (let at = text.indexOf('"'); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (backslashes <= left && text[at - backslashes - 1] === '\\') backslashes++;
    left -= 1 + backslashes;
    if (left < 0) return true;
    if (backslashes % 2 === 1) continue;
    COLON.lastIndex = at + 1;
    if (at - previous - 1 > HASHED_LENGTH_MAX && COLON.test(text)) return true;
    previous = at;
  }
  return false;
}

const reserveRequest = (bytes: number, context: CallContext): Fault | null =>
  bytes < LARGE_REQUEST_BYTES || context.tryReserve(bytes) ? null : tooManyLargeRequests();

export const tooManyLargeRequests = (): Fault =>
  fault('BUSY', 'too many large requests are in progress', { hint: 'send less at a time' });

function refuse(reason: Fault, id: Id = null): Response {
  return { text: errorText(id, reason), refused: reason };
}

function isId(value: unknown): value is Id {
  return (
    value === null ||
    Number.isSafeInteger(value) ||
    (typeof value === 'string' && value.length <= ID_LENGTH_MAX && value.isWellFormed())
  );
}

/** The id of a request that may otherwise be invalid; null if it has no valid id. */
function readId(request: unknown): Id {
  if (typeof request !== 'object' || request === null || !Object.hasOwn(request, 'id')) return null;
  const { id } = request as { id: unknown };
  return isId(id) ? id : null;
}

/** Parses a call (specification, section 4). Returns a string that says what is wrong if the call is invalid. */
function parseCall(request: unknown): Call | string {
  if (typeof request !== 'object' || request === null || Array.isArray(request)) return 'a call is an object';
  const { jsonrpc, method, params = {}, id } = request as Record<string, unknown>;
  if (jsonrpc !== '2.0') return 'jsonrpc is not "2.0"';
  if (typeof method !== 'string') return 'method is not a string';
  if (typeof params !== 'object' || params === null) return 'params is neither an object nor an array';
  if (!Object.hasOwn(request, 'id')) return { method, params: params as Params, id: undefined };
  if (!isId(id)) return 'id is not null, a safe integer or a string of at most 256 characters';
  return { method, params: params as Params, id };
}

/** Returns the response to one call; null for a notification. */
async function respondToCall(request: unknown, dispatcher: Dispatcher, context: CallContext): Promise<string | null> {
  const call = parseCall(request);
  if (typeof call === 'string') return errorText(readId(request), fault('INVALID_REQUEST', `Invalid Request: ${call}`));
  const method = dispatcher.methods.get(call.method);
  if (!method) {
    if (call.id === undefined) return null;
    // Searching for a similar name takes longer than many calls.
    while (dispatcher.slices.shouldYield() && !context.isCancelled) await dispatcher.slices.nextSlice(context);
    return errorText(call.id, context.isCancelled ? cancelled() : methodNotFound(call.method, dispatcher));
  }

  const result = await invokeMethod(method, call.params, dispatcher, context, value => serialize(value, method));
  if (call.id === undefined) return null;
  return result.ok ? resultText(call.id, result.value) : errorText(call.id, result.error);
}

/** For presenting results that were waited for. One block can end thousands of waits, each with a large receipt. */
const lateResults = createTurnBudget();

/**
 * Calls a method once it is its turn. `present` converts the result to what is sent, and can return a fault instead.
 */
export async function invokeMethod<T>(
  method: Method,
  params: Params,
  { slices, recordCall, recordError }: Omit<Dispatcher, 'methods'>,
  context: CallContext,
  present: (value: unknown) => Result<T, Fault>,
): Promise<Result<T, Fault>> {
  const began = performance.now();
  while (slices.shouldYield()) {
    await slices.nextSlice(context);
    // The caller has disconnected, or the server is closing and will soon close what the method reads.
    if (context.isCancelled) return err(cancelled());
  }
  let result: Result<T, Fault>;
  try {
    const answer = method.call(params, context);
    if (answer instanceof Promise) {
      let called = await answer;
      while (called.ok && lateResults.isSpent() && slices.shouldYield()) {
        await slices.nextSlice(context);
        if (context.isCancelled) called = err(afterExecution(cancelled()));
      }
      const since = performance.now();
      result = called.ok ? present(called.value) : called;
      lateResults.spend(performance.now() - since);
    } else result = answer.ok ? present(answer.value) : answer;
  } catch (error) {
    recordError(method.name, error);
    result = err(publicFault(error));
  }
  recordCall(method.name, result.ok ? null : result.error.code, performance.now() - began);
  return result;
}

const resultText = (id: Id, json: string): string => `{"jsonrpc":"2.0","result":${json},"id":${JSON.stringify(id)}}`;

function serialize(value: unknown, { name }: Method): Result<string, Fault> {
  const json = JSON.stringify(value);
  return Buffer.byteLength(json) > resultBytesMax(holdsReceipt(name)) ? err(afterExecution(tooLarge())) : ok(json);
}

export function tooLarge(): Fault {
  return fault('RESPONSE_TOO_LARGE', `the response would exceed ${RESPONSE_BYTES_MAX} bytes`);
}

/** Tells the caller that only the result is missing: a transaction may have been accepted. */
export const afterExecution = (reason: Fault): Fault => ({ ...reason, data: { ...reason.data, executed: true } });

function methodNotFound(name: string, dispatcher: Dispatcher): Fault {
  const shown = name.slice(0, METHOD_LENGTH_SHOWN);
  const hint = didYouMean(shown, dispatcher.methods.keys(), ERRORS.METHOD_NOT_FOUND.hint);
  return fault('METHOD_NOT_FOUND', `Method not found: ${shown}`, { hint });
}

/**
 * Executes a batch, and returns the responses in the order of its calls. Their total size is bounded like that of a
 * single response. Stops early if the caller disconnects.
 */
async function answerBatch(
  requests: readonly unknown[],
  sharedDispatcher: Dispatcher,
  context: CallContext,
): Promise<string | null> {
  const dispatcher = { ...sharedDispatcher, slices: createGroup(sharedDispatcher.slices) };
  const answers: (string | null)[] = new Array(requests.length).fill(null);
  let next = 0;
  let bytes = 0;
  /** Bytes of the responses so far that were reserved in the caller's quota. */
  let reservedBytes = 0;
  /** Why no further response fits; null while one does. */
  let full: Fault | null = null;

  const worker = async () => {
    while (next < requests.length && !context.isCancelled) {
      const i = next++;
      if (full) {
        answers[i] = omittedResponse(requests[i], full);
        continue;
      }
      const text = await respondToCall(requests[i], dispatcher, context);
      if (text === null) continue;
      bytes += Buffer.byteLength(text);
      if (bytes >= RESPONSE_BYTES_MAX) full ??= tooLarge();
      else if (!full && bytes - reservedBytes >= LARGE_BYTES) {
        // Reserve memory while the response grows, not at the end: many responses can grow at the same time.
        if (context.tryReserve(bytes - reservedBytes)) reservedBytes = bytes;
        else full = responseBacklogFull();
      }
      answers[i] = full ? omittedResponse(requests[i], afterExecution(full)) : text;
    }
  };
  await Promise.all(Array.from({ length: Math.min(BATCH_CONCURRENCY, requests.length) }, worker));

  const texts = answers.filter(text => text !== null);
  return texts.length === 0 ? null : `[${texts.join(',')}]`;
}

/** The response to a call of a batch whose result does not fit; null for a notification. */
function omittedResponse(request: unknown, reason: Fault): string | null {
  const call = parseCall(request);
  return typeof call !== 'string' && call.id === undefined ? null : errorText(readId(request), reason);
}
