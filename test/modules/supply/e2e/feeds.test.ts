/** Feeds as companies have them, through the commands and a real node. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SupplyConflict } from '../../../../client/api.ts';
import type { CaptureResult } from '../../../../modules/supply/capture/results.ts';
import { startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { SHARED_FOLDER, VECTORS } from '../../../support/shared-vectors.ts';
import { runCli } from '../../../unit/cli/run.ts';
import type { Event } from '../api/epcis/repository.ts';
import { commission, declared, inspect, receive, ship, transform } from '../rules/event-builders.ts';
import { GS1_CONTEXT, read, split } from '../rules/harness.ts';
import { amount, to } from '../rules/ids.ts';

let network: UserNetwork;
const ask = (...args: string[]) => runCli([...args, '--rpc', network.urls[0]!]);
const as = (wallet: string, ...args: string[]) =>
  ask(...args, '--wallet', wallet, '--passphrase-file', network.passphraseFile, '--home', network.directory);
const FLAG = ['--on-conflict', 'flag'];

const capture = async (file: string, options: readonly string[] = [], wallet = 'org0'): Promise<CaptureResult> =>
  JSON.parse((await as(wallet, 'supply', 'capture', file, '--json', ...options)).stdout);
const outcomes = ({ events }: CaptureResult): string[] =>
  events.map(({ outcome, code }) => (code === null ? outcome : `${outcome} ${code}`));

async function query(parameters: string): Promise<Event[]> {
  const answer = await fetch(`${network.urls[0]}/epcis/events?perPage=500&${parameters}`);
  expect(answer.status).toBe(200);
  return ((await answer.json()) as Event).epcisBody.queryResults.resultsBody.eventList;
}

let files = 0;
function saved(content: string | Uint8Array): string {
  const path = join(network.scratch, `file-${files++}`);
  writeFileSync(path, content);
  return path;
}

beforeAll(async () => {
  network = await startUserNetwork(2);
  for (const [member, prefix] of [
    ['org0', '9521010'],
    ['org1', '9521030'],
    ['org0', '4012345'],
    ['org1', '0614141'],
  ])
    expect((await as('org0', 'members', 'add-prefix', member!, prefix!)).code).toBe(0);
});
afterAll(() => network.close());

it('flags a receipt for both parties, and confirms it once the shipment is recorded', async () => {
  const item = 'urn:epc:id:sgtin:9521030.000777.1';
  await capture(saved(commission(1, [item])), [], 'org1');
  const receipt = saved(receive(3, [item]));
  expect(await as('org0', 'supply', 'capture', receipt, ...FLAG)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/1 flagged at height \d+ .*\n +NOT_SHIPPED .*1 flagged, 0 refused/s),
  });
  const conflicts = async (member: string) => (await ask('supply', 'conflicts', '--member', member)).stdout;
  for (const member of ['org0', 'org1'])
    expect(await conflicts(member)).toMatch(/receiving by org0, involves org1\n +NOT_SHIPPED/);
  expect((await ask('supply', 'item', item)).stdout).toMatch(/held by org1.*UNCONFIRMED .*receiving \(NOT_SHIPPED\)/s);
  const returned = () => query(`MATCH_epc=${item}&EQ_bizStep=receiving`);
  expect(await returned()).toMatchObject([{ 'quorate:conflict': 'NOT_SHIPPED' }]);
  await capture(saved(ship(2, [item], to('urn:epc:id:pgln:9521010.00000'))), [], 'org1');
  expect(outcomes(await capture(receipt))).toEqual(['recorded']);
  expect(await conflicts('org1')).toBe('no conflicts\n');
  const [confirmed, ...others] = await returned();
  expect([confirmed['quorate:conflict'], others]).toEqual([undefined, []]);
  expect(await query(`EQ_eventID=${encodeURIComponent(confirmed.eventID)}`)).toHaveLength(1);
});

it('refuses the original of a concealed event', async () => {
  const harvest = (price: number) =>
    saved(
      commission(1, [], { quantityList: [amount('urn:epc:class:lgtin:9521010.000778.R', 12)], 'example:price': price }),
    );
  const out = join(network.scratch, 'concealed');
  await runCli([
    'supply',
    'conceal',
    harvest(1),
    '--fields',
    'example:price',
    '--out',
    out,
    '--home',
    network.directory,
  ]);
  const results = [await capture(out), await capture(harvest(1)), await capture(harvest(2))];
  expect(results.flatMap(outcomes)).toEqual(['recorded', 'refused WAS_CONCEALED', 'recorded']);
});

it('withdraws a flagged event with retract', async () => {
  const { events } = await capture(saved(receive(3, ['urn:epc:id:sgtin:9521030.000777.2'])), FLAG);
  expect((await as('org0', 'supply', 'retract', events[0]!.transaction!)).code).toBe(0);
  expect((await ask('supply', 'conflicts')).stdout).toBe('no conflicts\n');
});

it('finds a lot that only a flagged event names', async () => {
  await capture(
    saved(ship(1, [], { quantityList: [amount('urn:epc:class:lgtin:9521010.000779.FL-9', 1)] })),
    FLAG,
    'org1',
  );
  expect((await ask('supply', 'lots', 'fl9')).stdout).toContain('/10/FL-9');
});

it('records names from a spreadsheet, shows them, and finds events by them', async () => {
  const [site, dock] = ['urn:epc:id:sgln:9521010.00007.0', 'urn:epc:id:sgln:9521010.00008.0'];
  const [product, lot] = ['urn:epc:idpat:sgtin:9521010.000888.*', 'urn:epc:class:lgtin:9521010.000888.L1'];
  const sheet = saved(`id;name;city;parent\n${product};Crème fraîche;;\n${site};Dairy;Riva;\n${dock};Dock;;${site}\n`);
  const described = async (wallet: string, file: string) => (await as(wallet, 'supply', 'describe', file)).stdout;
  expect(await described('org0', sheet)).toBe('master data: 3 recorded, 0 unchanged, 0 refused\n');
  expect(await described('org0', sheet)).toBe('master data: 0 recorded, 3 unchanged, 0 refused\n');
  await described('org1', saved(`id,name\n${product},Creme soap\n`));
  const found = async (...words: string[]) => (await ask('supply', 'find', ...words)).stdout;
  expect(await found('CREME')).toMatch(/Crème fraîche +org0\n.*Creme soap +org1 \(a claim\)/);
  await described('org1', saved(`id,name\n${product},Yoghurt\n`));
  expect([await found('soap'), await found('creme', 'dairy')]).toEqual(['nothing\n', 'nothing\n']);
  expect((await ask('supply', 'about', site)).stdout).toMatch(/org0, its owner\ncity +Riva\nname +Dairy\ncontains/);

  await capture(saved(commission(1, [], { quantityList: [amount(lot, 5)], bizLocation: { id: dock } })));
  await capture(saved(inspect(2, [], { quantityList: [amount(lot, 5)], bizLocation: { id: site } })));
  for (const command of [
    ['item', lot],
    ['trace', lot],
    ['recall', lot, '--csv'],
    ['events', '--of', lot],
    ['inventory', '--member', 'org0'],
  ])
    expect((await ask('supply', ...command)).stdout, command[0]).toContain('Crème fraîche');
  const counts = {
    [`WD_bizLocation=${site}`]: 2,
    [`WD_bizLocation=${dock}`]: 1,
    'HASATTR_bizLocation=cbvmda:city': 1,
    'EQATTR_bizLocation_urn:epcglobal:cbv:mda%23city=Riva|Rome': 1,
    'EQ_ATTR_epcClass_cbvmda:name=Cr%C3%A8me%20fra%C3%AEche': 2,
    'EQATTR_epcClass_cbvmda:name=Yoghurt': 0,
  };
  for (const [parameters, count] of Object.entries(counts))
    expect(await query(parameters), parameters).toHaveLength(count);
});

it('moves a place to the parent that a corrected file names', async () => {
  const [riva, arco, room] = [11, 12, 13].map(n => `urn:epc:id:sgln:9521010.000${n}.0`) as [string, string, string];
  const describe = (...rows: string[]) =>
    as('org0', 'supply', 'describe', saved(['id;name;parent', ...rows].join('\n')));
  const within = async () => {
    const { stdout } = await ask('supply', 'about', riva);
    const counts = await Promise.all([riva, arco].map(async id => (await query(`WD_readPoint=${id}`)).length));
    return [stdout.includes('Riva'), ...counts];
  };
  await describe(`${riva};Riva;`, `${room};Room;${riva}`);
  await capture(saved(inspect(1, [], { readPoint: { id: room } })));
  expect(await within()).toEqual([true, 1, 0]);
  expect((await describe(`${room};Room;${arco}`)).code).toBe(0);
  expect(await within()).toEqual([true, 0, 1]);
  await describe(`${arco};Arco;${room}`);
  expect(await within()).toEqual([true, 0, 0]);
});

it("publishes only the standard's attributes, and those that are named", async () => {
  const id = 'urn:epc:id:sgln:9521010.00014.0';
  const sheet = saved(`id;NAME;NETWEIGHT;Phone number;Opening hours\n${id};Depot;2.5;555 0100;8 to 5\n`);
  const { stderr } = await as('org0', 'supply', 'describe', sheet, '--attributes', 'Opening hours');
  expect(stderr).toMatch(/left out .*: phoneNumber\./);
  expect((await ask('supply', 'about', id)).stdout).toMatch(/\nname +Depot\nnetWeight +2.5\nopeningHours +8 to 5\n$/);
});

it('refuses an event that was edited under the same eventID, unless the first one is declared an error', async () => {
  const lot = 'urn:epc:class:lgtin:9521010.000888.E1';
  const harvest = (quantity: number) =>
    commission(1, [], { quantityList: [amount(lot, quantity)], eventID: 'urn:example:edited' });
  const list = (...events: Uint8Array[]) => saved(`[${events.map(event => Buffer.from(event))}]`);
  const { events } = await capture(list(harvest(10), harvest(11)));
  // Without a transaction, the command has refused it: the ledger does not know the ids of version 6.
  expect(events).toMatchObject([{ outcome: 'recorded' }, { code: 'EVENT_ID_TAKEN', transaction: null }]);
  expect((await capture(list(harvest(12)))).events).toMatchObject([{ code: 'EVENT_ID_TAKEN', transaction: null }]);
  const misdeclared = await capture(list(declared(harvest(12)), harvest(13)));
  expect(outcomes(misdeclared)).toEqual(['refused EVENT_ID_TAKEN', 'refused ERROR_STANDS']);
  expect(outcomes(await capture(list(declared(harvest(10)), harvest(12))))).toEqual(['recorded', 'recorded']);
  expect((await ask('supply', 'item', lot)).stdout).toMatch(/ 12 +held by org0/);
});

it('marks what a recall reaches only by a flagged event, in lists, pages and spreadsheets', async () => {
  const [milk, cheese] = ['M1', 'C1'].map(lot => `urn:epc:class:lgtin:9521010.000999.${lot}`) as [string, string];
  await capture(saved(commission(1, [], { quantityList: [amount(milk, 9), amount(cheese, 9)] })));
  const lists = { inputQuantityList: [amount(milk, 1)], outputQuantityList: [amount(cheese, 1)] };
  await capture(saved(transform(2, [], [], lists)), FLAG, 'org1');
  await capture(saved(inspect(3, [], { quantityList: [amount(milk)], disposition: 'recalled' })));
  const page = async (path: string) => (await fetch(network.urls[0] + path)).text();
  const command = async (...args: string[]) => (await ask('supply', ...args)).stdout;
  expect(await command('recall', milk)).toMatch(/\/M1 +9\n.*\/C1 \(unconfirmed\) +9\n.*held by org0 \(unconfirmed\)/s);
  expect(await command('inventory', '--member', 'org0', '--recalled')).toMatch(
    /\/C1 .*unconfirmed.*\n.*\/M1 .*Recalled\n/,
  );
  expect(await command('item', cheese)).toMatch(/^Made from what was recalled: .*\(unconfirmed\)\n/);
  expect(await page(`/item?id=${cheese}`)).toMatch(/Made from what was recalled.*unconfirmed/);
  expect(await page('/member/org0?goods=recalled')).toContain('according to an unconfirmed event');
  expect(await page(`/recall?id=${milk}`)).toMatch(
    /Lots to name in the notice.*unconfirmed.*Whom to contact.*unconfirmed/s,
  );
});

it('refuses a wrong event of XML, a wrong unit and a wrong id of master data, each by itself', async () => {
  const event = (more: string) =>
    `<ObjectEvent><eventTime>2026-01-05T08:00:00Z</eventTime><eventTimeZoneOffset>+00:00</eventTimeZoneOffset>
     <epcList/><action>OBSERVE</action>${more}</ObjectEvent>`;
  const weighed =
    '<quantityList><quantityElement><epcClass>urn:example:a</epcClass><uom>KG</uom></quantityElement></quantityList>';
  const elements = ['apples', 'urn:example:a'].map(id => `<VocabularyElement id="${id}"/>`).join('');
  const captured = await capture(
    saved(`<e:EPCISDocument xmlns:e="urn:epcglobal:epcis:xsd:2"><EPCISHeader><EPCISMasterData><VocabularyList>
      <Vocabulary type="urn:epcglobal:epcis:vtype:EPCClass"><VocabularyElementList>${elements}</VocabularyElementList></Vocabulary>
      </VocabularyList></EPCISMasterData></EPCISHeader>
      <EPCISBody><EventList>${['<colour/>', weighed, ''].map(event).join('')}</EventList></EPCISBody></e:EPCISDocument>`),
  );
  expect(outcomes(captured)).toEqual(['refused NOT_EPCIS', 'refused BAD_EVENT', 'recorded']);
  expect(captured.events[1]!.hint).toMatch(/^write KGM for KG/);
  expect(captured.masterData).toMatchObject({ recorded: 1, refused: [{ id: 'apples', code: 'BAD_ID' }] });
});

describe('the shared cases', VECTORS, () => {
  const at = (name: string): string => join(SHARED_FOLDER, 'cases/epcis', name);

  it('records valid input', async () => {
    const names = `nested-names-without-prefix.jsonld cbvmda-without-colon.jsonld context-vocab.jsonld
      output-without-gs1-key.jsonld sensor-exception-without-type.xml persistent-disposition-in-aggregation.xml
      v12-quantity-event.xml bare-xml-event.xml lot-number-with-space.jsonld master-data-dropped.jsonld
      declaration-without-original.jsonld sensor-type-ref-gs1-org.xml`.split(/\s+/);
    const { code, stdout } = await as('org0', 'supply', 'capture', ...names.map(at));
    expect([code, stdout]).toEqual([
      0,
      expect.stringContaining('13 recorded, 0 already recorded, 0 attested, 0 refused'),
    ]);
    expect(stdout).toContain('no GS1 key can have the lot number "AB 12"');
    expect((await ask('supply', 'about', 'urn:epc:id:sgln:9521010.00002.0')).stdout).toContain('North depot');
    expect(await query('MATCH_epc=urn:epc:id:sgtin:9521099.000501.17')).toMatchObject([{ errorDeclaration: {} }]);
    expect(await query('EQ_type=Temperature')).toHaveLength(1);
    const fillet = 'urn:gdst:fish.example:product:lot:class:plant.2.fillet7';
    expect((await ask('supply', 'trace', fillet)).stdout).toContain('boat.1.catch7');
  });

  it('records an event with the context of an industry, given a copy', async () => {
    const file = at('context-of-an-industry.jsonld');
    expect((await capture(file)).events).toMatchObject([
      { code: 'UNKNOWN_CONTEXT', hint: expect.stringContaining('--context URL=FILE') },
    ]);
    const copy = saved(JSON.stringify({ '@context': [GS1_CONTEXT, { fish: 'https://industry.example/' }] }));
    const option = `https://industry.example/epcis-context.jsonld=${copy}`;
    expect(outcomes(await capture(file, ['--context', option]))).toEqual(['recorded']);
  });

  it('commissions goods that were added before their prefix was registered', async () => {
    expect((await capture(at('add-before-prefix.jsonld'))).notices).toEqual([expect.stringContaining('add-prefix')]);
    await as('org0', 'members', 'add-prefix', 'org0', '9521020');
    expect(await capture(at('add-before-prefix.jsonld'))).toMatchObject({ counts: { recorded: 1 }, notices: [] });
    expect(outcomes(await capture(at('add-before-prefix-2.jsonld')))).toEqual(['recorded']);
  });

  it('has the hashes of the reference implementation', async () => {
    for (const name of ['hash-comment.jsonld', 'hash-ignore-fields-in-query-results.jsonld'])
      expect(outcomes(await capture(at(name))), name).toEqual(['recorded', 'alreadyRecorded']);
    expect((await capture(at('nested-names-without-namespace.xml'))).events[0]!.eventID).toContain(';cc0216c8');
  });

  it('refuses KG, and says what to write', async () => {
    const { code, stderr } = await as('org0', 'supply', 'admit', at('stock-unit-kg.csv'), '--since', '2026-01-01');
    expect([code, stderr]).toEqual([2, expect.stringContaining('write KGM')]);
    const corrected = saved(readFileSync(at('stock-unit-kg.csv'), 'utf8').replace(',KG', ',KGM'));
    await as('org0', 'supply', 'admit', corrected, '--since', '2026-01-01');
    expect(outcomes(await capture(at('stock-unit-kg-2.jsonld')))).toEqual(['recorded']);
  });

  it.each([
    ['own-old-stock', 'NOT_COMMISSIONED', /./],
    ['receive-from-silent-member', 'NOT_COMMISSIONED', /./],
    ['supplier-file-forwarded', 'NOT_YOUR_PREFIX', /./],
    ['repack-without-unpacking', 'INSIDE_CONTAINER', /./],
    ['decommission-item-in-case', 'INSIDE_CONTAINER', /./],
    ['lot-shipped-in-other-unit', 'INSUFFICIENT_QUANTITY', /held in TNE, not in KGM/],
  ])('refuses %s, or flags it', async (name, code, hint) => {
    const last = async (options: readonly string[]) => (await capture(at(`${name}.jsonld`), options)).events.at(-1)!;
    expect(await last([])).toMatchObject({ outcome: 'refused', code, hint: expect.stringMatching(hint) });
    const { outcome, transaction } = await last(FLAG);
    expect(outcome).toBe('flagged');
    const { items } = (await ask('supply', 'conflicts', '--json')).json<{ items: SupplyConflict[] }>();
    expect(items[0]).toMatchObject({ code, transaction, member: 'org0' });
  });

  it("records all of the standard's examples with flag, and returns them with the same values", async () => {
    const folder = join(SHARED_FOLDER, 'epcis/examples');
    const paths = readdirSync(folder).map(name => join(folder, name));
    const { code, stdout } = await as('org0', 'supply', 'capture', ...paths, ...FLAG);
    expect(code, stdout).toBe(0);
    expect(stdout).toMatch(/[1-9]\d* flagged, 0 refused, 0 unknown\n$/);
    const returned = await query('');
    for (const path of paths)
      for (const { json, ignoreFields } of split(readFileSync(path)).events) {
        const { '@context': _, eventID: _id, recordTime: _time, ...values } = JSON.parse(Buffer.from(json).toString());
        const { hash } = read(json, ignoreFields);
        const same = returned.filter(({ eventID }) => eventID.includes(hash));
        expect(same, path).toContainEqual(expect.objectContaining(values));
      }
  });
});
