import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server, Socket } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf, sign, verify } from '#crypto';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { declarationBody } from '../../../../ledger/system/validators/declare-ready.ts';
import { type Bytes, concatBytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../../ledger/types/domain-tags.ts';
import type { Result } from '../../../../ledger/types/errors.ts';
import { type ChainId, type PublicKey, publicKey } from '../../../../ledger/types/ids.ts';
import type { TransactionBody } from '../../../../ledger/types/transaction.ts';
import { loadHome } from '../../../../node/home/home.ts';
import { bindingPayload } from '../../../../node/network/hello.ts';
import { openSigner, type Signer, type SignerPorts } from '../../../../node/signer/signer.ts';
import { doneFrame, refusalFrame, signedBytesOf } from '../../../../node/signer/wire.ts';
import { loadKey } from '../../../../server/key-file.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { CHAIN, createHome, RawNode, start, vote } from '../../../unit/node/signer/fixtures.ts';

const keyIn = (home: string, name = 'validator') => loadKey(join(home, 'keys', `${name}.key`));

function connected(home: string, ports: Partial<SignerPorts> = {}): Signer {
  return openSigner({
    self: publicKeyOf(keyIn(home)),
    key: { path: join(home, 'signer.sock') },
    chainId: CHAIN,
    nodeKey: keyIn(home, 'node'),
    log: { info() {}, warn() {} },
    bound() {},
    signerAnswered() {},
    hasRecord: () => true,
    heardOfKey() {},
    refused: reason => expect.fail(reason),
    ...ports,
  });
}

const signatureOf = (signer: Signer, payload: Bytes): Promise<Bytes> =>
  new Promise(resolve => signer.sign(payload, resolve));

it('the setting takes the place of the key file, which must be gone', async () => {
  const home = await createHome();
  const self = publicKeyOf(keyIn(home));
  const environment = { QUORATE_VALIDATOR_SIGNER: `${publicKeyText(self)}@signer.sock` };
  expect(() => loadHome(home, environment)).toThrow(expect.objectContaining({ code: 'KEY_BESIDE_SIGNER' }));
  rmSync(join(home, 'keys', 'validator.key'));
  expect(loadHome(home, environment).validator).toEqual({ self, key: { path: join(home, 'signer.sock') } });
  writeFileSync(join(home, 'keys', 'validator.voted'), '');
  // A key that is restored beside a running signer could contradict it.
  const hint = expect.stringContaining('validator.signer');
  expect(() => loadHome(home, {})).toThrow(expect.objectContaining({ code: 'KEY_FILE_MISSING', hint }));
});

it('a key of the home signs at once', async () => {
  const home = await createHome();
  const signer = connected(home, { key: keyIn(home) });
  const payload = vote('prepare', 1, 0, 'a');
  let signature: Bytes | null = null;
  signer.sign(payload, value => {
    signature = value;
  });
  expect(verify(signer.self, payload, signature!)).toBe(true);
  expect(signer.binding?.key).toBe(signer.self);
});

it("a signer signs its validator's declaration, and refuses another one without giving up the connection", async () => {
  const home = await createHome();
  const service = await start(home);
  const signer = connected(home);
  await waitUntil(() => signer.fault === null);
  const declaring = (validator: PublicKey) => declarationBody(CHAIN, 1, { validator, subject: '', height: 1 });
  const answerTo = (body: TransactionBody) =>
    new Promise<Result<Bytes, string>>(resolve => signer.signDeclaration(body, resolve));
  expect(await answerTo(declaring(publicKeyOf(keyIn(home, 'node'))))).toMatchObject({ ok: false });
  const own = declaring(signer.self);
  const answer = await answerTo(own);
  expect(answer.ok && verify(signer.self, signedBytesOf(own), answer.value)).toBe(true);
  signer.close();
  await service.stop();
});

it('a signer signs in order, and again after it was away; what was asked meanwhile is lost', async () => {
  const home = await createHome();
  let bound = 0;
  const signerAnswered = vi.fn();
  const signer = connected(home, { bound: () => void bound++, signerAnswered });
  expect(signer.binding).toBeNull();
  for (const height of [1, 2]) {
    signer.sign(vote('prepare', height, 0, 'b'), () => expect.fail('nobody has signed this'));
    const service = await start(home);
    await waitUntil(() => signer.fault === null && signer.binding !== null);
    const order: number[] = [];
    const payloads = [0, 1, 2].map(view => vote('prepare', height, view, 'a'));
    await Promise.all(
      payloads.map(async (payload, i) => {
        expect(verify(signer.self, payload, await signatureOf(signer, payload))).toBe(true);
        order.push(i);
      }),
    );
    expect(order).toEqual([0, 1, 2]);
    await service.stop();
    await waitUntil(() => signer.fault !== null);
  }
  expect(bound).toBe(1);
  expect(signerAnswered).toHaveBeenCalledTimes(6);
  signer.close();
});

async function keyUseAt(home: string) {
  const { promise, resolve } = Promise.withResolvers();
  const signer = connected(home, { hasRecord: () => false, heardOfKey: resolve });
  return promise.finally(signer.close);
}

it.each([
  ['a status', tagPrefix('quorate/raft/status/1', CHAIN), 'unused'],
  ['a vote in an election', tagPrefix('quorate/raft/vote/1', CHAIN), 'unknown'],
  ['a prepare', vote('prepare', 1, 0, 'a'), 'voted'],
])('a node without a record learns what a new key has signed: %s', async (_, payload, use) => {
  const home = await createHome();
  let service = await start(home);
  const node = new RawNode(home);
  await node.next();
  expect(await node.sign(payload)).toHaveLength(64);
  await service.stop();
  service = await start(home);
  expect(await keyUseAt(home)).toBe(use);
  await service.stop();
});

it.each([
  ['refuses', refusalFrame('another tag')],
  ['signs', doneFrame(new Uint8Array(64).fill(1))],
])('a key is not taken for new if its signer %s the question', async (_, answer) => {
  const home = await createHome();
  const key = keyIn(home);
  const authorisation = doneFrame(sign(key, bindingPayload(CHAIN, publicKeyOf(keyIn(home, 'node')))));
  const server = await foreignSigner(home, doneFrame(encode(publicKey, publicKeyOf(key))), () =>
    concatBytes(authorisation, answer),
  );
  expect(await keyUseAt(home)).toBe('unknown');
  server.close();
});

it('neither end holds back small messages', async () => {
  const setNoDelay = vi.spyOn(Socket.prototype, 'setNoDelay');
  onTestFinished(() => setNoDelay.mockRestore());
  const home = await createHome();
  const service = await start(home);
  const signer = connected(home);
  await waitUntil(() => signer.binding !== null);
  signer.close();
  await service.stop();
  expect(setNoDelay.mock.calls).toEqual([[], []]);
});

it('reports a refusal, and says nothing of a signature', async () => {
  const home = await createHome();
  const service = await start(home);
  const refusals: string[] = [];
  const signer = connected(home, { refused: reason => refusals.push(reason) });
  await waitUntil(() => signer.binding !== null);
  await signatureOf(signer, vote('commit', 5, 0, 'a'));
  signer.sign(vote('commit', 5, 0, 'b'), () => expect.fail('signed a contradiction'));
  await waitUntil(() => refusals.length > 0);
  expect(refusals[0]).toContain('another block');
  signer.close();
  await service.stop();
});

it('does not conclude from the signer of another network that votes are lost', async () => {
  const home = await createHome();
  const service = await start(home);
  const signer = connected(home, { chainId: 'other' as ChainId });
  await waitUntil(() => signer.fault?.includes('no message of a validator of this network') === true);
  signer.close();
  await service.stop();
});

it('does not conclude from another signer that votes are lost, even if one has signed before', async () => {
  const home = await createHome();
  const key = keyIn(home);
  const payload = bindingPayload(CHAIN, publicKeyOf(keyIn(home, 'node')));
  let isReplaced = false;
  const answer = () => (isReplaced ? refusalFrame('of another network') : doneFrame(sign(key, payload)));
  const server = await foreignSigner(home, doneFrame(encode(publicKey, publicKeyOf(key))), answer);
  const connections: Socket[] = [];
  server.on('connection', (socket: Socket) => connections.push(socket));
  const refusals: string[] = [];
  const signer = connected(home, { refused: reason => refusals.push(reason) });
  await waitUntil(() => signer.fault === null);
  isReplaced = true;
  connections[0]!.destroy();
  await waitUntil(() => {
    signer.sign(vote('prepare', 1, 0, 'a'), () => expect.fail('nobody has signed this'));
    return refusals.length > 0 || signer.fault === 'of another network';
  });
  expect(refusals).toEqual([]);
  signer.close();
  server.close();
});

it('shows that it is there while there is nothing to sign, and does not conclude from a refusal that votes are lost', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const home = await createHome();
  const key = keyIn(home);
  const payload = bindingPayload(CHAIN, publicKeyOf(keyIn(home, 'node')));
  let asked = 0;
  const server = await foreignSigner(home, doneFrame(encode(publicKey, publicKeyOf(key))), () => {
    return ++asked === 1 ? doneFrame(sign(key, payload)) : refusalFrame('the module is locked');
  });
  const signer = connected(home);
  await waitUntil(() => signer.binding !== null);
  vi.advanceTimersByTime(5_000);
  await waitUntil(() => asked >= 2 && signer.fault === 'the module is locked');
  signer.close();
  server.close();
});

