import { expect, it } from 'vitest';
import { readAccess } from '../../../gateways/kafka/access.ts';
import { runCli } from '../../unit/cli/run.ts';

const login = { sasl: 'plain', user: 'exporter' };

it.each([
  [{ brokers: 'kafka://me:sesame@kafka.invalid:9092' }, 'USAGE'],
  [{ brokers: 'localhost' }, 'USAGE'],
  [{ brokers: 'localhost:9092,kafka.invalid:9092' }, 'TLS_NEEDED'],
  [{ brokerTls: true, plaintext: true }, 'USAGE'],
  [{ brokerClientCert: import.meta.filename }, 'USAGE'],
  [{ brokerCa: import.meta.filename }, 'AUTH_FILE_INVALID'],
  [{ user: 'exporter' }, 'USAGE'],
  [login, 'USAGE'],
  [{ ...login, passwordFile: 'sesame' }, 'AUTH_FILE_UNREADABLE'],
  [{ ...login, passwordFile: import.meta.filename, brokers: 'kafka.invalid:9092', plaintext: true }, 'TLS_NEEDED'],
] as const)('refuses options without showing a password (%#)', async (options, code) => {
  const error = await readAccess({ brokers: '[::1]:9092', ...options }, { signal: AbortSignal.abort() }).catch(
    error => error,
  );
  expect(error.code).toBe(code);
  expect(error.message + JSON.stringify(error)).not.toContain('sesame');
});

it.each(['', '..', 'a b', '__consumer_offsets', 'ledger.cursor', 'x'.repeat(243)])(
  'refuses a topic (%#)',
  async topic => {
    const { stderr } = await runCli(['export', 'kafka', '--brokers', 'none', '--topic', topic]);
    expect(stderr).toMatch(/^error: USAGE: --topic is no name/);
  },
);
