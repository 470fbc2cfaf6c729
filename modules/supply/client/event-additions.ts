/** What members add to EPCIS events for people, such as a complaint. The ledger records it, but does not use it. */
import { lastPart } from '../queries/search-terms.ts';
import { DIGESTS } from './concealed-event.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The names and texts of the fields outside the EPCIS vocabulary, which have a prefix, such as `alta:finding`, and of
 * the master data of the things in an event (`ilmd`). Of concealed fields, it tells only the number.
 */
export const additionsOf = ({ ilmd, ...event }: Fields): readonly (readonly [name: string, value: string])[] =>
  [
    ...Object.entries(event).filter(([name]) => name.includes(':')),
    ...(typeof ilmd === 'object' && ilmd !== null ? Object.entries(ilmd) : []),
  ].map(([name, value]) =>
    name === DIGESTS
      ? ['concealedFields', String([value].flat().length)]
      : [name, typeof value === 'string' ? value : JSON.stringify(value)],
  );

/**
 * A word of the GS1 vocabulary as readable text. Accepts any spelling, such as `gs1:AbsoluteHumidity` or
 * `ALARM_CONDITION`.
 */
export const termText = (term: string): string =>
  lastPart(term)
    .replaceAll(/(?<=[a-z])(?=[A-Z])|_/g, ' ')
    .toLowerCase();
