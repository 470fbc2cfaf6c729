/** However a thing is reached, people and programs are told the same about its recall and its holders. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { type Abi, createPublicClient, http } from 'viem';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decryptKeys, operationOf, rpcClient, sendOperations, unwrap } from '../../../../app/index.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { ownArtifact } from '../../../../modules/evm/cli/artifact.ts';
import { LEDGER_ADDRESS } from '../../../../modules/evm/rules/addresses.ts';
import { itemLabelText } from '../../../../modules/supply/pages/parts/labels.ts';
import { captureOrFlag } from '../../../../modules/supply/rules/capture.ts';
import { canonicalUri, classUriOf } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { LONG, sized } from '../../../support/long.ts';
import { needs } from '../../../support/needs.ts';
import { debianPackages } from '../../../support/outside-programs.ts';
import { rowsIn } from '../../../support/spreadsheet.ts';
import { runCli } from '../../../unit/cli/run.ts';
import {
  commission,
  declared,
  inspect,
  pack,
  receive,
  sell,
  ship,
  transform,
  unpack,
} from '../rules/event-builders.ts';
import { hashOf } from '../rules/harness.ts';
import { amount, to } from '../rules/ids.ts';

if (!LONG.skip) await debianPackages('libreoffice-calc-nogui');

let network: UserNetwork;
let record: (member: number, ...events: Bytes[]) => Promise<boolean>;
const ask = (...args: string[]) => runCli([...args, '--rpc', network.urls[0]!]);
const as = (...args: string[]) =>
  ask(...args, '--wallet', 'org0', '--passphrase-file', network.passphraseFile, '--home', network.directory);

beforeAll(async () => {
  network = await startUserNetwork(2);
  await as('members', 'add-prefix', 'org0', '4012345');
  await as('members', 'add-prefix', 'org1', '0614141');
  const passphrase = readFileSync(network.passphraseFile, 'utf8').trim();
  const open = (name: string) =>
    decryptKeys(readFileSync(join(network.directory, 'wallets', `${name}.json`), 'utf8'), passphrase);
  const wallets = (await Promise.all(['org0', 'org1'].map(open))).map(each => unwrap(each));
  const rpc = rpcClient({ urls: [network.urls[0]!] });
  record = async (member, ...events) => {
    const operations = events.map(event => operationOf(captureOrFlag, { type: 'event', event, ignoreFields: [] }));
    return (await sendOperations(rpc, wallets[member]!, operations)).ok;
  };
});
afterAll(() => network.close());

const get = (path: string, query: Record<string, string> = {}) =>
  fetch(`${network.urls[0]}${path}?${new URLSearchParams(query)}`);
const htmlOf = async (...at: Parameters<typeof get>) => /<main.*<\/main>/s.exec(await (await get(...at)).text())![0];
const plain = (html: string) =>
  html
    .replace(/<\/(p|li|tr|td|th|span)>/g, ' ')
    .replace(/<[^>]*>/g, '')
    .replace(/\s+/g, ' ');
const textOf = async (...at: Parameters<typeof get>) => plain(await htmlOf(...at));
const fileOf = async (...at: Parameters<typeof get>) => new Uint8Array(await (await get(...at)).arrayBuffer());
const sheetOf = async (...at: Parameters<typeof get>) => rowsIn(await fileOf(...at));

const SHOP = 'urn:epc:id:pgln:0614141.00000';
const RECALLED = { disposition: 'recalled' };
const PERSISTENT = { persistentDisposition: { set: ['recalled'] } };
const ENDED = { persistentDisposition: { unset: ['recalled'] } };
const lotOf = (product: number, number: string) =>
  `urn:epc:class:lgtin:4012345.${String(product).padStart(6, '0')}.${number}`;
const itemOf = (product: number, number: string) =>
  `urn:epc:id:sgtin:4012345.${String(product).padStart(6, '0')}.${number}`;
const palletOf = (number: number) => `urn:epc:id:sscc:4012345.${String(number).padStart(10, '0')}`;
const productOf = (id: string) => classUriOf(canonicalUri(id));

function stating(hour: number, ids: readonly string[], statement: object): Bytes {
  const isItem = (id: string) => id.startsWith('urn:epc:id:');
  const quantityList = ids.filter(id => !isItem(id)).map(id => amount(id));
  return inspect(hour, ids.filter(isItem), { ...(quantityList.length > 0 && { quantityList }), ...statement });
}

describe('on random histories', async () => {
  /** All histories use the same numbers, so that a search lists several things. */
  function goodsOf(history: number) {
    const [fruit, juice] = [1000 + 2 * history, 1001 + 2 * history];
    return {
      fruits: ['FA', 'FB'].map(number => lotOf(fruit, number)),
      lots: ['JA', 'JB'].map(number => lotOf(juice, number)),
      bottles: ['s1', 's2', 's3', 's4'].map(number => itemOf(juice, number)),
      pallets: [1, 2].map(number => palletOf(10 * history + number)),
    };
  }
  const step = fc.record({
    kind: fc.constantFrom(
      'pack',
      'pack',
      'unpack',
      'deliver',
      'deliver',
      'ship',
      'sell',
      'recall',
      'persist',
      'end',
      'declare',
    ),
    picks: fc.tuple(fc.nat(99), fc.nat(99)),
  });
  const histories = await fc.sample(
    fc.tuple(fc.tuple(fc.nat(1), fc.nat(1), fc.nat(1)), fc.array(step, { minLength: 6, maxLength: 12 })),
    { seed: 7, numRuns: sized(3, 24), unbiased: true },
  );

  async function play(history: number, [fillings, steps]: (typeof histories)[number]) {
    const { fruits, lots, bottles, pallets } = goodsOf(history);
    const pick = (ids: readonly string[], at: number) => ids[at % ids.length]!;
    const made = [bottles.slice(0, 2), [bottles[2]!], [bottles[3]!]].map((some, i) =>
      transform(2 + i, [], some, {
        inputQuantityList: [amount(fruits[fillings[i]!]!, 1)],
        ilmd: { 'cbvmda:lotNumber': i === 0 ? 'JA' : 'JB' },
      }),
    );
    const harvest = commission(1, pallets, { quantityList: fruits.map(id => amount(id, 9)) });
    expect(await record(0, harvest, ...made)).toBe(true);
    const recalls: [string[], Bytes][] = [];
    for (const [
      i,
      {
        kind,
        picks: [one, other],
      },
    ] of steps.entries()) {
      const hour = 10 + 2 * i;
      const moved = [pick([...bottles, ...pallets], one)];
      const [ids, earlier] = recalls[one % recalls.length] ?? [];
      if (kind === 'pack') await record(0, pack(hour, pick(pallets, one), [pick(bottles, other)]));
      if (kind === 'unpack') await record(other % 2, unpack(hour, pick(pallets, one), []));
      if (kind === 'ship' || kind === 'deliver') await record(0, ship(hour, moved, to(SHOP)));
      if (kind === 'deliver') await record(1, receive(hour + 1, moved));
      if (kind === 'sell') await record(other % 2, sell(hour, [pick(bottles, one)]));
      if (kind === 'end' && ids) await record(0, stating(hour, ids.slice(0, 1), ENDED));
      if (kind === 'declare' && earlier) await record(0, declared(earlier));
      if (kind !== 'recall' && kind !== 'persist') continue;
      const all = [...fruits, ...fruits, ...lots, ...bottles, ...pallets];
      const named = [...new Set([pick(all, one), ...(other % 3 === 0 ? [pick(all, other)] : [])])];
      recalls.push([named, stating(hour, named, kind === 'recall' ? RECALLED : PERSISTENT)]);
      await record(0, recalls.at(-1)![1]);
    }
  }

  function verdictIn(text: string): string {
    if (/unconfirmed/.test(text)) return 'unconfirmed';
    if (/Some (items of it|of its lots or items)/.test(text)) return 'partly';
    return /Recalled|w(as|ere) recalled|All its items|by this recall/.test(text) ? 'recalled' : 'none';
  }

  const WORDS = { held: 'Held by', transit: 'In transit from', leftNetwork: 'Sold by', consumed: 'Used up by' };
  const SHEET_WORDS = { held: 'Held by', 'in transit': 'In transit from', sold: 'Sold by', 'used up': 'Used up by' };
  const distinct = (texts: readonly string[]) => [...new Set(texts)].sort();
  const holdersIn = (text: string) =>
    distinct(text.match(/(Held by|In transit from|Sold by|Used up by) (org|Organisation )\d/g) ?? []).map(each =>
      each.replace('Organisation ', 'org'),
    );
  const rowAbout = (html: string, id: string) =>
    plain(html.match(/<li>.*?<\/li>/gs)!.find(row => row.includes(`href="/item?id=${encodeURIComponent(id)}"`))!);

  it('the verdict and the holders of every thing are the same everywhere', async () => {
    for (const [history, plan] of histories.entries()) await play(history, plan);
    const chain = createPublicClient({ transport: http(network.urls[0]) });
    const ledger = (functionName: string, id: string) =>
      chain
        .readContract({ address: LEDGER_ADDRESS, abi: ownArtifact('ILedger').abi as Abi, functionName, args: [id] })
        .catch(error => /RECALL_UNCERTAIN/.exec(error.message)?.[0] ?? Promise.reject(error));
    const seen = new Set<string>();
    for (const history of histories.keys()) {
      const { fruits, lots, bottles, pallets } = goodsOf(history);
      const concerned = new Set<string>();
      for (const id of [...fruits, ...lots, ...bottles, ...pallets].map(canonicalUri)) {
        const { state, recalls } = (await ask('supply', 'item', id, '--json')).json();
        const confirmed = recalls.unconfirmed
          ? 'partly'
          : { true: 'recalled', null: 'partly', false: 'none' }[String(recalls.recalled)]!;
        const verdict = recalls.items[0]?.unconfirmed ? 'unconfirmed' : confirmed;
        const places = state.type === 'item' ? [state.where] : [...state.stock, ...state.items];
        const holders = distinct(places.map(({ status, member }) => `${WORDS[status]} ${member}`));
        const isWholeLot = recalls.items[0]?.concern === 'allItems';
        seen.add(isWholeLot ? 'allItems' : verdict);
        if (verdict !== 'none') concerned.add(productOf(id));

        const page = await htmlOf('/item', { id });
        const rows = await sheetOf('/recall/sheet', { id });
        const own = rows.filter(
          row =>
            row.Responsible && (row.Why === 'starting point' || (state.type === 'lot' && row.Lot === rows[0]!.Lot)),
        );
        const shown = [
          ['page', verdictIn(plain(/<p class="state">.*?<\/p>/s.exec(page)![0])), holdersIn(plain(page))],
          [
            'download',
            verdictIn(rows[0]!['Recalls in force']!),
            holdersIn(own.map(row => `${SHEET_WORDS[row.Where!]} ${row.Responsible}`).join()),
          ],
        ];
        if (productOf(id) !== id) {
          const inProduct = rowAbout(await htmlOf('/item', { id: productOf(id) }), id);
          const inSearch = rowAbout(await htmlOf('/search', { q: id.split('/').at(-1)! }), id);
          shown.push(['product', verdictIn(inProduct), holdersIn(inProduct)], ['search', verdictIn(inSearch), holders]);
        }
        expect(shown, id).toEqual(shown.map(([where]) => [where, verdict, holders]));
        const certain = { recalled: true, none: false }[verdict];
        expect(await ledger('isRecalled', id), id).toBe(certain ?? 'RECALL_UNCERTAIN');
        if (state.type === 'item' && state.where.status === 'held')
          expect(await ledger('holderOf', id), id).toBe(state.where.member);
      }
      for (const product of [fruits[0]!, lots[0]!].map(productOf)) {
        const verdict = concerned.has(product) ? 'partly' : 'none';
        const page = /<p class="state">.*?<\/p>/s.exec(await htmlOf('/search', { q: itemLabelText(product) }))![0];
        const line = (await ask('supply', 'item', product)).stdout.split('\n')[0]!;
        expect(
          [page, line].map(text => verdictIn(text.replace('unconfirmed', ''))),
          product,
        ).toEqual([verdict, verdict]);
        expect(await ledger('isRecalled', product)).toBe('RECALL_UNCERTAIN');
      }
    }
    expect([...seen]).toEqual(expect.arrayContaining(['recalled', 'none', ...sized([], ['partly', 'allItems'])]));
  });
});

