import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { idempotencyKeysIn, once, onceKey } from '../../../../client/idempotency/idempotency.ts';
import { decodeName } from '../../../../client/idempotency/name.ts';
import { addressOf } from '../../../unit/node/rpc/ledger.ts';

const payer = addressOf('payer');
const formOf = (name: string): string => onceKey(payer, name).slice(`${payer}/once/`.length);

it('puts every name of ASCII characters without spaces into the key as it is', async () => {
  for (const name of ['a%20b', '100%', 'utf8:x', 'a+b']) expect(formOf(name)).toBe(name);
  await fc.assert(fc.property(fc.stringMatching(/^[!-~]{1,130}$/, { size: 'max' }), name => formOf(name) === name));
  expect(onceKey('job', 'x'.repeat(191))).toHaveLength(200);
});

it.each([
  ['rent May', 'utf8:rent%20May'],
  ['Prämie', 'utf8:Pr%C3%A4mie'],
  ['5 % off', 'utf8:5%20%25%20off'],
  ['請求書 7', 'utf8:%E8%AB%8B%E6%B1%82%E6%9B%B8%207'],
])('encodes %s as %s, and back', (name, form) => {
  expect(formOf(name)).toBe(form);
  expect(idempotencyKeysIn([once(payer, name)])[0]!.name).toBe(name);
});

it.each(['Pra\u0308mie Mai', ' Prämie  Mai ', 'Prämie\u00a0Mai', 'Prämie\r\nMai'])(
  'takes %j for the same name',
  name => {
    expect(formOf(name)).toBe(formOf('Prämie Mai'));
  },
);

it('keeps long names apart that begin alike', () => {
  const names = ['1', '2'].map(end => decodeName(formOf(`Зарплата за декабрь, отдел ${end}`)));
  expect(names).toEqual(['Зарплата за декаб…c6302403be064538', 'Зарплата за декаб…03d02e1d92cab453']);
});

it.each(['a\x1b[2K', 'a\u200bb', 'M\ufffdrz', 'a \ud800', 'é'.repeat(131), 'x'.repeat(131)])('refuses %j', name => {
  expect(() => formOf(name)).toThrow(expect.objectContaining({ code: 'BAD_VALUE' }));
});

it.each(['a%20b', 'utf8:rent', 'utf8:%72ent%20May', 'utf8:%1B%20', 'utf8:%E8'])('does not decode %s', form => {
  expect(decodeName(form)).toBe(form);
});
