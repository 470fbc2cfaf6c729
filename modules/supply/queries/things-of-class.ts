/** The lots and items of a product, or of another class. */
import { compareText } from '../../../ledger/types/bytes.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';
import { afterAllOf, idAfter } from './keys.ts';

/** No event needs to name a lot of which there are items. */
const FAMILIES = ['history', 'lot'];

/** Yields each once, in the order of their keys, in which lots come first. Begins behind the thing `after`. */
export function* thingsOfClass(reader: Reader, kind: string, after: string | null = null): Generator<string, void> {
  // The serial number of an asset or a document follows its class without a separator.
  const start = segment(kind) + (classUriOf(`${kind}0`) === kind ? '' : '~');
  for (let last = after ?? kind; ;) {
    const found = FAMILIES.flatMap(family => idAfter(reader, family, start, afterAllOf(last)) ?? []);
    const [next] = found.sort((a, b) => compareText(afterAllOf(a), afterAllOf(b)));
    if (next === undefined) return;
    yield next;
    last = next;
  }
}
