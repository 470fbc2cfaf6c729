import { expect, it } from 'vitest';
import { parseMasterData } from '../../../../modules/supply/cli/master-data/table.ts';

const MDA = 'urn:epcglobal:cbv:mda:';
const SITE = 'https://id.gs1.org/414/9521001000017';

it('reads a row for each id, and a column for each attribute', () => {
  const text =
    'Our sites\n\nID;Type;Name;Postal code;gs1:city;Parent\n9521001000017;Place;"Yard; north";0123;;\n9521001000024;place;Dock;;Riva;9 521 001 000 017\n';
  const [site, dock] = parseMasterData(text);
  expect(site).toEqual({
    id: SITE,
    vocabularies: ['urn:epcglobal:epcis:vtype:BusinessLocation'],
    attributes: [
      { id: `${MDA}name`, json: '"Yard; north"' },
      { id: `${MDA}postalCode`, json: '"0123"' },
    ],
    children: [dock!.id],
  });
  expect(dock!.attributes).toContainEqual({ id: 'https://gs1.org/voc/city', json: '"Riva"' });
});

it('restores the zeros that a spreadsheet has dropped, and the case of attributes', () => {
  const [place, product] = parseMasterData(
    'ID,TYPE,NAME,NET-WEIGHT\n614141000012,place,Yard,\n9521010002019,product,,2',
  );
  expect(place!.id).toBe('https://id.gs1.org/414/0614141000012');
  expect(product).toMatchObject({
    id: 'https://id.gs1.org/01/09521010002019',
    attributes: [{ id: `${MDA}netWeight` }],
  });
});

it.each([
  ['id,name\n614141000012,Yard', /line 2: 614141000012 may be a GTIN or a GLN/],
  ['id,name\n9521001000017,Yard', /line 2: 9521001000017 may be a GTIN or a GLN/],
  ['id,name\n9.52E+12,Yard', /line 2: a spreadsheet has shortened/],
  ['id,name,type\n9521001000018,Yard,place', /line 2: 9521001000018 is not a valid id/],
  [`id,name\n${SITE},Yard\n${SITE},Dock`, /lines 2 and 3 describe the same id differently/],
  [`id,name,city\n${SITE},Yard,K\ufffdln`, /not UTF-8/],
])('refuses %j', (text, message) => expect(() => parseMasterData(text)).toThrow(message));
