/** What the conditions of a filter of events mean, for the subscriptions of a node and for those who read its blocks. */
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import type { ReceiptEvent } from '../api.ts';

/** An event concerns what it names. */
export const namesIn = ({ attributes }: ReceiptEvent): readonly string[] => Object.values(attributes);

/** How events can name a concern. The ledger writes public keys differently from the API, and hex in lower case. */
export const spellingsOf = (concern: string): ReadonlySet<string> =>
  new Set([concern, parsePublicKey(concern) ?? concern.replace(/^0x\w+$/, hex => hex.toLowerCase())]);

/** A filter with any other kind is refused: a typing error would look like a ledger on which nothing happens. */
export const eventKindsOf = (modules: readonly LedgerModule[]): readonly string[] =>
  modules.flatMap(({ events }) => Object.keys(events));

interface Kinds {
  readonly events: object;
  readonly operations: readonly { readonly kind: string }[];
}

/** The kinds in any version of an installed module. Null if the node lacks one, which may have any. */
export function kindsIn(versions: readonly (Kinds | null)[], what: 'event' | 'operation'): readonly string[] | null {
  if (versions.includes(null)) return null;
  const kindsOf = ({ events, operations }: Kinds): string[] =>
    what === 'event' ? Object.keys(events) : operations.map(({ kind }) => kind);
  return [...new Set(versions.flatMap(version => kindsOf(version!)))];
}
