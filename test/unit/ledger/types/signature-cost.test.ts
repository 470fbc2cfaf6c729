import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import type { KeyType } from '../../../../ledger/crypto/port.ts';
import { costOfSignatures } from '../../../../ledger/types/signature-cost.ts';

it.each<[KeyType[], number]>([
  [[], 2],
  [['ed25519'], 1],
  [['p256'], 2],
  [['secp256k1'], 8],
  [['ed25519', 'ed25519', 'p256', 'secp256k1'], 12],
])('signatures of the types %j cost %d', (types, cost) => {
  expect(costOfSignatures(types.map(type => publicKeyOf({ type, secret: new Uint8Array(32).fill(7) })))).toBe(cost);
});
