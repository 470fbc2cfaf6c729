import { expect, it } from 'vitest';
import { normaliseUtf8 } from '../../../../client/text/decode-text.ts';
import { decodeXml } from '../../../../modules/supply/capture/documents/xml.ts';

const declaring = (encoding: string, text: string) => `<?xml version="1.0" encoding="${encoding}"?><a>${text}</a>`;

it.each([
  ['Shift_JIS', 'りんご 青森'],
  ['EUC-KR', '사과'],
])('refuses UTF-8 that is declared as %s', (encoding, text) => {
  expect(() => decodeXml(Buffer.from(declaring(encoding, text)), undefined)).toThrow(`not in the encoding ${encoding}`);
});

it.each(['utf8', 'utf16le'] as const)('keeps a replacement character in %s with a byte order mark', encoding => {
  const text = declaring('UTF-16', 'K\ufffdse');
  const bytes = Buffer.from(`\ufeff${text}`, encoding);
  expect(decodeXml(bytes, undefined)).toBe(text);
  expect(Buffer.from(normaliseUtf8(bytes)).toString()).toBe(text);
});

it('names the byte order mark that UTF-16 lacks', () => {
  const bytes = Buffer.from(declaring('UTF-16', ''), 'utf16le');
  expect(() => decodeXml(bytes, undefined)).toThrow('without a byte order mark');
  expect(decodeXml(bytes, 'utf-16le')).toBe(declaring('UTF-16', ''));
});
