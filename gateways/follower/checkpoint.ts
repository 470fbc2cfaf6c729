/** What an export of events stores: its cursor, and what that is a cursor of. */
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { usageError } from '../../cli/fault.ts';
import { tryParseJson } from '../../client/rpc/untrusted-json.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Conditions, EventFilter } from './filter.ts';
import { type Cursor, checkSameNetwork, type Follower } from './follower.ts';

export interface Checkpoint {
  readonly version: 1;
  readonly genesisId: string;
  readonly filter: Conditions;
  /** The `--from` with which the export began. */
  readonly from: string;
  readonly next: Cursor;
}

/** What the user asks for. */
export interface Selection {
  readonly filter: EventFilter;
  readonly from: string | undefined;
}

/** For errors: where a checkpoint is kept, and how to begin a new export. */
export interface Place {
  readonly name: string;
  readonly anew: string;
}

const FIRST_BLOCK = '1';

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const texts = v.array(v.string());
const schema = v.object({
  version: v.literal(1),
  genesisId: v.string(),
  filter: v.object({ modules: texts, kinds: texts, accounts: texts }),
  from: v.string(),
  next: v.object({ height: count, index: count, lastBlock: v.nullable(v.string()) }),
});

export function firstCheckpoint({ genesisId, finalHeight }: Follower, selection: Selection): Checkpoint {
  const { filter, from = FIRST_BLOCK } = selection;
  const [height, index = 0] = from === 'next' ? [finalHeight + 1] : (from.split(':').map(Number) as [number, number?]);
  if (height > finalHeight + 1)
    throw usageError(`--from is ${from}, but the last block is ${finalHeight}`, 'give a lower height, or next');
  return { version: 1, genesisId, filter: filter.conditions, from, next: { height, index, lastBlock: null } };
}

/** Throws CURSOR_DAMAGED, EXPORT_EXISTS, or OTHER_NETWORK, OTHER_FILTER or OTHER_START if it is of another export. */
export function parseCheckpoint(text: string, follower: Follower, selection: Selection, place: Place): Checkpoint {
  const refusal = (code: string, problem: string, hint: string): FaultError =>
    new FaultError({ code, message: `the cursor in ${place.name} ${problem}`, hint: `${hint}, or ${place.anew}` });
  const parsed = v.safeParse(schema, tryParseJson(text));
  if (!parsed.success)
    throw refusal('CURSOR_DAMAGED', 'is damaged, or of a newer release', 'use the release that has written it');
  const { genesisId, filter, from } = parsed.output;
  checkSameNetwork(`the cursor in ${place.name}`, genesisId, follower.genesisId, place.anew);
  if (!isDeepStrictEqual(filter, selection.filter.conditions))
    throw refusal('OTHER_FILTER', `is of an export with ${filterText(filter)}`, 'give the same filter');
  // A script that always gives `--from next` would skip events after the cursor is lost.
  if (selection.from === 'next')
    throw refusal('EXPORT_EXISTS', 'exists, and --from next only creates one', 'leave out --from to continue it');
  // The same `--from` is accepted, as a service restarts with its options. Another one would silently have no effect.
  if (selection.from !== undefined && selection.from !== from)
    throw refusal('OTHER_START', `is of an export that began with --from ${from}`, 'leave out --from to continue it');
  return parsed.output;
}

function filterText({ modules, kinds, accounts }: Conditions): string {
  const given = Object.entries({ module: modules, kind: kinds, account: accounts }).filter(([, all]) => all.length > 0);
  return given.map(([option, all]) => `--${option} ${all.join(',')}`).join(' ') || 'no filter';
}
