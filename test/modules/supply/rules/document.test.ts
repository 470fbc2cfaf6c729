import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { splitDocument } from '../../../../modules/supply/client/epcis-document.ts';
import { commission } from './event-builders.ts';
import { event, GS1_CONTEXT, hashOf, read, split } from './harness.ts';
import { SERIAL } from './ids.ts';

const bare = {
  type: 'ObjectEvent',
  action: 'OBSERVE',
  eventTime: '2026-01-01T00:00:00Z',
  eventTimeZoneOffset: '+00:00',
};
const document = (more: Record<string, unknown>) =>
  utf8(JSON.stringify({ '@context': [GS1_CONTEXT, { example: 'urn:example:' }], type: 'EPCISDocument', ...more }));
const code = (bytes: Uint8Array): string => {
  const result = splitDocument(bytes);
  return result.ok ? 'OK' : result.error.code;
};

describe('a document', () => {
  it.each(['@context', 'ignoreFields'])('is refused if copying its %s to each event would fill the memory', name => {
    const withEvents = (count: number) =>
      document({ [name]: ['x'.repeat(50_000)], epcisBody: { eventList: Array(count).fill({}) } });
    expect([100, 3_000].map(withEvents).map(code)).toEqual(['OK', 'NOT_EPCIS']);
  });

  it('is split into events, each with the context it needs', () => {
    const events = [
      { ...bare, epcList: [SERIAL(1)], 'example:a': '1' },
      { ...bare, '@context': { own: 'urn:own:' }, epcList: [SERIAL(2)], 'own:b': '2' },
    ];
    const { events: found, notices } = split(document({ epcisBody: { eventList: events } }));
    expect(found.map(each => read(each.json).prehash.slice(-18))).toEqual(
      ['{urn:example:}a=1', '{urn:own:}b=2'].map(text => expect.stringContaining(text)),
    );
    expect(notices).toEqual([]);
    expect(JSON.parse(new TextDecoder().decode(found[1]!.json))['@context']).toEqual([
      GS1_CONTEXT,
      { example: 'urn:example:' },
      { own: 'urn:own:' },
    ]);
  });

  it('passes on its ignoreFields', () => {
    const { events, notices } = split(
      document({
        'example:ignoreFields': ['example:a'],
        epcisHeader: { epcisMasterData: { vocabularyList: [] } },
        epcisBody: { eventList: [{ ...bare, epcList: [SERIAL(1)], 'example:a': '1' }] },
      }),
    );
    expect(events[0]!.ignoreFields).toEqual(['example:a']);
    expect(notices).toEqual([]);
    expect(read(events[0]!.json, events[0]!.ignoreFields).prehash).not.toContain('urn:example:');
  });

  it('reports that statements beside the events are skipped', () => {
    const statement = { 'example:dscsaTransactionStatement': { 'example:affirmTransactionStatement': 'true' } };
    const epcisBody = { eventList: [{ ...bare, epcList: [SERIAL(1)] }] };
    for (const more of [statement, { epcisHeader: statement }])
      expect(split(document({ ...more, epcisBody })).notices).toEqual([
        expect.stringContaining('(example:dscsaTransactionStatement)'),
      ]);
  });

  it('may be a list of events, each with its own context', () => {
    const events = [1, 2].map(serial => ({ '@context': GS1_CONTEXT, ...bare, epcList: [SERIAL(serial)] }));
    const found = split(utf8(JSON.stringify(events))).events;
    expect(found.map(each => JSON.parse(new TextDecoder().decode(each.json)))).toEqual(events);
    expect(split(utf8(JSON.stringify([...events, 1]))).events).toHaveLength(3);
  });

  it('may be a query result or a single event', () => {
    const results = {
      queryName: 'x',
      resultsBody: { eventList: [{ ...bare, epcList: [SERIAL(1)] }], vocabularyList: [] },
    };
    const answer = split(document({ type: 'EPCISQueryDocument', epcisBody: { queryResults: results } }));
    expect([answer.events.length, answer.notices.length]).toEqual([1, 0]);
    const one = event(1, { epcList: [SERIAL(1)] });
    expect(split(one)).toEqual({ events: [{ json: one, ignoreFields: [] }], notices: [] });
  });

  it.each([
    ['XML', utf8('<?xml version="1.0"?><epcis:EPCISDocument/>'), 'XML_NOT_SUPPORTED'],
    ['XML behind a byte order mark', utf8('\ufeff\n<epcis/>'), 'XML_NOT_SUPPORTED'],
    ['broken JSON', utf8('{'), 'BAD_JSON'],
    ['a list', utf8('[]'), 'NOT_EPCIS'],
    ['another document', utf8('{"type":"Invoice"}'), 'NOT_EPCIS'],
    ['a document without events', document({ epcisBody: {} }), 'NOT_EPCIS'],
  ])('is refused: %s', (_, bytes, expected) => expect(code(bytes)).toBe(expected));
});

it('splitting does not change the hash of an event', () => {
  const bytes = commission(1, [SERIAL(1)]);
  const again = split(
    document({
      '@context': JSON.parse(new TextDecoder().decode(bytes))['@context'],
      epcisBody: { eventList: [JSON.parse(new TextDecoder().decode(bytes))] },
    }),
  );
  expect(read(again.events[0]!.json).hash).toBe(hashOf(bytes));
});
