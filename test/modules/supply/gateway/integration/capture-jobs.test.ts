import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { outputTo } from '../../../../../cli/output/output.ts';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../../../ledger/types/ids.ts';
import type { CaptureResult, EventResult } from '../../../../../modules/supply/capture/results.ts';
import { parseDocument } from '../../../../../modules/supply/client/epcis.ts';
import { lockFolder, openAcceptedDocuments } from '../../../../../modules/supply/gateway/accepted-documents.ts';
import { CaptureJobs, DocumentRefused, type JobPorts } from '../../../../../modules/supply/gateway/capture-jobs.ts';
import type { CaptureJob } from '../../../../../modules/supply/gateway/job-records.ts';
import { createGatewayLog } from '../../../../../modules/supply/gateway/log.ts';
import { LINUX } from '../../../../support/needs.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { countFileCalls } from '../../../../unit/cli/file-calls.ts';
import { PROGRAM, runCli } from '../../../../unit/cli/run.ts';

const root = temporaryDirectory();
const none: CaptureResult = { events: [], counts: {} as CaptureResult['counts'], notices: [], firstUnrecorded: [] };
const ended = {
  position: 1,
  outcome: 'refused',
  code: null,
  concerns: '',
  hint: '',
  alerts: [],
} as unknown as EventResult;

const parse: JobPorts['parse'] = async () => ({ events: [], notices: [] });

/** Runs jobs with one new document in `folder` until that is captured. Each has the result that `capture` returns. */
async function run(
  folder: string,
  capture: () => CaptureResult,
  { statesOf = async () => [], ...more }: Partial<JobPorts> = {},
) {
  const jobs: CaptureJob[] = [];
  const results: (CaptureResult | null)[] = [];
  const delays: string[] = [];
  const queue = new CaptureJobs({
    documents: openAcceptedDocuments(folder),
    parse,
    capture: async documents => documents.map(capture),
    statesOf,
    onResult: (job, captured) => jobs.push(job) && results.push(captured),
    onDelay: ({ code, hint }) => delays.push(`${code}: ${hint}`),
    delayMs: 1,
    ...more,
  });
  const { captureID } = await queue.add(utf8('[]'));
  await expect.poll(() => queue.get(captureID)?.running).toBe(false);
  await queue.stop();
  return { jobs, results, delays };
}

it('goes on after a file that is damaged, and removes what a crash left unfinished', async () => {
  const folder = join(root, 'damaged');
  mkdirSync(join(folder, '1766000000000-directory.jsonld'), { recursive: true });
  writeFileSync(join(folder, '1766000000001-damaged.jsonld'), '{"type":');
  writeFileSync(join(folder, '1766000000002-unfinished.jsonld.draft'), '{"type":');
  const { jobs } = await run(folder, () => none, {
    parse: async document => (document.length > 2 ? unwrap(parseDocument(document)) : parse(document)),
  });
  expect(jobs.map(({ captureID, success }) => [captureID, success])).toEqual([
    ['damaged', false],
    [expect.any(String), true],
  ]);
  expect(readdirSync(folder)).toEqual(['1766000000000-directory.jsonld', 'refused']);
});

it('fails the job of a document that has changed on the disk', async () => {
  const folder = join(root, 'flipped');
  await openAcceptedDocuments(folder).add(utf8('[4]'));
  writeFileSync(join(folder, readdirSync(folder).sort()[0]!), '[5]');
  const { jobs } = await run(folder, () => none);
  expect(jobs).toMatchObject([
    { success: false, errors: [{ title: expect.stringMatching(/has changed/) }] },
    { success: true },
  ]);
});

it.each(['parse', 'capture'] as const)('keeps a document while %s finds no free file descriptor', async step => {
  const ports = { parse: vi.fn(parse), capture: vi.fn(async () => [none]) };
  ports[step].mockRejectedValueOnce(Object.assign(new Error('too many open files'), { code: 'EMFILE' }));
  const { jobs, delays } = await run(join(root, step), () => none, ports);
  expect(jobs).toMatchObject([{ success: true }]);
  expect(delays).toEqual([expect.stringMatching(/^EMFILE: .*ulimit/)]);
});

