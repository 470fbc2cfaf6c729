/** The resources that are views of the ledger: events, and the types, things, steps and places that they name. */
import { EPCIS_CONTEXT } from '../../rules/epcis/document.ts';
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

const collection = (member: readonly string[], headers: Headers = {}): Answer =>
  jsonAnswer({ '@context': EPCIS_CONTEXT, type: 'Collection', member }, headers);

const noMember = (name: string): Refusal => notFound(`${name} has no such member`, `GET /${name} lists them`);

/** The path at a node of the events of a member. */
function eventsPath({ ids: [name, id] }: Call): string {
  // A URL would resolve these.
  if (id === '.' || id === '..') throw noMember(name!);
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

  async function find(call: Call): Promise<void> {
    const name = call.ids[0]!;
    const page = await repository.events(eventsPath(call), new URLSearchParams({ perPage: '1' }));
    if (OF_IDS.includes(name) && page.events.length === 0 && page.next === null) throw noMember(name);
  }

  async function listEpcs(call: Call): Promise<Answer> {
    epcFormatOf(call.request);
    const { perPage, position } = pages.requestOf(call);
    const params = new URLSearchParams({ perPage: String(perPage), ...(position && { nextPageToken: position }) });
    const { body, next } = await repository.get('epcs', params);
    return collection(body.get('member') as string[], pages.linkTo(call, next?.get('nextPageToken') ?? null));
  }

  async function listNamed(call: Call): Promise<Answer> {
    epcFormatOf(call.request);
    const { perPage, position } = pages.requestOf(call);
    const members = await catalogue(call.ids[0] as ListName, position, perPage + 1);
    const next = members.length > perPage ? members[perPage - 1]! : null;
    return collection(members.slice(0, perPage), pages.linkTo(call, next));
  }

  // An id may contain slashes that were not escaped.
  const member = `^/(${COLLECTIONS.join('|')})/(.+)`;
  return [
    {
      path: /^\/$/,
      GET: {
        xml: true,
        answer: ({ wantsXml }) => (wantsXml ? { status: 200, text: collectionXml(TOP_LEVEL) } : collection(TOP_LEVEL)),
      },
    },
    { path: /^\/events$/, GET: events(() => 'events'), POST: createEvent },
    { path: /^\/(events)\/(.+)$/, discover: existing(find), GET: events(eventsPath) },
    { path: /^\/eventTypes$/, GET: { answer: call => collection(...pages.of(call, EVENT_TYPES.toSorted(), String)) } },
    { path: /^\/epcs$/, GET: { answer: listEpcs } },
    { path: new RegExp(`^/(${LIST_NAMES.join('|')})$`), GET: { answer: listNamed } },
    { path: new RegExp(`${member}/events$`), discover: existing(find), GET: events(eventsPath) },
    {
      path: new RegExp(`${member}$`),
      discover: existing(find),
      GET: { answer: call => find(call).then(() => collection(['events'])) },
    },
  ];
}
