/** Answers a query for events with a page from a node. */
import { writeJson } from '../../../../ledger/types/json.ts';
import type { Answer } from '../http/answer.ts';
import { cbvFormatOf, epcFormatOf } from '../http/negotiation.ts';
import { badParameter, type Pages } from '../http/pages.ts';
import type { Call } from '../http/route.ts';
import { queryDocumentXml } from '../xml/events.ts';
import { recordTimeOf, timeText } from './follow.ts';
import type { Repository } from './repository.ts';
import { resultsOf } from './results.ts';

export interface EventQuery {
  /** Below `/epcis/` of a node. */
  readonly path: string;
  readonly params: URLSearchParams;
  readonly extensions: string;
  readonly queryName?: string;
}

/** In the position of a page, beside the parameters that differ from those of the first page. */
const SKIP = 'skip';

export async function answerEvents(
  repository: Repository,
  pages: Pages,
  call: Call,
  { path, params, extensions, ...named }: EventQuery,
): Promise<Answer> {
  const epcFormat = epcFormatOf(call.request);
  const cbvFormat = cbvFormatOf(call.request);
  const { perPage, position } = pages.requestOf(call);
  const first = new URLSearchParams(params);
  first.delete('nextPageToken');
  first.set('perPage', String(perPage));
  const asked = new URLSearchParams(first);
  const changes = new URLSearchParams(position ?? '');
  for (const [name, value] of changes) if (name !== SKIP) asked.set(name, value);
  const skip = Number(changes.get(SKIP) ?? 0);
  if (!(skip >= 0))
    throw badParameter('nextPageToken is not valid', 'take it from the Link header of the previous page');
  const page = await repository.events(path, asked, { extensions });
  let next = page.next && new URLSearchParams([...page.next].filter(([name, value]) => first.get(name) !== value));
  if (page.events.length > skip + perPage) {
    // A node returns a sorted result at once. Events that are recorded later must not shift its pages.
    const newest = Math.max(...page.events.map(recordTimeOf));
    next = new URLSearchParams({ [SKIP]: String(skip + perPage), LT_recordTime: timeText(newest + 1) });
  }
  const results = resultsOf({ ...page, events: page.events.slice(skip, skip + perPage) }, { epcFormat, ...named });
  return {
    status: 200,
    headers: {
      'gs1-epc-format': epcFormat,
      'quorate-recorded-since': page.recordedSince,
      ...pages.linkTo(call, next && String(next)),
    },
    text: call.wantsXml ? queryDocumentXml(results, cbvFormat) : writeJson(results),
  };
}