it('captures a document for a rollback by itself, also after a restart, and goes on if it is refused', async () => {
  const folder = join(root, 'rollback');
  const left = openAcceptedDocuments(folder);
  for (const behaviour of ['proceed', 'proceed', 'rollback', 'rollback'] as const)
    await left.add(utf8('[]'), behaviour);
  const calls: string[] = [];
  const { jobs } = await run(folder, () => none, {
    async capture(documents, _, behaviour) {
      if (calls.push(`${documents.length} ${behaviour}`) === 2)
        throw new DocumentRefused({ code: 'X', message: 'too long', hint: '' });
      return documents.map(() => none);
    },
  });
  expect(calls).toEqual(['2 proceed', '1 rollback', '1 rollback', '1 proceed']);
  expect(jobs.map(({ success }) => success)).toEqual([true, true, false, true, true]);
});

it('counts what it leaves out of a log that is not read', () => {
  const lines: string[] = [];
  const stdout = { write: (line: string) => lines.push(line) } as unknown as NodeJS.WriteStream;
  const unread = [1e9, 1e9, 0, 0];
  const log = createGatewayLog(outputTo({ stdout, stderr: stdout }, true), () => unread.shift()!);
  const refused = { type: '', title: '', status: 400, detail: '' };
  while (unread.length > 0) log.onRefusal(refused);
  expect(lines.map(each => JSON.parse(each))).toEqual([{ dropped: 2 }, { refused }, { refused }]);
});

it('lets only one gateway at a time capture the documents of a wallet', async () => {
  const env = { QUORATE_HOME: join(root, 'home'), QUORATE_PASSPHRASE: 'correct horse' };
  await runCli(['wallet', 'create', 'line'], { env });
  const unlock = await lockFolder(join(env.QUORATE_HOME, 'gateway', 'line'));
  const second = await runCli(['supply', 'gateway', '--wallet', 'line', '--port', '0'], { env });
  expect([second.stdout, second.stderr]).toEqual(['', expect.stringMatching(/^error: GATEWAY_RUNS: /)]);
  // On a full disk, a gateway must still start and capture what waits.
  expect(readdirSync(join(env.QUORATE_HOME, 'gateway', 'line'))).toEqual(['lock']);
  unlock();
  (await lockFolder(join(env.QUORATE_HOME, 'gateway', 'line')))();
});

it('goes on accepting documents if its log cannot be written', LINUX, async () => {
  const env = { ...process.env, QUORATE_HOME: join(root, 'unlogged'), QUORATE_PASSPHRASE: 'correct horse' };
  await runCli(['wallet', 'create', 'line'], { env });
  const unused = createServer().listen(0, '127.0.0.1');
  await once(unused, 'listening');
  const { port } = unused.address() as AddressInfo;
  unused.close();
  const args = [PROGRAM, 'supply', 'gateway', '--wallet', 'line', '--port', String(port)];
  const gateway = spawn(process.execPath, args, { stdio: ['ignore', openSync('/dev/full', 'w'), 'ignore'], env });
  onTestFinished(() => void gateway.kill('SIGKILL'));
  const ended = once(gateway, 'close');
  const answers = () => fetch(`http://127.0.0.1:${port}/capture`).then(({ ok }) => ok);
  await waitUntil(() => gateway.exitCode !== null || answers().catch(() => false));
  gateway.kill('SIGTERM');
  expect(await ended).toEqual([0, null]);
});

it('accepts a hundred thousand documents at once, with those that were left', () => {
  const folder = join(root, 'many');
  mkdirSync(folder);
  for (let i = 0; i < 10; i++) writeFileSync(join(folder, `${1_766_000_000_000 + i}-left.jsonld`), '');
  const queue = new CaptureJobs({
    documents: openAcceptedDocuments(folder),
    parse,
    capture: () => Promise.withResolvers<readonly CaptureResult[]>().promise,
    statesOf: async () => [],
    onResult() {},
    onDelay() {},
  });
  let accepted = 0;
  while (queue.reserve(1)) accepted++;
  expect(accepted).toBe(99_990);
});

