import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { CLI_MODULES } from '../../../../../app/cli.ts';
import { rpcClient } from '../../../../../app/client.ts';
import { NODE_MODULES } from '../../../../../app/node.ts';
import { type ChainInfo, chainInfoFromNode } from '../../../../../cli/ledger/chain-info.ts';
import { createNetwork } from '../../../../../cli/network/create.ts';
import { stopNode } from '../../../../../cli/network/process.ts';
import { networkUp } from '../../../../../cli/network/up.ts';
import { fieldsOf } from '../../../../../cli/output/display-values.ts';
import type { Recall, RecallStep, TraceStep } from '../../../../../client/api.ts';
import type { Rpc } from '../../../../../client/rpc/rpc.ts';
import { walletFromSecret } from '../../../../../client/wallet/wallet.ts';
import { ROLES } from '../../../../../ledger/module/operation.ts';
import { type Bytes, fromUtf8, toHex, utf8 } from '../../../../../ledger/types/bytes.ts';
import { err, FaultError, unwrap } from '../../../../../ledger/types/errors.ts';
import { captureDocuments } from '../../../../../modules/supply/capture/capture.ts';
import { createConcealer, findDisclosures } from '../../../../../modules/supply/capture/disclosures.ts';
import { type CaptureResult, captureAlertText } from '../../../../../modules/supply/capture/results.ts';
import { parseStock } from '../../../../../modules/supply/cli/commands/admit.ts';
import {
  otherLotText,
  recallLines,
  recallRows,
  recallSummary,
  recallTree,
  stockTable,
  traceTree,
  whereaboutsText,
} from '../../../../../modules/supply/cli/format.ts';
import { parseDocument } from '../../../../../modules/supply/client/epcis.ts';
import type { SplitDocument } from '../../../../../modules/supply/client/epcis-document.ts';
import { summarizeRecall } from '../../../../../modules/supply/client/recall-summary.ts';
import { revealFields } from '../../../../../modules/supply/client/reveal.ts';
import { openAcceptedDocuments } from '../../../../../modules/supply/gateway/accepted-documents.ts';
import { CaptureJobs, type JobPorts } from '../../../../../modules/supply/gateway/capture-jobs.ts';
import { captureRoutes } from '../../../../../modules/supply/gateway/capture-routes.ts';
import { startGateway } from '../../../../../modules/supply/gateway/gateway.ts';
import { createPages } from '../../../../../modules/supply/gateway/http/pages.ts';
import type { CaptureJob } from '../../../../../modules/supply/gateway/job-records.ts';
import { thingStates } from '../../../../../modules/supply/gateway/retries.ts';
import { eventIndex } from '../../../../../modules/supply/indexes/event-index.ts';
import { verifyStore } from '../../../../../node/audit/store-verification.ts';
import { type LevelBatch, openLevel } from '../../../../../node/storage/level/level.ts';
import { errorObject, fault } from '../../../../../server/errors.ts';
import { countRequests } from '../../../../integration/cli/requests.ts';
import { LONG } from '../../../../support/long.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { PROGRAM, runCli, spawnCli } from '../../../../unit/cli/run.ts';

const root = temporaryDirectory();
const key = { type: 'ed25519', secret: new Uint8Array(32).fill(9) } as const;
const pressKey = { type: 'ed25519', secret: new Uint8Array(32).fill(8) } as const;
const LOT = 'urn:epc:class:lgtin:9521001.000101.L1';
const JUICE = 'urn:epc:id:sgtin:9521001.000201.J1';

