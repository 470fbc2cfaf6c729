import { expect, test } from 'vitest';
import { table } from '../../../client/module-tables.ts';
import { cellsOf } from '../../../gateways/sql/cells.ts';

const notes = table({
  name: 'notes',
  version: 1,
  text: '',
  columns: { text: ['text', ''], json: ['json', ''] },
  key: ['text'],
});

test.each([
  ['a\0b', 'a\uFFFDb'],
  ['\ud800 \udc00', '\uFFFD \uFFFD'],
  ['\\u0000 \\\0 \u0001 🍎', '\\u0000 \\\uFFFD \u0001 🍎'],
])('%j is stored as %j, in a text and in JSON', (given, stored) => {
  const [text, json] = cellsOf(notes, { text: given, json: { [given]: [given] } });
  expect(text).toBe(stored);
  expect(JSON.parse(json as string)).toEqual({ [stored]: [stored] });
});