it('leaves nothing of a document for which the disk has no space', () => {
  const folder = join(root, 'full');
  const source = new URL('../../../../../modules/supply/gateway/accepted-documents.ts', import.meta.url);
  const script = `import { openAcceptedDocuments } from '${source}';
    process.on('SIGXFSZ', () => {});
    try { await openAcceptedDocuments(process.argv[1]).add(new Uint8Array(100_000)); } catch ({ code }) { console.log(code); }`;
  const command = [process.execPath, '--input-type=module', '--eval', script, folder];
  const output = execFileSync('sh', ['-c', 'ulimit -f 1; exec "$0" "$@"', ...command], { encoding: 'utf8' });
  expect(output).toBe('EFBIG\n');
  expect(readdirSync(folder)).toEqual(['refused']);
});

it.each([
  ['EXPIRED', 'it will be sent again'],
  ['WRONG_KEYS', 'use another wallet'],
  ['NOT_AUTHORISED', 'use another wallet'],
  ['OVER_BUDGET', 'use another wallet'],
])('keeps a document while nodes refuse everything with %s, and what looked wrong meanwhile', async (code, hint) => {
  const alerts = [{ id: 'J1', reason: 'recalled', member: 'orchard' }];
  const late = { ...ended, position: 2, code, hint: 'use another wallet' };
  const answers = [
    { ...none, events: [{ ...ended, alerts }, late], firstUnrecorded: [late] },
    { ...none, events: [ended, { ...ended, position: 2 }] },
  ];
  const { jobs, results, delays } = await run(join(root, code), () => answers.shift()!);
  expect(delays).toEqual([`${code}: ${hint}`]);
  expect(jobs).toMatchObject([{ success: true }]);
  expect(results[0]!.events.map(each => each.alerts)).toEqual([alerts, []]);
});

const refusedFor = (code: string): CaptureResult => ({
  ...none,
  events: [{ ...ended, code, concerns: 'J1', hint: 'record J1 first' }],
});

it('captures a document again when what it lacked is recorded, and reports that it waits', async () => {
  let state = 'NOT_FOUND';
  let attempts = 0;
  const { jobs } = await run(
    join(root, 'early'),
    () => {
      attempts++;
      return state === 'held' ? none : refusedFor('NOT_COMMISSIONED');
    },
    {
      async statesOf(things) {
        // The second attempt is for what was recorded during the first.
        if (attempts === 2) state = 'held';
        return things.map(() => state);
      },
    },
  );
  expect(attempts).toBe(3);
  expect(jobs).toMatchObject([
    { running: true, success: false, errors: [{ position: 1 }], retriedUntil: expect.any(String) },
    { running: false, success: true, errors: [] },
  ]);
  expect(jobs[1]).not.toHaveProperty('retriedUntil');
});

it('does not read a long document again while no node answers', async () => {
  let reads = 0;
  const away = new FaultError({ code: 'UNREACHABLE', message: 'no node', hint: '' });
  const answers = [away, away, away];
  const ask = () => {
    const fault = answers.shift();
    if (fault !== undefined) throw fault;
  };
  const { jobs, delays } = await run(
    join(root, 'away'),
    () => {
      ask();
      return none;
    },
    {
      parse: document => parse(document).finally(() => reads++),
      async statesOf() {
        ask();
        return [];
      },
    },
  );
  expect([jobs.length, delays.length, reads]).toEqual([1, 3, 2]);
});

