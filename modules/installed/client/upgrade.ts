/** Whether a version of a module can follow another without losing, or misreading, what that has stored. */
import { fromJson, toJson } from '../../../ledger/module/json.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import {
  type Attempt,
  columnsOf,
  type Declarations,
  type DeclaredEntry,
  type DeclaredTable,
  type Example,
  prefixOf,
} from '../rules/declarations.ts';

export interface Running {
  readonly declarations: Declarations;
  readonly examples: readonly Example[];
}

export interface Next {
  readonly declarations: Declarations;
  readonly attempt: Attempt;
}

const limitOf = (shape: Shape): number => ('max' in shape ? shape.max : 'bytesMax' in shape ? shape.bytesMax : 0);

/** Whether the JSON of every value of `written` is one of `read` too, and means the same. */
function canRead(read: Shape, written: Shape): boolean {
  if (read.type === 'option') return canRead(read.item, written.type === 'option' ? written.item : written);
  if (read.type !== written.type || read.meaning !== written.meaning || limitOf(read) < limitOf(written)) return false;
  if (read.isPositive && !written.isPositive) return false;
  if (read.form !== undefined && read.form !== written.form) return false;
  if (read.type === 'list' && written.type === 'list') return canRead(read.item, written.item);
  if (read.type === 'oneOf' && written.type === 'oneOf')
    return written.values.every(value => read.values.includes(value));
  if (read.type === 'union' && written.type === 'union')
    return Object.entries(written.variants).every(
      ([name, { shape }]) => Object.hasOwn(read.variants, name) && canRead(read.variants[name]!.shape, shape),
    );
  if (read.type !== 'struct' || written.type !== 'struct') return true;
  return Object.keys({ ...read.fields, ...written.fields }).every(name => {
    const now = read.fields[name];
    const before = written.fields[name];
    return now !== undefined && (before === undefined ? now.type === 'option' : canRead(now, before));
  });
}

export function exampleProblem(
  { migration, input, output }: Omit<Example, 'entry'>,
  now: DeclaredEntry,
  next: Next,
): string | null {
  const found = next.attempt(now.key, migration, input);
  if (migration === null)
    return !found.ok || found.value === output
      ? null
      : `the keys of ${now.key} change, "${output}" to "${found.value}", so its values would be lost; use a new entry beside it`;
  const shape = now.earlier[migration + 1] ?? now.value;
  const expected = JSON.stringify(toJson(shape, fromJson(shape, output)));
  return found.ok && JSON.stringify(found.value) === expected
    ? null
    : `migration ${migration + 1} of ${now.key} no longer converts ${JSON.stringify(input)} to ${expected}; leave it as it was, and append another`;
}

/** Returns the entry of the next version that has the same keys. */
export const successorOf = (before: DeclaredEntry, { declarations }: Next): DeclaredEntry | undefined =>
  declarations.state.find(
    ({ key }) => prefixOf(key) === prefixOf(before.key) && key.includes('<') === before.key.includes('<'),
  );

function entryProblem(before: DeclaredEntry, examples: readonly Example[], next: Next): string | null {
  const now = successorOf(before, next);
  if (now === undefined) return `it does not declare ${before.key}, whose values could not be read any more`;
  if (now.isListed !== before.isListed)
    return `${now.key} changes between entry and listedEntry, so its list would be wrong; use a new entry beside it`;
  if (now.earlier.length < before.earlier.length) return `${now.key} lacks migrations that it has had`;
  const read = [...now.earlier, now.value];
  const wrong = [...before.earlier, before.value].findIndex((written, i) => !canRead(read[i]!, written));
  if (wrong < 0) {
    const problems = examples.filter(({ entry }) => entry === before.key).map(each => exampleProblem(each, now, next));
    return problems.find(problem => problem !== null) ?? null;
  }
  return wrong === now.earlier.length
    ? `the type of ${now.key} has changed; append migration(OLD_TYPE, convert) to its migrations`
    : `migration ${wrong + 1} of ${now.key} does not read the type that was stored`;
}

/** An export fills a table again from all events since block 1, by the latest declaration. */
function tableProblem(before: DeclaredTable, earlier: Declarations, next: Declarations): string | null {
  const now = next.tables.find(({ name }) => name === before.name);
  if (now === undefined) return `it does not declare the table ${before.name}, which exports would stop filling`;
  const columns = columnsOf(now, next);
  const isKept =
    String(now.key) === String(before.key) &&
    before.events.every(kind => now.events.includes(kind)) &&
    before.deletedBy.every(kind => now.deletedBy.includes(kind)) &&
    Object.entries(columnsOf(before, earlier)).every(([name, type]) => columns[name] === type);
  return isKept
    ? null
    : `the table ${now.name} changes its key, or loses events or columns; a table can only gain them`;
}

/** Returns what the declarations and examples show to be wrong, without any stored value. */
export function upgradeProblem({ declarations: running, examples }: Running, next: Next): string | null {
  const problems = [
    ...running.state.map(entry => entryProblem(entry, examples, next)),
    ...running.tables.map(table => tableProblem(table, running, next.declarations)),
  ].filter(problem => problem !== null);
  return problems.length === 0 ? null : problems.join('; ');
}

export const upgradeUnsafe = (name: string, problem: string): FaultError =>
  new FaultError({
    code: 'UPGRADE_UNSAFE',
    message: `this version of ${name} cannot follow the one that runs: ${problem}`,
    hint: 'change that, and pack it again; "Upgrades" in modules/installed/README.md has an example',
  });

/** Throws UPGRADE_UNSAFE. */
export function checkUpgrade(running: Running, next: Next): void {
  const problem = upgradeProblem(running, next);
  if (problem !== null) throw upgradeUnsafe(running.declarations.name, problem);
}
