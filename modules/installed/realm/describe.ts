/** Reads what a bundle declares, and checks it. What passes here must pass in every later release. */
import { isModuleName, MODULE_NAME_FORM } from '../../../ledger/module/installed.ts';
import { COMMON_REFUSALS, type EventAttributes, INSTALLED_REFUSALS } from '../../../ledger/module/module.ts';
import { isFieldName, NESTING_MAX } from '../../../ledger/types/json-value.ts';
import { ATTRIBUTES_MAX } from '../../../ledger/types/receipt.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { ATTRIBUTE_FORMS } from '../rules/attributes.ts';
import {
  type Declarations,
  type DeclaredEntry,
  type DeclaredOperation,
  type DeclaredQuery,
  type DeclaredTable,
  hasForm,
  prefixOf,
} from '../rules/declarations.ts';
import { SIGNED_ATTRIBUTES, signedKind } from '../rules/signers.ts';
import type { Untyped } from './context.ts';
import { partsIn } from './entries.ts';
import { charge } from './meter.ts';
import { isType, shapeIn, TYPE_EXPECTED } from './types.ts';
import { type CheckedShape, copyOut } from './values.ts';

const KIND_LENGTH_MAX = 48;
const ONE_OF_MAX = 512;
const TEXT_LENGTH_MAX = 1_000;
/** Types can share their parts, so a few lines can describe a tree of any size. */
const TYPE_STEPS = 16;

/** With these, nodes and clients say that a transaction is not recorded, or may be sent again. */
const RESERVED_CODES: readonly string[] = [
  ...Object.keys({ ...COMMON_REFUSALS, ...INSTALLED_REFUSALS }),
  ...['WRONG_CHAIN', 'TRANSACTION_TOO_LARGE', 'TOO_MANY_OPERATIONS', 'UNKNOWN_OPERATION', 'MALFORMED_PAYLOAD'],
  ...['EXPIRED', 'BEYOND_WINDOW', 'DUPLICATE', 'UNKNOWN_SENDER', 'WRONG_KEYS', 'OFFLINE_FULL', 'OVER_BUDGET'],
  ...['AFTER_NOT_RECORDED', 'NONCE_USED', 'NONCE_AHEAD', 'BUSY', 'RATE_LIMITED', 'OUTCOME_UNKNOWN', 'TIMEOUT'],
];

function demand(condition: unknown, problem: string): asserts condition {
  if (!condition) throw new Error(problem);
}

/** Nothing checks the types of a bundle, and a misspelt `signers` would let anybody act alone. */
function checkProperties(given: Untyped, owner: string, known: string): void {
  const names = known.split(' ');
  const unknown = Object.keys(given).find(name => !names.includes(name));
  if (unknown === undefined) return;
  const hint = didYouMean(unknown.slice(0, 64), names, `it can have ${names.join(', ')}`);
  throw new Error(`${owner} has the unknown property ${unknown}: ${hint}`);
}

function itemsOf(list: Untyped, what: string): Untyped[] {
  demand(list === undefined || Array.isArray(list), `${what} must be a list`);
  return [...(list ?? [])];
}

const fieldsOf = (object: Untyped): [string, Untyped][] => Object.entries(object ?? {});

function textOf(text: unknown, owner: string): string {
  demand(
    text === undefined || (typeof text === 'string' && text.length <= TEXT_LENGTH_MAX),
    `the text of ${owner} must be a short text`,
  );
  return text ?? '';
}

function checkUnique(names: readonly string[]): void {
  const repeated = names.find((name, i) => names.indexOf(name) !== i);
  demand(repeated === undefined, `${repeated} is declared twice`);
}

