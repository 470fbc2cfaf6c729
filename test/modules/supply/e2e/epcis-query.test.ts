import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startTestNetwork } from '../../../../app/testing.ts';
import { recordEvents } from '../../../../modules/supply/client/record-events.ts';

const EXAMPLES = /^curl -s 'http:\/\/127\.0\.0\.1:7401(\/epcis\/events\?(?:LT_ILMD|GT_value)\S+)'$/gm;

const event = (minute: number, more: object) => ({
  '@context': 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
  type: 'ObjectEvent',
  action: 'OBSERVE',
  eventTimeZoneOffset: '+00:00',
  eventTime: new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString(),
  readPoint: { id: 'urn:epc:id:sgln:9521001.00000.0' },
  epcList: [`urn:epc:id:sscc:9521001.${String(minute).padStart(10, '0')}`],
  ...more,
});
const made = (minute: number, bestBefore: string) =>
  event(minute, { action: 'ADD', bizStep: 'commissioning', ilmd: { 'cbvmda:bestBeforeDate': bestBefore } });
const measured = (minute: number, value: number, uom: string) =>
  event(minute, { sensorElementList: [{ sensorReport: [{ type: 'Temperature', value, uom }] }] });

it('answers the queries for best-before dates and temperatures that modules/supply/API.md shows', async () => {
  const { rpc, nodes, createAccount } = await startTestNetwork();
  const events = [
    ...[made(1, '2026-09-30'), made(2, '2026-10-01')],
    ...[measured(3, 4, 'CEL'), measured(4, 4.1, 'CEL'), measured(5, 39.2, 'FAH'), measured(6, 39.3, 'FAH')],
  ];
  const { refused } = await recordEvents(rpc, await createAccount(1n), events);
  expect(refused).toEqual(new Map());

  const page = readFileSync(join(import.meta.dirname, '../../../../modules/supply/API.md'), 'utf8');
  const minutes = [];
  for (const [, path] of page.matchAll(EXAMPLES)) {
    const response = await fetch(nodes[0]!.rpcUrl + path);
    const { epcisBody } = (await response.json()) as {
      epcisBody: { queryResults: { resultsBody: { eventList: { eventTime: string }[] } } };
    };
    minutes.push(epcisBody.queryResults.resultsBody.eventList.map(each => new Date(each.eventTime).getUTCMinutes()));
  }
  expect(minutes.map(each => each.toSorted())).toEqual([[1], [4, 6]]);
});
