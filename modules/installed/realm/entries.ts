/** The entries of a bundle: its only way to the state, and only to the keys that it declares below its name. */
import { entry } from '../../../ledger/module/entry.ts';
import { binaryStoredValue, type StoredValue } from '../../../ledger/module/installed.ts';
import { KEY_PARTS_KEPT } from '../../../ledger/rules-version.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { JsonValue } from '../../../ledger/types/json-value.ts';
import { type DeclaredEntry, escapeKey, hasForm, prefixOf } from '../rules/declarations.ts';
import { KeyIndex } from '../rules/key-index.ts';
import { checkOwner, claimKey, ownerOf } from '../rules/key-parts.ts';
import { deep, expose, listOf, newRecord, type Untyped } from './context.ts';
import { charge, compared, follows, surcharge } from './meter.ts';
import { running, runningOperation } from './run.ts';
import { seal, shapeIn } from './types.ts';
import { binaryJsonOf, type CheckedShape, copyOut, jsonOf, storedIn } from './values.ts';

/** The API proves no longer key. */
const KEY_LENGTH_MAX = 512;
const PAGE_DEFAULT = 100;
const PAGE_MAX = 1_000;
/** For searching and copying the pages of an index. */
const INDEX_STEPS = 256;
/** For finding a part in its key, and for the hashes of a key whose parts are ambiguous. */
const PART_STEPS = 16;
const OWNER_STEPS = 256;

const stored = entry(binaryStoredValue, (key: string) => key);

interface Parts {
  readonly shape: CheckedShape;
  readonly path: (...parts: unknown[]) => unknown;
  readonly isListed: boolean;
}

