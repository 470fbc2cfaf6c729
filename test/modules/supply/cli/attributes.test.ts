import { expect, it } from 'vitest';
import { createAttributeFilter } from '../../../../modules/supply/cli/master-data/attributes.ts';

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

it('publishes all that it has left out, given these names', () => {
  const first = createAttributeFilter();
  first.published([name, ...others]);
  expect(createAttributeFilter([...first.leftOut]).published([name, ...others])).toEqual([name, ...others]);
});
