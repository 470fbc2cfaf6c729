import { expect, it } from 'vitest';
import { masterDataOf, nameOf } from '../../../../modules/supply/queries/master-data/lookup.ts';
import type { VocabularyElement } from '../../../../modules/supply/rules/master-data/describe.ts';
import { code, createSupplyLedger, uriOf } from './harness.ts';
import { PREFIXES, SERIAL } from './ids.ts';

const PRODUCT = 'urn:epc:idpat:sgtin:4012345.011111.*';
const create = () => createSupplyLedger(PREFIXES, 16_384, 6);
const element = (id: string, attributes: Record<string, unknown>): VocabularyElement => ({
  id,
  vocabularies: [],
  children: [],
  attributes: Object.entries(attributes).map(([name, value]) => ({
    id: `urn:epcglobal:cbv:mda:${name}`,
    json: JSON.stringify(value),
  })),
});

it("names an item after its product, and prefers the owner's name to any claim", () => {
  const ledger = create();
  ledger.describe('beta', [element(PRODUCT, { name: 'Pears' }), element(SERIAL(1), { name: 'Mine' })]);
  expect(nameOf(ledger.reader, uriOf(SERIAL(2)))).toMatchObject({ text: 'Pears', member: 'beta', isClaim: true });
  ledger.describe('acme', [element(PRODUCT, { descriptionShort: 'Apples' })]);
  expect(nameOf(ledger.reader, uriOf(SERIAL(1)))).toEqual({
    text: 'Apples',
    of: uriOf(PRODUCT),
    member: 'acme',
    isClaim: false,
  });
  expect(masterDataOf(ledger.reader, uriOf(PRODUCT))).toMatchObject({
    owner: 'acme',
    record: { member: 'acme' },
    claims: [{ member: 'beta' }],
  });
});

it('keeps attributes that are left out, unless it replaces them', () => {
  const ledger = create();
  const values = () => masterDataOf(ledger.reader, uriOf(PRODUCT)).record?.attributes.map(({ json }) => json);
  expect(ledger.describe('acme', [element(PRODUCT, { name: 'Apple', netWeight: 1 })]).emitted).toEqual([
    { kind: 'supply.described', attributes: { id: uriOf(PRODUCT), member: 'acme' } },
  ]);
  ledger.describe('acme', [element(PRODUCT, { name: 'Apples' })]);
  expect(values()).toEqual(['"Apples"', '1']);
  expect(ledger.describe('acme', [element(PRODUCT, { name: 'Apples' })]).emitted).toEqual([]);
  ledger.describe('acme', [element(PRODUCT, { name: 'Apples' })], true);
  expect(values()).toEqual(['"Apples"']);
  ledger.describe('acme', [element(PRODUCT, {})], true);
  expect(values()).toBeUndefined();
});

it('refuses wrong ids and values, and a description that grows too large', () => {
  const ledger = create();
  const outcome = (given: VocabularyElement) => code(ledger.describe('acme', [given]));
  expect(outcome(element('apples', {}))).toBe('BAD_ID');
  expect(outcome(element('https://id.gs1.org/01/04012345111119', {}))).toBe('BAD_CHECK_DIGIT');
  expect(outcome({ ...element(PRODUCT, {}), attributes: [{ id: 'urn:x:a', json: '{' }] })).toBe('BAD_JSON');
  expect(outcome(element(PRODUCT, { a: 'a'.repeat(20_000) }))).toBe('OK');
  expect(outcome(element(PRODUCT, { b: 'b'.repeat(20_000) }))).toBe('MASTER_DATA_TOO_LARGE');
});