class Entry {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  static partsIn(handle: Untyped): Parts {
    assert(typeof handle === 'object' && handle !== null && #parts in handle, 'an entry is expected');
    return handle.#parts;
  }
}

export const { partsIn } = Entry;

/** An entry that the module of this run declares. */
interface Declared extends Parts {
  readonly form: DeclaredEntry['key'];
  readonly migrations: readonly Untyped[];
}

function declaredAs(handle: unknown): Declared {
  const { declarations, module } = running();
  charge(declarations.state.length);
  const found = declarations.state.find(({ key }) => module.state[key].entry === handle);
  assert(found !== undefined, 'the entry is not in the `state` of the module');
  const { shape, path } = partsIn(handle);
  const migrations = found.earlier.map((_, i) => module.state[found.key].migrations[i]);
  return { shape, path, isListed: found.isListed, form: found.key, migrations };
}

function pathOf({ path }: Parts, parts: readonly unknown[]): string {
  const key = compared(path(...parts));
  assert(typeof key === 'string', 'the key of an entry must be a text');
  return key;
}

interface Key {
  readonly key: string;
  /** Set if other parts could make the same key. */
  readonly owner: Hash | null;
}

function keyOf(declared: Declared, parts: readonly unknown[]): Key {
  const path = pathOf(declared, parts);
  const key = escapeKey(path);
  assert(key.length <= KEY_LENGTH_MAX, `a key of more than ${KEY_LENGTH_MAX} characters`);
  if (!hasForm(key, declared.form)) throw new Error(`the key ${key} is not of the form ${declared.form}`);
  if (parts.length < 2 || !follows(KEY_PARTS_KEPT)) return { key, owner: null };
  const texts = parts.filter(part => Object(part) !== part).map(part => String(compared(part)).toWellFormed());
  charge(PART_STEPS * texts.length);
  const owner = ownerOf(declared.form, path, texts);
  if (owner !== null) charge(OWNER_STEPS);
  return { key, owner };
}

/** The type of an entry's values after so many of its migrations. */
const shapeAfter = (count: number, migrations: readonly Untyped[], last: CheckedShape): CheckedShape =>
  count < migrations.length ? shapeIn(migrations[count].from) : last;

/** A value is migrated whenever it is read, until it is written again. So an upgrade takes no time, whatever the state. */
function valueIn({ shape, migrations }: Declared, { migrations: done, value }: StoredValue): unknown {
  assert(done <= migrations.length, 'a later version has written this value, with a migration that this one lacks');
  let json = value;
  for (let i = done; i < migrations.length; i++) {
    const { convert } = migrations[i];
    json = binaryJsonOf(
      shapeAfter(i + 1, migrations, shape),
      convert(storedIn(shapeAfter(i, migrations, shape), json)),
    );
  }
  return storedIn(shape, json);
}

/** Runs one of the functions of an entry's declaration on JSON, as `Attempt` describes it. */
export function tryDeclared({ entry, migrations }: Untyped, at: number | null, input: JsonValue): JsonValue {
  const parts = partsIn(entry);
  if (at === null) return pathOf(parts, input as readonly JsonValue[]);
  const { from, convert } = migrations[at];
  return jsonOf(shapeAfter(at + 1, migrations, parts.shape), convert(storedIn(shapeIn(from), input)));
}

function get(this: unknown, _state: unknown, ...parts: unknown[]): unknown {
  const declared = declaredAs(this);
  const { state } = running().view;
  const { key, owner } = keyOf(declared, parts);
  if (owner !== null) checkOwner(state, key, owner);
  const found = stored.get(state, key);
  return found && valueIn(declared, found);
}

function set(this: unknown, _state: unknown, value: unknown, ...parts: unknown[]): void {
  const { state } = runningOperation();
  const declared = declaredAs(this);
  const { key, owner } = keyOf(declared, parts);
  if (owner !== null) claimKey(state, key, owner, value !== null);
  const next =
    value === null ? null : { migrations: declared.migrations.length, value: binaryJsonOf(declared.shape, value) };
  if (declared.isListed && (state.get(key) === null) !== (next === null)) {
    const prefix = prefixOf(declared.form);
    const index = new KeyIndex(state, prefix);
    charge(INDEX_STEPS);
    if (next === null) index.remove(key.slice(prefix.length));
    else index.add(key.slice(prefix.length));
  }
  stored.set(state, next, key);
}

/** Escaping is slow, and what follows the length of the longest key changes no comparison with a key. */
const boundOf = (text: string): string =>
  escapeKey(typeof text === 'string' ? text.slice(0, KEY_LENGTH_MAX + 1).toWellFormed() : text);

function list(this: unknown, _state: unknown, request: unknown = null): unknown {
  const { state } = running().view;
  const declared = declaredAs(this);
  assert(declared.isListed, 'only a listedEntry can be listed');
  const given = copyOut(request) ?? {};
  const limit = given.limit ?? PAGE_DEFAULT;
  assert(Number.isInteger(limit) && limit >= 1 && limit <= PAGE_MAX, `a page has 1 to ${PAGE_MAX} items`);
  const wanted = boundOf(given.prefix ?? '');
  // A space sorts before every character of a key.
  const after = typeof given.cursor === 'string' ? `${boundOf(given.cursor)} ` : '';
  const prefix = prefixOf(declared.form);
  const keys: string[] = [];
  charge(INDEX_STEPS);
  surcharge(wanted.length + after.length);
  for (const key of new KeyIndex(state, prefix).from(compareText(after, wanted) > 0 ? after : wanted))
    if (!key.startsWith(wanted) || keys.push(key) > limit) break;
  const items = keys.slice(0, limit).map(key =>
    Object.assign(newRecord(), {
      key: compared(decodeURIComponent(key)),
      value: valueIn(declared, stored.get(state, prefix + key)!),
    }),
  );
  return Object.assign(newRecord(), { items: listOf(items), next: keys.length > limit ? items.at(-1)!.key : null });
}

function path(this: unknown, ...parts: unknown[]): string {
  return pathOf(partsIn(this), parts);
}

seal(Entry, 'an entry', {
  get: expose(deep(get)),
  set: expose(deep(set)),
  list: expose(deep(list)),
  path: expose(path),
});

const creating = (isListed: boolean): object =>
  expose((type, path) => new Entry({ shape: shapeIn(type), path, isListed }));

export const ENTRIES: Readonly<Record<string, object>> = { entry: creating(false), listedEntry: creating(true) };