/** A signer of someone else, which sends `greeting` and then `answer` to whatever it gets. */
async function foreignSigner(home: string, greeting: Bytes, answer: () => Bytes): Promise<Server> {
  const server = createServer((socket: Socket) => {
    socket.on('error', () => {});
    socket.write(greeting);
    socket.on('data', () => socket.write(answer()));
  }).listen(join(home, 'signer.sock'));
  await once(server, 'listening');
  return server;
}

it.each<[string, (own: Bytes) => Bytes, Bytes]>([
  ['has another key', own => doneFrame(own.map(byte => byte ^ 1)), utf8('')],
  ['its signature is not valid', doneFrame, doneFrame(new Uint8Array(64))],
  ['its answer is malformed', doneFrame, doneFrame(new Uint8Array(63))],
  ['its answer is too long', doneFrame, new Uint8Array(4).fill(255)],
  ['another node is connected', () => refusalFrame('another node is connected'), utf8('')],
])('does not use a signer if %s', async (fault, greeting, answer) => {
  const home = await createHome();
  const server = await foreignSigner(home, greeting(encode(publicKey, publicKeyOf(keyIn(home)))), () => answer);
  const signer = connected(home);
  await waitUntil(() => signer.fault?.includes(fault) === true);
  expect(signer.binding).toBeNull();
  signer.close();
  server.close();
});
