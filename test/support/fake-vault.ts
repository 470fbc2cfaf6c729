/** A server that answers like the transit engine of Vault, for what a real one cannot be made to do. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { publicKeyOf, sign } from '#crypto';
import type { VaultKeyReference } from '../../client/wallet/vault-reference.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';

export const TOKEN = 'hvs.token-of-the-test';
const KEY: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(3) };
export const REFERENCE: VaultKeyReference = { path: 'transit/key', version: 1, publicKey: publicKeyOf(KEY) };

export interface FakeVault {
  readonly environment: { readonly VAULT_ADDR: string; readonly VAULT_TOKEN: string };
  readonly requests: IncomingMessage[];
  /** Everything that it has signed, also if the answer was lost. */
  readonly signed: Uint8Array[];
  key: SecretKey;
  losesSignatures: boolean;
  /** Answers every request while it is set. */
  override: ((response: ServerResponse) => void) | null;
}

export const answer = (status: number, json: object) => (response: ServerResponse) =>
  void response.writeHead(status).end(JSON.stringify(json));

export const SEALED = answer(503, { errors: ['Vault is sealed'] });

export async function startFakeVault(tls?: ServerOptions): Promise<FakeVault> {
  async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const body = await text(request).catch(() => null);
    if (body === null) return;
    vault.requests.push(request);
    if (vault.override !== null) return vault.override(response);
    if (request.headers['x-vault-token'] !== TOKEN) return answer(403, { errors: ['permission denied'] })(response);
    const key = { public_key: Buffer.from(publicKeyOf(vault.key).slice(2), 'hex').toString('base64') };
    if (request.url !== '/v1/transit/sign/key')
      return answer(200, { data: { type: 'ed25519', latest_version: 1, keys: { 1: key } } })(response);
    const input = new Uint8Array(Buffer.from(JSON.parse(body).input, 'base64'));
    vault.signed.push(input);
    if (vault.losesSignatures) return response.destroy();
    const signature = `vault:v1:${Buffer.from(sign(vault.key, input)).toString('base64')}`;
    return answer(200, { data: { signature } })(response);
  }
  const server = tls === undefined ? createServer(serve) : createSecureServer(tls, serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const environment = { VAULT_ADDR: `http${tls ? 's' : ''}://127.0.0.1:${port}`, VAULT_TOKEN: TOKEN };
  const vault: FakeVault = { environment, requests: [], signed: [], key: KEY, losesSignatures: false, override: null };
  return vault;
}
