import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { onTestFinished } from 'vitest';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { type ConfigValues, configText, parseConfig } from '../../../../node/home/config.ts';
import { openGuard } from '../../../../server/auth/guard.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { rpcServer } from '../../../unit/node/rpc/harness.ts';

export const ISSUER = 'https://login.example';

/** The real server of a node, with a guard from these settings. */
export async function guardedServer(values: ConfigValues, home = temporaryDirectory()) {
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const faults: unknown[] = [];
  const config = unwrap(parseConfig(configText(values), {}));
  const guard = await openGuard(home, config, { signal: stopping.signal, onFault: error => faults.push(error) });
  return {
    ...(await rpcServer({ origins: ['https://app.example'], hosts: config.rpc.hosts }, onTestFinished, guard)),
    guard,
    home,
    faults,
  };
}

export async function signingKey(kid: string, alg = 'ES256') {
  const { publicKey, privateKey } = await generateKeyPair(alg);
  const now = () => Math.floor(Date.now() / 1_000);
  return {
    publicKey,
    jwk: { ...(await exportJWK(publicKey)), kid, use: 'sig' },
    sign: (claims: object = {}, header: object = {}) =>
      new SignJWT({ iss: ISSUER, aud: 'quorate', exp: now() + 3_600, scope: 'openid read', ...claims })
        .setProtectedHeader({ alg, kid, ...header })
        .sign(privateKey),
  };
}

/** Serves the public keys of a provider. Without any, it fails. */
export async function startProvider() {
  const key = await signingKey('first');
  const provider = { keys: [key.jwk] as object[], fetches: 0, retryAfter: '0' };
  const server = createServer((_, response) => {
    provider.fetches++;
    response.setHeader('retry-after', provider.retryAfter);
    response.writeHead(provider.keys.length === 0 ? 429 : 200).end(JSON.stringify({ keys: provider.keys }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const keys = `http://127.0.0.1:${(server.address() as AddressInfo).port}/certs`;
  return { provider, sign: key.sign, auth: { keys, issuer: ISSUER, audience: 'quorate' } };
}

export const bearer = (token: string | null): Record<string, string> =>
  token === null ? {} : { authorization: `Bearer ${token}` };

/** The status and the code of a call. */
export async function callWith(url: string, token: string | null, method = 'chain_getStatus', init: object = {}) {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method });
  const response = await fetch(url, { method: 'POST', body, headers: bearer(token), ...init });
  return `${response.status} ${JSON.parse(await response.text()).error?.data.code ?? 'ok'}`;
}
