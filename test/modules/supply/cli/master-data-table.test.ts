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

it('gives the same values however a spreadsheet has saved them', () => {
  const clean = 'id,type,name,netWeight,latitude\n9521001000017,place,Dock 1,1250.5 KGM,45.885';
  const saved = 'id;type;name;netWeight;latitude\n9.521.001.000.017,00;ｐｌａｃｅ;Dock\u00a01;1.250,5KGM;45,885';
  expect(parseMasterData(saved)).toEqual(parseMasterData(clean));
});

it.each([
  [`id;name;netWeight\n${SITE};Yard;1.250`, /line 2, column netWeight: 1.250 can mean two amounts/],
  [`id,name,sellByDate\n${SITE},Yard,03/12/2026`, /03\/12\/2026 is not a date/],
  [`id,name,postalCode\n${SITE},Yard,50667.0`, /saved as a number/],
  [`id,name\n${SITE},#N/A`, /an error of the spreadsheet/],
  [`id,name,parent,Parent\n${SITE},Yard,,`, /more than one column parent/],
  ['id,name\n614141000012,Yard', /line 2: 614141000012 may be a GTIN or a GLN/],
  ['id,name\n9521001000017,Yard', /line 2: 9521001000017 may be a GTIN or a GLN/],
  ['id,name\n9.52E+12,Yard', /line 2: a spreadsheet has shortened/],
  ['id,name,type\n9521001000018,Yard,place', /line 2: 9521001000018 is not a valid id/],
  [`id,name\n${SITE},Yard\n${SITE},Dock`, /lines 2 and 3 describe the same id differently/],
  [`id,name,city\n${SITE},Yard,K\ufffdln`, /not UTF-8/],
])('refuses %j', (text, message) => expect(() => parseMasterData(text)).toThrow(message));
