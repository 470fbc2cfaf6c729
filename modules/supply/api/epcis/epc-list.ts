/** Lists the items, lots and containers that events concern, in the order of their keys. */

import * as v from 'valibot';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { encodeCursor, type Page, pageParams, parameterError } from '../../../../node/module.ts';
import { LAST, segmentsUnder } from '../../queries/keys.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import { uriOfSegment } from '../../rules/state-keys.ts';

const HISTORIES = 'supply/history/';
const PER_PAGE_DEFAULT = 30;

export function* listEpcs(reader: Reader, params: URLSearchParams): Coroutine<Result<Page<string>, Fault>> {
  const limit = v.safeParse(pageParams.limit, Number(params.get('perPage') ?? PER_PAGE_DEFAULT));
  if (!limit.success) return parameterError('perPage', 'perPage is not valid', 'write a number from 1 to 500');
  const after = v.safeParse(pageParams.cursor, params.get('nextPageToken') ?? undefined);
  if (!after.success)
    return parameterError(
      'nextPageToken',
      'nextPageToken is not valid',
      'take it from the Link header of the previous page',
    );
  const segments: string[] = [];
  for (const segment of segmentsUnder(reader, HISTORIES, after.output ? `${HISTORIES}${after.output}/${LAST}` : null)) {
    if (segments.length === limit.output)
      return ok({ items: segments.map(uriOfSegment), next: encodeCursor(segments.at(-1)!) });
    segments.push(segment);
    yield;
  }
  return ok({ items: segments.map(uriOfSegment), next: null });
}
