/** Small chains with real signatures, for tests of certificates and proofs. */

import {
  blockId,
  historyLeaf,
  identify,
  transactionId,
  transactionSigningBytes,
  validatorSetHash,
} from '../../../../ledger/crypto/ids.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import {
  appendLeaf,
  completeNodes,
  EMPTY_FRONTIER,
  EMPTY_ROOT,
  frontierRoot,
  inclusionOf,
} from '../../../../ledger/crypto/merkle.ts';
import { publicKeyOf, sha256, sha256Hex, sign } from '../../../../ledger/crypto/native.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { buildStateProof, type FinalityEvidence } from '../../../../ledger/proof/build.ts';
import type { FinalHeader, FinalityProof } from '../../../../ledger/proof/bundle.ts';
import { findSkippingPath, type SetHistory } from '../../../../ledger/proof/skipping-path.ts';
import type { TrustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { type Tree, treeFrom, treeRoot, update } from '../../../../ledger/state/tree.ts';
import { type Bytes, compareText, EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import {
  BYZANTINE_COMMIT,
  type Certificate,
  type CertificateRule,
  isUnsigned,
  votePayload,
} from '../../../../ledger/types/certificate.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { type Epoch, epochAbove, ruleIn } from '../../../../ledger/types/epoch.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import type { ChainId, Hash, NodeId } from '../../../../ledger/types/ids.ts';
import { type Receipt, receipt } from '../../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { type IdentifiedTransaction, leafOf, type TransactionBody } from '../../../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { productRoot } from '../crypto/merkle-reference.ts';
import { proveTransaction } from './transaction-proof.ts';

const secretOf = (name: string): SecretKey => ({ type: 'ed25519', secret: sha256(utf8(`test key ${name}`)) });
const secrets = new Map<NodeId, SecretKey>();

/** A validator set with these powers by name. Each name stands for a key. */
export function setOf(powers: Readonly<Record<string, number>>): ValidatorSet {
  const validators = Object.entries(powers).map(([name, power]) => {
    const secret = secretOf(name);
    const key = publicKeyOf(secret);
    secrets.set(key, secret);
    return { key, power };
  });
  return validators.sort((a, b) => compareText(a.key, b.key));
}

/** Returns a certificate of a block with the signatures of all validators. */
export function certify(header: Header, validators: ValidatorSet, view = 0, rule = BYZANTINE_COMMIT): Certificate {
  const { height, chainId } = header;
  const block = blockId(header);
  const payload = votePayload(rule.tag, chainId, height, view, block);
  const signatures = validators.map(({ key }, index) => ({ index, signature: sign(secrets.get(key)!, payload) }));
  return { height, block, view, phase: rule.phase, signatures };
}

/** A transaction with a valid signature, from a new client. */
export function transactionOf(chainId: ChainId, label: string): IdentifiedTransaction {
  const secret = secretOf(`client ${label}`);
  const key = publicKeyOf(secret);
  const body: TransactionBody = {
    chainId,
    sender: accountAddress(1, [key]),
    validUntil: 1_800_000_000_000,
    salt: sha256(utf8(label)).slice(0, 8),
    after: null,
    operations: [{ kind: 'tokens.transfer', payload: utf8(`payload ${label}`) }],
  };
  const signature = sign(secret, transactionSigningBytes(chainId, transactionId(body)));
  return identify({ body, signatures: [{ key, signature }] });
}

/** The receipt of the i-th transaction of a block. Every other one has failed. */
export const receiptOf = ({ id }: IdentifiedTransaction, i: number): Receipt => ({
  transaction: id,
  succeeded: i % 2 === 0,
  operation: 0,
  code: i % 2 === 0 ? '' : 'INSUFFICIENT_BALANCE',
  concerns: '',
  events: i % 2 === 0 ? [{ kind: 'tokens.transferred', attributes: { amount: `${i}` } }] : [],
});

interface ChainBlock extends FinalHeader {
  readonly transactions: readonly IdentifiedTransaction[];
  readonly receipts: readonly Receipt[];
  readonly tree: Tree;
}

export interface Chain {
  readonly genesis: TrustedGenesis;
  /**
   * With `kept`, returns the evidence of a node that started from a snapshot: up to the target of `kept`, it only has
   * the certificates in `kept`.
   */
  readonly evidence: (height: number, kept?: FinalityProof) => FinalityEvidence;
  readonly transactionProof: (height: number, index: number) => Bytes;
  readonly stateProof: (height: number, key: string) => Bytes;
  readonly block: (height: number) => ChainBlock;
}

export interface ChainOptions {
  readonly chainId?: string;
  readonly genesisId?: Hash;
  readonly length: number;
  readonly validators: ValidatorSet;
  /** Validator sets by the height of the block after which they decide. */
  readonly changes?: ReadonlyMap<number, ValidatorSet>;
  readonly engine?: string;
  readonly rule?: CertificateRule;
  /** Changes of the engine. Each height must be in `changes`, too. */
  readonly epochs?: readonly Epoch[];
  /** Selects the signatures that a node has collected. By default all of them. */
  readonly collected?: (certificate: Certificate, validators: ValidatorSet) => Certificate;
}

/** Keys of the state: `key 0` to `key 39` from the start, and others that are added with the height. */
export const stateKey = (i: number): string => `key ${i}`;

/** Builds blocks 1 to `length`, with four to seven transactions each. */
export function makeChain({
  chainId: name = 'proofs',
  genesisId,
  length,
  validators,
  changes = new Map(),
  engine = 'pbft',
  rule = BYZANTINE_COMMIT,
  epochs = [],
  collected = certificate => certificate,
}: ChainOptions): Chain {
  const chainId = name as ChainId;
  const genesis: TrustedGenesis = {
    genesisId: genesisId ?? sha256Hex(utf8(name)),
    chainId,
    engine,
    validators,
    successions: [],
    work: null,
  };
  let tree = update(treeFrom([]), new Map(Array.from({ length: 40 }, (_, i) => [stateKey(i), utf8(`first ${i}`)])));
  const origin: Header = {
    version: 1,
    chainId,
    height: 0,
    parent: genesis.genesisId,
    time: 1_700_000_000_000,
    proposer: validators[0]!.key,
    transactionsRoot: EMPTY_ROOT,
    receiptsRoot: EMPTY_ROOT,
    stateRoot: treeRoot(tree),
    historyRoot: EMPTY_ROOT,
    nextValidatorsHash: validatorSetHash(chainId, validators),
    seal: EMPTY,
  };
  const leaves = [historyLeaf(blockId(origin))];
  let history = appendLeaf(EMPTY_FRONTIER, leaves[0]!);
  let parent = origin;
  let inForce = validators;
  const blocks: ChainBlock[] = [];
  for (let height = 1; height <= length; height++) {
    const transactions = Array.from({ length: 4 + (height % 4) }, (_, i) => transactionOf(chainId, `${height}.${i}`));
    const receipts = transactions.map(receiptOf);
    tree = update(
      tree,
      new Map([
        [stateKey(height), utf8(`at ${height}`)],
        [stateKey(100 + height), utf8('new')],
      ]),
    );
    const next = changes.get(height) ?? inForce;
    const header: Header = {
      ...origin,
      height,
      parent: blockId(parent),
      time: parent.time + 1000,
      transactionsRoot: productRoot(transactions.map(leafOf)),
      receiptsRoot: productRoot(receipts.map(each => encode(receipt, each))),
      stateRoot: treeRoot(tree),
      historyRoot: frontierRoot(history),
      nextValidatorsHash: validatorSetHash(chainId, next, epochAbove(epochs, height)),
    };
    const certificate = collected(certify(header, inForce, 0, ruleIn(epochAbove(epochs, height - 1), rule)), inForce);
    const block = { header, parent, certificate, transactions, receipts, tree };
    blocks.push(block);
    leaves.push(historyLeaf(blockId(header)));
    history = appendLeaf(history, leaves[height]!);
    parent = header;
    inForce = next;
  }
  const block = (height: number): ChainBlock => blocks[height - 1]!;
  const evidence = (height: number, kept?: FinalityProof): FinalityEvidence => {
    const { header, parent, certificate } = block(height);
    const target = { header, parent, certificate };
    const certain = kept ? [...kept.changes, kept.target] : [];
    const executed = blocks.slice(kept?.target.header.height ?? 0, height - 1);
    const finals = new Map<number, FinalHeader>([...certain, ...executed].map(each => [each.header.height, each]));
    const heights = [...changes.keys()];
    const all = heights.filter(each => finals.has(each));
    const succession = all.findLastIndex(each => isUnsigned(finals.get(each)!.certificate));
    const certified = all.slice(Math.max(0, succession));
    const history: SetHistory = {
      length: certified.length,
      at(place) {
        const at = certified[place]!;
        const before = heights[heights.indexOf(at) - 1];
        return {
          ...finals.get(at)!,
          deciders: before === undefined ? validators : changes.get(before)!,
          validators: changes.get(at)!,
          epoch: epochAbove(epochs, at),
        };
      },
    };
    return {
      engine,
      rule,
      validators,
      origin,
      ancestry: below =>
        inclusionOf(
          below,
          height,
          completeNodes(i => leaves[i]!),
        ).path,
      changes: isUnsigned(certificate) ? [] : runToCompletion(findSkippingPath(history, validators, target))!,
      target,
    };
  };
  return {
    genesis,
    evidence,
    block,
    transactionProof: (height, index) =>
      proveTransaction(evidence(height), block(height).transactions, block(height).receipts, index),
    stateProof: (height, key) => buildStateProof(evidence(height), block(height).tree, key),
  };
}
