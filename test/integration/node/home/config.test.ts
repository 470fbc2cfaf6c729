import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { closestWord } from '../../../../ledger/types/support/edit-distance.ts';
import { configText, loadConfig, parseConfig } from '../../../../node/home/config.ts';
import { listenFault } from '../../../../node/home/listen-fault.ts';
import { endpointText, parseEndpoint } from '../../../../server/endpoint.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const directory = temporaryDirectory();

const value = (text: string, environment = {}) => unwrap(parseConfig(text, environment));

describe('parseConfig refuses', () => {
  const peers = { QUORATE_NETWORK_PEERS: 'somewhere' };
  test.each([
    ['a misspelt key', '[rpc]\n\nlistn = "127.0.0.1:1"', {}, 'CONFIG_UNKNOWN_KEY', 3, 'did you mean listen?'],
    ['a key in the wrong section', '[log]\npeers = []', {}, 'CONFIG_UNKNOWN_KEY', 2, 'known are: level'],
    ['a misspelt section', '[log]\n[netwrok]', {}, 'CONFIG_UNKNOWN_KEY', 2, 'did you mean network?'],
    ['a key outside a section', 'level = "info"', {}, 'CONFIG_UNKNOWN_KEY', 1, 'known are: network, rpc'],
    ['a section that is a value', 'rpc = 1', {}, 'CONFIG_BAD_VALUE', null, 'write [rpc]'],
    ['a list of sections', '[[rpc]]', {}, 'CONFIG_BAD_VALUE', null, 'write [rpc]'],
    ['text that is not TOML', '[rpc]\nlisten = = 1', {}, 'CONFIG_SYNTAX', 2, 'write it as TOML'],
    ['the same key twice', '[log]\nlevel = "info"\nlevel = "warn"', {}, 'CONFIG_SYNTAX', 3, 'write it as TOML'],
    ['the key __proto__', '__proto__ = 1', {}, 'CONFIG_SYNTAX', 1, 'write it as TOML'],
    ['a number in place of a string', '[rpc]\nlisten = 7401', {}, 'CONFIG_BAD_VALUE', 2, 'a host and a port'],
    ['a port above 65535', '[rpc]\nlisten = "127.0.0.1:65536"', {}, 'CONFIG_BAD_VALUE', 2, 'a host and a port'],
    ['a string in place of a number', '[rpc]\ncallsPerSecond = "9"', {}, 'CONFIG_BAD_VALUE', 2, 'from 1 to 1000000'],
    ['a number out of bounds', '[rpc]\ncallsPerSecond = 0', {}, 'CONFIG_BAD_VALUE', 2, 'from 1 to 1000000'],
    ['a fraction in place of an integer', '[rpc]\nconnectionsMax = 1.5', {}, 'CONFIG_BAD_VALUE', 2, 'from 1 to 100000'],
    [
      'an integer too large for a double',
      '[rpc]\ncallsPerSecond = 99999999999999999999',
      {},
      'CONFIG_SYNTAX',
      2,
      'TOML',
    ],
    ['an unknown word', '[log]\nlevel = "loud"', {}, 'CONFIG_BAD_VALUE', 2, 'one of trace, debug'],
    ['a list with an invalid item', '[network]\npeers = ["a"]', {}, 'CONFIG_BAD_VALUE', 2, '/ip4/10.0.0.2/tcp/7400'],
    [
      'an origin with a path',
      '[rpc]\norigins = ["https://a.example/x"]',
      {},
      'CONFIG_BAD_VALUE',
      2,
      'an array of origins',
    ],
    [
      'a signer without its key',
      '[validator]\nsigner = "/run/s.sock"',
      {},
      'CONFIG_BAD_VALUE',
      2,
      'a key, @, and a path',
    ],
    ['an empty path', '[storage]\ndirectory = ""', {}, 'CONFIG_BAD_VALUE', 2, 'a path'],
    [
      'an unknown word in place of a number',
      '[verification]\nworkers = "all"',
      {},
      'CONFIG_BAD_VALUE',
      2,
      'auto or an integer from 0',
    ],
    ['too many threads', '[verification]\nworkers = 65', {}, 'CONFIG_BAD_VALUE', 2, 'from 0 to 64'],
    ['a misspelt variable', '', { QUORATE_RPC_LISTN: '' }, 'CONFIG_UNKNOWN_KEY', null, 'QUORATE_RPC_LISTEN?'],
    ['a port', '', { QUORATE_RPC_PORT: '7401' }, 'CONFIG_UNKNOWN_KEY', null, 'did you mean'],
    ['a variable with an invalid list', '', peers, 'CONFIG_BAD_VALUE', null, '/ip4/10.0.0.2/tcp/7400'],
    [
      'a variable with an invalid flag',
      '',
      { QUORATE_METRICS_ENABLED: '1' },
      'CONFIG_BAD_VALUE',
      null,
      'true or false',
    ],
    [
      'a variable with an invalid number',
      '',
      { QUORATE_RPC_CALLS_PER_SECOND: '1e3' },
      'CONFIG_BAD_VALUE',
      null,
      'from 1 to',
    ],
  ])('%s', (_what, text, environment, code, line, hint) => {
    const config = parseConfig(text, environment, '/home/config.toml');
    expect(config.ok).toBe(false);
    const { error } = config as Extract<typeof config, { ok: false }>;
    expect(error.code).toBe(code);
    expect(error.data?.line ?? null).toBe(line);
    expect(error.hint).toContain(hint);
    expect(error.message).toContain(Object.keys(environment).length > 0 ? 'environment' : '/home/config.toml');
  });

  test('a missing file', () => {
    const load = () => loadConfig(join(directory, 'none.toml'), {});
    expect(load).toThrowError(expect.objectContaining({ code: 'CONFIG_MISSING' }));
  });

  test('a directory in place of the file', () => {
    expect(() => loadConfig(directory, {})).toThrowError(expect.objectContaining({ code: 'CONFIG_UNREADABLE' }));
  });
});