const event = (more: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> => ({
  '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
  eventTimeZoneOffset: '+00:00',
  readPoint: { id: 'urn:epc:id:sgln:9521001.00001.0' },
  ...more,
});
const observed = (epc: string, eventTime: string) =>
  event({ type: 'ObjectEvent', action: 'OBSERVE', bizStep: 'inspecting', epcList: [epc], eventTime });
const commissioned = event({
  type: 'ObjectEvent',
  action: 'ADD',
  bizStep: 'commissioning',
  quantityList: [{ epcClass: LOT, quantity: 10, uom: 'KGM' }],
  eventTime: '2026-01-01T08:00:00Z',
});
const pressed = event({
  type: 'TransformationEvent',
  inputQuantityList: [{ epcClass: LOT, quantity: 4, uom: 'KGM' }],
  outputEPCList: [JUICE],
  eventTime: '2026-01-02T08:00:00Z',
});

const documentOf = (...eventList: object[]) =>
  utf8(
    JSON.stringify({
      '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
      type: 'EPCISDocument',
      schemaVersion: '2.0',
      creationDate: '2026-01-03T00:00:00Z',
      epcisBody: { eventList },
    }),
  );

describe('capture', () => {
  let rpc: Rpc;
  let url: string;
  let home: string;

  beforeAll(async () => {
    const member = (id: string, of: typeof key, gs1Prefixes: string[]) => {
      const accounts = [{ keys: [publicKeyOf(of)], roles: ROLES }];
      return { id, name: id, roles: ROLES, accounts, gs1Prefixes };
    };
    const members = [member('orchard', key, ['9521001']), member('press', pressKey, [])];
    const plan = { chainId: 'supply', genesisTime: Date.now(), engine: 'pbft', members, tokens: [] };
    const created = await createNetwork(join(root, 'net'), plan, { validators: 1, basePort: 0 });
    home = created.nodes[0]!.home;
    const [node] = await networkUp(created.directory);
    url = node!.rpcUrl;
    rpc = rpcClient({ urls: [url] });
  });
  afterAll(() => stopNode(home));

  const parse = async (bytes: Uint8Array) => unwrap(parseDocument(bytes));
  async function captureAll(documents: readonly SplitDocument[], of = key, known: Partial<ChainInfo> = {}, node = rpc) {
    const chainInfo = { ...(await chainInfoFromNode(rpc)), ...known };
    return captureDocuments(documents, { nodes: [node], chainInfo, wallet: unwrap(walletFromSecret(of)) });
  }
  const capture = async (bytes: Uint8Array, of = key) => (await captureAll([await parse(bytes)], of))[0]!;

  it('records valid events, and explains refused ones in the order of the document', async () => {
    // The events are not in order in the file. The juice is known only if events wait for one another.
    const { type: _, ...untyped } = pressed;
    const document = documentOf(
      observed(JUICE, '2026-01-02T09:00:00Z'),
      pressed,
      untyped,
      commissioned,
      observed('urn:epc:id:sgtin:9521001.000201.NONE', '2026-01-02T09:00:00Z'),
    );
    const captured = await capture(document);
    expect(captured.counts).toEqual({ recorded: 3, alreadyRecorded: 0, attested: 0, refused: 2, unknown: 0 });
    expect(captured.events.map(each => [each.position, each.outcome, each.code])).toEqual([
      [1, 'recorded', null],
      [2, 'recorded', null],
      [3, 'refused', 'UNKNOWN_EVENT_TYPE'],
      [4, 'recorded', null],
      [5, 'refused', 'NOT_COMMISSIONED'],
    ]);
    for (const each of captured.events.filter(({ outcome }) => outcome === 'recorded')) {
      expect(each.eventID).toMatch(/^ni:\/\/\/sha-256;[0-9a-f]{64}\?ver=CBV2\.0$/);
      expect(each.height).toBeGreaterThan(0);
    }
    const again = await capture(document);
    expect(again.counts).toEqual({ recorded: 0, alreadyRecorded: 3, attested: 0, refused: 2, unknown: 0 });
    const recordedIn = ({ events }: typeof captured) =>
      events.map(each => each.code === null && [each.height, each.transaction]);
    expect(recordedIn(again)).toEqual(recordedIn(captured));
  });

  it('keeps the order of a chain that is longer than a batch, and resumes it without asking twice about the first part', async () => {
    const minutes = Array.from({ length: 600 }, (_, i) => new Date(Date.UTC(2026, 0, 3, 0, i)).toISOString());
    const packed = minutes.map((eventTime, i) =>
      event({
        type: 'AggregationEvent',
        action: i % 2 === 0 ? 'ADD' : 'DELETE',
        parentID: 'urn:epc:id:sscc:9521001.0000000001',
        childEPCs: [JUICE],
        eventTime,
      }),
    );
    const counts = { recorded: 300, alreadyRecorded: 0, attested: 0, refused: 0, unknown: 0 };
    expect((await capture(documentOf(...packed.slice(0, 300)))).counts).toEqual(counts);
    let [sent, lookedUp] = [0, 0];
    const node: Rpc = {
      ...rpc,
      call(method, params, options) {
        if ('txs' in params) sent += params.txs.length;
        return rpc.call(method, params, options);
      },
      callMany(method, params, options) {
        if (method === 'state_get') lookedUp += params.length;
        return rpc.callMany(method, params, options);
      },
    };
    const [resumed] = await captureAll([await parse(documentOf(...packed.toReversed()))], key, {}, node);
    expect(resumed!.counts).toEqual({ ...counts, alreadyRecorded: 300 });
    expect([sent, lookedUp]).toEqual([300, 900]);
  });

  it('loads files with a document or event in each line, and says which line is wrong', async () => {
    const env = { QUORATE_HOME: join(root, 'load'), QUORATE_PASSPHRASE: 'correct horse', QUORATE_RPC: url };
    await spawnCli(['wallet', 'import', 'old', '--secret-key'], { env, input: toHex(key.secret) });
    const file = join(root, '2025.jsonl');
    const item = 'urn:epc:id:sgtin:9521001.000201.OLD';
    const made = { ...observed(item, '2025-01-05T07:00:00Z'), action: 'ADD', bizStep: 'commissioning' };
    const lines = [
      JSON.stringify(made),
      '',
      '{',
      fromUtf8(documentOf(observed(item, '2025-01-06T07:00:00Z'), observed(item, '2025-01-07T07:00:00Z'))),
    ];
    writeFileSync(file, lines.join('\r\n'));
    const first = await runCli(['supply', 'capture', file, '--wallet', 'old'], { env });
    expect(first.stderr).toMatch(/^error: EVENTS_REFUSED: 1 of 4 events/m);
    expect(first.stdout.split('\n')).toEqual([
      expect.stringContaining(`${file}:3: BAD_JSON: `),
      '3 recorded, 0 already recorded, 0 attested, 1 refused, 0 unknown',
      '',
    ]);
    const again = await runCli(['supply', 'capture', file, file, '--wallet', 'old', '--json'], { env });
    const results = again.stdout.split('\n').flatMap(line => (line === '' ? [] : [JSON.parse(line)]));
    expect(results.map(({ source }) => source)).toEqual([
      ...[`${file}:3`, `${file}:3`, `${file}:1`, `${file}:4`, `${file}:1`, `${file}:4`],
      ...[undefined, undefined],
    ]);
    expect(results.at(-2)).toEqual({ counts: expect.objectContaining({ alreadyRecorded: 6, refused: 2 }) });

    const unread = spawn(process.execPath, [PROGRAM, 'supply', 'capture', file, '--wallet', 'old'], { env });
    unread.stdout.destroy();
    expect(await once(unread, 'exit')).toEqual([3, null]);
  });

  it('records events one after the other, and skips one that is too long', async () => {
    // An event about a pallet can also concern items that another event names.
    const [first, long, last] = ['08:00', '09:00', '10:00'].map((hour, i) => {
      const id = `urn:epc:id:sgtin:9521001.000301.W${i}`;
      return { ...observed(id, `2026-01-05T${hour}:00Z`), action: 'ADD', bizStep: 'commissioning' };
    });
    const note = { 'https://example.com/note': 'x'.repeat(200_000) };
    const captured = await capture(documentOf(last!, { ...long, ...note }, first!));
    const [later, tooLong, earlier] = captured.events;
    expect(tooLong).toMatchObject({ outcome: 'refused', code: 'EVENT_TOO_LARGE', transaction: null });
    expect([later!.outcome, earlier!.outcome]).toEqual(['recorded', 'recorded']);
    const known = await rpc.call('tx_get', { id: later!.transaction! });
    expect(known).toMatchObject({ ok: true, value: { transaction: { after: earlier!.transaction } } });
  });

  it('lets the rest of the process have its turn while it reads a long document', async () => {
    const unreadable = { type: 'ObjectEvent', 'https://example.com/note': 'x'.repeat(1_000) };
    const document = await parse(documentOf(...new Array(5_000).fill(unreadable)));
    const ports = { nodes: [rpc], chainInfo: await chainInfoFromNode(rpc), wallet: unwrap(walletFromSecret(key)) };
    const ends: string[] = [];
    await Promise.all([
      captureDocuments([document], ports).then(() => ends.push('captured')),
      new Promise(setImmediate).then(() => ends.push('turn')),
    ]);
    expect(ends).toEqual(['turn', 'captured']);
  });

  it('reads no documents beyond the first with an error declaration', async () => {
    const errorDeclaration = { declarationTime: '2026-01-06T00:00:00Z' };
    const reads: number[] = [];
    const documents = [false, false, true, true, false].map((isError, i) => {
      const seen = observed(`urn:epc:id:sgtin:4012345.011111.D${i}`, '2026-01-05T08:00:00Z');
      const document = unwrap(parseDocument(documentOf({ ...seen, ...(isError && { errorDeclaration }) })));
      return {
        ...document,
        get events() {
          reads.push(i);
          return document.events;
        },
      };
    });
    const counts = [];
    for (const from of [0, 2, 3, 4]) counts.push((await captureAll(documents.slice(from))).length);
    expect(counts).toEqual([2, 1, 1, 1]);
    expect(reads).toEqual([0, 1, 2, 2, 3, 4]);
  });

  it('says how to write a unit that is not a code', async () => {
    const quantityList = [{ epcClass: LOT, quantity: 10, uom: 'kg' }];
    expect((await capture(documentOf({ ...commissioned, quantityList }))).events).toMatchObject([
      { code: 'BAD_EVENT', hint: expect.stringMatching(/^write KGM for kg/) },
    ]);
  });

  it('records a batch of a thousand serialised items as one event', async () => {
    const epcList = Array.from({ length: 1000 }, (_, i) => `urn:epc:id:sgtin:9521001.000401.${1e19 + i * 1e4}`);
    const batch = { ...observed('', '2026-01-05T07:00:00Z'), action: 'ADD', bizStep: 'commissioning', epcList };
    expect((await capture(documentOf(batch))).events).toMatchObject([{ outcome: 'recorded', code: null }]);
  });

  it('refuses a second event with the same content but another eventID', async () => {
    const id = (n: number) => ({ eventID: `urn:uuid:00000000-0000-4000-8000-00000000000${n}` });
    const weighed = { ...observed(LOT, '2026-01-04T09:00:00Z'), epcList: [], quantityList: commissioned.quantityList };
    const twice = documentOf({ ...weighed, ...id(1) }, { ...weighed, ...id(2) });
    const seen = ({ events }: Awaited<ReturnType<typeof capture>>) =>
      events.map(each => [each.code ?? each.outcome, each.concerns]);
    const same = ['SAME_CONTENT', id(1).eventID];
    expect(seen(await capture(twice))).toEqual([['recorded', null], same]);
    expect(seen(await capture(documentOf({ ...weighed, ...id(3) }, weighed, { ...weighed, ...id(1) })))).toEqual([
      same,
      ['alreadyRecorded', null],
      ['alreadyRecorded', null],
    ]);
    const finer = documentOf({ ...weighed, ...id(2), eventTime: '2026-01-01T09:00:00.5Z' });
    expect(seen(await capture(finer))).toEqual([['recorded', null]]);
    // Another member may use an id of its own for the same event.
    for (const outcome of ['attested', 'alreadyRecorded'])
      expect(seen(await capture(documentOf({ ...weighed, ...id(4) }), pressKey))).toEqual([[outcome, null]]);
  });

  it.each([
    ['XML', '<epcis:EPCISDocument/>', 'XML_NOT_SUPPORTED', /quorate supply convert/],
    ['no JSON', '{', 'BAD_JSON', /^capture an EPCIS document/],
    ['another document', '{"type": "Invoice"}', 'NOT_EPCIS', /^capture an EPCIS document/],
  ])('refuses %s as a whole', async (_what, text, code, hint) => {
    await expect(capture(utf8(text))).rejects.toMatchObject({ code, hint: expect.stringMatching(hint) });
  });

  it('answers queries on the command line', async () => {
    const at = ['--rpc', url];
    const item = await runCli(['supply', 'item', JUICE, ...at]);
    expect(item.stdout).toMatch(/^No recall is recorded as of 2\S+Z\n\nitem .*\nwhere +held by orchard/);
    // The first line has the time of the newest block, and an idle network makes one now and then.
    const undated = (text: string) => text.slice(text.indexOf('\n'));
    for (const scanned of ['010952100100201121J1', ']d2010952100100201121J1', '(01)09521001002011(21)J1'])
      expect(undated((await runCli(['supply', 'item', scanned, ...at])).stdout)).toBe(undated(item.stdout));
    expect(item.stdout).toContain('TransformationEvent');
    const trace = await runCli(['supply', 'trace', JUICE, ...at]);
    expect(trace.stdout).toMatch(/^https:\/\/id\.gs1\.org\/01\/\d{14}\/21\/J1\n└─ .*\/10\/L1\n/);
    const recall = await runCli(['supply', 'recall', LOT, ...at]);
    expect(recall.stdout).toMatch(/\/10\/L1 \[starting point\]\n/);
    expect(recall.stdout).toMatch(/6 KGM held by orchard\n└─ .*\/21\/J1 \[made from\] held by orchard/);
    const inventory = (await runCli(['supply', 'inventory', '--member', 'orchard', '--json', ...at])).json<{
      items: object[];
    }>();
    expect(inventory.items).toContainEqual(expect.objectContaining({ quantity: '6', unit: 'KGM' }));
    expect((await runCli(['supply', 'inbound', '--member', 'orchard', ...at])).stdout).toBe('nothing\n');
    expect((await runCli(['supply', 'lots', 'l1', ...at])).stdout).toMatch(/\/10\/L1\n/);
    expect(await runCli(['supply', 'item', 'urn:epc:id:sgtin:1.2', ...at])).toMatchObject({ code: 1, stdout: '' });
  });

  it('lists a recalled lot that was recorded without a quantity', async () => {
    const quantityList = [{ epcClass: 'urn:epc:class:lgtin:9521001.000101.L2' }];
    const recalled = { action: 'OBSERVE', bizStep: 'holding', disposition: 'recalled', quantityList };
    await capture(documentOf({ ...commissioned, quantityList }, { ...commissioned, ...recalled }));
    const { stdout, stderr } = await runCli(['supply', 'inventory', '--member', 'orchard', '--recalled', '--rpc', url]);
    expect(stdout).toMatch(/^\S+\/10\/L2 +an unknown amount +Recalled$/m);
    expect(stderr).toBe('');
  });

  it('shows the condition of an item, and what members wrote about it', async () => {
    const item = 'urn:epc:id:sgtin:9521001.000201.D1';
    const made = { ...observed(item, '2026-01-03T06:00:00Z'), action: 'ADD', bizStep: 'commissioning' };
    const note = { 'https://example.com/complaint': 'case crushed\n12 cheeses unsaleable' };
    await capture(documentOf(made, { ...observed(item, '2026-01-03T07:00:00Z'), disposition: 'damaged', ...note }));
    const { stdout, stderr } = await runCli(['supply', 'item', item, '--rpc', url]);
    const [head, first, second] = stdout.slice(stdout.indexOf('event time')).split('\n');
    expect(head).toMatch(/ transaction +remarks$/);
    expect(first).toMatch(/ ObjectEvent ADD commissioning +orchard +\d+( +[0-9a-f]{64}){2}$/);
    expect(second).toMatch(
      / ObjectEvent OBSERVE inspecting, damaged +orchard .* complaint: case crushed�12 cheeses unsaleable$/,
    );
    expect(stderr).toBe('');
  });

  it('shows that another member claims the same item, and whom to ask', async () => {
    const foreign = 'urn:epc:id:sgtin:4000001.011111.1';
    const readPoint = { id: 'urn:epc:id:sgln:4000001.00001.0' };
    const received = (eventTime: string) =>
      documentOf({ ...observed(foreign, eventTime), bizStep: 'receiving', readPoint });
    await capture(received('2026-01-03T08:00:00Z'));
    await capture(received('2026-01-03T09:00:00Z'), pressKey);
    const { stdout } = await runCli(['supply', 'item', foreign, '--rpc', url]);
    expect(stdout).toMatch(
      /^No recall .*\n\nAlert \S+: two members report having .*\n {2}recorded by press, ask orchard; event [0-9a-f]{64}\n\n/,
    );
    expect(stdout).toMatch(/where +held by orchard, but another member also reports having it/);
  });

  it('proves where an item is, but not a lot', async () => {
    const file = join(root, 'item.proof');
    const prove = (epc: string) => runCli(['supply', 'proof', epc, '--out', file, '--rpc', url]);
    expect((await prove(LOT)).stderr).toMatch(/^error: USAGE: a lot is not a single thing/);
    expect((await prove(JUICE)).stderr).toBe('');
    const verified = await runCli(['verify', file, '--genesis', join(home, 'genesis.json'), '--json']);
    expect(verified.json().state).toMatchObject({
      item: 'https://id.gs1.org/01/09521001002011/21/J1',
      present: true,
      place: { type: 'held', holder: 'orchard' },
    });
  });

  it('finds events on the command line and through the EPCIS query interface', async () => {
    const ordered = (id: string, eventTime: string) => ({
      ...observed(JUICE, eventTime),
      bizTransactionList: [{ type: 'po', bizTransaction: `https://orders.example/${id}` }],
    });
    await capture(documentOf(ordered('PO-7', '2026-01-03T12:00:00Z'), ordered('PO-8', '2026-01-04T12:00:00Z')));
    const at = ['--rpc', url];
    const events = await runCli(['supply', 'events', '--order', 'PO-7', '--step', 'inspecting', ...at]);
    expect(events.stdout.split('\n')[1]).toMatch(
      /^2026-01-03T12:00:00.000Z +inspecting +\S+\/21\/J1 +\S+\/414\/\d{13} +orchard +[0-9a-f]{64}$/,
    );
    expect((await runCli(['supply', 'events', '--order', 'PO-7', '--by', 'orchard', ...at])).stdout).toContain(
      '/21/J1',
    );
    expect((await runCli(['supply', 'events', '--by', 'nobody', ...at])).stderr).toContain('there is no member nobody');
    const ofClass = await runCli(['supply', 'events', '--of', 'urn:epc:idpat:sgtin:9521001.000201.*', ...at]);
    expect(ofClass.stdout).toContain('/21/J1');
    const days = ['--since', '2026-01-04', '--until', '2026-01-05T01:00:00+01:00'];
    const day = (await runCli(['supply', 'events', '--of', JUICE, ...days, '--json', ...at])).json<{
      items: object[];
    }>();
    expect(day.items).toHaveLength(1);
    expect((await runCli(['supply', 'events', '--order', 'PO-9', ...at])).stdout).toBe('no events found\n');
    const first = await runCli(['supply', 'events', '--limit', '1', ...at]);
    expect(first.stderr).toBe('note: there may be more than these 1: see --limit\n');
    expect(await runCli(['supply', 'events', '--step', 'shiping', ...at])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('did you mean shipping?'),
    });
    const shipped = await runCli(['supply', 'events', '--of', JUICE, '--step', 'shipping', ...at]);
    expect(shipped).toMatchObject({
      stdout: 'no events found\n',
      stderr: expect.stringContaining('--with-containers'),
    });
    const ofLot = (await runCli(['supply', 'events', '--of', LOT, ...at])).stdout;
    expect(ofLot).toMatch(/ \S+\/21\/J1 from \S+\/10\/L1 .*https/);
    expect(ofLot).toMatch(/ commissioning +\S+\/10\/L1 10 KGM +https/);
    const errorDeclaration = { declarationTime: '2026-01-05T12:00:00Z', reason: 'incorrect_data' };
    await capture(documentOf({ ...ordered('PO-7', '2026-01-03T12:00:00Z'), errorDeclaration }));
    const errors = (await runCli(['supply', 'events', '--void', ...at])).stdout.trim().split('\n');
    expect(errors.slice(1)).toEqual([expect.stringMatching(/^2026-01-03T12:00:00.000Z +VOID inspecting /)]);
    const answer = await fetch(`${url}/epcis/events?EQ_bizTransaction_po=https://orders.example/PO-8`);
    const eventList = [{ eventTime: '2026-01-04T12:00:00Z', epcList: [JUICE] }];
    expect(await answer.json()).toMatchObject({ epcisBody: { queryResults: { resultsBody: { eventList } } } });
  });

  it('refuses an event that was declared an error before it was recorded', async () => {
    const seen = observed(JUICE, '2026-01-02T11:30:00Z');
    const errorDeclaration = { declarationTime: '2026-01-03T00:00:00Z', reason: 'did_not_occur' };
    await capture(documentOf({ ...seen, errorDeclaration }));
    for (const _ of ['first', 'again'])
      expect((await capture(documentOf(seen))).events).toMatchObject([{ outcome: 'refused', code: 'DECLARED_ERROR' }]);
  });

  it.each([
    ['too long', 5_000, 1e15, 5],
    ['too much work', 3_100, 1e3, 4],
    ['within the limits', 2_000, 1e5, 1],
  ])('captures an event that is %s in the same parts each time', async (_, length, first, count) => {
    const serials = Array.from({ length }, (_, i) => `urn:epc:id:sgtin:9521001.000501.${first + i * 7}`);
    const ilmd = { 'cbvmda:lotNumber': `L${length}`, 'cbvmda:itemExpirationDate': '2030-01-01' };
    const line = { ...observed('', '2026-01-05T07:30:00Z'), action: 'ADD', bizStep: 'commissioning', ilmd };
    const outcomes = async (more: object) => {
      const { events, notices } = await capture(documentOf(commissioned, { ...line, ...more }));
      expect(notices).toEqual(count === 1 ? [] : [expect.stringMatching(`^event 2 .* divided into ${count} events`)]);
      return events.slice(1).map(each => `${each.position} ${each.code ?? each.outcome}`);
    };
    expect(await outcomes({ epcList: serials })).toEqual(new Array(count).fill('2 recorded'));
    expect(await outcomes({ epcList: serials.toReversed() })).toEqual(new Array(count).fill('2 alreadyRecorded'));
    const errorDeclaration = { declarationTime: '2026-01-05T09:00:00Z', reason: 'did_not_occur' };
    expect(await outcomes({ epcList: serials, errorDeclaration })).toEqual(new Array(count).fill('2 recorded'));
    expect(await rpc.call('supply_getItem', { epc: serials.at(-1)! })).toMatchObject({ ok: false });
  });

  it('accepts documents through the EPCIS capture interface, and waits for an unreachable node', async () => {
    const delays: string[] = [];
    const notices: string[] = [];
    const jobs = new CaptureJobs({
      documents: openAcceptedDocuments(join(root, 'accepted')),
      parse,
      async capture(documents) {
        if (delays.length === 0) throw new FaultError({ code: 'UNREACHABLE', message: 'no node', hint: '' });
        return captureAll(documents);
      },
      statesOf: things => thingStates(rpc, things),
      onResult: (_job, captured) => notices.push(...captured!.notices),
      onDelay: ({ code }) => delays.push(code),
      delayMs: 1,
    });
    const refused: number[] = [];
    const gateway = await startGateway(captureRoutes({ jobs, conceal: null }, createPages()), {
      port: 0,
      onRefusal: ({ status }) => refused.push(status),
    });
    const post = (body: string | Uint8Array, headers: Record<string, string> = {}) =>
      fetch(`${gateway.url}/capture`, {
        method: 'POST',
        body: new Uint8Array(typeof body === 'string' ? utf8(body) : body),
        headers: { 'content-type': 'application/json', ...headers },
      });
    const item = (serial: string) => `urn:epc:id:sgtin:9521001.000601.${serial}`;
    const made = { ...observed(item('G1'), '2026-01-08T07:00:00Z'), action: 'ADD', bizStep: 'commissioning' };
    const inXml = `<e:EPCISDocument xmlns:e="urn:epcglobal:epcis:xsd:1"><EPCISHeader><s:sent xmlns:s="urn:s"/></EPCISHeader>
      <EPCISBody><EventList><ObjectEvent><eventTime>2026-01-08T09:00:00Z</eventTime><eventTimeZoneOffset>+00:00</eventTimeZoneOffset>
      <epcList><epc>${item('G1')}</epc></epcList><action>OBSERVE</action></ObjectEvent></EventList></EPCISBody></e:EPCISDocument>`;
    const [first, second] = [
      await post(documentOf(made, observed(item('LATE'), '2026-01-08T08:00:00Z'))),
      await post(inXml, { 'content-type': 'Text/XML; charset=utf-8' }),
    ];
    expect([first.status, second.status]).toEqual([202, 202]);
    expect(first.headers.get('keep-alive')).toBe('timeout=75');
    const jobOf = async ({ headers }: Response) => (await fetch(gateway.url + headers.get('location'))).json();
    await expect.poll(() => jobOf(second)).toMatchObject({ running: false, success: true });
    expect(await jobOf(first)).toMatchObject({
      running: true,
      success: false,
      captureErrorBehaviour: 'proceed',
      errors: [{ title: expect.stringMatching(/^event 2: NOT_COMMISSIONED/), position: 2 }],
    });
    // The message queue of the sender has changed the order, and its software begins texts with a byte order mark.
    const late = fromUtf8(documentOf({ ...made, epcList: [item('LATE')] }));
    expect((await post(Buffer.from(`\ufeff${late}`, 'utf16le'))).status).toBe(202);
    await expect.poll(() => jobOf(first)).toMatchObject({ running: false, success: true });
    expect(delays).toEqual(['UNREACHABLE']);
    expect(notices).toEqual([expect.stringMatching(/skipped \(s:sent\)$/)]);
    for (const [status, body, headers] of [
      [400, '{}', {}],
      [415, 'epc;time', { 'content-type': 'text/csv' }],
      [415, documentOf(made), { 'content-encoding': 'gzip' }],
      [400, '<epcis/>', { 'content-type': 'application/xml' }],
      [400, documentOf(made), { 'gs1-capture-error-behaviour': 'undo' }],
      [403, documentOf(made), { origin: 'https://evil.example' }],
      [413, ' '.repeat(50 * 1024 * 1024 + 1), {}],
    ] as const) {
      const refused = await post(body, headers);
      expect([refused.status, refused.headers.get('content-type')]).toEqual([
        status,
        expect.stringMatching(/problem.json/),
      ]);
    }
    expect(refused).toEqual([400, 415, 415, 400, 400, 403, 413]);
    const named = request(`${gateway.url}/capture`, { headers: { host: 'ledger.example' } }).end();
    const [answer] = (await once(named, 'response')) as [IncomingMessage];
    expect([answer.statusCode, await json(answer)]).toEqual([
      403,
      expect.objectContaining({ title: 'not served under that host name' }),
    ]);
    // Many programs send documents in chunks, without saying how long they are.
    const headers = { 'content-type': 'application/json', expect: '100-continue' };
    const inChunks = Array.from({ length: 12 }, () => request(`${gateway.url}/capture`, { method: 'POST', headers }));
    const answers = inChunks.map(each => once(each, 'response') as Promise<[IncomingMessage]>);
    const begun = inChunks.map(each => once(each, 'continue'));
    for (const each of inChunks) each.write('{');
    await Promise.all(begun);
    for (const each of inChunks) each.end('}');
    const statuses = (await Promise.all(answers)).map(([each]) => each.resume().statusCode);
    expect(statuses).toEqual(new Array(12).fill(400));
    // Documents that are still being received count, too.
    let received = 0;
    while (jobs.reserve(2 ** 20)) received++;
    expect((await post(documentOf(made))).status).toBe(503);
    while (received-- > 0) jobs.release(2 ** 20);
    expect((await post('{}')).status).toBe(400);
    expect(await (await fetch(`${gateway.url}/capture`)).json()).toHaveLength(3);
    await gateway.close();
    expect(await jobs.stop()).toBe(0);
  });

  it('records what is concealed only once, and shows it to whoever has the disclosures', async () => {
    const [file, out, disclosed, proof] = ['plain', 'concealed', 'disclosed', 'proof'].map(name => join(root, name));
    const own = { 'https://example.com/price': 12.5, 'https://example.com/buyer': 'Ann' };
    const item = 'urn:epc:id:sgtin:9521001.000201.C1';
    const made = { ...observed(item, '2026-01-10T07:00:00Z'), action: 'ADD', bizStep: 'commissioning' };
    writeFileSync(file!, documentOf({ ...made, ...own }));
    const keep = root;
    const concealedBy = (fields: string) =>
      runCli(['supply', 'conceal', file!, '--fields', fields, '--out', out!, '--home', keep, '--json']);
    expect((await concealedBy('https://example.com/prise')).stderr).toMatch(/no event of .* has the field .*prise/);
    const results = [];
    for (const _ of ['first', 'again']) {
      const { events } = (await concealedBy(Object.keys(own).join())).json<{ events: { eventID: string }[] }>();
      const captured = await capture(readFileSync(out!));
      results.push({ ...captured.events[0]!, isConcealed: captured.events[0]!.eventID === events[0]!.eventID });
    }
    expect(results.map(each => each.outcome)).toEqual(['recorded', 'alreadyRecorded']);
    expect(results.every(each => each.isConcealed)).toBe(true);

    const { eventID, transaction } = results[0]!;
    const disclose = ['supply', 'disclose', eventID!, '--out', disclosed!, '--home', keep, '--fields'];
    expect((await runCli([...disclose, 'alta:other'])).stderr).toMatch(
      /does not conceal alta:other; it conceals https/,
    );
    expect((await runCli([...disclose, 'https://example.com/price'])).stdout).toMatch(/price +12\.5\n/);
    expect(statSync(disclosed!).mode & 0o077, 'nobody else on this machine can read it').toBe(0);
    const revealed = await runCli(['supply', 'reveal', disclosed!, '--rpc', url]);
    expect(revealed.stdout).toMatch(/\ndisclosed\n {2}https:\/\/example\.com\/price {2}12\.5\n$/);
    expect(revealed.stdout).toMatch(/ by orchard\n/);
    expect(revealed.stdout).not.toMatch(/buyer|Ann/);
    const many = join(root, 'many-disclosed');
    writeFileSync(many, readFileSync(disclosed!, 'utf8').repeat(20));
    const revealMany = async () =>
      expect((await runCli(['supply', 'reveal', many, '--rpc', url, '--json'])).json().events).toHaveLength(20);
    expect((await countRequests('state_get', revealMany)).total, 'a batch of records, and one of witnesses').toBe(2);
    expect((await countRequests('tx_get', revealMany)).total).toBe(1);
    await runCli(['tx', 'proof', transaction!, '--out', proof!, '--rpc', url]);
    const verify = ['verify', proof!, '--genesis', join(home, 'genesis.json'), '--disclosures', disclosed!, '--json'];
    expect((await runCli(verify)).json().disclosed).toMatchObject([
      { eventID, fields: { 'https://example.com/price': 12.5 } },
    ]);
    writeFileSync(disclosed!, readFileSync(disclosed!, 'utf8').replace(/[0-9a-f]{64}/, '0'.repeat(64)));
    expect((await runCli(verify)).stderr).toMatch(/^error: DISCLOSURE_OF_OTHER_EVENT/);
    expect((await runCli(['supply', 'reveal', disclosed!, '--rpc', url])).stderr).toMatch(/^error: NO_SUCH_EVENT/);
    const shown = await runCli(['supply', 'item', item, '--rpc', url]);
    expect(shown.stdout).toMatch(/ concealed fields: 2$/m);
  });

  it('conceals what arrives at the gateway before it is accepted', async () => {
    const jobs = new CaptureJobs({
      documents: openAcceptedDocuments(join(root, 'concealing', 'accepted')),
      parse,
      capture: documents => captureAll(documents),
      statesOf: things => thingStates(rpc, things),
      onResult() {},
      onDelay() {},
    });
    const keep = join(root, 'concealing');
    const conceal = createConcealer(['https://example.com/price'], keep);
    const gateway = await startGateway(captureRoutes({ jobs, conceal }, createPages()), { port: 0 });
    const post = (event: object) =>
      fetch(`${gateway.url}/capture`, {
        method: 'POST',
        body: new Uint8Array(documentOf(event)),
        headers: { 'content-type': 'application/json' },
      });
    const serials = Array.from({ length: 5_000 }, (_, i) => `urn:epc:id:sgtin:9521001.000501.${2e15 + i * 7}`);
    const line = { ...observed('', '2026-01-10T07:30:00Z'), action: 'ADD', bizStep: 'commissioning' };
    const event = { ...line, epcList: serials, 'https://example.com/price': 7 };
    expect((await Promise.all([post(event), post(event)])).map(each => each.status)).toEqual([202, 202]);
    const kept = readdirSync(join(keep, 'disclosures')).filter(name => name.endsWith('.jsonl'));
    expect(kept).toHaveLength(5);
    await expect.poll(() => jobs.list().every(each => !each.running)).toBe(true);
    expect(jobs.list().map(each => each.errors)).toEqual([[], []]);
    const known = await rpc.call('supply_getEvents', { epc: serials[4_321]! });
    const [{ eventID }] = unwrap(known).items as unknown as [{ eventID: string }];
    expect(unwrap(known).items).toHaveLength(1);
    const given = findDisclosures(keep, [eventID]).get(eventID)!;
    expect(unwrap(await revealFields(rpc, given)).fields).toMatchObject([{ value: 7 }]);
    expect((await post({ ...event, action: 'TAKE' })).status).toBe(400);
    await gateway.close();
    await jobs.stop();
  });

  it('captures accepted documents after a restart, in the order in which they came', async () => {
    const captured: string[] = [];
    const begin = (capture: JobPorts['capture']) =>
      new CaptureJobs({
        documents: openAcceptedDocuments(join(root, 'left')),
        parse: async ({ length }) => ({ events: [], notices: [String(length)] }),
        capture,
        statesOf: things => thingStates(rpc, things),
        onResult: ({ captureID }) => captured.push(captureID),
        onDelay() {},
      });
    const none = { events: [], counts: {} as CaptureResult['counts'], notices: [], firstUnrecorded: [] };
    const first = begin(async documents => {
      if (documents[0]!.notices[0] === '1') return [none];
      throw new FaultError({ code: 'UNREACHABLE', message: 'no node', hint: '' });
    });
    const added = await Promise.all(Array.from({ length: 12 }, (_, i) => first.add(new Uint8Array(i + 1))));
    const ids = added.map(({ captureID }) => captureID);
    await expect.poll(() => captured).toEqual(ids.slice(0, 1));
    expect(await first.stop()).toBe(11);
    const lengths: number[] = [];
    const second = begin(async documents => {
      lengths.push(...documents.map(({ notices }) => Number(notices)));
      return documents.map(() => none);
    });
    expect(second.get(ids[5]!)).toMatchObject({ running: true });
    await expect.poll(() => captured).toEqual(ids);
    expect(lengths).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
    expect(openAcceptedDocuments(join(root, 'left')).left).toEqual([]);
  });

  it('skips an event that is too long, and does not wait for ever for one that nodes refuse', async () => {
    const long = { ...observed(JUICE, '2026-01-09T07:00:00Z'), 'own:note': 'n'.repeat(120_000) };
    const next = { ...commissioned, quantityList: [{ epcClass: `${LOT}-NEXT`, quantity: 1, uom: 'KGM' }] };
    const document = JSON.parse(fromUtf8(documentOf(long, { ...next, eventTime: '2026-01-09T08:00:00Z' }))!);
    document['@context'].push({ own: 'https://own.example/' });
    document['own:ignoreFields'] = Array.from({ length: 60 }, (_, i) => `own:${'x'.repeat(200)}${i}`);
    const bytes = utf8(JSON.stringify(document));
    const { limits } = await chainInfoFromNode(rpc);
    const misled = { limits: { ...limits, transactionBytesMax: 1e6 }, validUntil: () => 1 };
    const ended = Promise.withResolvers<CaptureJob>();
    const jobs = new CaptureJobs({
      documents: openAcceptedDocuments(join(root, 'accepted')),
      parse,
      capture: documents => captureAll(documents, key, misled),
      statesOf: things => thingStates(rpc, things),
      onResult: ended.resolve,
      onDelay: ({ code }) => ended.reject(new Error(code)),
    });
    await jobs.add(bytes);
    expect((await ended.promise).errors.map(({ title, detail }) => `${title} ${detail}`)).toEqual([
      expect.stringMatching(/^event 1: TRANSACTION_TOO_LARGE/),
      expect.stringMatching(/^event 2: EXPIRED .* capture the document again/),
    ]);
    expect((await capture(bytes)).events.map(each => each.code ?? each.outcome)).toEqual([
      'EVENT_TOO_LARGE',
      'recorded',
    ]);
  });

  describe('a correction', () => {
    const errorDeclaration = { declarationTime: '2026-01-07T00:00:00Z', reason: 'incorrect_data' };
    const weighed = (lot: string, quantity: number, hour: string, more: object = {}) => ({
      ...commissioned,
      quantityList: [{ epcClass: `urn:epc:class:lgtin:9521001.000101.${lot}`, quantity, uom: 'KGM' }],
      eventTime: `2026-01-06T${hour}:00Z`,
      ...more,
    });
    const shipped = { action: 'OBSERVE', bizStep: 'shipping' };
    const outcomes = async (...eventList: object[]) =>
      (await capture(documentOf(...eventList))).events.map(each => each.code ?? each.outcome);
    const stockOfLot = async (lot: string) => {
      const state = await rpc.call('supply_getItem', { epc: `urn:epc:class:lgtin:9521001.000101.${lot}` });
      return state.ok && state.value.type === 'lot' && state.value.stock.map(each => `${each.quantity} ${each.status}`);
    };

    it('is held back while the error is not declared; one file can take back events that build on one another', async () => {
      const made = weighed('TYPO', 1000, '08:00');
      const sent = weighed('TYPO', 100, '09:00', shipped);
      const right = weighed('TYPO', 100, '08:00');
      expect(await outcomes(made, sent)).toEqual(['recorded', 'recorded']);
      const correction = [{ ...made, errorDeclaration }, right, weighed('OTHER', 5, '08:00')];
      expect(await outcomes(...correction)).toEqual(['EVENT_HAS_DEPENDANTS', 'ERROR_STANDS', 'recorded']);
      expect(await stockOfLot('TYPO')).toEqual(['900 held', '100 transit']);
      const sentAgain = weighed('TYPO', 40, '09:00', shipped);
      const whole = [...correction, { ...sent, errorDeclaration }, sentAgain];
      expect(await outcomes(...whole)).toEqual(['recorded', 'recorded', 'alreadyRecorded', 'recorded', 'recorded']);
      expect(await stockOfLot('TYPO')).toEqual(['60 held', '40 transit']);
    });

    it('in another document comes after the error, also if all documents are captured together', async () => {
      const item = 'urn:epc:id:sgtin:9521001.000201.T1';
      const made = { ...observed(item, '2026-01-06T09:00:00Z'), action: 'ADD', bizStep: 'commissioning' };
      // It happened before, according to a clock that is wrong.
      const seen = observed(item, '2026-01-06T08:00:00Z');
      const documents = await Promise.all(
        [[seen], [made], [made], [{ ...made, errorDeclaration }], [seen]].map(each => parse(documentOf(...each))),
      );
      const outcomes: unknown[] = [];
      while (documents.length > 0) {
        const results = await captureAll(documents);
        documents.splice(0, results.length);
        outcomes.push(results.map(({ events }) => events.map(each => each.code ?? each.outcome)));
      }
      expect(outcomes).toEqual([
        [['NOT_COMMISSIONED'], ['recorded'], ['alreadyRecorded']],
        [['recorded']],
        [['NOT_COMMISSIONED']],
      ]);
    });

    it('that states the same as the error needs another time', async () => {
      const made = weighed('AGAIN', 10, '08:00');
      const eventID = 'urn:uuid:00000000-0000-4000-8000-000000000002';
      expect(await outcomes(made)).toEqual(['recorded']);
      expect(await outcomes({ ...made, errorDeclaration })).toEqual(['recorded']);
      expect(await outcomes(made)).toEqual(['DECLARED_ERROR']);
      expect(await outcomes({ ...made, eventID })).toEqual(['DECLARED_ERROR']);
      expect(await outcomes(made, { ...made, errorDeclaration })).toEqual(['alreadyRecorded', 'alreadyRecorded']);
      expect(await stockOfLot('AGAIN')).toEqual([]);
      expect(await outcomes({ ...made, eventTime: '2026-01-06T08:00:00.001Z' })).toEqual(['recorded']);
      expect(await stockOfLot('AGAIN')).toEqual(['10 held']);
    });

    it('is recognised by correctiveEventIDs, or else by its action and items, even if the declaration is malformed', async () => {
      const made = weighed('NAMED', 1000, '08:00');
      await capture(documentOf(made, weighed('NAMED', 100, '09:00', shipped)));
      const eventID = 'urn:uuid:00000000-0000-4000-8000-000000000001';
      const naming = { ...made, errorDeclaration: { ...errorDeclaration, correctiveEventIDs: [eventID] } };
      const elsewhere = weighed('RENAMED', 100, '08:00', { eventID });
      const more = weighed('NAMED', 7, '10:00');
      expect(await outcomes(naming, elsewhere, more)).toEqual(['EVENT_HAS_DEPENDANTS', 'ERROR_STANDS', 'recorded']);
      const unreadable = { ...made, errorDeclaration: { reason: 'incorrect_data' } };
      expect(await outcomes(weighed('NAMED', 100, '08:00'), unreadable)).toEqual(['ERROR_STANDS', 'BAD_EVENT']);
    });
  });

  it.each([
    ['supply', 'recall', `${LOT}9`],
    ['supply', 'trace', `${LOT}9`],
    ['supply', 'events', '--of', `${LOT}9`],
    ['supply', 'inventory', '--container', `${LOT}9`],
    ['supply', 'inventory', '--member', 'nobody'],
    ['supply', 'inbound', '--member', 'nobody'],
    ['members', 'accounts', 'nobody'],
    ['members', 'prefixes', 'nobody'],
  ])('reports unknown ids and members as an error: %s %s %s %s', async (...args) => {
    const { code, stdout, stderr } = await runCli([...args, '--rpc', url]);
    expect(stderr).toMatch(/^error: NOT_FOUND: (nothing is recorded of .*L19|there is no member nobody); .+\n$/);
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  });

  it('warns if goods are shipped that were made from something recalled', async () => {
    const [milk, cheese] = ['MILK', 'CHEESE'].map(lot => `urn:epc:class:lgtin:9521001.000101.${lot}`);
    const of = (epcClass: string | undefined, quantity?: number) => [{ epcClass, ...(quantity && { quantity }) }];
    const made = { type: 'TransformationEvent', inputQuantityList: of(milk, 9), outputQuantityList: of(cheese, 1) };
    const seen = { type: 'ObjectEvent', action: 'OBSERVE' };
    const ship = (eventTime: string) =>
      capture(documentOf(event({ ...seen, bizStep: 'shipping', quantityList: of(cheese, 0.5), eventTime })));
    await capture(
      documentOf({ ...commissioned, quantityList: of(milk, 9) }, event({ ...made, eventTime: '2026-01-05T08:00:00Z' })),
    );
    expect((await ship('2026-01-05T09:00:00Z')).notices).toEqual([]);
    const recall = { ...seen, disposition: 'recalled', quantityList: of(milk), eventTime: '2026-01-05T10:00:00Z' };
    await capture(documentOf(event(recall)));
    expect((await ship('2026-01-05T11:00:00Z')).notices).toEqual([
      expect.stringMatching(
        /\/10\/CHEESE was shipped, and a recall concerns it\. Made from what was recalled: .*\/10\/MILK, by orchard/,
      ),
    ]);
    const checked = await rpc.call('supply_checkRecalls', { epcs: ['no id', cheese!, milk!] });
    expect(checked).toMatchObject({ value: ['unknown', 'madeFrom', 'itself'] });
  });

  it('warns if goods are shipped to somebody outside the network, also if the node limits lookups', async () => {
    const items = ['7777', '7778'].map(serial => `urn:epc:id:sgtin:9521001.000101.${serial}`);
    const ship = (item: string | undefined, more: object) => {
      const shipped = { type: 'ObjectEvent', action: 'OBSERVE', bizStep: 'shipping', epcList: [item] };
      return parse(documentOf(event({ ...shipped, eventTime: '2026-01-06T08:00:00Z', ...more })));
    };
    await capture(documentOf({ ...commissioned, epcList: items, quantityList: undefined }));
    const limited = rpcClient({
      urls: [url],
      async fetch(input, init) {
        // The node does not know this method.
        const body = String(init!.body).replace('supply_checkRecalls', 'supply_unknown');
        const calls: { id: number; method: string }[] = JSON.parse(body);
        if (calls[0]?.method !== 'supply_getRecalls') return fetch(input, { ...init, body });
        const error = errorObject(fault('RATE_LIMITED', 'too many calls'));
        return Response.json(calls.map(({ id }) => ({ jsonrpc: '2.0', id, error })));
      },
    });
    const destinationList = [{ type: 'possessing_party', destination: 'urn:epc:id:pgln:9521999.00000' }];
    const documents = await Promise.all([ship(items[0], {}), ship(items[1], { destinationList })]);
    const captured = await captureAll(documents, key, {}, limited);
    expect(captured.map(({ notices }) => notices)).toEqual([
      [],
      [expect.stringMatching(/9521999.* have left the network, because no member/)],
    ]);
  });

  it('checks the things of a shipment for recalls in one call', async () => {
    const epcList = ['7771', '7772', '7773'].map(serial => `urn:epc:id:sgtin:9521001.000101.${serial}`);
    const shipped = { ...observed(epcList[0]!, '2026-01-07T08:00:00Z'), bizStep: 'shipping', epcList };
    const document = await parse(documentOf({ ...commissioned, epcList, quantityList: undefined }, shipped));
    const watched = vi.fn(fetch);
    expect(await captureAll([document], key, {}, rpcClient({ urls: [url], fetch: watched }))).toMatchObject([
      { notices: [] },
    ]);
    const lookups = watched.mock.calls.flatMap(([, init]) => String(init!.body).match(/supply_\w+Recalls/g) ?? []);
    expect(lookups).toEqual(['supply_checkRecalls']);
  });

  it('reports alerts, and what it could not check, if the node fails after the events are recorded', async () => {
    const item = 'urn:epc:id:sgtin:9521001.000101.7779';
    const made = { ...commissioned, epcList: [item], quantityList: undefined };
    await capture(documentOf(made, { ...observed(item, '2026-01-06T08:00:00Z'), disposition: 'recalled' }));
    const destinationList = [{ type: 'possessing_party', destination: 'urn:epc:id:pgln:9521999.00000' }];
    const shipped = { ...observed(item, '2026-01-07T08:00:00Z'), bizStep: 'shipping', destinationList };
    const failing: Rpc = {
      ...rpc,
      callMany: async (method, params, options) =>
        ['state_get', 'supply_getItem'].includes(method)
          ? params.map(() => err(fault('BUSY', 'overloaded')))
          : rpc.callMany(method, params, options),
    };
    expect(await captureAll([await parse(documentOf(made, shipped))], key, {}, failing)).toMatchObject([
      {
        events: [{ outcome: 'unknown' }, { outcome: 'recorded', alerts: [{ reason: 'RECALLED' }] }],
        notices: [expect.stringMatching(/^no node tells whether the goods for .*9521999/)],
      },
    ]);
  });

  it('builds an index that `node verify` checks', LONG, async () => {
    expect(await stopNode(home)).toBe('stopped');
    const findings = async () => (await verifyStore(home, NODE_MODULES, () => {})).findings;
    expect(await findings()).toEqual([]);
    const names = new Map([[eventIndex.bucket, 'the index of supply events']]);
    /** Changes each index, given its first entry. */
    const changeAll = async (fill: (batch: LevelBatch, key: Bytes, value: Bytes) => void) => {
      const level = await openLevel(join(home, 'data', 'level'));
      for (const bucket of names.keys()) {
        const [entry] = await level.page(Uint8Array.of(bucket), null, 1);
        await level.write(batch => fill(batch, ...entry!));
      }
      await level.close();
    };
    const expectFindings = async (suffix: string) => {
      const found = (await findings()).map(({ code, message }) => `${code}: ${message}`);
      expect(found.toSorted()).toEqual([...names.values()].map(name => `INDEX_DIFFERS: ${name}${suffix}`).toSorted());
    };
    // The new key sorts before all others.
    await changeAll((batch, key, value) => batch.put(key.with(1, 0).with(2, 0).with(3, 0), value));
    await expectFindings(' has entries that belong to no block');
    await changeAll((batch, key) => batch.delete(key));
    await changeAll((batch, key) => batch.delete(key));
    await expectFindings('');
  });
});

