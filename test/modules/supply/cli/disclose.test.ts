import { join } from 'node:path';
import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import { concealDocument, disclosuresFolder, keepDisclosures } from '../../../../modules/supply/capture/disclosures.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { countFileCalls } from '../../../unit/cli/file-calls.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { inspect } from '../rules/event-builders.ts';
import { SERIAL } from '../rules/ids.ts';

const home = temporaryDirectory();
const PRICE = 'https://example.com/price';

it('reads each file once, however many events are disclosed', async () => {
  const events = Array.from({ length: 20 }, (_, i) => ({
    '@context': 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
    type: 'ObjectEvent',
    action: 'OBSERVE',
    eventTime: '2026-01-01T08:00:00Z',
    eventTimeZoneOffset: '+00:00',
    epcList: [`urn:epc:id:sgtin:9521001.000201.${i}`],
    [PRICE]: i,
  }));
  const { disclosures } = concealDocument(utf8(JSON.stringify(events)), [PRICE], home);
  await keepDisclosures(home, disclosures);
  const disclose = ['supply', 'disclose', '--fields', PRICE, '--out', join(home, 'out'), '--home', home, '--json'];
  const eventIDs = disclosures.map(each => each.eventID);
  const opened = await countFileCalls('openSync', disclosuresFolder(home), async () => {
    expect((await runCli([...disclose, ...eventIDs])).json().events).toEqual(
      disclosures.map(({ group, ...kept }) => kept),
    );
  });
  expect(opened, 'with .gitignore').toBe(events.length + 1);
  expect((await runCli([...disclose, ...eventIDs, 'other'])).stderr).toMatch(/nothing is kept .+ in event other; /);
});

it('gives an event the same eventID with other fields or without the folder, and similar events other ones', async () => {
  const [first, lost] = [temporaryDirectory(), temporaryDirectory()];
  const sale = (price: number, till: number) =>
    JSON.parse(Buffer.from(inspect(1, [SERIAL(1)], { 'example:price': price, 'example:till': till })).toString());
  async function idsOf(events: readonly object[], fields: readonly string[], home: string): Promise<string[]> {
    const { document, disclosures } = concealDocument(utf8(JSON.stringify(events)), fields, home);
    await keepDisclosures(home, disclosures);
    return JSON.parse(writeJson(document)).epcisBody.eventList.map((event: { eventID: string }) => event.eventID);
  }
  const sales = [sale(1, 1), sale(2, 1), sale(1, 2)];
  const ids = await idsOf(sales, ['example:price'], first);
  expect(new Set([...ids, ...(await idsOf([sale(3, 1)], ['example:price'], first))]).size).toBe(4);
  expect(await idsOf(sales.toReversed(), ['example:price'], first)).toEqual(ids.toReversed());
  expect(await idsOf(sales.toReversed(), ['example:price', 'example:till'], first)).toEqual(ids.toReversed());
  expect(await idsOf(sales, ['example:price'], lost)).toEqual(ids);
});
