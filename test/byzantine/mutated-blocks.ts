/**
 * Invalid blocks, each with a single wrong header field or transaction. No honest validator may vote for any of them.
 */
import { publicKeyOf } from '#crypto';
import {
  addSignature,
  createTransactionBody,
  operationOf,
  signTransaction,
} from '../../client/transactions/transaction.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { sourceOf } from '../../ledger/build.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { Block } from '../../ledger/types/block.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, leafOf } from '../../ledger/types/transaction.ts';
import { TOKEN } from '../support/funded-network.ts';
import { productRoot } from '../unit/ledger/crypto/merkle-reference.ts';
import type { Adversary } from './adversary.ts';
import { transferOf } from './background-load.ts';
import type { Cluster } from './cluster.ts';

const HOUR_MS = 3_600_000;
const otherHash = (): Hash => toHex(randomBytes(32)) as Hash;
const unknownKey: SecretKey = { type: 'ed25519', secret: randomBytes(32) };

/** A valid block by the adversary with one transfer. */
function validBlock(adversary: Adversary, cluster: Cluster): Block {
  const transaction = transferOf(cluster, cluster.senders[1]!);
  const block = adversary.build(sourceOf([transaction]));
  return { header: block.header, transactions: block.transactions };
}

const withHeader =
  (change: (header: Header, adversary: Adversary) => Partial<Header>) => (adversary: Adversary, cluster: Cluster) => {
    const { header, transactions } = validBlock(adversary, cluster);
    return { header: { ...header, ...change(header, adversary) }, transactions };
  };

/** A block with any transactions and a matching transactions root. */
const withTransactions =
  (make: (cluster: Cluster, adversary: Adversary) => readonly IdentifiedTransaction[]) =>
  (adversary: Adversary, cluster: Cluster) => {
    const { header } = validBlock(adversary, cluster);
    const transactions = make(cluster, adversary);
    return { header: { ...header, transactionsRoot: productRoot(transactions.map(leafOf)) }, transactions };
  };

function badlySigned(cluster: Cluster): IdentifiedTransaction {
  const { body, signatures } = transferOf(cluster, cluster.senders[2]!);
  return identify({ body, signatures: signatures.map(({ key }) => ({ key, signature: randomBytes(64) })) });
}

function foreignTransaction({ genesis, senders }: Cluster): IdentifiedTransaction {
  const operations = [operationOf(transfer, { token: TOKEN, to: senders[0]!.address, amount: 1n })];
  const draft = { sender: senders[1]!.address, validUntil: Date.now() + 60_000, operations };
  return signTransaction(createTransactionBody({ ...draft, chainId: `${genesis.chainId}x` as never }), [
    senders[1]!.key,
  ]);
}

export const MUTATED_BLOCKS: Readonly<Record<string, (adversary: Adversary, cluster: Cluster) => Block>> = {
  'another parent': withHeader(() => ({ parent: otherHash() })),
  'a skipped height': withHeader(({ height }) => ({ height: height + 1 })),
  'the time of its parent': withHeader((_, { chain }) => ({ time: chain.final.header.time })),
  'a time one hour ahead': withHeader(({ time }) => ({ time: time + HOUR_MS })),
  'the largest possible time': withHeader(() => ({ time: Number.MAX_SAFE_INTEGER })),
  'another state root': withHeader(() => ({ stateRoot: otherHash() })),
  'another receipts root': withHeader(() => ({ receiptsRoot: otherHash() })),
  'another transactions root': withHeader(() => ({ transactionsRoot: otherHash() })),
  'another history root': withHeader(() => ({ historyRoot: otherHash() })),
  'other next validators': withHeader(() => ({ nextValidatorsHash: otherHash() })),
  'another validator as its proposer': withHeader((_, { chain }) => ({ proposer: chain.final.header.proposer })),
  'an unknown key as its proposer': withHeader(() => ({ proposer: publicKeyOf(unknownKey) })),
  'a seal': withHeader(() => ({ seal: Uint8Array.of(1) })),
  'an expired transaction': withTransactions(cluster => [transferOf(cluster, cluster.senders[2]!, -1_000)]),
  'a transaction that is valid for too long': withTransactions(cluster => [
    transferOf(cluster, cluster.senders[2]!, 1e12),
  ]),
  'a transaction that is already recorded': withTransactions((cluster, { lastTransaction }) => [
    lastTransaction ?? transferOf(cluster, cluster.senders[2]!, -1_000),
  ]),
  'the same transaction twice': withTransactions(cluster => {
    const transaction = transferOf(cluster, cluster.senders[2]!);
    return [transaction, transaction];
  }),
  'a transaction with an invalid signature': withTransactions(cluster => [badlySigned(cluster)]),
  'a transaction signed by another key': withTransactions(cluster => {
    const { body } = transferOf(cluster, cluster.senders[2]!);
    return [addSignature({ body, signatures: [] }, unknownKey)];
  }),
  'a transaction of another chain': withTransactions(cluster => [foreignTransaction(cluster)]),
  'too many transactions of one sender': withTransactions(cluster => {
    const { senderTransactionsMax } = cluster.genesis.limits;
    return Array.from({ length: senderTransactionsMax + 1 }, () => transferOf(cluster, cluster.senders[3]!));
  }),
};
