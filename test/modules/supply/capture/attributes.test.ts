import { expect, it } from 'vitest';
import { createAttributeFilter } from '../../../../modules/supply/capture/master-data/attributes.ts';

const MDA = 'urn:epcglobal:cbv:mda:';
const attribute = (id: string, value: unknown) => ({ id, json: JSON.stringify(value) });
const weight = attribute(`${MDA}netWeight`, { measurementUnitCode: 'KGM', value: 2 });
const name = attribute(`${MDA}name`, { attribute: 'Dairy', 'erp:manager': 'private' });
const others = ['https://erp.example/contact', `${MDA}price`, 'https://gs1.org/voc/telephone'].map(id =>
  attribute(id, 'private'),
);

it('leaves out what the standard lacks, also in its namespaces and within its attributes', () => {
  const filter = createAttributeFilter();
  expect(filter.published([weight, name, ...others])).toEqual([weight, attribute(name.id, 'Dairy')]);
  expect([...filter.leftOut]).toEqual(['erp:manager', others[0]!.id, 'price', others[2]!.id]);
});

it('leaves out an attribute of which nothing is standard, and the entries of other vocabularies', () => {
  const filter = createAttributeFilter();
  expect(filter.published([attribute(`${MDA}city`, { 'erp:gate': 4 })])).toEqual([]);
  const [OWN, STANDARD] = ['https://erp.example/Employee', 'urn:epcglobal:epcis:vtype:ReadPoint'];
  const entries = [
    ['erp:jane', OWN],
    ['erp:dock', STANDARD],
    ['urn:epc:id:sgln:4012345.00025.0', OWN],
  ].map(([id, type]) => ({ id: id!, vocabularies: [type!], attributes: [name], children: [] }));
  expect(entries.map(filter.isPublished)).toEqual([false, true, true]);
  expect(entries.every(createAttributeFilter([...filter.leftOut]).isPublished)).toBe(true);
});

it('publishes all that it has left out, given these names', () => {
  const first = createAttributeFilter();
  first.published([name, ...others]);
  expect(createAttributeFilter([...first.leftOut]).published([name, ...others])).toEqual([name, ...others]);
});
