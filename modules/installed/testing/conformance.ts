/**
 * The trial that `module pack` adds to the checks of loading: each operation and query is run with made-up values, on an
 * empty state and on what the others have left. Anybody could send those values, so none may make the module fail.
 */
import { installedPayload } from '../../../ledger/module/installed.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { JsonRecord, JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { DAY_MS, formatTime } from '../../../ledger/types/timestamp.ts';
import { invalidModule } from '../bundle/format.ts';
import type { LoadedModule } from '../realm/load.ts';
import { MemoryLedger, type TestMember } from './ledger.ts';

const YEAR_MS = 365 * DAY_MS;
/** Nested lists would otherwise make a payload of any size. */
const LIST_DEPTH_MAX = 3;

/** Round 0 has the least of everything. Later rounds have ordinary values, and go through the alternatives. */
function sampleOf(shape: Shape, round: number, ledger: MemoryLedger, lists = 0): JsonValue {
  const pick = <T>(choices: readonly T[]): T => choices[round % choices.length]!;
  const inner = (each: Shape): JsonValue => sampleOf(each, round, ledger, lists);
  if (shape.meaning === 'time') return formatTime(round === 0 ? 0 : ledger.time + YEAR_MS);
  if (shape.meaning === 'member') return pick(['nobody', 'org1', 'org2']);
  if (shape.meaning === 'token') return round === 0 ? 'NONE' : 'QRT';
  switch (shape.type) {
    case 'bool':
      return pick([false, true]);
    case 'address':
      return ledger.address(pick<TestMember>(['org0', 'org1']));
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
      return Array.from({ length }, (_, i) => sampleOf(shape.item, i + 1, ledger, lists + 1));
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

function refuse(name: string, input: JsonValue, failure: string): never {
  throw invalidModule(
    `${name} fails for ${JSON.stringify(input).slice(0, 300)}: ${failure}`,
    'anybody can send that: let an operation return refuse(…) for it, and a query null',
  );
}

const ENDLESS = 'it needs more work than a transaction may do, as an endless loop or recursion does';

/** Returns the number of runs. Throws MODULE_INVALID. */
export function checkConformance(module: LoadedModule): number {
  const { operations, queries } = module.declarations;
  const ledger = new MemoryLedger();
  ledger.activate(module);
  let runs = 0;

  function ask(round: number): void {
    for (const { name, params } of queries) {
      const input = sampleOf(params, round, ledger);
      const answer = ledger.queryJson(name, input);
      runs++;
      if (answer.ok || answer.error.code === 'INVALID_PARAMS') continue;
      refuse(
        name,
        input,
        answer.error.code === 'TOO_MUCH_WORK' ? ENDLESS : answer.error.message.replace(/^\S+ has failed: /, ''),
      );
    }
  }

  function send(round: number, member: TestMember): void {
    for (const { kind, payload } of operations) {
      const input = sampleOf(payload, round, ledger) as JsonRecord;
      const { code, failure } = ledger.send(member, { kind, payload: encode(installedPayload, input) });
      runs++;
      if (failure !== null || code === 'TOO_MUCH_WORK') refuse(kind, input, failure ?? ENDLESS);
    }
  }

  for (const round of [0, 1, 2, 3]) {
    ask(round);
    for (const member of ['org0', 'org1', 'org2'] as const) send(round, member);
    ask(round);
  }
  return runs;
}
