/** A network that has not voted for version 8 yet. */
import { expect, it } from 'vitest';
import { startTestNetwork } from '../../../e2e/network.ts';
import { rpcOf } from './session.ts';

const CONTRACT = `0x${'0a'.repeat(20)}`;
/** Checks of P-256 with so much gas. It returns how many of the calls have succeeded. */
const counting = (times: number, gas: string) => ({
  [CONTRACT]: { code: `0x5f${`5f5f5f5f610100${gas}fa01`.repeat(times)}5f5260205ff3` },
});

it('refuses to call or estimate what would have another result than on Ethereum', async context => {
  const { nodes } = await startTestNetwork(context, { validators: 1, senders: 1, rulesVersion: 7 });
  const rpc = rpcOf(nodes[0]!.url);
  for (const method of ['eth_call', 'eth_estimateGas']) {
    const { message } = await rpc(method, { to: CONTRACT }, 'latest', counting(80, '61c350'));
    expect(message).toContain('version 7 of the rules would give another result than Ethereum');
  }
  expect(Number(await rpc('eth_call', { to: CONTRACT }, 'latest', counting(80, '5a')))).toBe(80);
  const gas = await rpc('eth_estimateGas', { to: CONTRACT }, 'latest', counting(80, '5a'));
  expect(Number(await rpc('eth_call', { to: CONTRACT, gas }, 'latest', counting(80, '5a')))).toBe(80);
});