/** Returns a shape without its functions. */
function plain({ accepts, form, ...shape }: CheckedShape, owner: string, depth = 1): Shape {
  charge(TYPE_STEPS);
  demand(depth <= NESTING_MAX, `a type of ${owner} is nested too deeply`);
  const inner = (each: Shape): Shape => plain(each, owner, depth + 1);
  if (shape.type === 'struct') {
    const wrong = Object.keys(shape.fields).find(name => !isFieldName(name));
    demand(wrong === undefined, `${owner} cannot have a field "${wrong}": give it a name such as dueDate`);
    return {
      ...shape,
      fields: Object.fromEntries(Object.entries(shape.fields).map(([name, field]) => [name, inner(field)])),
    };
  }
  if (shape.type === 'union') {
    const variants = Object.entries(shape.variants).map(([name, variant]) => {
      const isValid = variant.shape.type === 'struct' && !Object.hasOwn(variant.shape.fields, 'type');
      demand(isValid, `the variant ${name} in ${owner} must be a struct without a field "type"`);
      return [name, { tag: variant.tag, shape: inner(variant.shape) }];
    });
    demand(variants.length > 0, `a union in ${owner} has no variants`);
    return { ...shape, variants: Object.fromEntries(variants) };
  }
  if (shape.type === 'oneOf') {
    const { values } = shape;
    const isValid =
      Array.isArray(values) &&
      values.length > 0 &&
      values.length <= ONE_OF_MAX &&
      values.every(value => typeof value === 'string');
    demand(isValid, `oneOf in ${owner} takes a list of 1 to ${ONE_OF_MAX} texts`);
  }
  if (accepts !== undefined) return { ...shape, form: textOf(form, owner) };
  return 'item' in shape ? { ...shape, item: inner(shape.item) } : shape;
}

function typeOf(type: unknown, owner: string): Shape {
  demand(isType(type), `${TYPE_EXPECTED} in ${owner}`);
  return plain(shapeIn(type), owner);
}

function structOf(type: unknown, owner: string): Shape {
  const shape = typeOf(type, owner);
  demand(shape.type === 'struct', `${owner} must take a struct`);
  demand(!Object.hasOwn(shape.fields, 'kind'), `${owner} cannot have a field "kind": give it another name`);
  return shape;
}

function kindOf(kind: unknown, module: string, what: string): string {
  const isValid = typeof kind === 'string' && new RegExp(`^${module}\\.[a-z][a-zA-Z]*$`).test(kind);
  const shown = typeof kind === 'string' ? `"${kind}"` : 'without a name';
  demand(
    isValid && kind.length <= KIND_LENGTH_MAX,
    `the ${what} ${shown} must be named ${module}.someWord, in at most ${KIND_LENGTH_MAX} letters`,
  );
  return kind;
}

function operationOf(given: Untyped, module: string, refusals: Declarations['refusals']): DeclaredOperation {
  const kind = kindOf(given.kind, module, 'operation');
  checkProperties(given, kind, 'kind text schema refusals signers apply subject overwrites expires isIdempotencyKey');
  demand(typeof given.apply === 'function', `${kind} has no function apply`);
  for (const code of itemsOf(given.refusals, `the refusals of ${kind}`))
    demand(
      code === 'NOT_AUTHORISED' || Object.hasOwn(refusals, code),
      `the module does not declare the refusal ${code} of ${kind}`,
    );
  const hasSigners = given.signers !== undefined;
  demand(!hasSigners || typeof given.signers === 'function', `the signers of ${kind} must be a function`);
  return { kind, text: textOf(given.text, kind), payload: structOf(given.schema, kind), hasSigners };
}

function queryOf(given: Untyped, module: string): DeclaredQuery {
  const name = kindOf(given.name, module, 'query');
  checkProperties(given, name, 'name text params result answer');
  demand(typeof given.answer === 'function', `${name} has no function answer`);
  return {
    name,
    text: textOf(given.text, name),
    params: structOf(given.params, name),
    result: typeOf(given.result, name),
  };
}

function entryOf([key, given]: [string, Untyped], module: string): DeclaredEntry {
  const isOwn = new RegExp(`^${module}/[a-zA-Z][\\w/-]*(<[ -~]+)?$`).test(key);
  demand(isOwn, `the key ${key} must be like ${module}/thing/<id>: a module has only the keys below its name`);
  const { shape, path, isListed } = partsIn(given.entry);
  checkProperties(given, key, 'entry text migrations');
  demand(typeof path === 'function', `the entry of ${key} needs a function that returns its key`);
  demand(!isListed || key.includes('<'), `${key} is a single key, and cannot be listed`);
  const earlier = itemsOf(given.migrations, `the migrations of ${key}`).map(({ from, convert }) => {
    demand(typeof convert === 'function', `a migration of ${key} has no function`);
    return typeOf(from, key);
  });
  return { key, text: textOf(given.text, key), value: plain(shape, key), earlier, isListed };
}

function stateOf(given: Untyped, module: string): readonly DeclaredEntry[] {
  const state = fieldsOf(given).map(each => entryOf(each, module));
  for (const one of state)
    for (const other of state.filter(each => each !== one)) {
      demand(
        !hasForm(prefixOf(other.key), one.key),
        `the keys of ${one.key} and ${other.key} cannot be told apart by their beginning`,
      );
      demand(given[one.key].entry !== given[other.key].entry, `${one.key} and ${other.key} have the same entry`);
    }
  return state;
}

