import { STATE_KEY_BYTES_MAX } from '../../ledger/state/overlay.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { bytes, type Codec, option, text } from '../../ledger/types/codec.ts';

const VALUE_BYTES_MAX = 16 * 1024 * 1024;
/** Changed keys of one block. A limit for the decoder, above what a block of 8 MB can change. */
const CHANGES_MAX = 4_000_000;

/** State keys with their new or previous values. null means that the key does not exist. */
export type StateValues = ReadonlyMap<string, Bytes | null>;
export type StateEntry = readonly [key: string, value: Bytes];

const name = text(STATE_KEY_BYTES_MAX);
const optionalValue = option(bytes(VALUE_BYTES_MAX));

/** Encoded as a list of (key, optional value), without allocating an object for each. */
export const stateValues: Codec<StateValues> = {
  write(writer, values) {
    writer.varint(values.size);
    for (const [key, value] of values) {
      name.write(writer, key);
      optionalValue.write(writer, value);
    }
  },
  read(reader) {
    const count = reader.varint();
    if (count > CHANGES_MAX || count > reader.remaining) reader.fail('more changes than there can be');
    const values = new Map<string, Bytes | null>();
    for (let i = 0; i < count; i++) values.set(name.read(reader), optionalValue.read(reader));
    return values;
  },
};