describe('parseConfig accepts', () => {
  test('an empty file: every key has a default', () => {
    const config = value('');
    expect(config.rpc.listen).toEqual({ host: '127.0.0.1', port: 7401 });
    expect(config.network).toEqual({
      listen: { host: '127.0.0.1', port: 7400 },
      announce: null,
      peers: [],
      dissemination: 'direct',
      tls: false,
    });
    expect(config.storage.directory).toBe('data');
  });

  test.each([
    'chrome-extension://nkbihfbeogaeaoehlefnkodbefgpgknn',
    'moz-extension://2b1c5e0a-7d34-4c1e-9f55-0a6b1d9e8c77',
    'safari-web-extension://2B1C5E0A-7D34-4C1E-9F55-0A6B1D9E8C77',
    'capacitor://localhost',
  ])('the origin %s', origin => {
    expect(parseConfig('', { QUORATE_RPC_ORIGINS: origin })).toMatchObject({ value: { rpc: { origins: [origin] } } });
  });

  test('keys in the file', () => {
    const path = join(directory, 'config.toml');
    writeFileSync(path, '[rpc]\nlisten = "[::1]:0"\nhosts = ["node0"]\n\n[metrics]\nenabled = false\n');
    const config = loadConfig(path, {});
    expect(config.rpc).toMatchObject({ listen: { host: '::1', port: 0 }, hosts: ['node0'], origins: [] });
    expect(config.metrics.enabled).toBe(false);
  });

  test('environment variables, which override the file', () => {
    const environment = {
      QUORATE_RPC_LISTEN: '0.0.0.0:80',
      QUORATE_NETWORK_PEERS: '/ip4/10.0.0.1/tcp/7400, /dns4/node1/tcp/7400',
      QUORATE_RPC_LIMIT_LOOPBACK: 'true',
      QUORATE_RPC_CALLS_PER_SECOND: '5',
      // Not settings of the node: variables of the command line and of other programs.
      QUORATE_RPC: 'http://127.0.0.1:7401',
      QUORATE_HOME: '/home',
      HOME: '/home',
    };
    const config = value('[rpc]\nlisten = "127.0.0.1:1"\ncallsPerSecond = 7', environment);
    expect(config.rpc).toMatchObject({ listen: { host: '0.0.0.0', port: 80 }, limitLoopback: true, callsPerSecond: 5 });
    expect(config.network.peers).toEqual(['/ip4/10.0.0.1/tcp/7400', '/dns4/node1/tcp/7400']);
  });

  test('the variables that Kubernetes sets in all containers for a service named quorate-rpc', () => {
    const environment = {
      QUORATE_RPC_SERVICE_HOST: '10.96.0.7',
      QUORATE_RPC_SERVICE_PORT: '7401',
      QUORATE_RPC_SERVICE_PORT_HTTP: '7401',
      QUORATE_RPC_PORT: 'tcp://10.96.0.7:7401',
      QUORATE_RPC_PORT_7401_TCP: 'tcp://10.96.0.7:7401',
      QUORATE_RPC_PORT_7401_TCP_ADDR: '10.96.0.7',
    };
    expect(value('', environment)).toEqual(value(''));
  });

  test('a number of threads or auto', () => {
    const workers = (text: string, variable?: string) =>
      value(text, { QUORATE_VERIFICATION_WORKERS: variable }).verification.workers;
    expect(workers('')).toBe('auto');
    expect(workers('[verification]\nworkers = "auto"')).toBe('auto');
    expect(workers('[verification]\nworkers = 0')).toBe(0);
    expect(workers('[verification]\nworkers = 0', '3')).toBe(3);
    expect(workers('[verification]\nworkers = 0', 'auto')).toBe('auto');
  });

  test('the output of configText', () => {
    const text = configText({ network: { peers: ['/ip4/127.0.0.1/tcp/1'] }, rpc: { listen: '127.0.0.1:9' } });
    expect(value(text)).toMatchObject({
      network: { peers: ['/ip4/127.0.0.1/tcp/1'] },
      rpc: { listen: { host: '127.0.0.1', port: 9 } },
    });
    expect(() => configText({ rpc: { listen: 'nowhere' } })).toThrowError(
      expect.objectContaining({ code: 'CONFIG_BAD_VALUE' }),
    );
  });

  test('endpoints, and endpointText writes them back unchanged', () => {
    for (const text of ['127.0.0.1:7401', '[::1]:0', 'localhost:65535', 'node-0.example:1'])
      expect(endpointText(parseEndpoint(text)!)).toBe(text);
    for (const text of ['', ':1', '::1:1', '[::g]:1', '[127.0.0.1]:1', 'a b:1', 'host', 'host:', 'host:123456'])
      expect(parseEndpoint(text), text).toBeNull();
  });

  test('any text, with a configuration or a coded fault as the result', async () => {
    const line = fc.oneof(
      fc.constantFrom('[rpc]', '[network]', 'listen = "127.0.0.1:1"', 'peers = []', 'rpc.listen = "x:1"', '[log', '"'),
      fc.string(),
    );
    await fc.assert(
      fc.property(fc.array(line), lines => {
        const config = parseConfig(lines.join('\n'), {});
        if (!config.ok) expect(config.error.code).toMatch(/^CONFIG_/);
      }),
    );
  });
});

