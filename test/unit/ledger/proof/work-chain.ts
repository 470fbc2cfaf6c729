/** Small mined chains for tests of proof-of-work bundles: the blocks are easy, but their targets are real. */

import { blockId } from '../../../../ledger/crypto/ids.ts';
import { EMPTY_ROOT } from '../../../../ledger/crypto/merkle.ts';
import type { OwnParams } from '../../../../ledger/genesis/genesis.ts';
import { buildStateProof } from '../../../../ledger/proof/build.ts';
import { type TrustedGenesis, trustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { type Tree, treeFrom, treeRoot, update } from '../../../../ledger/state/tree.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { type Receipt, receipt } from '../../../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, leafOf } from '../../../../ledger/types/transaction.ts';
import { meetsTarget } from '../../../../ledger/types/work/hardness.ts';
import { childSeal, encodeSeal, NONCE_BYTES, type Seal } from '../../../../ledger/types/work/seal.ts';
import { productRoot } from '../crypto/merkle-reference.ts';
import { readGenesis } from '../fixtures.ts';
import { receiptOf, transactionOf } from './proof-chain.ts';
import { proveTransaction } from './transaction-proof.ts';

/** A block takes some thousand hashes, so a modified one meets the target by chance in one out of thousand cases. */
export const OWN: OwnParams = { finalityDepth: 3, hardnessStartBits: 11, hardnessMinBits: 10 };
/** The time between blocks in genesis. */
export const INTERVAL_MS = 1_000;

/** A genesis for proof of work. */
export const workGenesis = (own: OwnParams = OWN, chainId = 'worked'): TrustedGenesis =>
  trustedGenesis(
    readGenesis(json => {
      json.chainId = chainId;
      Object.assign(json.consensus, { engine: 'pow', own });
    }),
  );

/** Mines a header: returns it with the first nonce that meets the hardness. */
export function mined(header: Header, { hardness }: Pick<Seal, 'hardness'>): Header {
  for (let tried = 0; ; tried++) {
    const seal = header.seal.slice();
    new DataView(seal.buffer).setUint32(seal.length - NONCE_BYTES, tried);
    const found = { ...header, seal };
    if (meetsTarget(blockId(found), hardness)) return found;
  }
}

interface WorkBlock {
  readonly header: Header;
  readonly transactions: readonly IdentifiedTransaction[];
  readonly receipts: readonly Receipt[];
  readonly tree: Tree;
}

export interface WorkChain {
  readonly genesis: TrustedGenesis;
  readonly headers: readonly Header[];
  readonly block: (height: number) => WorkBlock;
  /** Returns a proof of a transaction with `headers` headers, by default with all. */
  readonly transactionProof: (height: number, index: number, headers?: number) => Bytes;
  readonly stateProof: (height: number, key: string, headers?: number) => Bytes;
}

/** Each block writes a key with its height, and a value. */
export const stateKey = (height: number): string => `key ${height}`;
export const stateValue = (height: number): Bytes => utf8(`at ${height}`);

export interface Mining {
  /** Changes the transactions, to create another chain on the same genesis. */
  readonly salt?: string;
  readonly spacingMs?: Millis;
  /** Modifies each transaction before it is added to a block. */
  readonly change?: (transaction: IdentifiedTransaction) => IdentifiedTransaction;
}

/** Mines `length` blocks with three transactions each. */
export function mineChain(genesis: TrustedGenesis, length: number, mining: Mining = {}): WorkChain {
  const { salt = '', spacingMs = INTERVAL_MS, change = transaction => transaction } = mining;
  const { origin, params } = genesis.work!;
  const blocks: WorkBlock[] = [];
  let [parent, tree] = [origin, treeFrom([])];
  for (let height = 1; height <= length; height++) {
    const transactions = [0, 1, 2].map(i => change(transactionOf(genesis.chainId, `${salt}${height}.${i}`)));
    const receipts = transactions.map(receiptOf);
    tree = update(tree, new Map([[stateKey(height), stateValue(height)]]));
    const seal = childSeal(blockId(parent), parent, params);
    const header: Header = {
      ...origin,
      height,
      parent: blockId(parent),
      time: parent.time + spacingMs,
      transactionsRoot: productRoot(transactions.map(leafOf)),
      receiptsRoot: productRoot(receipts.map(each => encode(receipt, each))),
      stateRoot: treeRoot(tree),
      historyRoot: EMPTY_ROOT,
      seal: encodeSeal(seal),
    };
    parent = mined(header, seal);
    blocks.push({ header: parent, transactions, receipts, tree });
  }
  const headers = blocks.map(each => each.header);
  const block = (height: number): WorkBlock => blocks[height - 1]!;
  const evidence = (height: number, shown: number) => ({ headers: headers.slice(0, shown), height });
  return {
    genesis,
    headers,
    block,
    transactionProof: (height, index, shown = length) =>
      proveTransaction(evidence(height, shown), block(height).transactions, block(height).receipts, index),
    stateProof: (height, key, shown = length) => buildStateProof(evidence(height, shown), block(height).tree, key),
  };
}
