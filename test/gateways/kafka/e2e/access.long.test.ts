import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createCertificate } from '../../../support/certificates.ts';
import { type Kafka, startKafka } from '../../../support/kafka.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import { type Ledger, startLedger, writeHistory } from '../../follower/e2e/history.ts';
import { ledgerEvents } from '../../follower/e2e/ledger-events.ts';
import { PASSWORD, secureSettings } from './security.ts';
import { committedEvents } from './topics.ts';

const home = temporaryDirectory();
const authority = createCertificate(home, 'authority');
const trusting = ['--broker-ca', authority.cert];
let ledger: Ledger;
let kafka: Kafka;

beforeAll(async () => {
  ledger = await startLedger(join(home, 'net'));
  await writeHistory(ledger);
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required;';
  kafka = await startKafka(home, {
    listeners: {
      SECURE: { protocol: 'SASL_SSL' },
      MUTUAL: { protocol: 'SSL' },
      LOCAL: { protocol: 'SASL_PLAINTEXT' },
      // This is the same broker, under a name that does not count as this machine.
      TUNNEL: { protocol: 'SASL_PLAINTEXT', host: '127.1' },
      VPN: { protocol: 'PLAINTEXT', host: '127.1' },
    },
    settings: {
      ...secureSettings(home, authority, 'secure', 'local', 'tunnel'),
      'listener.name.mutual.ssl.client.auth': 'required',
      'listener.name.secure.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'listener.name.secure.scram-sha-256.sasl.jaas.config': scram,
      'listener.name.secure.scram-sha-512.sasl.jaas.config': scram,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:CN=client',
    },
  });
  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'])
    await kafka.tool(
      'org.apache.kafka.tools.ConfigCommand',
      `--alter --user exporter --add-config '${mechanism}=[password=${PASSWORD}]'`,
    );
  await allow('--topic ledger --resource-pattern-type prefixed', 'Create', 'Write', 'Read', 'DescribeConfigs');
  await allow('--transactional-id quorate-export-ledger --resource-pattern-type prefixed', 'Write');
});
afterAll(() => Promise.all([ledger?.stop(), kafka?.kill()]));

function allow(resource: string, ...operations: string[]) {
  const rights = operations.map(each => `--operation ${each}`).join(' ');
  return kafka.tool('org.apache.kafka.tools.AclCommand', `--add --allow-principal User:exporter ${resource} ${rights}`);
}

const login = (mechanism = 'plain') => ['--sasl', mechanism, '--user', 'exporter'];

async function run(listener: string, topic: string, more: string[], password = PASSWORD) {
  const target = ['--brokers', kafka.addressOf(listener), '--topic', topic];
  const args = ['export', 'kafka', ...target, '--rpc', ledger.rpcUrl, '--json', ...more];
  const result = await spawnCli(args, { env: { QUORATE_KAFKA_PASSWORD: password } });
  expect(result.stdout + result.stderr).not.toContain('sesame');
  return result;
}

/** With `--follow`, which never gives up on an outage. */
const codeOf = async (listener: string, more: string[], password = PASSWORD, topic = 'ledger-refused') =>
  JSON.parse((await run(listener, topic, [...more, '--follow'], password)).stdout).error.code;

it.each(['plain', 'scram-sha-256', 'scram-sha-512'])('logs in over TLS with %s and the listed rights', async name => {
  (await run('SECURE', `ledger-${name}`, [...trusting, ...login(name)])).json();
  expect(await committedEvents(kafka, `ledger-${name}`)).toEqual(await ledgerEvents(ledger.rpc));
  expect(await codeOf('SECURE', [...trusting, ...login(name)], 'wrong sesame')).toBe('KAFKA_LOGIN_FAILED');
});

it('takes the password from a file as editors save it, and without TLS on this machine', async () => {
  const file = join(home, 'password');
  writeFileSync(file, `\ufeff${PASSWORD}\r\n`);
  expect((await run('LOCAL', 'ledger-local', [...login(), '--password-file', file], '')).json().events).toBeGreaterThan(
    0,
  );
  expect(await codeOf('LOCAL', login('scram-sha-512'))).toBe('KAFKA_LOGIN_FAILED');
  expect(await codeOf('LOCAL', [])).toBe('KAFKA_LOGIN_FAILED');
  expect(await codeOf('OPEN', login())).toBe('KAFKA_LOGIN_FAILED');
});

it('shows a certificate, and checks that of the broker', async () => {
  const showing = ({ cert, key }: typeof authority) => ['--broker-client-cert', cert, '--broker-client-key', key];
  const client = showing(createCertificate(home, 'client', authority));
  expect((await run('MUTUAL', 'mutual', [...trusting, ...client])).json().events).toBeGreaterThan(0);
  const stranger = createCertificate(home, 'stranger');
  expect(await codeOf('MUTUAL', trusting)).toBe('KAFKA_TLS_FAILED');
  expect(await codeOf('MUTUAL', [...trusting, ...showing(stranger)])).toBe('KAFKA_TLS_FAILED');
  expect(await codeOf('SECURE', ['--broker-tls', ...login()])).toBe('KAFKA_TLS_FAILED');
  expect(await codeOf('SECURE', ['--broker-ca', stranger.cert, ...login()])).toBe('KAFKA_TLS_FAILED');
  expect(await codeOf('SECURE', login())).toBe('KAFKA_TLS_FAILED');
  expect((await run('OPEN', 'open', trusting)).stderr).toMatch(/KAFKA_UNAVAILABLE.*supports TLS/);
});

it('sends nothing in clear to a broker that the cluster names', async () => {
  expect(await codeOf('TUNNEL', [...login(), '--plaintext'])).toBe('TLS_NEEDED');
  expect(await codeOf('VPN', [])).toBe('TLS_NEEDED');
  expect((await run('VPN', 'vpn', ['--plaintext'])).json().events).toBeGreaterThan(0);
});

it('says which right it lacks', async () => {
  const lacking = async () => JSON.parse((await run('LOCAL', 'other', [...login(), '--follow'])).stdout).error;
  expect(await lacking()).toMatchObject({ code: 'KAFKA_NOT_ALLOWED', message: expect.stringMatching(/topic other/) });
  await allow('--topic other --resource-pattern-type prefixed', 'Create', 'Read', 'DescribeConfigs');
  expect((await lacking()).message).toMatch(/transactional id quorate-export-other/);
  await allow('--transactional-id quorate-export-other', 'Write');
  expect(await lacking()).toMatchObject({
    code: 'KAFKA_NOT_ALLOWED',
    message: expect.stringMatching(/write to other/),
  });
});
