/** Final events as server-sent events, in the form, with the ids and with the filter of the exports. */

import * as v from 'valibot';
import type { FullBlock } from '../../client/reading/block-stream.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { fault } from '../../server/errors.ts';
import {
  addressText,
  countNumber,
  eventObject,
  extended,
  heightNumber,
  integer,
  named,
  note,
  textLike,
  timeText,
  transactionIdText,
} from '../../server/schemas.ts';
import { type CloudEvent, cursorAfterEvent, eventsFrom, idAfterBlock } from '../follower/events.ts';
import { type EventFilter, fetchEventFilter } from '../follower/filter.ts';
import { type Cursor, checkContinues, cursorAfter, Follower } from '../follower/follower.ts';
import { splitList } from '../follower/options.ts';
import type { Ledger } from './ledger.ts';
import type { Gateway, ModuleHttp } from './module-http.ts';
import { EVENT_STREAM, positionMessage, problemMessage } from './server/event-stream.ts';
import { invalidParameter, problemOf, refusal } from './server/problem.ts';
import { type Route, route } from './server/route.ts';

/** Each reads every block for itself, and holds one of the client's 256 long polls. */
const STREAMS_MAX = 100;
/** Then a stream ends, and its caller can turn to another gateway. */
const NODE_WAIT_MS = 30_000;
/** How often a stream in which nothing matches tells how far it has read. */
const POSITION_INTERVAL_MS = 5_000;
const BLOCK_WAIT_MS = 2_000;
/** The events of a whole block could exceed the length of a string. */
const EVENTS_PER_WRITE = 256;
const STREAM_HEADERS = { 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' };

const cloudEvent = named(
  'CloudEvent',
  'A final event, as CloudEvents 1.0 describes it.',
  v.object({
    specversion: textLike('1.0'),
    id: note(
      'The same on every node. Give it as `Last-Event-ID` to go on after it.',
      textLike(`7:0:${'9c'.repeat(32)}`),
    ),
    source: note('Names the network.', textLike(`urn:quorate:${'9c'.repeat(32)}`)),
    type: textLike('quorate.tokens.burnt'),
    subject: transactionIdText,
    time: timeText,
    datacontenttype: textLike('application/json'),
    data: extended(eventObject, {
      height: heightNumber,
      index: note('Among all events of the block.', countNumber),
      transaction: transactionIdText,
      sender: addressText,
    }),
  }),
);

interface Start {
  readonly cursor: Cursor;
  /** Is missing if the same request would begin there again. */
  readonly id?: string;
}

/** For a block that a node which is up to date lacks. Under proof of work, another gateway can be a moment ahead. */
async function awaitBlock({ rpc }: Ledger, height: number): Promise<void> {
  const block = await rpc.call('chain_getBlock', { height, timeoutMs: BLOCK_WAIT_MS }, { longPollMs: BLOCK_WAIT_MS });
  if (block.ok) return;
  if (block.error.code !== 'NOT_FOUND') throw new FaultError(block.error);
  throw new FaultError({
    code: 'OTHER_HISTORY',
    message: `Last-Event-ID is of another history or network: this one has no block ${height}`,
    hint: 'use a gateway of that network; if it was created again or has given up blocks, begin anew without the id',
    data: { height },
  });
}

/** Throws now what would end the stream at once. */
async function startOf(ledger: Ledger, lastId: string | undefined, from: number | undefined): Promise<Start> {
  const blockAt = async (height?: number): Promise<FullBlock> =>
    unwrap(await ledger.read('chain_getBlock', height === undefined ? {} : { height }, {})) as FullBlock;
  if (lastId) {
    const cursor = cursorAfterEvent(lastId);
    if (cursor === null) throw invalidParameter('Last-Event-ID', 'is no id of an event');
    if (cursor.height > (await blockAt()).header.height) await awaitBlock(ledger, cursor.height);
    checkContinues(cursor, await blockAt(cursor.height));
    return { cursor, id: lastId };
  }
  const newest = await blockAt();
  if (from === undefined) return { cursor: cursorAfter(newest), id: idAfterBlock(cursorAfter(newest)) };
  const { height } = newest.header;
  if (from > height + 1)
    throw invalidParameter('from', `is ${from}, but the last block is ${height}`, 'give a lower height, or none');
  if (from <= height) await blockAt(from);
  return { cursor: { height: from, index: 0, lastBlock: null } };
}

const eventMessage = (event: CloudEvent): string => `id: ${event.id}\ndata: ${JSON.stringify(event)}\n\n`;

async function* messages(
  ledger: Ledger,
  start: Start,
  filter: EventFilter,
  signal: AbortSignal,
): AsyncGenerator<string> {
  yield positionMessage(start.id);
  try {
    const follower = await Follower.open({ rpc: ledger.rpc, follow: true, signal, retryTimeoutMs: NODE_WAIT_MS });
    let toldAt = performance.now();
    for await (const { events, next } of eventsFrom(follower, start.cursor, filter)) {
      if (events.length === 0 && performance.now() - toldAt < POSITION_INTERVAL_MS) continue;
      toldAt = performance.now();
      if (events.length === 0) yield positionMessage(idAfterBlock(next));
      for (let at = 0; at < events.length; at += EVENTS_PER_WRITE)
        yield events
          .slice(at, at + EVENTS_PER_WRITE)
          .map(eventMessage)
          .join('');
    }
  } catch (error) {
    if (!signal.aborted) yield problemMessage(problemOf(error));
  }
}

const anyOf = (text: string, example: string) => v.optional(note(text, v.array(textLike(example))));
const listed = (given: readonly string[] = []): string[] => given.flatMap(splitList);

function eventRoute({ ledger, rules }: Gateway): Route {
  const open = new Set<AbortSignal>();
  return route({
    id: 'streamEvents',
    method: 'GET',
    path: '/v1/events',
    tag: 'events',
    summary: 'Streams final events in order, as server-sent events.',
    notes: [
      'The `data` of each message is a `CloudEvent`. A message without `data` only tells the position in its `id`. ' +
        'A message of the type `problem` ends the stream: connect again with the last id.',
      'With `Accept: text/event-stream`, as an `EventSource` sends it, a status of 429 or from 500 on comes as such a ' +
        'message too, with the status 200.',
      'Separate several values with commas, or repeat the parameter. An event must match one value of each parameter.',
    ],
    needs: 'read',
    params: {
      module: anyOf('Modules whose events are wanted.', 'tokens'),
      kind: anyOf('Kinds of events.', 'tokens.transferred'),
      account: anyOf('Addresses that an attribute of the event must name.', `0x${'9c'.repeat(20)}`),
      from: v.optional(
        note('The first block: at most the next one, which is the default.', integer('a height from 1 on', 1)),
      ),
    },
    headers: { 'Last-Event-ID': 'The stream goes on after this id, whatever `from` says. It works on every gateway.' },
    answers: { 200: { description: 'A stream of these.', type: EVENT_STREAM, schema: cloudEvent } },
    errors: ['PRUNED', 'OTHER_HISTORY', 'TOO_MANY_SUBSCRIPTIONS'],
    async answer({ params, header, signal }) {
      const conditions = {
        modules: listed(params.module),
        kinds: listed(params.kind),
        accounts: listed(params.account),
      };
      const filter = unwrap(await fetchEventFilter(ledger.ask, conditions, rules));
      const start = await startOf(ledger, header('last-event-id'), params.from);
      for (const each of open) if (each.aborted) open.delete(each);
      if (open.size >= STREAMS_MAX)
        throw refusal(
          fault('TOO_MANY_SUBSCRIPTIONS', `${STREAMS_MAX} streams are open`, { hint: 'use another gateway' }),
        );
      const closed = signal();
      open.add(closed);
      return { headers: STREAM_HEADERS, stream: messages(ledger, start, filter, closed) };
    },
  });
}

export const eventsHttp: ModuleHttp = {
  routes: gateway => [eventRoute(gateway)],
  tags: { events: 'What transactions have changed, as it becomes final.' },
};
