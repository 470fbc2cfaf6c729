import fastify from 'fastify';
import { expect, onTestFinished } from 'vitest';
import { serveEpcis } from '../../../../../modules/supply/api/epcis/routes.ts';
import { finalHeightHeader } from '../../../../../node/rpc/http/health.ts';
import { watchLag } from '../../../../../node/rpc/lag.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { unlimited } from '../../../../unit/node/rpc/context.ts';
import { storedEvents } from '../../rules/stored-events.ts';

// biome-ignore lint/suspicious/noExplicitAny: events are of any shape that EPCIS has
export type Event = any;

/** Serves the EPCIS interface over a ledger. */
export async function repository(context = unlimited) {
  const ledger = await storedEvents(temporaryDirectory());
  const app = fastify();
  const called: unknown[] = [];
  serveEpcis(app, {
    chain: ledger.reader,
    state: { index: () => ledger.supply } as never,
    lag: watchLag(ledger.reader, { unreadyReasons: () => [] }, { confirmation: () => null, isStale: () => false }),
    contextOf: () => context,
    beginHeader: finalHeightHeader(ledger.reader, { unreadyReasons: () => [] } as never),
    recordCall: (...what) => void called.push(what),
  });
  onTestFinished(() => ledger.close());
  const get = async (url: string, extensions = '') => {
    const { statusCode, headers, body } = await app.inject({ url, headers: { 'gs1-extensions': extensions } });
    return { status: statusCode, headers, body, json: JSON.parse(body) };
  };
  async function queryEvents(query: string, extensions?: string): Promise<Event[]> {
    const { status, json } = await get(`/epcis/events?perPage=500&${query}`, extensions);
    expect(status, JSON.stringify(json)).toBe(200);
    return json.epcisBody.queryResults.resultsBody.eventList;
  }
  return { ledger, app, get, queryEvents, called };
}
