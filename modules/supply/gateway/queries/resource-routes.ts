/** The resources that are views of the ledger: events, and the types, things, steps and places that they name. */
import { EPCIS_CONTEXT } from '../../client/epcis-document.ts';
import { EVENT_TYPES } from '../../rules/epcis/fields.ts';
import { type Answer, type Headers, jsonAnswer, notFound, type Refusal } from '../http/answer.ts';
import { epcFormatOf, headerOf } from '../http/negotiation.ts';
import type { Pages } from '../http/pages.ts';
import { type Call, existing, type Operation, type Route } from '../http/route.ts';
import { collectionXml } from '../xml/resources.ts';
import { type Catalogue, LIST_NAMES, type ListName } from './catalogue.ts';
import { answerEvents } from './events.ts';
import type { Repository } from './repository.ts';

const COLLECTIONS = ['eventTypes', 'epcs', ...LIST_NAMES];
const TOP_LEVEL = ['events', ...COLLECTIONS, 'capture', 'queries'];
/** Their members exist only if an event names them. */
const OF_IDS = ['events', 'epcs', 'readPoints', 'bizLocations'];

/** The id in the URL of an event, and in that of a member of a collection or of its events. */
const EVENT_ID = /(?<=^\/events\/)[^?]+?(?=\/?(?:\?|$))/;
const MEMBER_ID = new RegExp(`(?<=^/(?:${COLLECTIONS.join('|')})/)[^?]+?(?=(?:/events)?/?(?:\\?|$))`);

/** Escapes the slashes of an id for the router. Clients often leave them as they are, as in a Digital Link. */
export const escapeIds = (url: string): string =>
  url.replace(url.startsWith('/events/') ? EVENT_ID : MEMBER_ID, id => id.replaceAll('/', '%2F'));

const collection = (member: readonly string[], headers: Headers = {}): Answer =>
  jsonAnswer({ '@context': EPCIS_CONTEXT, type: 'Collection', member }, headers);

const noMember = (name: string): Refusal => notFound(`${name} has no such member`, `GET /${name} lists them`);

/** The path at a node of the events of a member. */
function eventsPath(name: string, { ids: [id] }: Call): string {
  // A URL would resolve these.
  if (id === '.' || id === '..') throw noMember(name);
  return `${name}/${encodeURIComponent(id!)}${name === 'events' ? '' : '/events'}`;
}

interface ResourcePorts {
  readonly repository: Repository;
  readonly catalogue: Catalogue;
  readonly pages: Pages;
  readonly createEvent: Operation;
}

export function resourceRoutes({ repository, catalogue, pages, createEvent }: ResourcePorts): readonly Route[] {
  const events = (pathOf: (call: Call) => string): Operation => ({
    xml: true,
    answer(call) {
      const extensions = headerOf(call.request, 'gs1-extensions');
      return answerEvents(repository, pages, call, { path: pathOf(call), params: call.params, extensions });
    },
  });

  async function find(name: string, call: Call): Promise<void> {
    const page = await repository.events(eventsPath(name, call), new URLSearchParams({ perPage: '1' }));
    if (OF_IDS.includes(name) && page.events.length === 0 && page.next === null) throw noMember(name);
  }

  async function listEpcs(call: Call): Promise<Answer> {
    epcFormatOf(call.request);
    const { perPage, position } = pages.requestOf(call);
    const params = new URLSearchParams({ perPage: String(perPage), ...(position && { nextPageToken: position }) });
    const { body, next } = await repository.get('epcs', params);
    return collection(body.get('member') as string[], pages.linkTo(call, next?.get('nextPageToken') ?? null));
  }

  async function listNamed(name: ListName, call: Call): Promise<Answer> {
    epcFormatOf(call.request);
    const { perPage, position } = pages.requestOf(call);
    const members = await catalogue(name, position, perPage + 1);
    const next = members.length > perPage ? members[perPage - 1]! : null;
    return collection(members.slice(0, perPage), pages.linkTo(call, next));
  }

  const eventsAt = (path: string, name: string): Route => ({
    path,
    discover: existing(call => find(name, call)),
    GET: events(call => eventsPath(name, call)),
  });

  const memberOf = (name: string): Route => ({
    path: `/${name}/{id}`,
    discover: existing(call => find(name, call)),
    GET: { answer: call => find(name, call).then(() => collection(['events'])) },
  });

  return [
    {
      path: '/',
      GET: {
        xml: true,
        answer: ({ wantsXml }) => (wantsXml ? { text: collectionXml(TOP_LEVEL) } : collection(TOP_LEVEL)),
      },
    },
    { path: '/events', GET: events(() => 'events'), POST: createEvent },
    eventsAt('/events/{id}', 'events'),
    { path: '/eventTypes', GET: { answer: call => collection(...pages.of(call, EVENT_TYPES.toSorted(), String)) } },
    { path: '/epcs', GET: { answer: listEpcs } },
    ...LIST_NAMES.map((name): Route => ({ path: `/${name}`, GET: { answer: call => listNamed(name, call) } })),
    ...COLLECTIONS.flatMap(name => [memberOf(name), eventsAt(`/${name}/{id}/events`, name)]),
  ];
}
