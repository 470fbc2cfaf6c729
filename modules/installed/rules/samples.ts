/** Made-up values of a type, to try a module with. */
import type { Millis } from '../../../ledger/types/ids.ts';
import type { JsonRecord, JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { DAY_MS, formatTime } from '../../../ledger/types/timestamp.ts';

const YEAR_MS = 365 * DAY_MS;
/** Nested lists would otherwise make a payload of any size. */
const LIST_DEPTH_MAX = 3;

export const ROUNDS: readonly number[] = [0, 1, 2, 3];

interface World {
  readonly time: Millis;
  readonly addresses: readonly string[];
}

/** Round 0 has the least of everything. Later rounds have ordinary values, and go through the alternatives. */
export function sampleOf(shape: Shape, round: number, world: World, lists = 0): JsonValue {
  const pick = <T>(choices: readonly T[]): T => choices[round % choices.length]!;
  const inner = (each: Shape): JsonValue => sampleOf(each, round, world, lists);
  if (shape.meaning === 'time') return formatTime(round === 0 ? 0 : world.time + YEAR_MS);
  if (shape.meaning === 'member') return pick(['nobody', 'org1', 'org2']);
  if (shape.meaning === 'token') return round === 0 ? 'NONE' : 'QRT';
  switch (shape.type) {
    case 'bool':
      return pick([false, true]);
    case 'address':
      return pick(world.addresses);
    case 'uint':
      return Math.min(round, shape.max);
    case 'bigUint':
      return String(Math.min(round, shape.bytesMax));
    case 'bytes':
      return new Uint8Array(Math.min(round, shape.bytesMax)).toBase64();
    case 'hex':
      return '00'.repeat(shape.length);
    case 'text':
      return 'a'.repeat(Math.min(round, 1, shape.bytesMax));
    case 'list': {
      const length = lists < LIST_DEPTH_MAX ? Math.min(round, shape.max) : 0;
      return Array.from({ length }, (_, i) => sampleOf(shape.item, i + 1, world, lists + 1));
    }
    case 'option':
      return round === 0 ? null : inner(shape.item);
    case 'struct':
      return Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, inner(field)]));
    case 'union': {
      const [type, variant] = pick(Object.entries(shape.variants));
      return { type, ...(inner(variant.shape) as JsonRecord) };
    }
    default:
      return pick((shape as { readonly values: readonly JsonValue[] }).values);
  }
}
