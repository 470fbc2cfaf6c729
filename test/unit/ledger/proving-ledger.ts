/**
 * A ledger with one transaction in each block that creates proofs like a node. For tests of what one ledger accepts
 * from another.
 */

import { MODULES } from '../../../app/rules.ts';
import { createTransactionBody, signTransaction } from '../../../client/transactions/transaction.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { sourceOf } from '../../../ledger/build.ts';
import { createChain } from '../../../ledger/chain.ts';
import { historyLeaf } from '../../../ledger/crypto/ids.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { completeNodes, inclusionOf } from '../../../ledger/crypto/merkle.ts';
import type { SecretKey } from '../../../ledger/crypto/port.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { type Genesis, genesis as genesisCodec, rulesOf } from '../../../ledger/genesis/genesis.ts';
import { buildStateProof, type FinalityEvidence } from '../../../ledger/proof/build.ts';
import { type DecidedSetChange, findSkippingPath } from '../../../ledger/proof/skipping-path.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { balanceOf } from '../../../ledger/system/tokens/token.ts';
import { proposeReplacement } from '../../../ledger/system/validators/propose-replacement.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { type Bytes, EMPTY } from '../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, type Certificate } from '../../../ledger/types/certificate.ts';
import { encode, type TypeOf } from '../../../ledger/types/codec.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { BlockId, ChainId, Millis, TransactionId } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { SuccessionSummary } from '../../../ledger/types/succession.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../../ledger/types/validator.ts';
import type { remoteGenesis } from '../../../modules/deals/rules/remote-ledgers.ts';
import { recordBlock, recordGenesis } from '../../rules/recorder.ts';
import { declarationsAfter } from './declaring.ts';
import {
  alice,
  board,
  bob,
  clerk,
  type GenesisJson,
  genesisJson,
  listNodes,
  op,
  readGenesis,
  secretKey,
  type TestAccount,
  verdict,
} from './fixtures.ts';
import { certify, setOf } from './proof/proof-chain.ts';
import { proveTransaction } from './proof/transaction-proof.ts';

const SECRETS = new Map<Address, SecretKey>([
  [alice.address, secretKey(1)],
  [bob.address, secretKey(2)],
  [clerk.address, secretKey(3)],
]);

export interface Recorded {
  readonly id: TransactionId;
  /** `ok` or the code of the refusal. */
  readonly verdict: string;
  readonly receipt: Receipt;
  /** The block that contains the transaction. */
  readonly block: IdentifiedBlock;
  /** Returns the proof that a node of this ledger creates, optionally with another certificate. */
  proof(certificate?: Certificate): Bytes;
}

type RemoteGenesis = TypeOf<typeof remoteGenesis>;

/** {@link genesisJson} with another chain id and other validators. */
function genesisJsonOf(name: string, validators: ValidatorSet): GenesisJson {
  const json = genesisJson();
  json.modules.tokens[0]!.holders.push({ address: bob.address, amount: '1000' });
  json.validators = validators.map(({ key, power }, i) => ({
    name: `node${i}`,
    publicKey: publicKeyText(key),
    power,
    member: 'org0',
  }));
  listNodes(json);
  return { ...json, chainId: name };
}

export const genesisOf = (name: string, validators: ValidatorSet): Genesis =>
  readGenesis(json => Object.assign(json, genesisJsonOf(name, validators)));

export const remoteGenesisOf = (genesis: Genesis, successions: readonly SuccessionSummary[] = []): RemoteGenesis => ({
  encoding: encode(genesisCodec, genesis),
  successions,
});

export interface ProvingLedger {
  readonly chainId: ChainId;
  readonly limits: Genesis['limits'];
  readonly genesisJson: GenesisJson;
  /** The data with which an administrator makes another ledger trust this one. */
  readonly remoteGenesis: RemoteGenesis;
  /** Block time. */
  readonly now: Millis;
  /** Signs a transaction and records it in its own block, `later` ms after the previous one. */
  record(sender: TestAccount, operations: readonly Operation[], later?: Millis): Recorded;
  /** Records a signed transaction in its own block. Returns null if it cannot be in a block. */
  append(transaction: IdentifiedTransaction, later?: Millis): Recorded | null;
  /** Replaces the oldest key of a validator, `count` times, each in its own block. */
  replaceValidators(count: number): void;
  balance(of: TestAccount, token?: string): bigint;
  /** The sum of all balances. */
  sum(token?: string): bigint;
  get(path: string): Bytes | null;
  /** The keys that were written since genesis, in the order of their first write. */
  readonly keys: ReadonlySet<string>;
  /** Returns a proof of the current value of a key. */
  prove(path: string): Bytes;
}

