// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
/**
 * The weight of a bundle is part of the rules. Once a version is released, its
 * snapshot must not change: a node would compute other receipts for old blocks.
 */
import { expect, it } from 'vitest';
import { json, ledgerWith, probe } from './fixtures.ts';

/** Each is repeated, so that a single step more or less shows in the weight. */
const STATEMENTS = [
  ';',
  "long + 'b' < long; long === `${long}`; -(2n ** 64n) << 3n;",
  '({ a: 1, [long]: 2, 9: 3, ...{ b: [...long] } }); const { a, ...rest } = { a: 1, b: 2 };',
  'const o = {}; o[40] = 1; const a = []; a[0] = 1; ((x = 1, ...y) => x)(...a);',
  'numbers.map(x => x).filter(Boolean).concat(numbers).flat().flatMap(x => [x]).includes(1);',
  'numbers.toSorted((a, b) => b - a).join(); numbers.slice(1).push(1); Array.from(numbers).at(0);',
  "long.split('b'); long.replaceAll('a', '$&'); long.toUpperCase().repeat(2).padEnd(300).indexOf('Z');",
  'new Map([[long, 1]]).get(long); new Set(numbers).forEach(Boolean); new Uint8Array(99).fill(1);',
  'Object.fromEntries(Object.entries({ a: 1 })); (10n).toString(); Math.max(1, 2); /^a+b?$/.test(long);',
  'sha256Hex(utf8(long)); isAddress(long); struct({ a: text(1), b: oneOf([long]) });',
  'note.set(state, long); note.get(state); say(long);',
  "pay(context, { from: sender.address, to: moduleAccount('probe'), token: 'QRT', amount: 1n });",
  "accountOf(state, sender.address); holderOf(state, 'urn:epc:id:sgtin:9521001.000201.1');",
  'books.set(state, i, `${i}`); books.list(state, { limit: 3 });',
];

const BEFORE = `const long = 'a'.repeat(64); const numbers = Array.from({ length: 20 }, (_, i) => i);
const books = listedEntry(uint(), id => \`probe/book/\${id}\`);`;

/** What version 8 counts anew. */
const LATER = [
  "let x = long; x--; const o = { x: long }; o.x *= 2; new Uint8Array(1)[0] = long; [1].includes(2, long); 1n < '123';",
  '2n ** 300n + 1n; Object.keys(Array(40)); const { ...rest } = Array(40); i < 2 && ({})[long.repeat(256)];',
  'new Uint8Array(numbers).map(x => x).toSorted().join(); numbers.toString();',
];

it.each([7, 8])('weighs as version %i of the rules does', async version => {
  const weights = [...STATEMENTS, ...(version > 7 ? LATER : [])].map(statement => {
    const source = probe(`for (let i = 0; i < 64; i++) { ${statement} }`, BEFORE);
    const ledger = ledgerWith(source.replace('state: {', "state: { 'probe/book/<id>': { entry: books },"), version);
    const { code, failure, weight } = ledger.send('org0', json('probe.run'));
    expect(code, failure ?? statement).toBe('');
    return `${weight}\t${statement}\n`;
  });
  await expect(weights.join('')).toMatchFileSnapshot(`weights-${version}.txt`);
});
