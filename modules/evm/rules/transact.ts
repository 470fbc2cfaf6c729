/** An Ethereum transaction reaches the ledger in an envelope: a transaction with this operation, and no signature. */

import { machine } from '#evm';
import type { RecoverableSignature } from '../../../ledger/crypto/port.ts';
import { done, type Envelope, operation, refuse, weigh } from '../../../ledger/module/operation.ts';
import { EVM_SINCE, GAS_LIMITS_RUNS, LAST_NONCE_REFUSED, PARAMETERS_SINCE } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { parametersUnder } from '../../../ledger/system/validators/parameters.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Bytes, equalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, struct } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { bytesOf, keylessAccountOf, numericChainId } from './addresses.ts';
import { emitExecution } from './events.ts';
import { execute } from './execute.ts';
import { ETHEREUM_GAS_MAX, gasLimitMin } from './gas.ts';
import { type EthereumTransaction, type Hex, type Message, NONCE_MAX } from './port.ts';
import { nonceOf, senders } from './state.ts';

/** Recovering the sender, and decoding the transaction. */
const signatureWeight = (rulesVersion: number): number => (rulesVersion < GAS_LIMITS_RUNS ? 150 : 50);

/** Returns the transaction, or what is wrong with it in the words that Ethereum's tools look for. */
export function readTransaction(chainId: ChainId, raw: Bytes, from: Hex): EthereumTransaction | string {
  const transaction = machine.decodeTransaction(raw, from);
  if (typeof transaction === 'string') return transaction;
  const { gasLimit } = transaction;
  const expected = numericChainId(chainId);
  if (transaction.chainId !== BigInt(expected))
    return `invalid chain id: have ${transaction.chainId}, want ${expected}`;
  if (gasLimit < gasLimitMin(transaction)) return `intrinsic gas too low: at least ${gasLimitMin(transaction)}`;
  return transaction;
}

export const asksForTooMuchGas = ({ signedGasLimit }: EthereumTransaction, rulesVersion: number): boolean =>
  rulesVersion < GAS_LIMITS_RUNS && signedGasLimit > ETHEREUM_GAS_MAX;

/** A transaction gets the gas that it asks for, or all that the network allows. */
export const withGasUpTo = (transaction: EthereumTransaction, gasMax: number): Message => ({
  ...transaction,
  gasLimit: Math.min(Number(transaction.signedGasLimit), gasMax),
  isGasCut: transaction.signedGasLimit > gasMax,
});

/** EIP-3860. */
export function hasTooMuchInitCode(state: StateReader, { to, data }: Message, rulesVersion: number): boolean {
  return to === null && data.length > 2 * parametersUnder(state, rulesVersion).codeBytesMax;
}

const exceedsRules = (state: StateReader, transaction: EthereumTransaction, rulesVersion: number): boolean =>
  asksForTooMuchGas(transaction, rulesVersion) ||
  (rulesVersion < PARAMETERS_SINCE && transaction.value !== 0n) ||
  (rulesVersion >= LAST_NONCE_REFUSED && transaction.nonce >= NONCE_MAX) ||
  hasTooMuchInitCode(state, transaction, rulesVersion);

/** Whether a member has allowed the sender what the transaction does. */
export function isAllowed(state: StateReader, { from, to }: EthereumTransaction): boolean {
  const allowed = senders.get(state, from);
  return allowed !== null && (to !== null || allowed.mayDeploy);
}

/** An envelope keeps its transaction, so that it is decoded once between its arrival and its run. */
export class EthereumEnvelope implements Envelope {
  readonly transaction: EthereumTransaction;
  readonly nonce: bigint;
  readonly signer: Bytes;
  readonly hash: Hex;
  readonly bid: bigint;

  constructor(transaction: EthereumTransaction) {
    this.transaction = transaction;
    this.nonce = transaction.nonce;
    this.signer = bytesOf(transaction.from);
    this.hash = transaction.hash;
    this.bid = transaction.fees[0]! + transaction.fees.at(-1)!;
  }

  signature(): RecoverableSignature {
    return this.transaction.recoverable();
  }

  judge(state: StateReader, rulesVersion: number): ReturnType<Envelope['judge']> {
    if (exceedsRules(state, this.transaction, rulesVersion)) return 'WRONG_KEYS';
    if (!isAllowed(state, this.transaction)) return 'NOT_AUTHORISED';
    return this.nonce < nonceOf(state, this.transaction.from) ? 'NONCE_USED' : null;
  }

  isAhead(state: StateReader): boolean {
    return this.nonce > nonceOf(state, this.transaction.from);
  }
}

/** Reads a transaction as one of `sender`, without a look at its signature; null if it cannot be one. */
function open(sender: Address, chainId: ChainId, raw: Bytes): EthereumEnvelope | null {
  const from = evmAddressOf(sender);
  if (keylessAccountOf(from) !== sender) return null;
  const transaction = readTransaction(chainId, raw, from);
  return typeof transaction === 'string' ? null : new EthereumEnvelope(transaction);
}

/** If the account was given keys, and they have signed, nobody has verified the signature in the payload. */
function verified(envelope: EthereumEnvelope | null): EthereumEnvelope | null {
  const signer = envelope && machine.recoverSigner(envelope.signature());
  return signer && equalBytes(signer, envelope!.signer) ? envelope : null;
}

/** What `judge` and `isAhead` say together, but it reads the nonce once: accesses are part of the rules. */
const isNext = (state: StateReader, transaction: EthereumTransaction, rulesVersion: number): boolean =>
  !exceedsRules(state, transaction, rulesVersion) &&
  isAllowed(state, transaction) &&
  transaction.nonce === nonceOf(state, transaction.from);

/** It succeeds even if the code fails, so that the nonce is used. Its event has the outcome. */
export const transact = operation({
  kind: 'evm.transact',
  since: EVM_SINCE,
  boundsItsWrites: true,
  weighsItsEvents: true,
  isTraceable: true,
  schema: struct({ raw: bytes(TRANSACTION_BYTES_MAX) }),
  openEnvelope: ({ raw }, { chainId, sender }) => open(sender, chainId, raw),
  refusals: ['NOT_AUTHORISED'], // it is not in an envelope
  apply(context, { raw }) {
    const { chainId, state, sender, rulesVersion } = context;
    weigh(context, signatureWeight(rulesVersion));
    const envelope =
      context.envelope instanceof EthereumEnvelope ? context.envelope : verified(open(sender.address, chainId, raw));
    const transaction = envelope?.transaction;
    if (!transaction || !isNext(state, transaction, rulesVersion)) return refuse('NOT_AUTHORISED', sender.address);
    const message = withGasUpTo(transaction, parametersUnder(state, rulesVersion).gasMax);
    emitExecution(context, transaction.hash, message, runToCompletion(execute(context, message)));
    return done;
  },
});
