/** The resources below `/queries`: named queries, their events and their subscriptions. */
import { type Answer, invalid, jsonAnswer, notFound, Refusal } from '../http/answer.ts';
import { readDefinition } from '../http/body.ts';
import { epcFormatOf, headerOf } from '../http/negotiation.ts';
import { badParameter, type Pages } from '../http/pages.ts';
import { type Call, existing, type Operation, type Route } from '../http/route.ts';
import type { Table } from '../store.ts';
import { controlsInUrl, parseWebhook } from '../subscriptions/controls.ts';
import type { Subscriptions, WebhookView } from '../subscriptions/subscriptions.ts';
import { answerEvents } from './events.ts';
import { type NamedQuery, paramsOf, parseNamedQuery } from './named-query.ts';
import type { Repository } from './repository.ts';

/** Without it, callers could fill the disk. */
const QUERIES_MAX = 1_000;

interface QueryPorts {
  readonly queries: Table<NamedQuery>;
  readonly subscriptions: Subscriptions;
  readonly repository: Repository;
  readonly pages: Pages;
}

const view = ({ name, query }: NamedQuery) => ({ name, query });
const pathOf = ({ name }: NamedQuery): string => `/queries/${encodeURIComponent(name)}`;

function queryOf({ queries }: QueryPorts, { ids: [name] }: Call): NamedQuery {
  const query = queries.get(name!);
  if (query === null) throw notFound('there is no query of this name', 'GET /queries lists them');
  return query;
}

function webhookOf(ports: QueryPorts, call: Call): WebhookView {
  const query = queryOf(ports, call);
  const webhook = ports.subscriptions.webhooksOf(query).find(({ subscriptionID }) => subscriptionID === call.ids[1]);
  if (webhook !== undefined) return webhook;
  throw notFound('the query has no such subscription', `GET ${pathOf(query)}/subscriptions lists them`);
}

function listQueries({ queries, pages }: QueryPorts, call: Call): Answer {
  const { perPage, position } = pages.requestOf(call);
  const found = queries.list(position, perPage + 1);
  const next = found.length > perPage ? found[perPage - 1]![0] : null;
  const views = found.slice(0, perPage).map(([, query]) => view(query));
  return jsonAnswer(views, pages.linkTo(call, next));
}

async function createQuery({ queries, repository }: QueryPorts, { request }: Call): Promise<Answer> {
  const query = parseNamedQuery(await readDefinition(request), headerOf(request, 'gs1-extensions'));
  // Only a node knows which parameters there are.
  await repository.events('events', new URLSearchParams([...paramsOf(query), ['perPage', '1']]), query).catch(error => {
    // How many events there are says nothing about the query.
    if (!(error instanceof Refusal && error.problem.status === 413)) throw error;
  });
  if (queries.get(query.name) !== null)
    throw new Refusal(409, 'ResourceAlreadyExists', 'a query of this name exists', 'delete it, or choose another name');
  if (queries.list().length >= QUERIES_MAX) throw invalid(`there are ${QUERIES_MAX} queries`, 'delete some');
  queries.set([query.name, query]);
  return jsonAnswer(view(query), { location: pathOf(query) }, 201);
}

function deleteQuery({ queries, subscriptions }: QueryPorts, query: NamedQuery): void {
  // In this order, a crash leaves no subscription without its query.
  subscriptions.endAllOf(query);
  queries.delete(query.name);
}

function eventsOf({ repository, pages }: QueryPorts, query: NamedQuery, call: Call): Promise<Answer> {
  const other = call.params.keys().find(name => name !== 'perPage' && name !== 'nextPageToken');
  if (other !== undefined)
    throw badParameter(
      `a named query takes no parameter ${other.slice(0, 64)}`,
      'put filters into the query; to subscribe, open this address as a WebSocket',
    );
  const { name: queryName, extensions } = query;
  return answerEvents(repository, pages, call, { path: 'events', params: paramsOf(query), extensions, queryName });
}

async function createWebhook(ports: QueryPorts, call: Call): Promise<Answer> {
  const query = queryOf(ports, call);
  const { target, controls } = parseWebhook(await readDefinition(call.request));
  const start = await ports.subscriptions.prepare(query, controls, epcFormatOf(call.request));
  // It may have been deleted meanwhile.
  queryOf(ports, call);
  const webhook = ports.subscriptions.addWebhook(start, target);
  return jsonAnswer(webhook, { location: `${pathOf(query)}/subscriptions/${webhook.subscriptionID}` }, 201);
}

const deleting = (remove: (call: Call) => void): Operation => ({
  alsoNeeds: 'submit',
  isBodiless: true,
  answer(call) {
    remove(call);
    return { status: 204 };
  },
});

export function queryRoutes(ports: QueryPorts): readonly Route[] {
  const { subscriptions, pages } = ports;
  const named = (call: Call): NamedQuery => queryOf(ports, call);
  return [
    {
      path: '/queries',
      GET: { answer: call => listQueries(ports, call) },
      POST: { answer: call => createQuery(ports, call) },
    },
    {
      path: '/queries/{name}',
      discover: existing(named),
      GET: { answer: call => jsonAnswer(view(named(call))) },
      DELETE: deleting(call => deleteQuery(ports, named(call))),
    },
    {
      path: '/queries/{name}/events',
      discover: existing(named),
      GET: { xml: true, answer: call => eventsOf(ports, named(call), call) },
      async subscribe(call) {
        const start = await subscriptions.prepare(named(call), controlsInUrl(call.params), epcFormatOf(call.request));
        return {
          headers: { 'gs1-query-min-record-time': new Date(start.minRecordTime).toISOString() },
          serve: channel => subscriptions.stream(start, channel),
        };
      },
    },
    {
      path: '/queries/{name}/subscriptions',
      discover: existing(named),
      GET: {
        answer: call =>
          jsonAnswer(...pages.of(call, subscriptions.webhooksOf(named(call)), each => each.subscriptionID)),
      },
      POST: { alsoNeeds: 'read', answer: call => createWebhook(ports, call) },
    },
    {
      path: '/queries/{name}/subscriptions/{id}',
      discover: call => ({ 'gs1-query-min-record-time': webhookOf(ports, call).minRecordTime }),
      GET: { answer: call => jsonAnswer(webhookOf(ports, call)) },
      DELETE: deleting(call => subscriptions.end(webhookOf(ports, call).subscriptionID)),
    },
  ];
}
