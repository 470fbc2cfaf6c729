import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand, startUserNetwork } from './command-line.ts';
import { checkTypes, examplesOf, runNode } from './documented-code.ts';

it('the examples for applications compile, and print what their pages describe', async () => {
  const network = await startUserNetwork(1);
  onTestFinished(() => network.close());
  const { scratch, directory, passphraseFile, urls, addresses, genesis } = network;
  const run = async (...args: string[]) =>
    (
      await runCommand([...args, '--rpc', urls[0]!, '--home', directory, '--json', '--passphrase-file', passphraseFile])
    ).json<Record<string, string>>();
  const shop = await run('wallet', 'create', 'shop');
  const as = (wallet: string) => ['--wallet', wallet];
  const addAccount = (member: string, { publicKey }: Record<string, string>, roles: string) =>
    run('members', 'add-account', member, '--key', publicKey!, '--roles', roles, ...as('org0'));
  await addAccount('org0', shop, 'submit,commission');
  await run('members', 'add', 'customers', '--name', 'Customers', '--roles', 'submit,manage', ...as('org0'));
  await addAccount('customers', await run('wallet', 'create', 'registrar'), 'submit,manage');
  await run('wallet', 'send', 'treasury', '--to', 'shop', '--amount', '100', '--token', 'QRT', '--once', 'order-7');

  // Pasted as JavaScript and run without settings, the first example says what it needs.
  writeFileSync(join(scratch, 'pay.mjs'), examplesOf('docs/applications.md')[0]!);
  const pasted = spawnSync(process.execPath, ['pay.mjs'], { cwd: scratch, env: {}, encoding: 'utf8' });
  expect(pasted.stderr).toMatch(/^Error: set PASSPHRASE /m);

  // Each program has only the examples that its last page says it continues.
  const programs = [['following'], ['proofs'], ['browser', 'hardware']].map(names => {
    const pages = ['docs/applications.md', ...names.map(name => `docs/applications/${name}.md`)];
    const file = join(scratch, `${names[0]}.mts`);
    writeFileSync(file, pages.flatMap(examplesOf).join('\n'));
    return file;
  });
  checkTypes(scratch, programs);
  const environment = {
    NODES: urls.join(','),
    WALLET: join(directory, 'wallets', 'shop.json'),
    REGISTRAR: join(directory, 'wallets', 'registrar.json'),
    PASSPHRASE: readFileSync(passphraseFile, 'utf8').trim(),
    PAYEE: addresses.treasury!,
    GENESIS: genesis,
  };
  const output = programs.map(file => runNode(scratch, [file], environment)).join('');
  expect(output).toMatch(/^paid once: true$/m);
  expect(output).toMatch(new RegExp(`QRT ${addresses.treasury} 10000 for order-7$`, 'm'));
  expect(output).toMatch(/^QRT 87\.50$/m);
  expect(output).toMatch(new RegExp(`^proved: 1250 QRT to ${addresses.treasury} at height \\d+$`, 'm'));
  expect(output).toMatch(new RegExp(`^proved: ${addresses.treasury} has [1-9]\\d* QRT$`, 'm'));
  expect(output).toMatch(/^ed25519:[0-9a-f]{64}$/m);
  expect(output).toMatch(/^signed in: qr1\w+$/m);
  expect(output).toMatch(/^signed by the module: true$/m);
});
