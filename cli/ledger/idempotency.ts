/** Idempotency names, by which `--once` and files of payments take effect only once, as people type and read them. */

import type { ReceiptEvent } from '../../client/api.ts';
import { withIdempotencyNames } from '../../client/idempotency/event-names.ts';
import { decodeName, encodeName, NAME_LENGTH_MAX } from '../../client/idempotency/name.ts';
import { KEY_BYTES_MAX } from '../../ledger/system/kv/key-value.ts';
import { accept } from '../input/parse.ts';

/**
 * Parses the name of a payment or of --once. An empty name is refused: otherwise a script with an unset variable would
 * give all its payments the same name.
 */
export const parseOnceName = accept(
  text => encodeName(text, KEY_BYTES_MAX) !== null,
  'name for --once or a payment',
  `give one such as invoice-4711, of 1 to ${NAME_LENGTH_MAX} visible characters; ` +
    'joiners and the variation selectors of emoji are invisible',
);

/** Pairs the events of a receipt with the names that they were done under. */
export const withNames = (
  events: readonly ReceiptEvent[],
  sender?: string,
): readonly (readonly [ReceiptEvent, name: string | null])[] =>
  withIdempotencyNames(events, sender).map(([event, name]) => [event, name && decodeName(name)]);
