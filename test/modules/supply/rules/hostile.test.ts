/** Known attacks by members with events. test/fuzz/supply-events.test.ts looks for unknown ones. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { STATE_KEY_BYTES_MAX } from '../../../../ledger/state/overlay.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { readRecorded } from '../../../../modules/supply/queries/captured-events.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { termsOf } from '../../../../modules/supply/queries/search-terms.ts';
import { capture, capturePayload } from '../../../../modules/supply/rules/capture.ts';
import { canonicalUri, parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { alice, applyTransactions, createTestLedger, op, transaction } from '../../../unit/ledger/fixtures.ts';
import { commission, inspect, observePacked, pack, receive, ship, transform, unpack } from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, GS1_CONTEXT, type Ledger, read } from './harness.ts';
import { amount, BETAS, FOREIGN_LOT, GAMMAS, LOT, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

describe('a hostile member', () => {
  it('cannot create ids that are too long for state keys', () => {
    const ledger = createSupplyLedger(PREFIXES);
    expect(code(ledger.capture('acme', inspect(1, [`urn:x:${'%'.repeat(150)}`])))).toBe('BAD_ID');
    for (const unit of ['%', '~', '/']) {
      const uri = (name: string) => `urn:${name}:${unit.repeat(72)}${'x'.repeat(178)}`;
      const result = ledger.capture(
        'acme',
        pack(1, uri('p'), [uri('c')], { childQuantityList: [{ epcClass: uri('q') }] }),
      );
      expect(code(result)).toBe('OK');
      expect(code(ledger.capture('acme', ship(2, [uri('p')], to(uri('x')))))).toBe('OK');
      expect(
        code(
          ledger.capture(
            'acme',
            transform(3, [uri('i')], [SERIAL(unit.charCodeAt(0))], { transformationID: uri('t') }),
          ),
        ),
      ).toBe('OK');
    }
    const longest = Math.max(...Object.keys(ledger.dump(/^supply\//)).map(key => key.length));
    expect(longest).toBeGreaterThan(800);
    expect(longest).toBeLessThanOrEqual(STATE_KEY_BYTES_MAX);
  });

  it('cannot change more with one event than its journal can hold', () => {
    const p = `https://example.com/${'~'.repeat(70)}${'x'.repeat(160)}`;
    const seen = (count: number) => {
      const epcs = Array.from({ length: count }, (_, i) => `p:${i}`);
      return createSupplyLedger(PREFIXES, 65_536).capture(
        'acme',
        receive(1, epcs, { '@context': [GS1_CONTEXT, { p }] }),
      );
    };
    expect(code(seen(4_000))).toBe('OK');
    expect(code(seen(6_000))).toBe('EVENT_TOO_LARGE');
  });

  it('cannot take more than a bounded number of things from others with one event', () => {
    const things = Array.from({ length: 1_001 }, (_, i) => `a:${i}`);
    const ledger = createSupplyLedger(PREFIXES, 65_536);
    captureAll(ledger, [
      ['beta', receive(1, things)],
      ['gamma', receive(2, things)],
    ]);
    expect(code(ledger.capture('gamma', ship(3, things)))).toBe('EVENT_TOO_LARGE');
    expect(code(ledger.capture('gamma', ship(3, things.slice(1))))).toBe('OK');
  });

  it('cannot make a receipt search for thousands of lots at many parties', () => {
    const received = (lots: number, parties: number) =>
      createSupplyLedger(PREFIXES, 65_536).capture(
        'beta',
        event(1, {
          bizStep: 'receiving',
          '@context': [GS1_CONTEXT, { p: 'https://id.gs1.org/01/00614141777778/10/' }],
          quantityList: Array.from({ length: lots }, (_, i) => amount(`p:${i}`, 1)),
          sourceList: Array.from({ length: parties }, (_, i) => ({ type: 'location', source: `urn:x:${i}` })),
        }),
      );
    expect(code(received(1_000, 10))).toBe('OK');
    expect(received(1_001, 10)).toMatchObject({ concerns: 'more than 10000 pairs of lots and parties' });
  });

  it('cannot make a short receipt read everything in a full container', () => {
    const ledger = createSupplyLedger(PREFIXES, 65_536);
    const things = Array.from({ length: 1_000 }, (_, i) => `urn:x:${i}`);
    captureAll(ledger, [['acme', pack(1, PALLET(1), things)]]);
    let reads = 0;
    const { get } = ledger.state;
    ledger.state.get = key => {
      reads++;
      return get(key);
    };
    expect(
      code(ledger.capture('acme', observePacked(2, PALLET(1), things.slice(0, 1), { bizStep: 'receiving' }))),
    ).toBe('OK');
    expect(reads).toBeLessThan(things.length);
  });

  const madeFrom = (ledger: Ledger, uri: string): readonly string[] => {
    const id = parseId(uri);
    const found = id.ok ? runToCompletion(recall(ledger.reader, id.value).page(null, 50))!.items : [];
    return found.filter(({ reason }) => reason === 'madeFrom').map(step => step.id);
  };

  it('cannot take the transformationID of another member, nor keep products out of a recall by copying its event', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const own = { transformationID: 'urn:acme:batch:17' };
    const used = transform(2, [], [], { ...own, inputQuantityList: [amount(FOREIGN_LOT('F'), 5, 'KGM')] });
    captureAll(ledger, [
      ['gamma', used],
      ['gamma', transform(2, [], [GAMMAS(1)], own)],
      ['acme', used],
      ['acme', transform(3, [], [SERIAL(1)], own)],
      ['acme', transform(3, ['urn:x:own'], [], own)],
    ]);
    expect(madeFrom(ledger, FOREIGN_LOT('F'))).toEqual([GAMMAS(1), SERIAL(1)].map(canonicalUri));
    expect(madeFrom(ledger, 'urn:x:own')).toEqual([canonicalUri(SERIAL(1))]);
  });

  it('cannot bring the products of another member into a recall by copying its event', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const own = { transformationID: 'urn:acme:batch:17' };
    const made = transform(2, ['urn:x:good'], [SERIAL(1)], { ...own, outputQuantityList: [amount(LOT('A'), 1)] });
    captureAll(ledger, [
      ['acme', made],
      ['beta', made],
      ['beta', transform(3, ['urn:x:bad'], [BETAS(1)], own)],
    ]);
    expect(madeFrom(ledger, 'urn:x:bad')).toEqual([canonicalUri(BETAS(1))]);
  });

  /** Records each event in a block of its own, and returns the refusal code of each. */
  const recorded = (...events: Uint8Array[]) => {
    const { rules, start } = createTestLedger();
    let parent = start;
    return events.map(each => {
      const captured = transaction(alice, [op(capture, { type: 'event', event: each, ignoreFields: [] })]);
      const { state, receipts } = applyTransactions(rules, parent, [captured]);
      parent = state;
      return receipts[0]!.code;
    });
  };

  it('cannot store many bytes with a short event, while a full container can still be emptied', () => {
    const p = `https://example.com/${'~'.repeat(70)}${'x'.repeat(150)}`;
    const seen = Array.from({ length: 100 }, (_, i) => `p:${i}`);
    expect(recorded(receive(1, seen, { '@context': [GS1_CONTEXT, { p }] }))).toEqual(['TOO_MANY_CHANGES']);
    const quantities = Array.from({ length: 1_000 }, (_, i) => amount(LOT(i.toString()), 5));
    const made = event(1, { action: 'ADD', quantityList: quantities });
    expect(recorded(made, pack(2, PALLET(1), [], { childQuantityList: quantities }), unpack(3, PALLET(1), []))).toEqual(
      ['', '', ''],
    );
  });

  it('cannot expand a short event into a long canonical string', () => {
    const listed = (namespace: number, count: number) => {
      const p = `https://example.com/${'x'.repeat(namespace - 20)}`;
      const numbers = Array.from({ length: count }, (_, i) => i % 10);
      return code(
        createSupplyLedger(PREFIXES, 131_072).capture(
          'acme',
          inspect(1, [SERIAL(1)], { '@context': [GS1_CONTEXT, { p }], 'p:a': numbers }),
        ),
      );
    };
    expect([listed(40, 60_000), listed(250, 60_000), listed(250, 3_000)]).toEqual([
      'NOT_COMMISSIONED',
      'EVENT_TOO_LARGE',
      'EVENT_TOO_LARGE',
    ]);
    // The readings of a data logger in one day are allowed.
    expect(listed(100, 5_000)).toBe('NOT_COMMISSIONED');
  });

  const CBV = 'https://ref.gs1.org/cbv/';

  it.each<[string, Uint8Array, Uint8Array]>([
    [
      'shipment',
      ship(2, [SERIAL(1)], { disposition: 'in_transit' }),
      event(2, { epcList: [SERIAL(1)], bizStep: `${CBV}BizStep-shippingdisposition=${CBV}Disp-in_transit` }),
    ],
    [
      'commissioning',
      commission(2, [SERIAL(2)], { certificationInfo: 'urn:x:c' }),
      commission(2, [], { certificationInfo: 'urn:x:cepcListepc=https://id.gs1.org/01/04012345111118/21/2' }),
    ],
    [
      'commissioning of a lot',
      event(2, { action: 'ADD', certificationInfo: 'urn:x:c', quantityList: [amount(LOT('A'), 5)] }),
      event(2, {
        action: 'ADD',
        epcList: [],
        certificationInfo: `urn:x:cquantityListquantityElementepcClass=https://id.gs1.org/01/04012345222227/10/Aquantity=5`,
      }),
    ],
    [
      'shipment of things under an unregistered prefix',
      ship(2, ['urn:x:1', 'urn:x:2']),
      ship(2, ['urn:x:1epc=urn:x:2']),
    ],
  ])('cannot record a forged event with the same hash as a %s', (_, honest, forged) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', commission(1, [SERIAL(1)])]]);
    expect(ledger.capture('gamma', forged).ok).toBe(false);
    expect(ledger.capture('acme', honest).emitted.at(-1)).toMatchObject({ kind: 'supply.recorded' });
  });

  /** The shortest of several durations of reading and indexing an event with these fields, in ms. */
  const cost = (fields: Readonly<Record<string, unknown>>): number => {
    const bytes = inspect(1, [SERIAL(1)], fields);
    const times = Array.from({ length: 7 }, () => {
      const began = performance.now();
      const { hash } = read(bytes);
      termsOf({ hash, ...readRecorded(bytes), operation: 0, declaration: null, ignoreFields: [] });
      return performance.now() - began;
    });
    return Math.min(...times);
  };

  it.each([
    ['spaces', 'a b', (text: string) => ({ 'example:a': text })],
    ['zeros', '1.01', (text: string) => ({ 'example:a': text })],
    ['digits of an order', 'urn:x:0/', (text: string) => ({ bizTransactionList: [{ bizTransaction: text }] })],
  ])('cannot cause quadratic work with many %s', (_, pattern, fieldsOf) => {
    const text = (length: number) => fieldsOf(pattern.replace(/[ 0]/, each => each.repeat(length)));
    cost(text(30_000));
    // Eight times the text takes eight times as long if the work is linear, and 64 times if it is quadratic.
    expect(cost(text(32_000)) / cost(text(4_000))).toBeLessThan(24);
  });

  it('cannot send a payload with two encodings', async () => {
    const payload = { type: 'event', event: commission(1, [SERIAL(1)]), ignoreFields: ['example:a'] } as const;
    const bytes = encode(capturePayload, payload);
    expect(decode(capturePayload, bytes)).toEqual({ ok: true, value: payload });
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const other = bytes.map((byte, i) => (i === at ? byte ^ flip : byte));
        const read = decode(capturePayload, other);
        if (read.ok) expect(encode(capturePayload, read.value)).toEqual(other);
      }),
    );
  });
});
