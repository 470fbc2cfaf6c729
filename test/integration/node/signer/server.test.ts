import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf, verify } from '#crypto';
import { concatBytes, toHex } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../../ledger/types/domain-tags.ts';
import { type ChainId, publicKey } from '../../../../ledger/types/ids.ts';
import { IDLE_TIMEOUT_MS_MAX } from '../../../../node/network/idle-timeout.ts';
import { loadKey } from '../../../../server/key-file.ts';
import { CHAIN, createHome, QUIET, RawNode, start, vote } from '../../../unit/node/signer/fixtures.ts';

it('names its key, and signs votes and the authorisation of a node, in the order of the requests', async () => {
  const home = await createHome();
  const self = publicKeyOf(loadKey(join(home, 'keys', 'validator.key')));
  const signer = await start(home);
  expect(signer.setting).toBe(`ed25519:${self.slice(2)}@${join(home, 'signer.sock')}`);
  const node = new RawNode(home);
  expect(await node.next()).toEqual(encode(publicKey, self));
  const hello = concatBytes(tagPrefix('quorate/hello/1', CHAIN), encode(publicKey, self));
  const payloads = [hello, vote('prepare', 1, 0, 'a'), vote('commit', 1, 0, 'a'), vote('prepare', 2, 0, 'b')];
  node.send(...payloads);
  for (const payload of payloads) expect(verify(self, payload, (await node.next()) as Uint8Array)).toBe(true);
  expect(await node.sign(vote('prepare', 2, 0, 'b', 'other' as ChainId))).toContain('no message of a validator');
  await signer.stop();
});

it('the example in docs/protocol/signers.md is a prepare', () => {
  const document = readFileSync(join(import.meta.dirname, '../../../../docs/protocol/signers.md'), 'utf8');
  expect(document).toContain(`\n${toHex(vote('prepare', 300, 1, 'a'))}\n`);
});

it('remembers what it has signed after it was stopped, whatever the node has lost', async () => {
  const home = await createHome();
  for (const letter of ['a', 'b']) {
    const signer = await start(home);
    const node = new RawNode(home);
    await node.next();
    const answer = await node.sign(vote('prepare', 7, 0, letter));
    if (letter === 'a') expect(answer).toHaveLength(64);
    else
      expect(answer).toBe(
        'a prepare at height 7, view 0 contradicts a prepare at height 7, view 0: that is another block',
      );
    await signer.stop();
  }
});

it('serves one node at a time, and the next one when that is gone', async () => {
  const home = await createHome();
  const signer = await start(home);
  const first = new RawNode(home);
  await first.next();
  const second = new RawNode(home);
  expect(await second.next()).toContain('another node is connected');
  await once(second.socket, 'close');
  first.send(vote('prepare', 1, 0, 'a'));
  first.socket.destroy();
  await connectNext(home);
  await signer.stop();
});

it('stops although a second node has sent something and stays connected', async () => {
  const home = await createHome();
  const signer = await start(home);
  const first = new RawNode(home);
  await first.next();
  const second = connect({ path: join(home, 'signer.sock'), allowHalfOpen: true });
  second.on('error', () => {}).write('hello');
  await once(second, 'data');
  await signer.stop();
  second.destroy();
});

/** Connects as soon as the signer serves another node. */
async function connectNext(home: string): Promise<RawNode> {
  for (;;) {
    const node = new RawNode(home);
    if (typeof (await node.next()) !== 'string') return node;
  }
}

it('takes the place of a signer that was killed, but not of one that runs', async () => {
  const homes = [await createHome(), await createHome()];
  const listen = join(homes[0]!, 'signer.sock');
  const killed = spawnSync(process.execPath, [
    '--eval',
    `require('node:net').createServer().listen(${JSON.stringify(listen)}, () => process.kill(process.pid, 'SIGKILL'))`,
  ]);
  expect(killed.signal).toBe('SIGKILL');
  const signer = await start(homes[0]!, { listen });
  await expect(start(homes[1]!, { listen })).rejects.toMatchObject({ code: 'SIGNER_ADDRESS' });
  await connectNext(homes[0]!);
  await signer.stop();
});