/** `rulesVersion` is the version of the ledger's rules with which the ledger begins. */
export function provingLedger(name: string, rulesVersion = RULES_VERSION_MAX): ProvingLedger {
  const validators = setOf({ [`${name} a`]: 1, [`${name} b`]: 1, [`${name} c`]: 1, [`${name} d`]: 1 });
  const genesis = { ...genesisOf(name, validators), rulesVersion };
  const { state: start } = genesisBlock(genesis);
  const rules = rulesOf(genesis, MODULES);
  recordGenesis(genesis, rules, start);
  const chain = createChain(rules, start);
  const ids: BlockId[] = [start.id];
  const keys = new Set<string>();
  let parent = chain.final;
  const validatorKeys = validators.map(each => each.key);
  const setChanges: DecidedSetChange[] = [];

  function evidenceOf(
    header: Header,
    below: BlockState,
    certificate = certify(header, below.validators),
  ): FinalityEvidence {
    const target = { header, parent: below.header, certificate };
    const history = {
      length: setChanges.filter(each => each.header.height < header.height).length,
      at: (i: number) => setChanges[i]!,
    };
    const nodes = completeNodes(i => historyLeaf(ids[i]!));
    return {
      engine: 'pbft',
      rule: BYZANTINE_COMMIT,
      validators,
      origin: start.header,
      target,
      changes: runToCompletion(findSkippingPath(history, validators, target))!,
      ancestry: at => inclusionOf(at, header.height, nodes).path,
    };
  }

  function append(
    transaction: IdentifiedTransaction,
    later = 1_000,
    others: IdentifiedTransaction[] = [],
  ): Recorded | null {
    const below = chain.final;
    const { id, header, validators: deciders } = below;
    const request = { parent: id, time: header.time + later, proposer: deciders[0]!.key, seal: EMPTY };
    const { block, receipts, changes } = chain.build(sourceOf([transaction, ...others]), request)!;
    if (receipts.length === 0) return null;
    parent = below;
    chain.adopt(block.id, block.header.height);
    recordBlock(rules, parent, [], block, chain.final, receipts);
    ids.push(block.id);
    if (block.header.nextValidatorsHash !== header.nextValidatorsHash)
      setChanges.push({
        header: block.header,
        parent: header,
        certificate: certify(block.header, deciders),
        deciders,
        epoch: null,
        validators: chain.final.validators,
      });
    for (const key of changes.keys()) keys.add(key);
    return {
      id: transaction.id,
      verdict: verdict(receipts[0]!),
      receipt: receipts[0]!,
      block,
      proof: certificate =>
        proveTransaction(evidenceOf(block.header, below, certificate), block.transactions, receipts, 0),
    };
  }

  return {
    chainId: genesis.chainId,
    limits: genesis.limits,
    genesisJson: { ...genesisJsonOf(name, validators), rulesVersion },
    remoteGenesis: remoteGenesisOf(genesis),
    keys,
    get now() {
      return chain.final.header.time;
    },
    append,
    record(sender, operations, later = 1_000) {
      const body = createTransactionBody({
        chainId: genesis.chainId,
        sender: sender.address,
        validUntil: chain.final.header.time + later + 1_000,
        operations,
      });
      return append(signTransaction(body, [SECRETS.get(sender.address)!]), later)!;
    },
    replaceValidators(count) {
      for (let i = 0; i < count; i++) {
        const newKey = setOf({ [`${name} ${ids.length}`]: 1 })[0]!.key;
        validatorKeys.push(newKey);
        this.record(alice, [op(proposeReplacement, { key: validatorKeys.shift()!, newKey })], 1);
        const [first, ...others] = declarationsAfter(rules, chain.final);
        if (first !== undefined) append(first, 1, others);
      }
    },
    prove: path => buildStateProof(evidenceOf(chain.final.header, parent), chain.final.tree, path),
    balance: (of, token = 'QRT') => balanceOf(chain.final.tree, token, of.address),
    sum: (token = 'QRT') =>
      [alice, bob, clerk, board].reduce((total, each) => total + balanceOf(chain.final.tree, token, each.address), 0n),
    get: path => chain.final.tree.get(path),
  };
}
