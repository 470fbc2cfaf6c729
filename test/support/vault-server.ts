/** A real Vault server on loopback, with TLS and file storage: after a restart it is sealed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { choosePorts } from '../../cli/network/ports.ts';
import { type Certificate, createCertificate } from './certificates.ts';
import { condaPrograms, sh } from './outside-programs.ts';
import { temporaryDirectory } from './temporary-directory.ts';
import { eventually } from './wait-until.ts';

export interface VaultServer {
  /** Has `vault` on the PATH, the address, the authority and the root token. */
  readonly environment: Readonly<Record<'PATH' | 'HOME' | 'VAULT_ADDR' | 'VAULT_CACERT' | 'VAULT_TOKEN', string>>;
  readonly authority: Certificate;
  readonly unsealKey: string;
  /** Runs a script as the vault's administrator. */
  run(script: string): Promise<string>;
  /** SIGSTOP makes it a vault that takes requests and does not answer, until SIGCONT. */
  signal(name: 'SIGSTOP' | 'SIGCONT'): void;
  kill(): Promise<void>;
  start(): Promise<void>;
  unseal(): Promise<void>;
}

/**
 * Starts a server, initialises and unseals it. It is killed when the test ends. With `cluster`, it uses Raft, and joins
 * the first of those servers if there is one.
 */
export async function startVault(cluster?: readonly VaultServer[]): Promise<VaultServer> {
  const first = cluster?.[0];
  const programs = await condaPrograms('vault=2.0.1');
  const directory = temporaryDirectory();
  const authority = first?.authority ?? createCertificate(directory, 'authority');
  const { cert, key } = createCertificate(directory, 'vault', authority);
  const [ports] = await choosePorts(0, 1);
  const address = `127.0.0.1:${ports!.rpc}`;
  const listener = { address, cluster_address: `127.0.0.1:${ports!.peer}`, tls_cert_file: cert, tls_key_file: key };
  const raft = {
    storage: { raft: { path: directory, performance_multiplier: 1 } },
    api_addr: `https://${address}`,
    cluster_addr: `https://${listener.cluster_address}`,
  };
  const file = { storage: { file: { path: join(directory, 'data') } } };
  const config = { ...(cluster ? raft : file), listener: { tcp: listener } };
  writeFileSync(join(directory, 'config.json'), JSON.stringify({ ...config, disable_mlock: true }));
  // A developer's own variables, such as BAO_ADDR, would send the tests to another vault.
  const inherited = Object.keys(process.env).filter(name => /^(VAULT|BAO)_/.test(name));
  const environment = {
    ...Object.fromEntries(inherited.map(name => [name, ''])),
    PATH: `${programs}:${process.env.PATH}`,
    HOME: directory,
    VAULT_ADDR: `https://${address}`,
    VAULT_CACERT: authority.cert,
    VAULT_TOKEN: '',
  };
  const run = (script: string): Promise<string> => sh(script, directory, environment);
  let server: ChildProcess;

  async function start(): Promise<void> {
    server = spawn(join(programs, 'vault'), ['server', '-config=config.json'], {
      cwd: directory,
      env: environment,
      stdio: 'ignore',
    });
    await eventually('the vault answers', async () => (await run('vault status 2>&1 || true')).includes('Sealed'));
  }

  async function kill(): Promise<void> {
    if (server.kill('SIGKILL')) await once(server, 'exit');
  }

  onTestFinished(kill);
  await start();
  if (first) await run(`vault operator raft join -leader-ca-cert=@${authority.cert} ${first.environment.VAULT_ADDR}`);
  const initial = first
    ? null
    : JSON.parse(await run('vault operator init -key-shares=1 -key-threshold=1 -format=json'));
  environment.VAULT_TOKEN = first?.environment.VAULT_TOKEN ?? initial.root_token;
  const unsealKey: string = first?.unsealKey ?? initial.unseal_keys_hex[0];
  const unseal = async (): Promise<void> => void (await run(`vault operator unseal ${unsealKey}`));
  await unseal();
  return { environment, authority, unsealKey, run, signal: name => void server.kill(name), kill, start, unseal };
}