it('serves another node if the first one is silent', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const home = await createHome();
  const signer = await start(home);
  const vanished = new RawNode(home);
  await vanished.next();
  vi.advanceTimersByTime(IDLE_TIMEOUT_MS_MAX);
  await connectNext(home);
  await signer.stop();
});

it('does not fill its log with the connections of a process that comes again and again', async () => {
  const home = await createHome();
  const lines: string[] = [];
  const signer = await start(home, { log: { ...QUIET, info: (_data, line) => void lines.push(line) } });
  for (let i = 0; i < 3; i++) (await connectNext(home)).socket.destroy();
  await signer.stop();
  expect(lines).toEqual(['the signer is up', 'the node is connected', 'the node is disconnected']);
});

it('closes a connection that does not read the answers', async () => {
  const home = await createHome();
  const signer = await start(home);
  const node = connect(join(home, 'signer.sock')).on('error', () => {});
  // Each of these empty payloads is refused, with a reason that is much longer.
  node.write(new Uint8Array(1_000_000));
  await connectNext(home);
  await signer.stop();
});

it('closes a connection that sends more than any payload has', async () => {
  const home = await createHome();
  const signer = await start(home);
  const node = new RawNode(home);
  await node.next();
  node.send(new Uint8Array(5_000));
  await once(node.socket, 'close');
  await signer.stop();
});

it('does not start twice in one home, nor without a record unless the key is new or the operator agrees', async () => {
  const home = await createHome();
  const copy = `${home}-copy`;
  cpSync(home, copy, { recursive: true });
  const signer = await start(home);
  await expect(start(home, { listen: '127.0.0.1:0' })).rejects.toMatchObject({ code: 'DATA_DIRECTORY_IN_USE' });
  const node = new RawNode(home);
  await node.next();
  await node.sign(vote('prepare', 7, 0, 'a'));
  await signer.stop();

  rmSync(join(home, 'data'), { recursive: true });
  await expect(start(home)).rejects.toMatchObject({ code: 'SIGNATURES_LOST' });
  // The data from before the first signature, as from a backup.
  cpSync(join(copy, 'data'), join(home, 'data'), { recursive: true });
  await expect(start(home)).rejects.toMatchObject({ code: 'SIGNATURES_LOST' });
  await (await start(home, { votesLost: true })).stop();
  await (await start(home)).stop();
});

it('does not take the record of another key for that of a key which replaces it', async () => {
  const home = await createHome();
  const [file, other] = [home, await createHome()].map(each => join(each, 'keys', 'validator.key'));
  const distant = Number.MAX_SAFE_INTEGER;
  let signer = await start(home);
  let node = await connectNext(home);
  expect(await node.sign(vote('prepare', distant, 0, 'a'))).toHaveLength(64);
  await signer.stop();
  cpSync(other!, file!);
  await expect(start(home)).rejects.toMatchObject({ code: 'SIGNATURES_LOST' });
  signer = await start(home, { votesLost: true });
  node = await connectNext(home);
  expect(await node.sign(vote('prepare', 7, 0, 'a'))).toHaveLength(64);
  await signer.stop();
});

it('refuses an address that others can reach, and an engine without votes', async () => {
  await expect(start(await createHome(), { listen: '0.0.0.0:0' })).rejects.toMatchObject({
    code: 'SIGNER_BEYOND_LOOPBACK',
  });
  await expect(start(await createHome('pow'))).rejects.toMatchObject({ code: 'SIGNER_ENGINE' });
});

it('keeps its record small, however many votes it signs', async () => {
  const home = await createHome();
  const signer = await start(home);
  const node = new RawNode(home);
  await node.next();
  const heights = Array.from({ length: 1_500 }, (_, i) => i + 1);
  for (const height of heights) node.send(vote('prepare', height, 0, 'a'));
  for (const _ of heights) expect(await node.next()).toHaveLength(64);
  const log = join(home, 'data', 'log');
  const bytes = readdirSync(log).reduce((sum, name) => sum + statSync(join(log, name)).size, 0);
  expect(bytes).toBeLessThan(heights.length * 80);
  await signer.stop();
});
