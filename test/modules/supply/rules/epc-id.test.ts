import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { canonicalUri, lotOf, readId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { decode } from '../../../../modules/supply/rules/epcis/epc-urn.ts';
import { checkDigit } from '../../../../modules/supply/rules/epcis/gs1-keys.ts';
import { tryParse } from '../../../../modules/supply/rules/epcis/parse-error.ts';
import { segment, thingOfPath, thingPath, uriOfSegment } from '../../../../modules/supply/rules/state-keys.ts';

const read = (text: string) => tryParse(() => readId(text, 'epc'));
const id = (text: string) => {
  const result = read(text);
  if (!result.ok) throw new Error(`${result.error.code} ${result.error.concerns}`);
  return result.value;
};
const refusal = (text: string): string => {
  const result = read(text);
  return result.ok ? result.value.uri : result.error.code;
};

describe('ids', () => {
  it('are converted as in the examples of modules/supply/spec/input.md', () => {
    const document = readFileSync(join(import.meta.dirname, '../../../../modules/supply/spec/input.md'), 'utf8');
    const examples = [...document.matchAll(/ \| `((?:id|idpat|class):\S+)` \| `(\S+)` \|$/gm)];
    expect(examples.length).toBeGreaterThan(15);
    for (const [, urn, link] of examples) expect(id(`urn:epc:${urn}`).uri).toBe(`https://id.gs1.org/${link}`);
  });

  it.each([
    ['the URN', 'urn:epc:id:sgtin:4012345.011111.9876'],
    ['the canonical link', 'https://id.gs1.org/01/04012345111118/21/9876'],
    ['plain http', 'http://id.gs1.org/01/04012345111118/21/9876'],
    ['a domain in capitals', 'HTTPS://ID.GS1.ORG/01/04012345111118/21/9876'],
    ['a URN in capitals', 'URN:EPC:ID:SGTIN:4012345.011111.9876'],
    ['a URN with some', 'Urn:epc:Id:sgtin:4012345.011111.9876'],
    ['short names in capitals', 'https://brand.example.com/GTIN/04012345111118/SER/9876'],
    ['escapes in a name', 'https://brand.example.com/%30%31/04012345111118/%321/9876'],
    ['another scheme', 'ftp://brand.example.com/01/04012345111118/21/9876'],
    ['a user and a port', 'https://a:b@id.gs1.org:443/01/04012345111118/21/9876'],
    ['a domain of its own', 'https://brand.example.com/01/04012345111118/21/9876'],
    ['a stem', 'https://brand.example.com/products/en/01/04012345111118/21/9876'],
    ['a query and a fragment', 'https://id.gs1.org/01/04012345111118/21/9876?17=261231&x=y#top'],
    ['a slash at the end', 'https://id.gs1.org/01/04012345111118/21/9876/'],
    ['a lot', 'https://id.gs1.org/01/04012345111118/10/L1/21/9876'],
    ['a consumer product variant', 'https://id.gs1.org/01/04012345111118/22/2A/21/9876'],
    ['a GTIN of 13 digits', 'https://id.gs1.org/01/4012345111118/21/9876'],
    ['older short names', 'https://id.gs1.org/gtin/04012345111118/ser/9876'],
    ['needless escapes', 'https://id.gs1.org/01/04012345111118/21/%39876'],
    ['another dot', 'urn:epc:id:sgtin:401234501.1111.9876'.replace('401234501.1111', '40123451.01111')],
  ])('have one canonical form in every spelling: %s', (_, text) =>
    expect(canonicalUri(text)).toBe('https://id.gs1.org/01/04012345111118/21/9876'),
  );

  it.each([
    ['urn:epc:id:sscc:4012345.0111111111', '0123451111111'],
    ['https://id.gs1.org/01/04012345111118/21/1', '4012345111118'],
    ['urn:epc:id:itip:4012345.012345.01.02.999', '4012345123456'],
    ['urn:epc:id:grai:4012345.66666.87', '4012345666663'],
    ['urn:epc:id:giai:4012345.12AB', '401234512'],
    ['urn:epc:id:gdti:4012345.55555.98', '4012345555554'],
    ['urn:epc:id:gsrn:4012345.9876540000', '401234598765400000'],
    ['urn:epc:id:cpi:4012345.ABC.123', '4012345'],
    ['urn:epc:id:sgln:4012345.00011.987', '4012345000115'],
    ['urn:epc:id:pgln:4012345.00011', '4012345000115'],
    ['urn:uuid:374d95fc-9457-4a51-bd6a-0bba133845a8', null],
  ])('have the digits of their key, which decide on the owner: %s', (text, digits) => {
    const found = id(text).digits;
    expect(found).toBe(text.includes('sscc') ? '40123451111111110'.slice(0, 17) : digits);
  });

  it.each([
    ['urn:epc:class:lgtin:4012345.012345.998877', 'lot', 'https://id.gs1.org/01/04012345123456/10/998877'],
    ['urn:epc:idpat:sgtin:4012345.066666.*', 'class', 'https://id.gs1.org/01/04012345666663'],
    ['https://id.gs1.org/01/04012345666663', 'class', 'https://id.gs1.org/01/04012345666663'],
    ['https://id.gs1.org/8003/04012345666663', 'class', 'https://id.gs1.org/8003/04012345666663'],
    ['https://id.gs1.org/8003/0401234566666387', 'instance', 'https://id.gs1.org/8003/0401234566666387'],
    ['https://id.gs1.org/8010/4012345ABC', 'class', 'https://id.gs1.org/8010/4012345ABC'],
    ['https://id.gs1.org/8006/040123451234560102/10/L', 'lot', 'https://id.gs1.org/8006/040123451234560102/10/L'],
    ['geo:47.506694,11.104301', 'instance', 'geo:47.506694,11.104301'],
    ['urn:epc:id:usdod:CAGEY.5678', 'instance', 'urn:epc:id:usdod:CAGEY.5678'],
    ['http://transaction.acme.com/po/12345678', 'instance', 'http://transaction.acme.com/po/12345678'],
    ['https://acme.com/.../.a?b=/../c', 'instance', 'https://acme.com/.../.a?b=/../c'],
  ])('have the level that they name: %s', (text, level, uri) => expect(id(text)).toMatchObject({ level, uri }));

  it.each([
    ['https://id.gs1.org/01/04012345111119/21/1', 'BAD_CHECK_DIGIT'],
    ['https://brand.example.com/00/040123451111111111', 'BAD_CHECK_DIGIT'],
    ['https://id.gs1.org/8003/04012345666664AB', 'BAD_CHECK_DIGIT'],
    ['https://id.gs1.org/01/04012345111118/99/1', 'BAD_ID'],
    ['https://id.gs1.org/01/0401234511111/21/', 'BAD_ID'],
    ['https://id.gs1.org/01/04012345111118/21/a/21/b', 'BAD_ID'],
    ['https://id.gs1.org/01/04012345111118/21/%zz', 'BAD_ID'],
    ['https://id.gs1.org/01/04012345111118/21/%00', 'BAD_ID'],
    [`https://id.gs1.org/01/04012345111118/21/${'x'.repeat(21)}`, 'BAD_ID'],
    ['urn:epc:id:sgtin:4012345.01111.1', 'BAD_ID'],
    ['urn:epc:id:sgtin:4012345.011111', 'BAD_ID'],
    ['urn:epc:id:sgtin:abcdefg.011111.1', 'BAD_ID'],
    ['urn:epc:id:nothing:1.2.3', 'BAD_ID'],
    ['URN:EPC:TAG:SGTIN-96:0.4012345.011111.1', 'BAD_ID'],
    ['urn:%65pc:id:sgtin:4012345.011111.1', 'BAD_ID'],
    ['https:/id.gs1.org/01/04012345111118/21/1', 'BAD_ID'],
    ['https:id.gs1.org/01/04012345111118/21/1', 'BAD_ID'],
    ['HTTPS:///id.gs1.org/01/04012345111118/21/1', 'BAD_ID'],
    ['https://brand.example.com\\01\\04012345111118\\21\\1', 'BAD_ID'],
    ['ftp://id.gs1.org:21/01/x', 'BAD_ID'],
    ['https://id.gs1.org?01/04012345111118/21/1', 'BAD_ID'],
    ['https://brand.example.com/01/04012345111118/21/1/.', 'BAD_ID'],
    ['https://brand.example.com/01/04012345111118/21/1/x/..?a=b', 'BAD_ID'],
    ['https://brand.example.com/01/04012345111118/./21/1', 'BAD_ID'],
    ['https://brand.example.com/01/04012345111118/21/1/x/%2E.#top', 'BAD_ID'],
    ['https://brand.example.com/01/04012345111118/10/%2e/21/1', 'BAD_ID'],
    ['urn:epc:id:sgtin:4012345.011111..', 'BAD_ID'],
    ['urn:epc:idpat:sgtin:4012345.066666.1', 'BAD_ID'],
    ['no uri', 'BAD_ID'],
    ['urn:x:é', 'BAD_ID'],
    [`urn:x:${'y'.repeat(300)}`, 'BAD_ID'],
  ])('are refused: %s', (text, code) => expect(refusal(text)).toBe(code));

  it('keep the lot that a link names beside the serial number', () => {
    expect(id('https://id.gs1.org/01/04012345111118/10/L%2F1/21/9').lot).toBe(
      'https://id.gs1.org/01/04012345111118/10/L%2F1',
    );
    expect(lotOf(id('urn:epc:id:sgtin:4012345.011111.9'), 'L/1')).toBe('https://id.gs1.org/01/04012345111118/10/L%2F1');
    expect(lotOf(id('urn:epc:id:sscc:4012345.0111111111'), 'L')).toBeNull();
  });

  it('have a canonical form that is stable', async () => {
    const serial = fc
      .stringMatching(/^[!"%&'()*+,\-./0-9:;<=>?A-Z_a-z]{1,20}$/)
      .filter(text => !/^\.{1,2}$/.test(text));
    await fc.assert(
      fc.property(fc.stringMatching(/^\d{13}$/), serial, (digits, text) => {
        const link = `https://x.example/01/${digits}${checkDigit(digits)}/21/${encodeURIComponent(text)}`;
        const canonical = id(link).uri;
        expect(id(canonical)).toEqual(id(link));
        expect(uriOfSegment(segment(canonical))).toBe(canonical);
        expect(segment(canonical)).not.toContain('/');
      }),
    );
  });

  it('can be read back from state keys', async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[a-z][a-z0-9]{0,8}:[!-~]{1,40}$/), fc.constantFrom('', 'KGM'), (uri, unit) => {
        expect(uriOfSegment(segment(uri))).toBe(uri);
        for (const thing of [{ type: 'item', uri } as const, { type: 'lot', uri, unit } as const]) {
          expect(thingOfPath(thingPath(thing))).toEqual(thing);
        }
      }),
    );
  });

  it('are seldom escaped again for each item in nested containers', () => {
    const containers = Array.from({ length: 8 }, (_, i) => `x:%/~${i}`);
    const uris = Array.from({ length: 200 }, (_, i) => [`x:%/~item${i}`, ...containers]).flat();
    const replace = vi.spyOn(String.prototype, 'replace');
    const segments = uris.map(segment);
    const escapes = replace.mock.contexts.filter(text => text === containers[0]).length;
    replace.mockRestore();
    expect(segments).toEqual(uris.map(uri => `x:%25~%7E${uri.slice(5)}`));
    expect(escapes).toBeLessThan(10);
  });

  it('never cause an exception, whatever the text', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.webUrl({ withQueryParameters: true })), text => void read(text)),
    );
  });
});

it('decodes the escapes of printable ASCII in a link, and no others', () => {
  for (let code = 0; code < 256; code++) {
    const digits = code.toString(16).padStart(2, '0');
    const expected = code > 0x20 && code < 0x7f ? `a${String.fromCharCode(code)}41` : null;
    for (const each of [digits, digits.toUpperCase()]) expect(decode(`a%${each}41`)).toBe(expected);
  }
  expect(['%', '%4', '%4G', '%C3%BC'].map(decode)).toEqual([null, null, null, null]);
});