it('captures documents together, and finds the one that makes this fail', async () => {
  const documents = openAcceptedDocuments(join(root, 'together'));
  const added = await Promise.all(Array.from({ length: 8 }, (_, i) => documents.add(new Uint8Array(i))));
  const attempts: number[] = [];
  const jobs: CaptureJob[] = [];
  const queue = new CaptureJobs({
    documents: { ...documents, left: added },
    parse: async ({ length }) => ({ events: [], notices: [String(length)] }),
    async capture(taken) {
      attempts.push(taken.length);
      if (taken.some(({ notices }) => notices[0] === '4'))
        throw new Error('this document has a property that nobody expected');
      return taken.map(() => none);
    },
    statesOf: async () => [],
    onResult: job => jobs.push(job),
    onDelay() {},
  });
  await expect.poll(() => jobs.map(({ captureID }) => captureID)).toEqual(added.map(({ captureID }) => captureID));
  expect(jobs.map(({ success }) => success)).toEqual([true, true, true, true, false, true, true, true]);
  expect(attempts[0]).toBe(8);
  await queue.stop();
});

it('ends the job of a document whose file was deleted, and says that it was withdrawn', async () => {
  const folder = join(root, 'withdrawn');
  const { jobs } = await run(folder, () => refusedFor('NOT_SHIPPED'), {
    async statesOf() {
      for (const name of readdirSync(folder)) if (name.endsWith('.jsonld')) rmSync(join(folder, name));
      return ['shipped'];
    },
  });
  expect(jobs).toMatchObject([
    { running: true },
    { running: false, success: false, errors: [{ title: 'the document was withdrawn: its file was deleted' }] },
  ]);
});

it('does not capture a document again for what no other document can cure, and keeps it to be corrected', async () => {
  const folder = join(root, 'wrong');
  const { jobs } = await run(folder, () => refusedFor('BAD_EVENT'));
  expect(jobs).toMatchObject([{ running: false, success: false }]);
  const [name] = readdirSync(join(folder, 'refused'));
  expect(name).toContain(jobs[0]!.captureID);
  expect(readFileSync(join(folder, 'refused', name!), 'utf8')).toBe('[]');
});

it('keeps the latest thousand refused documents', async () => {
  const folder = join(root, 'refused');
  mkdirSync(join(folder, 'refused'), { recursive: true });
  for (let i = 0; i < 1_000; i++) writeFileSync(join(folder, 'refused', `${1_766_000_000_000 + i}-old.jsonld`), '');
  (await openAcceptedDocuments(folder).add(utf8('[]'))).refuse();
  const names = readdirSync(join(folder, 'refused')).sort();
  expect([names.length, names[0]]).toEqual([1_000, '1766000000001-old.jsonld']);
});

it.each([
  [201, 0],
  [5, 16 * 1024 * 1024],
])('lists the refused documents three times for %i more of %i bytes', async (count, length) => {
  const folder = join(root, `listed-${count}`);
  mkdirSync(folder);
  for (let i = 0; i < count; i++) {
    const path = join(folder, `${1_766_000_000_000 + i}-new.jsonld`);
    writeFileSync(path, '');
    truncateSync(path, length);
  }
  const { left } = openAcceptedDocuments(folder);
  expect(await countFileCalls('readdirSync', folder, () => left.map(each => each.refuse()))).toBe(3);
});

it('refuses a document that nothing has cured within a day, also if the gateway was started again', async () => {
  const folder = join(root, 'late');
  mkdirSync(folder);
  writeFileSync(join(folder, '1766000000000-old.jsonld'), '[1]');
  const jobs: CaptureJob[] = [];
  const queue = new CaptureJobs({
    documents: openAcceptedDocuments(folder),
    parse,
    capture: async documents => documents.map(() => refusedFor('NOT_SHIPPED')),
    statesOf: async () => ['held'],
    onResult: job => jobs.push(job),
    onDelay() {},
    delayMs: 1,
  });
  const { captureID } = await queue.add(utf8('[]'));
  const reportsOf = (id: string) => jobs.filter(each => each.captureID === id).map(each => each.running);
  await expect.poll(() => ['old', captureID].map(reportsOf)).toEqual([[true, false], [true]]);
  expect(queue.get('old')).toMatchObject({ success: false, errors: [{ title: 'event 1: NOT_SHIPPED (J1)' }] });
  expect(await queue.stop()).toBe(1);
  expect(readdirSync(folder)).toEqual([expect.stringContaining(captureID), 'refused']);
});

