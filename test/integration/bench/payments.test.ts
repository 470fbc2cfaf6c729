import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MODULES } from '../../../app/rules.ts';
import { sourceOf } from '../../../ledger/build.ts';
import { createChain } from '../../../ledger/chain.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { rulesOf } from '../../../ledger/genesis/genesis.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { transaction } from '../../../ledger/types/transaction.ts';
import { VALID_MS } from '../../bench/load.ts';
import type { Sign } from '../../bench/packed-transactions.ts';
import { packTransfers } from '../../bench/packed-transfers.ts';
import { transferTemplates, UnsignedTransfers } from '../../bench/unsigned-transfers.ts';
import { createFundedNetwork } from '../../support/funded-network.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const ACCOUNTS = 100;

const packUnsigned: Sign = (chainId, senders, { count }) =>
  new UnsignedTransfers(transferTemplates(chainId, senders, Date.now() + VALID_MS), 0).pack(count);

test.each([
  ['signed', packTransfers],
  ['unsigned', packUnsigned],
])('a block of %s transfers succeeds, and changes nearly every balance', async (_, sign: Sign) => {
  const plan = { chainId: 'bench-payments', validators: 1, senders: ACCOUNTS, baseUnits: 1_000n };
  const { genesis, senders } = await createFundedNetwork(join(temporaryDirectory(), 'net'), plan);
  const { count, bytes } = sign(genesis.chainId, senders, { count: 2 * ACCOUNTS }, () => {});
  const transactions = Array.from({ length: count }, (_, at) => identify(decodeTrusted(transaction, bytes(at))));
  const chain = createChain(rulesOf(genesis, MODULES), genesisBlock(genesis).state);
  const request = { parent: chain.head.id, time: Date.now() + 1, proposer: genesis.validators[0]!.key, seal: EMPTY };
  const { receipts, changes } = chain.build(sourceOf(transactions), request)!;
  expect(receipts.filter(each => each.succeeded)).toHaveLength(count);
  expect(changes.size).toBeGreaterThan(0.95 * ACCOUNTS);
});
