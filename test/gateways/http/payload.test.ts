import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MODULE_HTTP } from '../../../app/http.ts';
import { MODULES } from '../../../app/rules.ts';
import type { Gateway } from '../../../gateways/http/module.ts';
import { createComponents } from '../../../gateways/http/openapi/schemas.ts';
import { parseBody } from '../../../gateways/http/server/input.ts';
import { Payloads } from '../../../gateways/http/transactions/payload.ts';
import { typedRequestBody } from '../../../gateways/http/transactions/request.ts';
import { toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { findOperation, operationKinds } from '../../support/modules.ts';

const { operations: vectors } = JSON.parse(
  readFileSync(new URL('../../../docs/vectors.json', import.meta.url), 'utf8'),
);
const TO = 'qr1qyqp54868mad56rdt8cffu5v4fzsumlv7mmhrcc5ag0qfnd6tpdq73qdd8mk5';
const payloads = new Payloads(MODULE_HTTP.flatMap(({ checkLeaf }) => checkLeaf ?? []));
const encoded = (kind: string, payload: unknown) => toHex(payloads.encode(findOperation(kind)!.schema, payload, ''));

function pointerOf(run: () => unknown) {
  try {
    return run();
  } catch (error) {
    return (error as { details: { pointer: string } }).details.pointer;
  }
}

it('encodes every operation from the JSON that the API shows', () => {
  expect(new Set(vectors.map(({ kind }: { kind: string }) => kind))).toEqual(new Set(operationKinds()));
  for (const { kind, payload, encoded: expected } of vectors) expect(encoded(kind, payload), kind).toBe(expected);
});

it('does not take bytes in hex for base64, which they can also be', () => {
  const put = value => pointerOf(() => encoded('kv.put', { key: 'a', value }));
  expect(put(`0x${'ab'.repeat(9)}`)).toBe('/value');
  expect(put('0xab')).toContain('d3169b');
});

it('shows only examples of operations that it accepts', () => {
  const { convert, schemas } = createComponents();
  const translators = MODULE_HTTP.flatMap(({ translator }) => translator ?? []);
  convert(typedRequestBody({ rules: MODULES, payloads } as Gateway, translators, []), '');
  const places = schemas.Operation!.discriminator!.mapping;
  const examples = operationKinds().flatMap(kind => schemas[places[kind]!.split('/').at(-1)!]!.examples ?? []);
  expect(examples.length).toBeGreaterThan(operationKinds().length / 2);
  for (const { kind, payload } of examples as { kind: string; payload: unknown }[]) encoded(kind, payload);
});

it('takes sets in any order, times in any zone, and nothing for null', () => {
  const members = (...given: string[]) => encoded('tokens.setMembers', { token: 'QRT', members: given });
  expect(members('org1', 'org0')).toBe(members('org0', 'org1'));
  const until = (time: string) => encoded('members.delegate', { digits: '9521001', to: 'org1', until: time });
  expect(until('2030-01-01T02:00:00+02:00')).toBe(until('2030-01-01T00:00:00.000Z'));
  expect(encoded('kv.delete', { key: 'a' })).toBe(encoded('kv.delete', { key: 'a', condition: null }));
});

it.each([
  ['tokens.transfer', { token: 'QRT', to: TO, amount: 1250 }, '/amount'],
  ['tokens.transfer', { token: 'QRT', to: TO, amount: '12.50' }, '/amount'],
  ['tokens.transfer', { token: 'QRT', to: TO, amount: String(2n ** 128n) }, '/amount'],
  ['tokens.transfer', { token: 'QRT', to: `${TO.slice(0, -1)}6`, amount: '1' }, '/to'],
  ['tokens.transfer', { token: 'q r t', to: TO, amount: '1' }, '/token'],
  ['tokens.transfer', { token: 'QRT', to: TO }, '/amount'],
  ['tokens.transfer', { token: 'QRT', to: TO, amount: '1', 'a/b': 1 }, '/a~1b'],
  ['tokens.transfer', [], ''],
  ['tokens.setMembers', { token: 'QRT', members: ['org1', 'org0', 'org1'] }, '/members/2'],
  ['tokens.setMembers', { token: 'QRT', members: ['org0', 'z Z'] }, '/members/1'],
  ['members.addMember', { member: 'a1', name: 'A', roles: ['submit', 'root'] }, '/roles/1'],
  ['members.addMember', { member: 'a1', name: '\ud800', roles: [] }, '/name'],
  ['kv.put', { key: 'a', value: 'text!' }, '/value'],
  ['kv.put', { key: 'a', value: '', condition: { type: 'constructor' } }, '/condition/type'],
  ['kv.put', { key: 'a', value: '', condition: { type: 'absent', revision: 1 } }, '/condition/revision'],
  ['evm.call', { to: '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD', data: '' }, '/to'],
])('points to what is wrong in %s %j', (kind, payload, pointer) => {
  expect(pointerOf(() => encoded(kind, payload))).toBe(pointer);
});

it.each([
  ['{"a":{"x":"\\"","b":9007199254740993}}', '/a/b'],
  ['{"a":[{},1,1.0000000000000000001]}', '/a/2'],
])('refuses the body %s', (text, pointer) => {
  expect(pointerOf(() => parseBody(utf8(text)))).toBe(pointer);
});

const longNames = Array.from({ length: 100 }, (_, i) => `"${String(i).padStart(16_404, 'a')}":1`);

it.each([
  ['name b stands twice in line 2, column 16', '\ufeff{"a":[{"b":1},\n{"b":1,"\\u0062":2}]}'],
  ['deeper than 32', '['.repeat(40) + ']'.repeat(40)],
  ['names longer than 16383 characters', `{${longNames}}`],
  ['too many values', `[${'{},'.repeat(600_000)}1]`],
])('refuses a body with the reason: %s', (reason, text) => {
  expect(() => parseBody(utf8(text))).toThrow(reason);
});

it('keeps __proto__ as a field', () => {
  expect(Object.keys(parseBody(utf8('{"__proto__":{"a":1}}')) as object)).toEqual(['__proto__']);
});

it('reads a body with a byte order mark, and equal keys in different objects', () => {
  expect(parseBody(utf8('\ufeff{"a":{"a":"a"},"b":["a","a",{"a":2.0}]}'))).toEqual({
    a: { a: 'a' },
    b: ['a', 'a', { a: 2 }],
  });
});
