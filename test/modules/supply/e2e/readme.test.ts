import { expect, it, onTestFinished } from 'vitest';
import { runCommand, startUserNetwork } from '../../../e2e/command-line.ts';
import { runModuleExamples } from '../../../e2e/documented-code.ts';

it('the examples for programs compile, and do what their page describes', async () => {
  const network = await startUserNetwork(1);
  onTestFinished(() => network.close());
  const { urls, directory, passphraseFile } = network;
  const options = ['--rpc', urls[0]!, '--home', directory, '--passphrase-file', passphraseFile];
  await runCommand(['members', 'add-prefix', 'org0', '9521001', '--wallet', 'org0', ...options]);
  const output = runModuleExamples('supply', network, 'guide/programs.md');
  expect(output).toMatch(/BizStep-commissioning org0$/m);
  expect(output).toMatch(/^disclosed: shop:price 1\.2 by org0$/m);
  expect(output).toMatch(/^scans to send: 0 $/m);
});