describe('stock from before the ledger', () => {
  const item = 'https://id.gs1.org/01/09521001002011/21/1';
  const lot = 'https://id.gs1.org/01/09521001001014/10/OLD';

  it('accepts any notation of an id', () => {
    const items = ['urn:epc:id:sgtin:9521001.000201.1', '(01)09521001002011(21)1', ']C10109521001002011211', item];
    const text = `\nID;Amount;Unit\n${items.join('\r\n')}\n\n${lot};12.5;KGM\nurn:epc:class:lgtin:9521001.000101.OLD; 3\n`;
    expect(fieldsOf(parseStock(text, 7), CLI_MODULES)).toEqual({
      kind: 'supply.admit',
      heldSince: 7,
      ids: items.map(() => item),
      amounts: [
        { lot, quantity: '12.5', unit: 'KGM' },
        { lot, quantity: '3', unit: null },
      ],
    });
  });

  it.each([
    ['spaces', ` ${lot}   1250.5 KGM\n${item} `],
    ['semicolons and a decimal comma', `id;amount;unit\r\n${lot};1.250,5;KGM\r\n${item};;\r\n`],
    ['quotation marks', `"id","amount","unit"\n"${lot}","1,250.5","KGM"\n"${item}","",""`],
    ['other columns', `Unit\tName\tID\tAmount\rKGM\tApples, red\t${lot}\t1 250,5\r\tJuice\t${item}\t`],
    ['a title and the separator', `sep=;\nStock, 31.12.2025;;\n\nid;amount;unit\n${lot};1250,5;KGM\n${item}`],
    ['a title and spaces', `Stock 2025\n\nid amount unit\n${lot} 1250.5 KGM\n${item}`],
  ])('is read from a file with %s', (_what, text) => {
    const amounts = [{ lot, quantity: '1250.5', unit: 'KGM' }];
    expect(fieldsOf(parseStock(text, 7), CLI_MODULES)).toMatchObject({ ids: [item], amounts });
  });

  it('keeps the lot from the label of an item, so that a recall of the lot finds it', () => {
    const labels = [
      '(01)09521001002011(17)281231(10)L/1(21)a1',
      '01095210010020111728123110L/1\x1d21a1',
      'https://example.com/01/09521001002011/10/L%2F1/21/a1?17=281231',
    ];
    expect(fieldsOf(parseStock(labels.join('\n'), 7), CLI_MODULES)).toMatchObject({
      ids: labels.map(() => 'https://id.gs1.org/01/09521001002011/10/L%2F1/21/a1'),
    });
  });

  it.each([
    ['', '0 lines with stock'],
    [`${item}\napples`, 'line 2: '],
    ['https://id.gs1.org/01/09521001001013/10/OLD 3', 'line 1: '],
    [`${item} 3`, 'line 1: .* is not a lot'],
    [`PALLET-7\n${item}`, 'line 1: '],
    [`${item}\n,3,KGM`, 'line 2: the id is missing'],
    [lot, 'line 1: the lot has no amount'],
    [`${lot},1,5`, 'line 1: 1,5 is not a valid amount'],
    [`${lot},1.500,KGM\n${lot},"1,5",KGM`, 'line 1: 1.500 can mean two amounts'],
    [`${lot},1,500,KGM`, 'line 1 has more fields'],
    [`${lot};1.500;KGM`, 'line 1: 1.500 can mean two amounts'],
    // The space must not make the label another lot, OLD1 with an amount of 500.
    ['(01)09521001001014(10)OLD 1,500', 'line 1: .* has a space'],
    [`${lot} 3 kg`, 'line 1: kg is not a valid unit'],
    [`${lot} 3 KGM 4`, 'line 1 has more fields'],
    ['GTIN;Lot;Quantity;Unit\n09521001001014;OLD;3;KGM', 'no column id, amount'],
    // Without its unit, the amount would count pieces.
    [`id;amount;UoM\n${lot};3;KGM`, 'no column unit'],
    [`id;;\n${lot};3;KGM`, 'line 2 has more fields'],
    [`id,amount\n${lot},3,KGM`, 'line 2 has more fields'],
    [`${item}\nid,amount,unit`, 'line 2: '],
    ['https://id.gs1.org/01/09521001001014', 'line 1: .* is not an item'],
  ])('reports the line of an error: %s', (text, message) => {
    expect(() => parseStock(text, 7)).toThrow(new RegExp(message));
  });

  it.each([
    ['12.5kg', 'write only the number in this column'],
    ['3 kg', 'write KGM for kg, the code in UN/ECE Recommendation 20'],
    ['3 pcs', 'leave out the unit of pieces'],
    ['3 crates', 'give the unit by its code in UN/ECE Recommendation 20, such as KGM for kg'],
  ])('says how to write an amount of %s', (amount, hint) => {
    expect(() => parseStock(`${lot} ${amount}`, 7)).toThrow(expect.objectContaining({ hint }));
  });
});

