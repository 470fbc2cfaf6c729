/** The resources below `/queries`: named queries, their events and their subscriptions. */
import { invalid, jsonAnswer, notFound, Refusal } from '../http/answer.ts';
import { readDefinition } from '../http/body.ts';
import { epcFormatOf, headerOf } from '../http/negotiation.ts';
import { badParameter, type Pages } from '../http/pages.ts';
import { type Call, existing, type Route } from '../http/route.ts';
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

export function queryRoutes({ queries, subscriptions, repository, pages }: QueryPorts): readonly Route[] {
  function queryOf({ ids: [name] }: Call): NamedQuery {
    const query = queries.get(name!);
    if (query === null) throw notFound('there is no query of this name', 'GET /queries lists them');
    return query;
  }

  function webhookOf(call: Call): WebhookView {
    const query = queryOf(call);
    const webhook = subscriptions.webhooksOf(query).find(({ subscriptionID }) => subscriptionID === call.ids[1]);
    if (webhook !== undefined) return webhook;
    throw notFound('the query has no such subscription', `GET ${pathOf(query)}/subscriptions lists them`);
  }

  /** Only a node knows which parameters there are. */
  async function validate(query: NamedQuery): Promise<void> {
    const params = new URLSearchParams([...paramsOf(query), ['perPage', '1']]);
    await repository.events('events', params, query).catch(error => {
      // How many events there are says nothing about the query.
      if (!(error instanceof Refusal && error.problem.status === 413)) throw error;
    });
  }

  async function create({ request }: Call) {
    const query = parseNamedQuery(await readDefinition(request), headerOf(request, 'gs1-extensions'));
    await validate(query);
    if (queries.get(query.name) !== null)
      throw new Refusal(
        409,
        'ResourceAlreadyExists',
        'a query of this name exists',
        'delete it, or choose another name',
      );
    if (queries.list().length >= QUERIES_MAX) throw invalid(`there are ${QUERIES_MAX} queries`, 'delete some');
    queries.set([query.name, query]);
    return jsonAnswer(view(query), { location: pathOf(query) }, 201);
  }

  function eventsOf(call: Call) {
    const query = queryOf(call);
    const other = call.params.keys().find(name => name !== 'perPage' && name !== 'nextPageToken');
    if (other !== undefined)
      throw badParameter(
        `a named query takes no parameter ${other.slice(0, 64)}`,
        'put filters into the query; to subscribe, open this address as a WebSocket',
      );
    const { name: queryName, extensions } = query;
    return answerEvents(repository, pages, call, { path: 'events', params: paramsOf(query), extensions, queryName });
  }

  return [
    {
      path: '/queries',
      GET: {
        answer(call) {
          const { perPage, position } = pages.requestOf(call);
          const found = queries.list(position, perPage + 1);
          const next = found.length > perPage ? found[perPage - 1]![0] : null;
          return jsonAnswer(
            found.slice(0, perPage).map(([, query]) => view(query)),
            pages.linkTo(call, next),
          );
        },
      },
      POST: { answer: create },
    },
    {
      path: '/queries/{name}',
      discover: existing(queryOf),
      GET: { answer: call => jsonAnswer(view(queryOf(call))) },
      DELETE: {
        alsoNeeds: 'submit',
        isBodiless: true,
        answer(call) {
          const query = queryOf(call);
          // In this order, a crash leaves no subscription without its query.
          subscriptions.endAllOf(query);
          queries.delete(query.name);
          return { status: 204 };
        },
      },
    },
    {
      path: '/queries/{name}/events',
      discover: existing(queryOf),
      GET: { xml: true, answer: eventsOf },
      async subscribe(call) {
        const start = await subscriptions.prepare(queryOf(call), controlsInUrl(call.params), epcFormatOf(call.request));
        return {
          headers: { 'gs1-query-min-record-time': new Date(start.minRecordTime).toISOString() },
          serve: channel => subscriptions.stream(start, channel),
        };
      },
    },
    {
      path: '/queries/{name}/subscriptions',
      discover: existing(queryOf),
      GET: {
        answer(call) {
          const all = subscriptions.webhooksOf(queryOf(call));
          return jsonAnswer(...pages.of(call, all, webhook => webhook.subscriptionID));
        },
      },
      POST: {
        alsoNeeds: 'read',
        async answer(call) {
          const query = queryOf(call);
          const { target, controls } = parseWebhook(await readDefinition(call.request));
          const start = await subscriptions.prepare(query, controls, epcFormatOf(call.request));
          // It may have been deleted meanwhile.
          queryOf(call);
          const webhook = subscriptions.addWebhook(start, target);
          return jsonAnswer(webhook, { location: `${pathOf(query)}/subscriptions/${webhook.subscriptionID}` }, 201);
        },
      },
    },
    {
      path: '/queries/{name}/subscriptions/{id}',
      discover: call => ({ 'gs1-query-min-record-time': webhookOf(call).minRecordTime }),
      GET: { answer: call => jsonAnswer(webhookOf(call)) },
      DELETE: {
        alsoNeeds: 'submit',
        isBodiless: true,
        answer(call) {
          subscriptions.end(webhookOf(call).subscriptionID);
          return { status: 204 };
        },
      },
    },
  ];
}
