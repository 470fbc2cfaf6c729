import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../../../app/client.ts';
import { accountAddress, publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../../ledger/crypto/port.ts';
import { checkCanSign } from '../../../../../modules/deals/client/party.ts';
import { startStubServer } from '../../../../unit/client/stub-server.ts';

const keyOf = (byte: number): SecretKey => ({ type: 'ed25519', secret: new Uint8Array(32).fill(byte) });
const [key, newKey] = [keyOf(1), keyOf(2)];
const address = accountAddress(1, [publicKeyOf(key)]);

it.each([
  ['names the command for an account whose key was replaced on one ledger only', 1, [newKey], 'members rotate-keys'],
  ['asks for a file if the account needs several signatures', 2, [key, newKey], 'tx sign'],
])('%s', async (_, threshold, keys, command) => {
  const account = { member: 'org0', roles: ['submit'], suspended: false, threshold };
  const answers: Readonly<Record<string, object>> = {
    chain_getStatus: { chainId: 'here' },
    account_get: { ...account, keys: keys.map(each => publicKeyText(publicKeyOf(each))), balances: [], next: null },
  };
  const node = await startStubServer(method => ({ result: answers[method]! }));
  const checked = await checkCanSign(rpcClient({ urls: [node.url] }), { address, key });
  await node.close();
  expect(checked).toMatchObject({ ok: false, error: { code: 'WRONG_KEYS', hint: expect.stringContaining(command) } });
});
