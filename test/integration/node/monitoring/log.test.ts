import { spawn } from 'node:child_process';
import { openSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { createLog } from '../../../../node/log/log.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { waitUntil } from '../../../support/wait-until.ts';

function capture(level = 'info') {
  const lines: string[] = [];
  const log = createLog({ level, destination: { write: line => lines.push(line) } });
  return { log, lines, last: () => JSON.parse(lines.at(-1)!) };
}

describe('the log', () => {
  it('writes one JSON object a line, with level, time and message', () => {
    const { log, last } = capture();
    log.warn({ height: 7 }, 'late');
    expect(last()).toMatchObject({ level: 'warn', height: 7, msg: 'late' });
    expect(last().time).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
  });

  it('escapes control characters, so that a peer cannot forge a line', () => {
    const { log, lines, last } = capture();
    const forged = 'x\n{"level":"error","msg":"forged"}\r\u2028\u001b[2J';
    log.info({ from: forged }, 'a peer said');
    expect(lines).toHaveLength(1);
    for (const control of ['\n', '\r', '\u001b']) expect(lines[0]!.trimEnd()).not.toContain(control);
    expect(last().from).toBe(forged);
  });

  it('writes node and validator keys in the form that commands accept', () => {
    const { log, last } = capture();
    const hex = 'ab'.repeat(32);
    const node = `01${hex}`;
    log.warn({ node, self: node, peer: node, offender: node }, 'refused a connection');
    const named = `ed25519:${hex}`;
    expect(last()).toMatchObject({ node: named, self: named, peer: named, offender: named });
    log.warn({ node: 'stranger', peer: null }, 'no keys');
    expect(last()).toMatchObject({ node: 'stranger', peer: null });
  });

  it('omits lines below its level', () => {
    const { log, lines } = capture('warn');
    log.debug({}, 'no');
    log.info({}, 'no');
    log.error({}, 'yes');
    expect(lines).toHaveLength(1);
  });

  it('writes errors with code and stack, and accepts big integers', () => {
    const { log, last } = capture();
    log.error({ error: Object.assign(new Error('broken'), { code: 'DISK_FULL' }), amount: 10n ** 20n }, 'stopped');
    expect(last()).toMatchObject({ error: { message: 'broken', code: 'DISK_FULL' }, amount: 1e20 });
    expect(last().error.stack).toContain('log.test.ts');
  });

  it.each(['secret', 'secretKey', 'seed', 'passphrase', 'mnemonic', 'password'])('never writes a %s', name => {
    const { log, lines } = capture();
    log.info({ [name]: 'hunter2', config: { [name]: 'hunter2' } }, 'starting');
    expect(lines[0]).not.toContain('hunter2');
  });
});

it('buffers lines while the disk is full, and continues without a gap when there is room', async () => {
  const path = join(temporaryDirectory(), 'log');
  const script = `
    import { createLog } from ${JSON.stringify(join(import.meta.dirname, '../../../../node/log/log.ts'))};
    const log = createLog({ level: 'info' });
    let line = 0;
    setInterval(() => log.info({ line: line++ }, 'a line'), 5);`;
  // `ulimit -f 1` limits files to one block. Writes beyond it fail as they do on a full disk.
  const limited = 'ulimit -f 1; exec "$0" --input-type=module --eval "$1"';
  const child = spawn('sh', ['-c', limited, process.execPath, script], {
    stdio: ['ignore', openSync(path, 'a'), 'inherit'],
  });
  const full = async () => {
    await waitUntil(() => statSync(path).size === 512);
    return readFileSync(path, 'utf8');
  };
  try {
    const first = await full();
    await sleep(100);
    expect(readFileSync(path, 'utf8')).toBe(first);
    truncateSync(path);
    const lines = `${first}${await full()}`.split('\n').slice(0, -1);
    expect(lines.length).toBeGreaterThan(first.split('\n').length);
    expect(lines.map(each => JSON.parse(each).line)).toEqual(lines.map((_, i) => i));
  } finally {
    child.kill('SIGKILL');
  }
});
