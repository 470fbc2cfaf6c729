import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { CHAPTERS, MISTAKE } from '../../../app/demo/chapters.ts';
import { checkDemoDirectory, removeEarlier, writeMarker } from '../../../app/demo/network.ts';
import { ORGANISATIONS } from '../../../app/demo/participants.ts';
import { choosePorts } from '../../../cli/network/ports.ts';
import { createSupplyLedger, split } from '../../modules/supply/rules/harness.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { spawnCli } from '../../unit/cli/run.ts';

const root = temporaryDirectory();

describe('the scenario of the demo', () => {
  const prefixes = Object.fromEntries(ORGANISATIONS.map(({ id, gs1Prefix }) => [id, [gs1Prefix]]));
  const eventsOf = (file: string) => split(readFileSync(new URL(`../../../app/demo/events/${file}`, import.meta.url)));

  it('is recorded without notices or alerts, up to the last event, which is refused', () => {
    const on = createSupplyLedger(prefixes);
    for (const { file, member } of CHAPTERS) {
      const { events, notices } = eventsOf(file);
      expect(notices, file).toEqual([]);
      for (const [i, { json, ignoreFields }] of events.entries()) {
        const result = on.capture(member, json, { ignoreFields });
        expect(result, `${file}, event ${i + 1}`).toMatchObject({ ok: true });
        expect(result.emitted.filter(each => each.kind === 'supply.alert')).toEqual([]);
      }
    }
    const { events } = eventsOf(MISTAKE.file);
    expect(events).toHaveLength(1);
    expect(on.capture(MISTAKE.member, events[0]!.json)).toMatchObject({
      code: 'NOT_HOLDER',
      concerns: 'https://id.gs1.org/00/095210030000000046',
    });
  });

  it('uses every document in app/demo/events', () => {
    const files = readdirSync(new URL('../../../app/demo/events', import.meta.url)).sort();
    expect([...CHAPTERS, MISTAKE].map(each => each.file)).toEqual(files);
  });
});

describe('the directory of the demo', () => {
  const marked = (name: string, ...more: readonly string[]): string => {
    const home = join(root, name);
    mkdirSync(join(home, 'wallets'), { recursive: true });
    for (const folder of ['node0', 'pending']) mkdirSync(join(home, folder));
    for (const file of ['genesis.json', 'wallets/alice.json', ...more]) writeFileSync(join(home, file), '{}');
    writeMarker(home);
    return home;
  };
  const notOurs = (why: RegExp) =>
    expect.objectContaining({ code: 'DEMO_DIRECTORY_NOT_OURS', message: expect.stringMatching(why) });

  it('may be missing, empty, or from an earlier run, whose files are removed', () => {
    checkDemoDirectory(join(root, 'absent'));
    removeEarlier(join(root, 'absent'));
    mkdirSync(join(root, 'empty'));
    checkDemoDirectory(join(root, 'empty'));
    const home = marked('earlier');
    checkDemoDirectory(home);
    removeEarlier(home);
    expect(readdirSync(home)).toEqual([]);
  });

  it.each([
    ['a file that the demo did not make', 'stranger', 'notes.txt', /notes\.txt/],
    ['a wallet that the demo did not make', 'wallet', 'wallets/carol.json', /wallets\/carol\.json/],
  ])('is refused with %s in it', (_name, directory, file, why) => {
    const home = marked(directory, file);
    expect(() => checkDemoDirectory(home)).toThrow(notOurs(why));
    expect(existsSync(join(home, file))).toBe(true);
  });

  it('is refused if the marker file is missing or invalid', () => {
    const home = join(root, 'unmarked');
    mkdirSync(home);
    writeFileSync(join(home, 'genesis.json'), '{}');
    expect(() => checkDemoDirectory(home)).toThrow(notOurs(/did not make it/));
    for (const text of ['', 'null', '{"madeBy":"somebody"}']) {
      writeFileSync(join(home, 'demo.json'), text);
      expect(() => checkDemoDirectory(home)).toThrow(notOurs(/did not make it/));
    }
  });

  it('is refused if it is a file or a symbolic link', () => {
    writeFileSync(join(root, 'file'), '');
    expect(() => checkDemoDirectory(join(root, 'file'))).toThrow(notOurs(/not a directory/));
    symlinkSync(marked('linked'), join(root, 'link'));
    expect(() => checkDemoDirectory(join(root, 'link'))).toThrow(notOurs(/not a directory/));
  });

  it('may have the network that a gateway remembers, but not its documents', () => {
    const home = marked('served');
    const folder = join(home, 'gateway', 'alice');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `genesis-${'ab'.repeat(32)}`), '');
    checkDemoDirectory(home);
    writeFileSync(join(folder, 'waiting.jsonld'), '{}');
    expect(() => checkDemoDirectory(home)).toThrow(notOurs(/gateway/));
  });

  it('is left unchanged by the command if the demo did not create it', async () => {
    const home = join(root, 'foreign', '.quorate');
    mkdirSync(home, { recursive: true });
    writeFileSync(join(home, 'precious'), 'all I have');
    const result = await spawnCli(['demo', '--exit', '--base-port', '0'], { cwd: join(root, 'foreign') });
    expect(result.code).toBe(1);
    expect(result.stdout).toBe('');
    expect(result.stderr).toMatch(/^error: DEMO_DIRECTORY_NOT_OURS: .*\.quorate already exists.*--home\n$/);
    expect(readdirSync(home)).toEqual(['precious']);
    expect(readFileSync(join(home, 'precious'), 'utf8')).toBe('all I have');
  });
});

describe('the ports of the demo', () => {
  it('are checked before anything is written; the error names the first one in use', async () => {
    const server = createServer();
    // The twelve ports below it have to be free.
    const { peer: port } = (await choosePorts(0, 5))[4]!;
    await new Promise<void>(resolve => server.listen(port, '127.0.0.1', resolve));
    try {
      // The metrics port of node1.
      const cwd = join(root, 'ports');
      mkdirSync(cwd);
      const result = await spawnCli(['demo', '--exit', '--base-port', String(port - 12)], { cwd });
      expect(result.code).toBe(1);
      expect(result.stderr).toMatch(new RegExp(`^error: PORT_IN_USE: port ${port} .*--base-port`));
      expect(readdirSync(cwd)).toEqual([]);
    } finally {
      server.close();
      await once(server, 'close');
    }
  });
});
