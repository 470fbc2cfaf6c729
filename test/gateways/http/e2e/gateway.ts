/** Starts HTTP gateways as processes, and calls them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { randomBytes } from '../../../../client/wallet/entropy.ts';
import { encryptKeys } from '../../../../client/wallet/key-file.ts';
import { walletFromSecret } from '../../../../client/wallet/wallet.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { authKeyPath, loadAuthKey, signToken } from '../../../../server/auth/local-tokens.ts';
import type { Scope } from '../../../../server/auth/scopes.ts';
import { createKey } from '../../../../server/key-file.ts';

const PROGRAM = fileURLToPath(new URL('../../../../cli/quorate.js', import.meta.url));

export interface GatewayProcess {
  readonly url: string;
  readonly pid: number;
  kill(signal?: NodeJS.Signals): Promise<number | null>;
}

export interface GatewayPlan {
  /** Has the wallet. */
  readonly home: string;
  readonly wallet: string;
  readonly passphraseFile: string;
  readonly authHome: string;
  readonly urls: readonly string[];
}

/** Does what `auth init` does. */
export function createAuthHome(parent: string): string {
  const home = join(parent, 'gateway');
  mkdirSync(join(home, 'keys'), { recursive: true });
  writeFileSync(join(home, 'config.toml'), '[auth]\nlocal = true\n');
  createKey(authKeyPath(home));
  return home;
}

/** Saves a key as a wallet, beside a new auth home. */
export async function planFor(parent: string, key: SecretKey, urls: readonly string[]): Promise<GatewayPlan> {
  const home = createAuthHome(parent);
  const passphraseFile = join(home, 'passphrase');
  writeFileSync(passphraseFile, 'only for tests');
  mkdirSync(join(home, 'wallets'));
  const text = await encryptKeys(unwrap(walletFromSecret(key)), 'only for tests', randomBytes);
  writeFileSync(join(home, 'wallets', 'shop.json'), text, { mode: 0o600 });
  return { home, wallet: 'shop', passphraseFile, authHome: home, urls };
}

export const tokenFor = (authHome: string, ...scopes: Scope[]): Promise<string> =>
  signToken(loadAuthKey(authHome), { subject: 'test', scopes, expiresAt: Date.now() + 3_600_000 });

export async function startGateway(plan: GatewayPlan, ...more: string[]): Promise<GatewayProcess> {
  const { home, wallet, passphraseFile, authHome, urls } = plan;
  const own = ['--wallet', wallet, '--auth-home', authHome, '--passphrase-file', passphraseFile, '--port', '0'];
  const args = [PROGRAM, 'gateway', 'http', ...own, '--home', home, '--rpc', urls.join(','), '--json', ...more];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const killAtExit = () => child.kill('SIGKILL');
  process.once('exit', killAtExit);
  const exited = once(child, 'close').finally(() => process.off('exit', killAtExit));
  let log = '';
  child.stderr.on('data', part => {
    log += part;
  });
  const { value: line } = await createInterface(child.stdout)[Symbol.asyncIterator]().next();
  const { url } = JSON.parse(line ?? '{}');
  if (url === undefined) throw new Error(`the gateway has not started: ${line} ${log}`);
  return {
    url,
    pid: child.pid!,
    async kill(signal = 'SIGKILL') {
      child.kill(signal);
      return (await exited)[0];
    },
  };
}

export interface CallOptions {
  readonly method?: string;
  readonly key?: string;
  /** A string is sent as it is. */
  readonly body?: unknown;
}

export async function callGateway(url: string, token: string | null, { method, key, body }: CallOptions = {}) {
  const response = await fetch(url, {
    method: method ?? (body === undefined ? 'GET' : 'POST'),
    headers: { ...(token && { authorization: `Bearer ${token}` }), ...(key && { 'idempotency-key': key }) },
    body: body === undefined ? null : typeof body === 'string' ? body : JSON.stringify(body),
  });
  const text = await response.text();
  const isJson = response.headers.get('content-type')?.includes('json');
  return { status: response.status, headers: response.headers, text, json: isJson ? JSON.parse(text) : null };
}

export const payment = (to: string, amount: string) => ({
  operations: [{ kind: 'tokens.transfer', payload: { token: 'QRT', to, amount } }],
});