describe('listenFault', () => {
  test('names the setting to change for a port in use, and ignores other errors', async () => {
    const first = createServer().listen(0, '127.0.0.1');
    await new Promise(resolve => first.once('listening', resolve));
    const { port } = first.address() as { port: number };
    const second = createServer().listen(port, '127.0.0.1');
    const error = await new Promise(resolve => second.once('error', resolve));
    first.close();
    expect(listenFault(error, 'rpc', { host: '127.0.0.1', port })).toMatchObject({
      code: 'PORT_IN_USE',
      message: `127.0.0.1:${port} is in use already`,
      hint: 'change rpc.listen in config.toml, or set QUORATE_RPC_LISTEN',
      data: { key: 'rpc.listen', endpoint: `127.0.0.1:${port}` },
    });
    expect(listenFault(new Error('another'), 'rpc', { host: 'x', port })).toBeNull();
    expect(listenFault(null, 'rpc', { host: 'x', port })).toBeNull();
  });
});

describe('closestWord', () => {
  test.each([
    ['listn', 'listen'],
    ['lisetn', 'listen'],
    ['LISTEN', 'listen'],
    ['peer', 'peers'],
    ['orgins', 'origins'],
    ['x', null],
    ['', null],
    ['a'.repeat(65), null],
    ['completely-different', null],
  ])('suggests for %j: %j', (word, suggestion) => {
    expect(closestWord(word, ['listen', 'peers', 'origins'])).toBe(suggestion);
  });
});

test('refuses to skip signatures, in the file and in the environment', () => {
  const refusal = { ok: false, error: { code: 'CONFIG_BAD_VALUE' } };
  expect(parseConfig('bench.uncheckedSignatures = false', {}).ok).toBe(true);
  expect(parseConfig('bench.uncheckedSignatures = true', {})).toMatchObject(refusal);
  expect(parseConfig('', { QUORATE_BENCH_UNCHECKED_SIGNATURES: 'true' })).toMatchObject(refusal);
});
