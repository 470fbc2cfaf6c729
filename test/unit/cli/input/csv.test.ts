import { describe, expect, it } from 'vitest';
import { csvOf, numberReader, readTable, type TableFormat } from '../../../../cli/input/csv.ts';
import { parseKeyList } from '../../../../modules/members/cli/key-list.ts';

describe('a table', () => {
  const format: TableFormat<'to' | 'amount'> = {
    columns: ['to', 'amount'],
    isEntry: ({ to, amount }) => to !== '' && /^\d+$/.test(amount),
  };

  it.each([
    ['a line that names the separator', 'sep=;\r\nto;amount\r\nann;5', 3],
    ['such a line that a spreadsheet has saved', '"sep=|",,\nto|amount\nann|5', 3],
    ['titles with other separators', 'Wages, May; final\nto be paid\n\nTo\tAmount\nann\t5', 5],
    ['a title that is not valid CSV', 'The "May" list\n"Wages" 2026;\nto;amount\nann;5', 4],
    ['a title that names a column', 'from,May,to,June\n,,,\namount,to\n5,ann', 4],
    ['another separator in the header', 'Name, first;to;amount\nA, B;ann;5', 2],
    ['line breaks within fields', '"Note\r\n(any)",to,amount\r\n\r\n"a\r\nb",ann,5', 4],
    ['spaces around quotation marks', 'to, amount\r "ann" , "5"\r', 2],
    ['the fence of Markdown', '```csv\nto,amount\nann,5\n```\n', 3],
    ['the header of a file that was appended', 'to,amount\nann,5\n\ufeffTo,Amount\n', 2],
    ['full-width names, and NUL behind a field', 'ｔｏ,ａｍｏｕｎｔ\nann\0\0,5', 2],
    ['empty fields between tabs', 'to\tnote\tamount\nann\t\t5', 2],
    ['another encoding in a column that is not read', 'to,amount,note\nann,5,M\ufffdrz', 2],
  ])('is read with %s', (_what, text, line) => {
    expect(readTable(text, format).rows).toEqual([{ to: 'ann', amount: '5', line }]);
  });

  it.each([
    ['ann,5\nto,amount\nzoe,6', 'line 2: the names of the columns stand below line 1'],
    ['Wages\n\nto,sum\nann,5', 'no column amount: line 3 has to | sum'],
    ['to,amount\n"ann",5\n\n"bob,6\ncy,7\n"zoe",8', 'line 4: a quotation mark is misplaced or not closed: "bob,6'],
    ['to,amount\nJ\ufffdrg,5', 'line 2: J\ufffdrg has a character that is not UTF-8'],
    ['t\0o\0,\0', 'UTF-16'],
    ['to,amount\nann,5\nTotal,5', 'line 3 is a row of totals'],
    ['to,amount\n,CHF\nann,5', 'line 2 looks like a row of units'],
    ['\n', 'the file is empty'],
    ['PK\x03\x04', 'a workbook'],
  ])('is refused: %j', (text, message) => {
    const fault = { code: 'BAD_CSV', message: expect.stringContaining(message) };
    expect(() => readTable(text, format)).toThrow(expect.objectContaining(fault));
  });
});

describe('a list of keys', () => {
  const [a, b] = [`ed25519:${'0a'.repeat(32)}`, `secp256k1:02${'0b'.repeat(32)}`];

  it.each([
    `${a}\r\n${b}\r\n`,
    `\n  ${a.toUpperCase()}\t\n\n"${b}"`,
    `# Clerks, 2026\n${a} # Ann\n# ed25519:${'0c'.repeat(32)}\n${b}`,
    `Keys of 2026\n\nkey\n${a}\n${b}`,
    `#,name,key\n1,Till #1,${a}\n#2,Till #2,${b}`,
    `sep=;\nName;Key\nAnn;${a}\nBob;${b}`,
  ])('is read from %j', text => expect(parseKeyList(text, 2)).toEqual([a, b]));

  it.each([
    [`${a.slice(0, -1)}\n\n${b}`, 'line 1: .+ is not a valid public key'],
    [`${a}"\n${b}`, 'line 1: a quotation mark'],
    [`Keys of 2026\n\n${a}`, 'line 1: Keys of 2026 is neither an entry nor the header'],
    [`${a},${b}`, 'line 1 has more fields'],
    [`${a}\n${b}\n${a}`, 'line 3: line 1 has the key'],
    [`${a}\n${b}`, 'the file has 2 keys'],
    ['\r\n', 'the file has 0 keys'],
  ])('is refused: %j', (text, message) => expect(() => parseKeyList(text, 1)).toThrow(new RegExp(message)));
});

describe('a field that is written', () => {
  it.each([
    ['-12.50', '-12.50'],
    ['rent-5', 'rent-5'],
    ['=1+1', "'=1+1"],
    [' ＝1+1', "' ＝1+1"],
    ['-1-1', "'-1-1"],
    ['a;b', '"a;b"'],
    ['a,=1+1', '"a,=1+1"'],
    ['a;=1+1; @b;', `"a;'=1+1;' @b;"`],
    ['a;"=1+1"', `"a;'""=1+1"""`],
    ['a\t=1+1\r\n=2', 'a�=1+1��=2'],
  ])('%j is %s', (text, field) => expect(csvOf([[text]])).toBe(field));
});

describe('a number', () => {
  it.each([
    ['1250.5', ';', '1250.5'],
    ['1250,50', ';', '1250.50'],
    ['1.250,50', ';', '1250.50'],
    ['1.234.567', '\t', '1234567'],
    ['1\u{a0}250,50', ';', '1250.50'],
    ['1’250.50', ';', '1250.50'],
    ['0,125', ';', '0.125'],
    ['1.2500', ';', '1.2500'],
    ['1.250', ',', '1.250'],
    ['1,250.50', ',', '1250.50'],
    ['12,50', ',', '12.50'],
    ['12,34,567.50', ',', '1234567.50'],
    ['1,23.456', ',', '1,23.456'],
    ['1,25.0', ';', '1,25.0'],
    ['４４６２．６１', ',', '4462.61'],
    ['10²', ',', '10²'],
  ])('%s in a file with the separator %j is %s', (text, separator, value) => {
    expect(numberReader([text], separator)(text)).toEqual({ ok: true, value });
  });

  it.each([
    ['1.250', ';', 'write 1250 or 1.25'],
    ['1.234', '\t', 'write 1234 or 1.2340'],
    ['1,234', ';', 'write 1234 or 1.2340'],
    ['12,000', ',', 'write 12000 or 12'],
    ['12.50 €', ';', 'write only the number in this column'],
    ['$12.50', ',', 'write only the number in this column'],
    ['1.23E+03', ',', 'format the column as a number with all its decimals, and save the file again'],
    ['#DIV/0!', ',', 'correct the cell, and save the file again'],
  ])('%s in a file with the separator %j is refused', (text, separator, hint) => {
    expect(numberReader([text], separator)(text)).toMatchObject({ error: { code: 'AMOUNT_INVALID', hint } });
  });

  it('1.250 in a file with commas between the fields is refused if another number has a decimal comma', () => {
    const readFirst = (...texts: string[]) => numberReader(texts, ',')(texts[0]!);
    expect(readFirst('1.250', '12.50', '1,250', '1,250.50')).toEqual({ ok: true, value: '1.250' });
    expect(readFirst('1.250', '12,50')).toMatchObject({ error: { hint: 'write 1250 or 1.25' } });
    expect(readFirst('1.250', '1.250.000')).toMatchObject({ error: { hint: 'write 1250 or 1.25' } });
  });
});
