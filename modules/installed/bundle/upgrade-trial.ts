/** Tries the next version of a module on each value that is stored. */
import { binaryStoredValue } from '../../../ledger/module/installed.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { exampleProblem, type Next, successorOf, upgradeProblem } from '../client/upgrade.ts';
import { type DeclaredEntry, type Example, hasForm } from '../rules/declarations.ts';
import { keysProblem } from './key-functions.ts';

export interface Version extends Next {
  readonly bundle: string;
  examples(): readonly Example[];
}

/** Each is null if nothing is wrong. `problemOf` may be called only without a `problem`. */
export interface Trial {
  readonly problem: string | null;
  problemOf(key: string, value: Bytes): string | null;
}

/** The ledger's own keys below the name of a module. */
const BOOKKEEPING = /^[a-z]+\/\./;

function entryTrial(running: Version, next: Version, before: DeclaredEntry): Trial['problemOf'] {
  const now = successorOf(before, next)!;
  return (key, bytes) => {
    let { migrations: migration, value: input } = decodeTrusted(binaryStoredValue, bytes);
    for (; migration < now.earlier.length; migration++) {
      const isNew = migration >= before.earlier.length;
      const output = isNew ? next.attempt(now.key, migration, input) : running.attempt(before.key, migration, input);
      // What the running version cannot read is not lost by an upgrade, which may be the one that corrects it.
      if (!output.ok) return isNew ? `migration ${migration + 1} fails on the value of ${key}: ${output.error}` : null;
      const problem = isNew ? null : exampleProblem({ migration, input, output: output.value }, now, next);
      if (problem !== null) return `at ${key}, ${problem}`;
      input = output.value;
    }
    return null;
  };
}

/** `running` is null for a new module, and if only the name is to be checked. */
export function createTrial(name: string, next: Version, running: Version | null): Trial {
  const problem =
    next.declarations.name === name
      ? running &&
        (upgradeProblem({ declarations: running.declarations, examples: running.examples() }, next) ??
          keysProblem(running.bundle, next.bundle))
      : `the bundle declares the module ${next.declarations.name}`;
  if (problem !== null || running === null) return { problem, problemOf: () => null };
  const entries = running.declarations.state.map(entry => ({
    form: entry.key,
    check: entryTrial(running, next, entry),
  }));
  return {
    problem: null,
    problemOf: (key, value) =>
      BOOKKEEPING.test(key) ? null : (entries.find(({ form }) => hasForm(key, form))?.check(key, value) ?? null),
  };
}