it.each([false, true])('writes what happens in a gateway, with --json: %s', json => {
  const written = { stdout: '', stderr: '' };
  const stream = (name: keyof typeof written) =>
    ({ write: (text: string) => (written[name] += text) }) as unknown as NodeJS.WriteStream;
  const log = createGatewayLog(outputTo({ stdout: stream('stdout'), stderr: stream('stderr') }, json), () => 0);
  const down = { code: 'UNREACHABLE', message: 'nothing answers', hint: '' };
  for (const _ of ['once', 'again']) log.onDelay(down);
  log.onRefusal({
    type: 'epcisException:ValidationException',
    title: 'this is no document',
    status: 400,
    detail: 'BOM',
  });
  const job: CaptureJob = {
    captureID: 'id',
    createdAt: '2026-12-01T06:00:00.000Z',
    running: false,
    success: false,
    captureErrorBehaviour: 'proceed',
    errors: [{ type: 'T', title: 'event 2: BAD_ID (x)', detail: null }],
  };
  const alerts = [{ id: 'J1', reason: 'RECALLED', member: 'orchard' }];
  const recorded = { eventID: 'ni:///1', outcome: 'recorded', transaction: 'ab12' as TransactionId } as const;
  const captured = { ...none, events: [{ ...ended, ...recorded, alerts }], notices: ['master data was skipped'] };
  log.onResult(job, captured, 'refused/id.jsonld');
  if (json) {
    const warnings = ['note: master data was skipped', expect.stringMatching(/^event 1: alert RECALLED: .*J1/)];
    const events = [{ position: 1, eventID: 'ni:///1', outcome: 'recorded', transaction: 'ab12' }];
    expect(written.stderr).toBe('');
    expect(
      written.stdout
        .trim()
        .split('\n')
        .map(line => JSON.parse(line)),
    ).toEqual([
      { waiting: down },
      { refused: expect.objectContaining({ status: 400, detail: 'BOM' }) },
      { ...job, events, warnings, refusedPath: 'refused/id.jsonld' },
    ]);
  } else {
    expect(written.stderr).toMatch(/^waiting: .*nothing answers\nnote: master .*\nevent 1: alert RECALLED.*\n$/);
    expect(written.stdout).toMatch(
      /^\S+Z {2}refused \(400\): this is no document: BOM\n2026-12-01T06:00:00.000Z {2}id /,
    );
    expect(written.stdout).toMatch(/\n {2}event 2: BAD_ID \(x\)\n {2}the document is kept in refused\/id.jsonld\n$/);
  }
});

it('captures a document again if the outcome of a recorded event is unknown, and keeps the alerts of the next one', async () => {
  const folder = join(root, 'uncompared');
  mkdirSync(folder);
  for (const name of ['1766000000000-a', '1766000000001-b', '1766000000002-c'])
    writeFileSync(join(folder, `${name}.jsonld`), '[]');
  const alerts = [{ id: 'J1', reason: 'RECALLED', member: 'orchard' }];
  const resultWith = (event: Partial<EventResult>) => ({ ...none, events: [{ ...ended, ...event }] });
  const together = [
    resultWith({ outcome: 'unknown', code: 'OUTCOME_UNKNOWN' }),
    resultWith({ outcome: 'recorded', alerts }),
  ];
  const { jobs, results } = await run(folder, () => none, {
    capture: async documents =>
      documents.map(() => (documents.length > 1 && together.shift()) || resultWith({ outcome: 'alreadyRecorded' })),
  });
  expect(jobs.map(each => each.success)).toEqual([true, true, true, true]);
  expect(results.flatMap(each => each!.events[0]!.alerts)).toEqual(alerts);
});
