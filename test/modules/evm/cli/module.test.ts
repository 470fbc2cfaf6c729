import { expect, it } from 'vitest';
import { runCli } from '../../../unit/cli/run.ts';

it('says how to find the account of an Ethereum address that is given in its place', async () => {
  const address = `0x${'aB'.repeat(20)}`;
  const { code, stderr } = await runCli(['wallet', 'balance', address]);
  expect(code).toBe(2);
  expect(stderr).toContain(`${address} is an Ethereum address; give the account that quorate evm show ${address}`);
});
