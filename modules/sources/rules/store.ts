import { sha256Hex } from '#crypto';
import { done, operation, weigh } from '../../../ledger/module/operation.ts';
import { SOURCES_SINCE } from '../../../ledger/rules-version.ts';
import { bytes, struct } from '../../../ledger/types/codec.ts';
import { PART_BYTES_MAX, parts } from './state.ts';

export const HASHED_BYTES_PER_WEIGHT = 128;

/** Keeps a part of a file under its hash. So nobody can spoil an upload, and a repeated one does no harm. */
export const store = operation({
  kind: 'sources.store',
  since: SOURCES_SINCE,
  schema: struct({ part: bytes(PART_BYTES_MAX) }),
  refusals: [],
  apply(context, { part }) {
    weigh(context, Math.floor(part.length / HASHED_BYTES_PER_WEIGHT));
    parts.set(context.state, part, sha256Hex(part));
    return done;
  },
});