describe('a recall of thirty lots in one event', () => {
  const lots = Array.from({ length: 30 }, (_, i) => lotOf(77, `M-${i + 101}`));
  const [bottle, pallet] = [itemOf(78, '3104'), palletOf(9001)];
  const recall = stating(9, lots, PERSISTENT);
  const [DOCK, MAKER] = ['urn:epc:id:sgln:4012345.00025.0', 'urn:epc:id:pgln:4012345.00000'].map(canonicalUri) as [
    string,
    string,
  ];

  beforeAll(async () => {
    const events = [
      commission(1, [], {
        quantityList: [...lots, lotOf(77, 'GOOD')].map(id => amount(id, 5)),
        readPoint: { id: DOCK },
      }),
      transform(2, [], [bottle], { inputQuantityList: [amount(lots[29]!, 2), amount(lots[28]!, 1)] }),
      pack(3, pallet, [bottle]),
      ship(4, [pallet], to(SHOP)),
    ];
    expect([await record(0, ...events), await record(1, receive(5, [pallet])), await record(0, recall)]).not.toContain(
      false,
    );
    const file = join(network.scratch, 'names.csv');
    writeFileSync(
      file,
      `id,name\n${pallet},Pallet 10\n${DOCK},North dock\n${MAKER},Maker\n${productOf(lots[0]!)},Milk\n`,
    );
    expect((await as('supply', 'describe', file)).code).toBe(0);
  });

  it('has all its goods and holders on one page, in its download, and on the command line', async () => {
    const event = hashOf(recall);
    expect(await htmlOf('/events', { disposition: 'recalled' })).toContain(`/recall?event=${event}`);
    const page = await textOf('/recall', { event });
    expect(page).toMatch(/Recall of 30 things.*Whom to contact.*Held by \D+0: 147 pieces.*Held by \D+1: 1 item/);
    expect(await textOf('/recall', { id: lots[0]! })).toContain('The same event names further things');
    const rows = await sheetOf('/recall/sheet', { event });
    expect(new Set(rows.filter(row => row.Affected === 'yes').map(row => row.Thing)).size).toBe(31);
    expect((await ask('supply', 'recall', event, '--json')).json().summary.lots).toHaveLength(31);
    expect((await ask('supply', 'recall', lots[0]!)).stderr).toContain(`quorate supply recall ${event}`);
  });

  it('is whole on the page of the product, or behind its link, and in the spreadsheet of events', async () => {
    expect(await textOf('/search', { q: 'milk' })).toMatch(
      /Some of its lots or items.*and 27 more.*Enter the lot or serial/,
    );
    expect((await textOf('/recalls', { id: productOf(lots[0]!) })).match(/Lot M-1\d\d/g)).toHaveLength(30);
    expect((await ask('supply', 'item', productOf(lots[0]!), '--json')).json().recalls.items).toHaveLength(30);
    const rows = (await sheetOf('/events/sheet', { disposition: 'recalled', epc: 'milk' })).slice(0, -1);
    expect(rows.map(row => `${row.Lot} ${row.Disposition}`)).toEqual(lots.map((_, i) => `M-${i + 101} recalled`));
    expect((await ask('supply', 'events', '--of', lots[0]!)).stdout).toContain('inspecting, recalled');
  });

  it('is not claimed by the download for a good lot', async () => {
    const id = lotOf(77, 'GOOD');
    expect((await get('/recall/sheet', { id })).headers.get('content-disposition')).toContain('"hypothetical-recall-');
    expect(await sheetOf('/recall/sheet', { id })).toMatchObject([
      { 'Affected (hypothetical)': 'would be', 'Recalls in force': 'none' },
    ]);
  });

  it('shows on a container that is found by its name', async () => {
    expect(await textOf('/search', { q: 'pallet 10' })).toContain('Something in it was recalled');
    expect((await get('/search', { q: 'pallet 1' })).redirected).toBe(false);
  });

  it('has a history with amounts, whose events the search finds, up to the last move of the container', async () => {
    const page = await textOf('/item', { id: bottle });
    expect(page).toMatch(/Last change\s*2026-01-01 05:00:00 UTC, with Pallet 10/);
    expect(page).toMatch(/Transformation of 2 pieces of Milk, Lot M-130 .* and 1 more into Item 3104/);
    expect(
      (await sheetOf('/events/sheet', { epc: '3104' }))
        .map(row => row.Event)
        .filter((each, i, all) => each !== all[i - 1]),
    ).toEqual(['Receiving', 'Shipping', 'Packing', 'Transformation']);
  });

  it.each([
    ['3104'],
    ['(21)3104'],
    ['04012345000788 3104'],
    ['https://id.gs1.org/01/04012345000788/21/3104/'],
    ['m101', 0],
    ['(10)M-101', 0],
    ['04012345000771 M-101', 0],
  ])('is found as %s by the search and by the filter', async (q, lot?: number) => {
    const id = canonicalUri(lot === undefined ? bottle : lots[lot]!);
    expect(new URL((await get('/search', { q })).url).searchParams.get('id')).toBe(id);
    expect(await htmlOf('/events', { epc: q })).toContain(`/events/sheet?epc=${encodeURIComponent(id)}"`);
  });

  it('is not hidden by the label of an unknown item, a filter, or a lot that is spelt otherwise', async () => {
    expect(await textOf('/search', { q: '(01)04012345000771(10)M-101(21)77' })).toMatch(
      /No event names it.*The lot on its label.*Recalled/,
    );
    expect(await textOf('/events', { epc: '3104', disposition: 'recalled' })).toContain('Made from what was recalled');
    expect(JSON.stringify(await sheetOf('/events/sheet', { epc: '3104', disposition: 'recalled' }))).toContain(
      'Made from what',
    );
    expect(await record(0, commission(1, [], { quantityList: [amount(lotOf(79, 'M102'), 1)] }))).toBe(true);
    expect(await textOf('/search', { q: 'M102' })).toMatch(/Lot M-102 .*Recalled.*Lot M102 /);
    for (const q of ['(10)M-101', 'm 101'])
      expect(await textOf('/search', { of: 'GTIN 04012345000771', q })).toMatch(/Lot M-101 .*Recalled by/);
    expect(await textOf('/trace', { id: '3104', direction: 'upstream' })).toContain('went into');
  });

  it('makes a lot of affected items real, with their events', async () => {
    const [jar, jars] = [itemOf(80, 'j1'), lotOf(80, 'JARS')];
    const filling = transform(2, [], [jar], {
      inputQuantityList: [amount(lotOf(81, 'BAD'), 1)],
      ilmd: { 'cbvmda:lotNumber': 'JARS' },
    });
    const harvest = commission(1, [], { quantityList: [amount(lotOf(81, 'BAD'), 1)] });
    expect(await record(0, harvest, filling, sell(3, [jar]), stating(4, [lotOf(81, 'BAD')], RECALLED))).toBe(true);
    expect((await sheetOf('/recall/sheet', { id: jars })).map(row => row.Affected)).toEqual(['yes', 'yes']);
    expect((await sheetOf('/events/sheet', { lot: 'jars' }))[0]).toMatchObject({
      Event: 'Retail selling',
      Lot: 'JARS',
    });
  });

  it('began at a place that is found by its name, and by its company', async () => {
    for (const place of ['north dock', MAKER, MAKER.slice(-13)])
      expect(await textOf('/events', { place, lot: 'good' })).toContain('Commissioning of');
    expect(await textOf('/events', { place: SHOP, epc: '3104' })).toMatch(/Shipping of Pallet 10/);
  });

  const OFFICE = LONG.skip ? LONG : needs('LibreOffice', existsSync('/usr/bin/soffice'));
  it('can be downloaded in files that LibreOffice opens', OFFICE, async () => {
    for (const kind of ['recall', 'item', 'events']) {
      const file = join(network.scratch, `${kind}.xlsx`);
      writeFileSync(file, await fileOf(`/${kind}/sheet`, { id: lots[29]! }));
      const profile = `-env:UserInstallation=file://${network.scratch}/office`;
      execFileSync('/usr/bin/soffice', [
        profile,
        '--headless',
        '--convert-to',
        'csv',
        '--outdir',
        network.scratch,
        file,
      ]);
      expect(readFileSync(join(network.scratch, `${kind}.csv`), 'utf8')).toContain('04012345000771,M-130');
    }
  });

  it('says when it has ended, also of what was made from the lots', async () => {
    expect(await record(0, stating(12, lots, ENDED))).toBe(true);
    for (const id of [lots[29]!, bottle]) {
      expect(await textOf('/item', { id })).toMatch(/No recall is in force.*Lot M-130 .*? ended: 2026-01-01 12:00:00/);
      expect((await ask('supply', 'item', id)).stdout).toMatch(
        /^No recall is in force.*M-130 by org0 ended: 2026-01-01T12/s,
      );
    }
    const listed = await textOf('/events', { disposition: 'recalled', epc: 'milk' });
    expect(listed).toContain('the recall has ended: 2026-01-01 12:00 UTC');
    expect(listed).not.toContain('affected goods');
  });
});
