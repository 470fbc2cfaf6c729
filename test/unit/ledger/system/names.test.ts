import { expect, it } from 'vitest';
import { isName } from '../../../../ledger/system/names.ts';

it.each([
  'Alta Orchard',
  'Müller & Söhne',
  'Đại lý Việt',
  'Ọ̀ṣun',
  'Ελλάδα',
  'Йогурт',
  '한국',
  'ガラス',
  'شركة',
  'क़लम'.normalize('NFC'),
  '\u{1f34e}',
])('accepts %s', name => expect(isName(name)).toBe(true));

it.each([
  ['no characters', ''],
  ['a space at the end', 'node1 '],
  ['a line break', 'node\n1'],
  ['a no-break space', 'node\u00a01'],
  ['a wide space', 'node\u30001'],
  ['a zero-width space', 'node\u200b1'],
  ['a soft hyphen', 'node\u00ad1'],
  ['a change of writing direction', 'node1\u202e'],
  ['a filler', 'node1\u3164'],
  ['a variation selector', 'node1\u{e0100}'],
  ['a decomposed letter with an accent', 'Mu\u0308ller'],
  ['accents in non-canonical order', 'o\u0323\u0302'.normalize('NFD').replace('\u0323\u0302', '\u0302\u0323')],
  ['a decomposed Hangul syllable', '한'.normalize('NFD')],
])('refuses a name with %s', (_, name) => expect(isName(name)).toBe(false));

/** Characters that a later version of Unicode assigns may be known to one validator and unknown to another. */
it('gives the same result in every version of Unicode', () => {
  const unassigned = Array.from({ length: 0xffff }, (_, code) => String.fromCharCode(code)).filter(c =>
    /\p{Cn}/u.test(c),
  );
  expect(unassigned.filter(c => !isName(`${c}\u0316\u0301`) && isName(`x${c}`))).toEqual([]);
});
