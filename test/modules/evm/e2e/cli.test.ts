import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { runModuleExamples } from '../../../e2e/documented-code.ts';
import { artifactOf, sourcePath } from '../contracts.ts';
import { SIGNER } from '../rules/harness.ts';

let network: UserNetwork;
let artifact: string;
let probe: string;
const line = (...args: string[]) => [...args, '--home', network.directory, '--rpc', network.urls[0]!];
const as = (wallet: string) => ['--wallet', wallet, '--passphrase-file', network.passphraseFile];
// biome-ignore lint/suspicious/noExplicitAny: the output of commands
const quorate = async (...args: string[]) => (await runCommand(line(...args, '--json'))).json<any>();
const errorOf = async (...args: string[]) => (await runCommand(line(...args))).stderr;
const page = async (path: string) => (await fetch(network.urls[0] + path)).text();

beforeAll(async () => {
  network = await startUserNetwork(1);
  artifact = join(network.scratch, 'Probe.json');
  const { abi, bytecode } = artifactOf('Probe');
  writeFileSync(artifact, `\ufeff${JSON.stringify({ abi, bytecode: { object: bytecode } })}`);
  ({ address: probe } = await quorate('contract', 'deploy', sourcePath('Probe'), ...as('org0')));
});
afterAll(() => network.close());

it('calls a contract, decodes what it says, and proves a log and a slot', async () => {
  const sent = await quorate('contract', 'send', probe, 'add', '41', '--abi', artifact, ...as('org0'));
  expect(sent).toMatchObject({ result: '41', logs: [{ event: 'Counted', arguments: { count: '41' } }] });
  expect(await quorate('contract', 'call', probe, 'count() returns (uint256)')).toMatchObject({ result: '41' });
  const big = `-${'9'.repeat(30)}`;
  const { address } = await quorate('evm', 'show', 'org0');
  const echoed = await quorate(
    'contract',
    'call',
    probe,
    'echo',
    `[["org0"], ${big}, "é"]`,
    'true',
    '0xabcd',
    '--abi',
    artifact,
  );
  expect(JSON.stringify(echoed.result).toLowerCase()).toBe(
    `[{"to":["${address}"],"amount":"${big}","note":"é"},true,"0xabcd"]`,
  );

  const proof = join(network.scratch, 'proof');
  const verify = ['verify', proof, '--genesis', network.genesis];
  await quorate('contract', 'proof', sent.id, '--out', proof);
  expect((await quorate(...verify, '--abi', artifact)).contract.logs).toEqual(sent.logs);
  await quorate('contract', 'proof', probe, '--slot', '0', '--out', proof);
  expect((await quorate(...verify)).state).toMatchObject({ present: true, number: '41' });
  await quorate('contract', 'proof', probe, '--slot', '5', '--out', proof);
  expect((await quorate(...verify)).state).toMatchObject({ present: false, number: '0' });

  expect(await page('/contracts')).toContain(probe);
  expect(await page(`/search?q=${probe}`)).toContain(sent.id);
  expect(await page(`/search?q=0x${sent.id}`)).toMatch(/Call of the contract.*Gas used/s);
});

it('knows tokens and the ledger without an ABI', async () => {
  const { logs } = await quorate(
    'contract',
    'send',
    'QRT',
    'transfer',
    (await quorate('evm', 'show', probe)).account,
    '250',
    ...as('treasury'),
  );
  expect(logs).toMatchObject([{ event: 'Transfer' }]);
  expect((await quorate('contract', 'call', 'QRT', 'balanceOf', probe)).result).toBe('250');
  expect(await page(`/contract/${logs[0].address}`)).toContain('Transfer of 2.50 ');
  await quorate('evm', 'allow', SIGNER, '--member', 'org0', ...as('org0'));
  expect((await quorate('contract', 'call', 'ledger', 'memberOf', SIGNER)).result).toBe('org0');
  await quorate('evm', 'revoke', SIGNER, ...as('org0'));
  expect(await quorate('evm', 'show', SIGNER)).toMatchObject({ maySend: false });
});

it('says what is wrong before it sends anything', async () => {
  const call = (...args: string[]) => errorOf('contract', 'call', probe, ...args, '--abi', artifact);
  const tooHigh = ['contract', 'send', probe, 'add', '101', '--abi', artifact, ...as('org0')];
  expect(await errorOf(...tooHigh)).toContain('TooHigh("101","100"); nothing was sent');
  expect(await errorOf(...tooHigh, '--anyway')).toMatch(/REVERTED: .*TooHigh.* the ledger refused evm.call/);
  expect(await errorOf('contract', 'send', 'QRT', 'transfer', 'tresury', '5', ...as('org0'))).toContain(
    'did you mean treasury',
  );
  const escrow = [join(import.meta.dirname, '../../../../modules/evm/solidity/PayOnDelivery.json'), 'QRT', 'org0'];
  expect(await errorOf('contract', 'deploy', ...escrow, 'pallet-7', '1', ...as('org0'))).toContain('BAD_ID');
  expect(await call('ad', '1')).toContain('did you mean add');
  expect(await call('add')).toContain('uint256 more');
  expect(await call('add', '1.5')).toContain('a whole number');
  expect(await call('add', '9'.repeat(80))).toContain('USAGE');
  expect(await expectRefusal(line('contract', 'call', SIGNER, 'count()'))).toBe('UNKNOWN_CONTRACT');
  expect(await errorOf('evm', 'show', `0x${'11'.repeat(32)}`)).not.toContain('1111');
  const broken = join(network.scratch, 'Broken.sol');
  writeFileSync(broken, readFileSync(sourcePath('Probe'), 'utf8').replace('count += more', 'cont += more'));
  expect(await errorOf('contract', 'deploy', broken, ...as('org0'))).toMatch(
    /COMPILE_FAILED: .*Undeclared.*Broken.sol:\d+/,
  );
  expect(await expectRefusal(line('contract', 'deploy', network.genesis, ...as('org0')))).toBe('BAD_ARTIFACT');
  expect(await expectRefusal(line('contract', 'deploy', artifact, ...as('treasury')))).toBe('MAY_NOT_DEPLOY');
});

it('runs the example of the README', () => {
  expect(runModuleExamples('evm', network)).toMatch(/^1 log$/m);
});
