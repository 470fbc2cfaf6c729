import { execFile } from 'node:child_process';
import { chmodSync, chownSync, copyFileSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createPool } from '../../../../cli/postgres/pool.ts';
import { createCertificate } from '../../../support/certificates.ts';
import { POSTGRES, type Postgres, startPostgres } from '../../../support/postgres.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { waitUntil } from '../../../support/wait-until.ts';

const HOW = "SELECT CASE WHEN ssl THEN 'tls' ELSE 'clear' END AS how FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
const MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
const ACCESS_RULES = `host all postgres 127.0.0.1/32 trust
hostssl all tls 127.0.0.1/32 trust
hostnossl all clear 127.0.0.1/32 trust
hostssl all certified 127.0.0.1/32 cert
`;

const byPsql = (url: string): Promise<string> =>
  promisify(execFile)('psql', ['-XAtwc', HOW, url]).then(
    ({ stdout }) => stdout.trim(),
    () => 'refused',
  );

async function byPool(url: string): Promise<string> {
  const pool = createPool(url, {}, () => {});
  const { rows } = await pool.query<{ how: string }>(HOW).finally(pool.end);
  return rows[0]!.how;
}

/** Returns how each URL connects, which must be as with `psql`. */
async function compared(...urls: string[]): Promise<string[]> {
  const ours = await Promise.all(urls.map(url => byPool(url).catch(() => 'refused')));
  expect(ours, urls.join('\n')).toEqual(await Promise.all(urls.map(byPsql)));
  return ours;
}

describe('TLS to PostgreSQL, beside psql', POSTGRES, () => {
  const directory = temporaryDirectory();
  const file = (name: string): string => join(directory, name);
  let server: Postgres;
  const urlOf = (user: string, query = ''): string => `${server.url().replace('postgres@', `${user}@`)}?${query}`;
  const inEachMode = (user: string, more = '') => compared(...MODES.map(mode => urlOf(user, `sslmode=${mode}${more}`)));

  async function serveTls(name: string): Promise<void> {
    const [{ data_directory: data }] = (await server.query('postgres', 'SHOW data_directory')) as [
      { data_directory: string },
    ];
    const { uid, gid } = statSync(data);
    const copies = { 'server.crt': `${name}.pem`, 'server.key': `${name}.key`, 'root.crt': 'authority.pem' };
    for (const [to, from] of Object.entries(copies)) {
      copyFileSync(file(from), join(data, to));
      chownSync(join(data, to), uid, gid);
      chmodSync(join(data, to), 0o600);
    }
    writeFileSync(join(data, 'pg_hba.conf'), ACCESS_RULES);
    writeFileSync(join(data, 'postgresql.auto.conf'), "ssl = on\nssl_ca_file = 'root.crt'\n");
    await server.restart();
  }

  beforeAll(async () => {
    const authority = createCertificate(directory, 'authority');
    createCertificate(directory, 'stranger');
    for (const name of ['server', 'certified']) createCertificate(directory, name, authority);
    for (const name of ['elsewhere', '127.0.0.1']) createCertificate(directory, name, authority, 'DNS:db.example');
    server = await startPostgres();
    await server.query('postgres', 'CREATE USER tls; CREATE USER clear; CREATE USER certified');
  });
  afterEach(() => void vi.unstubAllEnvs());
  afterAll(() => server?.stop());

  const trusting = (name: string): string => `&sslrootcert=${file(`${name}.pem`)}`;

  test('a server without TLS', async () => {
    expect(await inEachMode('postgres')).toEqual(['clear', 'clear', 'clear', 'refused', 'refused', 'refused']);
  });

  test('a server with TLS, for users who may, must or must not use it, and with each root certificate', async () => {
    await serveTls('server');
    expect(await inEachMode('postgres')).toEqual(['clear', 'clear', 'tls', 'tls', 'refused', 'refused']);
    expect(await inEachMode('tls', trusting('authority'))).toEqual(['refused', ...Array(5).fill('tls')]);
    await inEachMode('clear');
    await inEachMode('postgres', trusting('stranger'));
    await inEachMode('postgres', trusting('missing'));
    const certificate = `sslcert=${file('certified.pem')}&sslkey=${file('certified.key')}`;
    const urls = [urlOf('postgres'), urlOf('postgres', 'ssl=true'), urlOf('postgres', 'sslmode=strict')];
    expect(await compared(...urls, urlOf('certified', certificate), urlOf('certified'))).toEqual([
      'tls',
      'tls',
      'refused',
      'tls',
      'refused',
    ]);
  });

  test('a pool follows its files, but not to a server that is no longer verified', async () => {
    copyFileSync(file('stranger.pem'), file('followed.pem'));
    const errors: Error[] = [];
    const pool = createPool(urlOf('tls', `sslmode=require${trusting('followed')}`), {}, error => errors.push(error));
    onTestFinished(pool.end);
    const connects = (): Promise<boolean> => pool.query(HOW).then(Boolean, () => false);
    expect(await connects()).toBe(false);
    rmSync(file('followed.pem'));
    await waitUntil(() => errors.length > 0);
    expect(await connects()).toBe(false);
    copyFileSync(file('authority.pem'), file('followed.pem'));
    await waitUntil(connects);
  });

  test('the environment and the home directory give the defaults', async () => {
    vi.stubEnv('PGSSLMODE', 'verify-ca');
    expect(await compared(urlOf('postgres'), urlOf('postgres', 'sslmode=disable'))).toEqual(['refused', 'clear']);
    vi.stubEnv('HOME', directory);
    mkdirSync(file('.postgresql'));
    copyFileSync(file('authority.pem'), file('.postgresql/root.crt'));
    expect(await compared(urlOf('postgres'))).toEqual(['tls']);
    vi.stubEnv('PGSSLROOTCERT', file('stranger.pem'));
    expect(await compared(urlOf('postgres'))).toEqual(['refused']);
  });

  test.each([
    ['elsewhere', 'refused'],
    ['127.0.0.1', 'tls'],
  ])('only verify-full compares the host with a certificate for %s', async (name, full) => {
    await serveTls(name);
    expect((await inEachMode('tls', trusting('authority'))).slice(-2)).toEqual(['tls', full]);
  });
});
