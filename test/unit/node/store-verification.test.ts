import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identify } from '../../../ledger/crypto/ids.ts';
import { verifyStore } from '../../../node/store-verification.ts';
import { writeBlocks } from '../../bench/certified-chain.ts';
import { signTransfers } from '../../bench/load.ts';
import { createFundedNetwork } from '../../funded-network.ts';
import { temporaryDirectory } from '../../temporary-directory.ts';

test('names a transaction with a false signature, although a quorum has certified its block', async () => {
  const plan = { chainId: 'forged', validators: 1, senders: 2, baseUnits: 10n };
  const { genesis, senders, nodes } = await createFundedNetwork(join(temporaryDirectory(), 'net'), plan);
  const [signed, , other] = signTransfers(genesis.chainId, senders, 3);
  const forged = identify({ body: other!.body, signatures: signed!.signatures });
  await writeBlocks(nodes, 1, (_, parentTime) => ({ time: parentTime + 1, transactions: [signed!, forged] }));
  const { findings } = await verifyStore(nodes[0]!.home, () => {});
  expect(findings).toEqual([{ code: 'SIGNATURE_INVALID', height: 1, message: forged.id }]);
});
