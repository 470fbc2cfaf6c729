import { expect, it } from 'vitest';
import { collectionClient } from '../../../../modules/collections/client/collection.ts';
import { alice, secretKey } from '../../../unit/ledger/fixtures.ts';

it('gives the token only to the marked node, although each node has a client of its own', async () => {
  const seen = new Map<string, string | null>();
  const fetch: typeof globalThis.fetch = async (url, init) => {
    seen.set(String(url), new Headers(init?.headers).get('authorization'));
    throw new Error('down');
  };
  const options = { urls: ['https://other.example', 'https://bearer@own.example'], authToken: 'a.b.c', fetch };
  await collectionClient('prices', { address: alice.address, key: secretKey(1) }, options).get('juice');
  expect(Object.fromEntries(seen)).toEqual({ 'https://other.example/': null, 'https://own.example/': 'Bearer a.b.c' });
});
