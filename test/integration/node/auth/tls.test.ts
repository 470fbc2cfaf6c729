import { once } from 'node:events';
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { connect as connectPlainly, Socket } from 'node:net';
import { connect, TLSSocket } from 'node:tls';
import { Agent } from 'undici';
import { expect, onTestFinished, test, vi } from 'vitest';
import { certificateErrorOf } from '../../../../server/auth/tls.ts';
import { type Certificate, createCertificate } from '../../../support/certificates.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { callWith, guardedServer } from './guarded-server.ts';

function setUp() {
  const home = temporaryDirectory();
  const authority = createCertificate(home, 'authority');
  const own = createCertificate(home, 'node', authority);
  const ca = readFileSync(authority.cert);
  const as = (client?: Certificate) => ({
    dispatcher: new Agent({
      connect: { ca, ...(client && { cert: readFileSync(client.cert), key: readFileSync(client.key) }) },
    }),
  });
  return { home, authority, own, ca, as, tls: { certificate: 'node.pem', key: 'node.key' } };
}

test('a certificate is replaced without a restart, and outlasts files that do not fit', async () => {
  const { home, authority, own, ca, as, tls } = setUp();
  const { url, faults } = await guardedServer({ tls }, home);
  async function servedName() {
    const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), ca });
    await once(socket, 'secureConnect');
    const { subject } = socket.getPeerCertificate();
    socket.destroy();
    return subject.CN;
  }
  expect(await callWith(url, null, 'chain_getStatus', as())).toBe('200 ok');
  await expect(fetch(url.replace('https', 'http'))).rejects.toThrow();
  const renewed = createCertificate(home, 'renewed', authority);
  copyFileSync(renewed.cert, own.cert);
  await eventually('it is reported', () => faults.length > 0);
  expect([faults, await servedName()]).toMatchObject([[{ code: 'AUTH_FILE_INVALID' }], 'node']);
  copyFileSync(renewed.key, own.key);
  await eventually('the new certificate is served', async () => (await servedName()) === 'renewed');
});

test('mutual TLS admits only clients of the authority, and health probes', async () => {
  const { home, authority, as, tls } = setUp();
  const { url } = await guardedServer({ tls: { ...tls, clientAuthorities: 'authority.pem' } }, home);
  const stranger = createCertificate(home, 'stranger', createCertificate(home, 'other'));
  const call = (client?: Certificate) => callWith(url, null, 'chain_getStatus', as(client));
  expect(await call(createCertificate(home, 'client', authority))).toBe('200 ok');
  expect([await call(), await call(stranger)]).toEqual(new Array(2).fill('401 AUTH_CERTIFICATE_MISSING'));
  expect((await fetch(`${url}/health/ready`, as() as object)).status).toBe(200);
});

test('a resumed session counts only with the certificate of its first connection', async () => {
  const { home, authority, ca, tls } = setUp();
  const { url } = await guardedServer({ tls: { ...tls, clientAuthorities: 'authority.pem' } }, home);
  async function askTwice(client?: Certificate, between = (): unknown => null) {
    const agent = new https.Agent({
      ca,
      ...(client && { cert: readFileSync(client.cert), key: readFileSync(client.key) }),
    });
    await once((await once(https.get(`${url}/version`, { agent }), 'response'))[0].resume(), 'end');
    between();
    const [second] = await once(https.get(`${url}/version`, { agent }), 'response');
    return { status: second.resume().statusCode, isResumed: second.socket.isSessionReused() };
  }
  expect(await askTwice()).toEqual({ status: 401, isResumed: true });
  const client = createCertificate(home, 'client', authority);
  expect(await askTwice(client)).toEqual({ status: 200, isResumed: true });
  onTestFinished(() => void vi.useRealTimers());
  const expire = () => vi.setSystemTime(Date.now() + 3 * 24 * 3_600_000);
  expect(await askTwice(client, expire)).toEqual({ status: 401, isResumed: true });
});

test('what Node 24.14 reports of a resumed session without a certificate is refused', () => {
  const resumed = Object.assign(new TLSSocket(new Socket(), { isServer: true }), { authorized: true });
  expect(certificateErrorOf(resumed)).not.toBeNull();
  resumed.destroy();
});

test('an issuing authority counts without its root, and its clients go when it is removed', async () => {
  const { home, authority, as, tls } = setUp();
  const [issuing, sibling] = ['issuing', 'sibling'].map(name => createCertificate(home, name, authority, null));
  const [client, nephew] = [createCertificate(home, 'client', issuing), createCertificate(home, 'nephew', sibling)];
  appendFileSync(nephew.cert, readFileSync(sibling!.cert));
  const { url } = await guardedServer({ tls: { ...tls, clientAuthorities: 'issuing.pem' } }, home);
  const [connected, other] = [as(client), as(nephew)];
  expect(await callWith(url, null, 'chain_getStatus', connected)).toBe('200 ok');
  expect(await (await fetch(`${url}/version`, other as object)).text()).toContain('UNABLE_TO_GET_ISSUER_CERT');

  copyFileSync(sibling!.cert, issuing!.cert);
  const ends = (init: object, answer: string) => async () =>
    (await callWith(url, null, 'chain_getStatus', init).catch(String)) === answer;
  await eventually('the client is refused', ends(connected, '401 AUTH_CERTIFICATE_MISSING'));
  await eventually('the other one is admitted', ends(other, '200 ok'));
});

test('a large request and a large response pass', async () => {
  const { home, as, tls } = setUp();
  const { url } = await guardedServer({ tls }, home);
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'rpc.discover' }).padEnd(2_000_000);
  expect(await callWith(url, null, '', { ...as(), body })).toBe('200 ok');
});

test('a connection without a handshake is closed', async () => {
  const { home, tls } = setUp();
  const { url } = await guardedServer({ tls }, home);
  const [hadError] = await once(connectPlainly(Number(new URL(url).port), '127.0.0.1').resume(), 'close');
  expect(hadError).toBe(false);
});

test.each([
  [{ certificate: 'missing.pem' }, 'AUTH_FILE_UNREADABLE', 'tls.certificate'],
  [{ certificate: 'node.key' }, 'AUTH_FILE_INVALID', 'tls.certificate'],
  [{ key: 'authority.key' }, 'AUTH_FILE_INVALID', 'tls.key'],
  [{ clientAuthorities: 'node.key' }, 'AUTH_FILE_INVALID', 'tls.clientAuthorities'],
])('%j is refused at the start', async (wrong, code, key) => {
  const { home, tls } = setUp();
  await expect(guardedServer({ tls: { ...tls, ...wrong } }, home)).rejects.toMatchObject({ code, data: { key } });
});

test('files that Windows has saved are read', async () => {
  const { home, own, as, tls } = setUp();
  for (const path of [own.cert, own.key])
    writeFileSync(path, `\ufeff${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le');
  const { url } = await guardedServer({ tls }, home);
  expect(await callWith(url, null, 'chain_getStatus', as())).toBe('200 ok');
});
