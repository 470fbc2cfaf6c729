/**
 * The trial that `module pack` adds to the checks of loading: each operation and query is run with made-up values, on an
 * empty state and on what the others have left. Anybody could send those values, so none may make the module fail.
 */
import { installedPayload } from '../../../ledger/module/installed.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { JsonRecord, JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { invalidModule } from '../bundle/format.ts';
import { migrationTrials } from '../realm/examples.ts';
import type { LoadedModule } from '../realm/load.ts';
import { ROUNDS, sampleOf } from '../rules/samples.ts';
import { MemoryLedger, type TestMember } from './ledger.ts';

function refuse(name: string, input: JsonValue, failure: string): never {
  throw invalidModule(
    `${name} fails for ${JSON.stringify(input).slice(0, 300)}: ${failure}`,
    'anybody can send that: let an operation return refuse(…) for it, and a query null',
  );
}

const ENDLESS = 'it needs more work than a transaction may do, as an endless loop or recursion does';

/** A module stores only some values of a type, so a migration is refused only if it converts none. */
function checkMigrations(module: LoadedModule): number {
  let runs = 0;
  for (const { key, earlier } of module.declarations.state)
    for (const [at, shape] of earlier.entries()) {
      const results = migrationTrials(shape).map(input => module.attempt(key, at, input));
      runs += results.length;
      const last = results.at(-1)!;
      if (!last.ok && results.every(({ ok }) => !ok))
        throw invalidModule(`migration ${at + 1} of ${key} fails: ${last.error}`);
    }
  return runs;
}

/** Returns the number of runs. Throws MODULE_INVALID. */
export function checkConformance(module: LoadedModule): number {
  const { operations, queries } = module.declarations;
  const ledger = new MemoryLedger();
  ledger.activate(module);
  const addresses = [ledger.address('org0'), ledger.address('org1')];
  const sample = (shape: Shape, round: number): JsonValue => sampleOf(shape, round, { time: ledger.time, addresses });
  let runs = checkMigrations(module);

  function ask(round: number): void {
    for (const { name, params } of queries) {
      const input = sample(params, round);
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
      const input = sample(payload, round) as JsonRecord;
      const { code, failure } = ledger.send(member, { kind, payload: encode(installedPayload, input) });
      runs++;
      if (failure !== null || code === 'TOO_MUCH_WORK') refuse(kind, input, failure ?? ENDLESS);
    }
  }

  for (const round of ROUNDS) {
    ask(round);
    for (const member of ['org0', 'org1', 'org2'] as const) send(round, member);
    ask(round);
  }
  return runs;
}