function eventOf([kind, given]: [string, Untyped], module: string): [string, EventAttributes] {
  demand(kind !== signedKind(module), `the event ${kind} is that of operations with signers: give yours another name`);
  const attributes = fieldsOf(given);
  demand(attributes.length <= ATTRIBUTES_MAX, `${kind} has more than ${ATTRIBUTES_MAX} attributes`);
  for (const [name, type] of attributes) {
    demand(isFieldName(name), `${kind} cannot have an attribute "${name}": give it a name such as dueDate`);
    const isKnown = typeof type === 'string' && Object.hasOwn(ATTRIBUTE_FORMS, type);
    demand(isKnown, `the attribute ${name} of ${kind} must be one of ${Object.keys(ATTRIBUTE_FORMS).join(', ')}`);
  }
  return [kindOf(kind, module, 'event'), Object.fromEntries(attributes)];
}

function refusalOf([code, given]: [string, Untyped]): [string, string] {
  demand(/^[A-Z][A-Z0-9_]{0,63}$/.test(code), `the refusal "${code}" must be named like NOT_OPEN`);
  demand(!RESERVED_CODES.includes(code), `the ledger itself uses the code ${code}: give the refusal another`);
  return [code, textOf(given.text, code)];
}

function tableOf([name, given]: [string, Untyped], events: Declarations['events']): DeclaredTable {
  demand(
    /^[a-z][a-z0-9_]{0,23}$/.test(name),
    `the table "${name}" must be named like open_letters, in at most 24 characters`,
  );
  checkProperties(given, `the table ${name}`, 'text key events deletedBy');
  const namesIn = (part: string): string[] => copyOut(itemsOf(given[part], `${part} of the table ${name}`));
  const table = {
    name,
    text: textOf(given.text, name),
    key: namesIn('key'),
    events: namesIn('events'),
    deletedBy: namesIn('deletedBy'),
  };
  demand(table.events.length > 0, `the table ${name} has no events`);
  demand(table.key.length > 0 || table.deletedBy.length === 0, `the table ${name} needs a key to delete rows`);
  checkUnique([...table.events, ...table.deletedBy]);
  checkUnique(table.key);
  const types = new Map<string, string>();
  for (const kind of [...table.events, ...table.deletedBy]) {
    demand(Object.hasOwn(events, kind), `the table ${name} names ${kind}, which is no event of the module`);
    const attributes = events[kind]!;
    for (const column of table.key)
      demand(Object.hasOwn(attributes, column), `${kind} lacks ${column}, the key of the table ${name}`);
    for (const [column, type] of Object.entries(attributes)) {
      demand(
        column !== 'height' && column !== 'transactionIndex' && column !== 'eventIndex',
        `every table has a column ${column}: give that attribute of ${kind} another name`,
      );
      demand(
        types.getOrInsert(column, type) === type,
        `the events of the table ${name} give ${column} different types`,
      );
    }
  }
  return table;
}

/** `called` are the refusals of the functions that the bundle imports. Throws an error that says what is wrong. */
export function describe(module: Untyped, called: Declarations['refusals']): Declarations {
  const { name } = module;
  demand(typeof name === 'string' && isModuleName(name), `the name of a module must have ${MODULE_NAME_FORM}`);
  demand(module.openBlock === undefined, 'an installed module cannot have openBlock: it runs only in transactions');
  checkProperties(module, 'the module', 'name text uses operations queries state events refusals tables');
  const refusals = { ...called, ...Object.fromEntries(fieldsOf(module.refusals).map(refusalOf)) };
  const operations = itemsOf(module.operations, 'operations').map(each => operationOf(each, name, refusals));
  const queries = itemsOf(module.queries, 'queries').map(each => queryOf(each, name));
  checkUnique(operations.map(({ kind }) => kind));
  checkUnique(queries.map(query => query.name));
  const events = Object.fromEntries(fieldsOf(module.events).map(each => eventOf(each, name)));
  if (operations.some(({ hasSigners }) => hasSigners)) events[signedKind(name)] = SIGNED_ATTRIBUTES;
  const tables = fieldsOf(module.tables).map(each => tableOf(each, events));
  return {
    name,
    text: textOf(module.text, name),
    operations,
    queries,
    state: stateOf(module.state, name),
    events,
    refusals,
    tables,
  };
}