describe('text output', () => {
  const step = (id: string, from: string | null, more: Partial<TraceStep> = {}): TraceStep => ({
    id,
    issuer: null,
    depth: 0,
    reachedFrom: from,
    alsoReachedFrom: [],
    relation: from === null ? 'start' : 'transformed',
    transformation: null,
    event: null,
    void: false,
    unconfirmed: false,
    ...more,
  });

  it('draws a trace as a tree', () => {
    const steps = [step('juice', null), step('a', 'juice'), step('b', 'juice'), step('seed', 'a', { void: true })];
    expect(traceTree(steps)).toBe(['juice', '├─ a', '│  └─ seed (only by a void event)', '└─ b'].join('\n'));
    const shared = [...steps.slice(0, 3), step('lot', 'a', { alsoReachedFrom: ['b'] })];
    expect(traceTree(shared)).toBe(['juice', '├─ a', '│  └─ lot', '│         also from b', '└─ b'].join('\n'));
  });

  it('shows a step as a root if its parent is itself or missing', () => {
    const steps = [step('a', null), step('b', 'elsewhere'), step('c', 'c')];
    expect(traceTree(steps).split('\n')).toEqual(['a', 'b', 'c']);
  });

  it('shows a chain of ten thousand steps', () => {
    const steps = Array.from({ length: 10_000 }, (_, i) => step(`s${i}`, i === 0 ? null : `s${i - 1}`));
    const lines = traceTree(steps).split('\n');
    expect(lines).toHaveLength(10_000);
    expect(lines.at(-1), 'the text does not grow with the square of the depth').toMatch(
      /^ {120}└─ \[depth 9999\] s9999$/,
    );
  });

  it('replaces control characters', () => {
    expect(traceTree([step('a\u001b[2Jb', null)])).toBe('a�[2Jb');
  });

  const where = { member: 'orchard', to: null, container: null };
  it.each([
    [{ ...where, status: 'held' as const }, 'held by orchard'],
    [{ ...where, status: 'transit' as const }, 'in transit from orchard to any member'],
    [{ ...where, status: 'transit' as const, to: 'press' }, 'in transit from orchard to press'],
    [{ ...where, status: 'leftNetwork' as const, to: 'urn:x' }, 'left the network from orchard to urn:x'],
    [{ ...where, status: 'consumed' as const }, 'consumed by orchard'],
    [{ ...where, status: 'decommissioned' as const }, 'decommissioned by orchard'],
  ])('says where an item is: %o', (of, text) => {
    expect(whereaboutsText(of)).toBe(text);
  });

  it('shows every place of a recalled lot, and whether there may be more', () => {
    const held = { ...where, status: 'held' as const, quantity: '2.5', unit: 'KGM' };
    const bad: RecallStep = {
      id: 'lot',
      reason: 'bad',
      reachedFrom: null,
      event: null,
      void: false,
      unconfirmed: false,
      lot: null,
      where: null,
      stock: [held],
      stockIncomplete: false,
    };
    expect(recallTree([bad])).toBe('lot [starting point]\n    2.5 KGM held by orchard');
    const partial = [{ ...bad, stockIncomplete: true }];
    expect(recallTree(partial)).toContain('\n    perhaps more elsewhere');
    expect(recallRows(partial)[2]).toContain('perhaps more elsewhere');
    expect(recallSummary(summarizeRecall(partial))).toMatch(
      /^Incomplete summary: there may be more of lot elsewhere\n/,
    );
    const uncounted = [{ ...bad, stock: [held, { ...held, quantity: null, unit: null }] }];
    expect(recallTree(uncounted)).toContain('\n    an unknown amount held by orchard');
    expect(recallSummary(summarizeRecall(uncounted))).toMatch(/^held by orchard +2.5 KGM, an unknown amount +1$/m);
  });

  it('says whether an item is recalled, by whom, when and why, or that this is unknown', () => {
    const event = { member: 'orchard', eventTime: '2026-03-01T08:00:00.000Z' } as Recall['event'];
    const of = (concern: Recall['concern']) => ({ id: 'L1', concern, members: ['orchard'], event, unconfirmed: false });
    const known = { recalled: true, incompleteReason: null, asOf: '2026-03-02T00:00:00.000Z', ended: [] };
    expect(recallLines({ ...known, items: [of('itself'), of('madeFrom'), of('perhaps')] }, 'L2').split('\n')).toEqual([
      'Recalled by orchard, 2026-03-01T08:00:00.000Z',
      'Made from what was recalled: L1, by orchard, 2026-03-01T08:00:00.000Z',
      expect.stringMatching(/^May be affected by the recall of L1 by orchard, .+ is not recorded$/),
    ]);
    expect(recallLines({ ...known, recalled: null, incompleteReason: 'too much', items: [] }, 'L2')).toBe(
      'Not known whether it is recalled: too much',
    );
  });

  it.each([
    ['(01)09521001002011(21)J1(10)L2(17)281231', ', but the label says L2: this may be a copy'],
    ['(01)09521001002011(21)J1(10)L1(17)281231', ''],
    [
      '(8006)095210010020110102(21)J1(10)L2',
      ', but the label says https://id.gs1.org/8006/095210010020110102/10/L2: this may be a copy',
    ],
    [JUICE, ''],
  ])('compares the lot on the label %s with the recorded one', (label, text) => {
    expect(otherLotText(label, 'https://id.gs1.org/01/09521001002011/10/L1')).toBe(text);
  });

  it('says what looked wrong about an event, and whom to ask', () => {
    expect(captureAlertText({ id: 'J1', reason: 'RECALLED', member: 'orchard' })).toMatch(
      /^alert RECALLED: that member recalled .* \(J1; ask orchard\)$/,
    );
  });

  it('marks recalled items in a list', () => {
    const line = { id: 'J1', type: 'item', quantity: null, unit: null, contents: 0 } as const;
    const marked = stockTable([line, { ...line, recall: 'madeFrom' }, { ...line, recall: 'unknown' }]).split('\n');
    expect(marked[0]).toMatch(/holds +recall$/);
    expect(marked.slice(1)).toEqual([
      'J1',
      expect.stringMatching(/^J1 +Made from what was recalled$/),
      expect.stringMatching(/^J1 +not known whether it is recalled$/),
    ]);
    expect(stockTable([{ ...line, recall: 'none' }])).not.toContain('recall');
  });

  it('summarises a recall by lots and by holders', () => {
    const bottles = 'https://id.gs1.org/01/09521003003016/10/B31';
    const step = {
      reason: 'madeFrom',
      reachedFrom: null,
      event: null,
      void: false,
      unconfirmed: false,
      lot: null,
      where: null,
      stock: [],
      stockIncomplete: false,
    } as const;
    const held = { ...where, status: 'held' as const };
    const stock = ['2', '0.75'].map(quantity => ({ ...held, quantity, unit: 'LTR' }));
    const at = (id: string, status: 'held' | 'leftNetwork') => ({
      ...step,
      id,
      lot: bottles,
      where: { ...where, status },
    });
    const steps: readonly RecallStep[] = [
      { ...step, id: 'juice', stock: [...stock, { ...held, status: 'consumed', quantity: '3', unit: 'LTR' }] },
      ...['a', 'b'].map(id => at(id, 'held')),
      at('c', 'leftNetwork'),
      { ...at('d', 'held'), void: true },
      { ...step, id: 'never made', void: true },
      { ...at('crate', 'held'), reason: 'contained' },
    ];
    expect(recallSummary(summarizeRecall(steps)).split('\n')).toEqual([
      'lot                                          unsold    sold    used up',
      'https://id.gs1.org/01/09521003003016/10/B31  2 items   1 item',
      'juice                                        2.75 LTR          3 LTR',
      '',
      'where                how much           lots',
      'held by orchard      2.75 LTR, 2 items  2',
      'sold by orchard      1 item             1',
      'consumed by orchard  3 LTR              1',
      '',
      expect.stringMatching(/^Also to be checked: .+ \(2\)$/),
    ]);
    expect(recallTree([at('c', 'leftNetwork')])).toBe('c lot B31 [made from] sold by orchard');
    expect(recallRows(steps)).toHaveLength(1 + 3 + 6);
  });
});
