/** The trial of an upgrade on what a module has stored. */
import { expect, it } from 'vitest';
import { json, ledgerWith, load } from './fixtures.ts';

/** `parts` are what its operation passes to the entry for an `id`. */
const vault = ({ key, form = '<id>', parts = 'id', type = 'uint()', migrations = '', helpers = '', made }) => `
${helpers}
const deposits = ${made ?? `entry(${type}, ${key})`};
ledgerModule({
  name: 'vault',
  state: { 'vault/d/${form}': { entry: deposits, migrations: [${migrations}] } },
  operations: [operation({ kind: 'vault.add', schema: struct({ id: text(60), count: uint() }), apply({ state }, { id, count }) {
    deposits.set(state, count, ${parts});
    return done;
  } })],
});`;

/** Returns why the upgrade is refused, or null. */
function problemOf(before, after, stored: Record<string, number>): string | null {
  const ledger = ledgerWith(vault(before));
  for (const [id, count] of Object.entries(stored))
    expect(ledger.send('org0', json('vault.add', { id, count }))).toMatchObject({ succeeded: true });
  try {
    ledger.activate(load(vault({ ...before, ...after })));
    return null;
  } catch (error) {
    expect(error).toMatchObject({ code: 'UPGRADE_UNSAFE' });
    return (error as Error).message;
  }
}

const keyed = (expression: string, parameters = 'id') => ({ key: `(${parameters}) => 'vault/d/' + ${expression}` });
const hashed = (expression: string) => keyed(`sha256Hex(utf8(${expression}))`);
const many = Object.fromEntries(Array.from({ length: 70 }, (_, i) => [`A${i}`, 1]));

it.each([
  ['drops a character', keyed('id'), keyed("id.replaceAll('-', '')"), { ...many, 'Z-1': 1 }],
  ['no longer drops one', keyed("id.replaceAll('-', '')"), keyed('id'), { 'PO-4711': 1 }],
  ['cuts it off', keyed('id'), keyed('String(id).slice(0, 8)'), { 'long enough': 1 }],
  ['cuts off less', keyed('id.slice(0, 16)'), keyed('id.slice(0, 32)'), { 'PO-2027-HAMBURG-004711': 1 }],
  [
    'uses a constant that has changed',
    { ...keyed('cut(id)'), helpers: 'const MAX = 16; function cut(text) { return text.slice(0, MAX); }' },
    { helpers: 'const MAX = 32; function cut(text) { return text.slice(0, MAX); }' },
    { a: 1 },
  ],
  [
    'uses a table that is filled otherwise',
    { ...keyed('(names.get(id) ?? id)'), helpers: "const names = new Map(); names.set('Köln', 'Cologne');" },
    { helpers: "const names = new Map(); names.set('Köln', 'Koeln');" },
    { Köln: 1 },
  ],
  [
    'is made with another argument',
    { helpers: `const counts = max => entry(uint(), ${keyed('id.slice(0, max)').key});`, made: 'counts(16)' },
    { made: 'counts(32)' },
    { a: 1 },
  ],
  ['replaces what is not ASCII', keyed('id'), keyed("id.replaceAll('ö', 'oe')"), { Größe: 1 }],
  ['hashes another text', hashed('id'), hashed("id.replaceAll('-', '')"), { 'PO-4711': 1 }],
  [
    'wraps a number',
    { ...keyed('id'), parts: 'count' },
    keyed("(typeof id === 'number' ? id % 100 : id)"),
    { a: 4711 },
  ],
  [
    'changes a second part',
    { ...keyed("a + '/' + b", 'a, b'), form: '<a>/<b>', parts: "'x', id" },
    keyed("a + '/' + b.replace('.', '')", 'a, b'),
    { 'v1.2': 1 },
  ],
  [
    'changes a field of an object',
    { ...keyed('of.id.trim()', 'of'), parts: '{ id }' },
    keyed("of.id.trim().replace('-', '')", 'of'),
    { 'PO-1': 1 },
  ],
])('an upgrade is refused if its key function %s', (_, before, after, stored) => {
  expect(problemOf(before, after, stored)).toMatch(/values (w|c)ould be lost/);
  expect(problemOf(before, {}, stored)).toBeNull();
});

it('an upgrade is refused if either version hides its key function behind a variable', () => {
  const aliased = (expression: string) => ({
    helpers: 'const kept = entry;',
    made: `kept(uint(), ${keyed(expression).key})`,
  });
  const refusal = /cannot be compared, so stored values could be lost: module.ts:2:/;
  expect(problemOf(aliased('id'), aliased("id.replaceAll('ß', 'ss')"), { Maß: 1 })).toMatch(refusal);
  expect(problemOf(keyed('id'), aliased('id'), { a: 1 })).toMatch(refusal);
});

it('an upgrade may lay a key function out otherwise, rename its variables, and change what it does not use', () => {
  const before = { ...keyed('id.slice(0, MAX)'), helpers: 'const MAX = 16, id = text(10);' };
  const key = `name /* of the order */ =>\n "vault/d/" + name.slice(0, LENGTH)`;
  expect(problemOf(before, { key, helpers: 'const id = text(20); const LENGTH = 0x10;' }, { a: 1 })).toBeNull();
});

it('an upgrade is refused if a new migration fails on a stored value', () => {
  const narrowed = { type: 'uint(1000)', migrations: 'migration(uint(), count => count)' };
  expect(problemOf(keyed('id'), narrowed, { small: 999 })).toBeNull();
  expect(problemOf(keyed('id'), narrowed, { small: 999, large: 1001 })).toContain(
    'fails on the value of vault/d/large',
  );
});

it('an upgrade is refused if it changes what a migration makes of a stored value', () => {
  const version = (convert: string) =>
    load(vault({ ...keyed('id'), migrations: `migration(uint(), count => ${convert})` }));
  const ledger = ledgerWith(vault(keyed('id')));
  ledger.send('org0', json('vault.add', { id: 'a', count: 500 }));
  ledger.activate(version('count * 2'));
  expect(() => ledger.activate(version('Math.min(count * 2, 100)'))).toThrow('no longer converts 500 to 1000');
});
