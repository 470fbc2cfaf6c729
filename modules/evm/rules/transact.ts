/** An Ethereum transaction reaches the ledger in an envelope: a transaction with this operation, and no signature. */

import { machine } from '#evm';
import { done, type Envelope, operation, refuse, weigh } from '../../../ledger/module/operation.ts';
import { EVM_SINCE } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { bytes, struct } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { bytesOf, evmAddressOf, hexOf, keylessAccountOf, numericChainId } from './addresses.ts';
import { emitExecution } from './events.ts';
import { execute } from './execute.ts';
import { gasLimitMin, INIT_CODE_BYTES_MAX, TRANSACTION_GAS_MAX } from './gas.ts';
import type { EthereumTransaction, Hex } from './port.ts';
import { nonceOf, senders } from './state.ts';

/** Recovering the sender, and decoding the transaction for each check. */
const SIGNATURE_WEIGHT = 150;

/** Returns the transaction, or what is wrong with it in the words that Ethereum's tools look for. */
export function readTransaction(chainId: ChainId, raw: Bytes, from: Hex): EthereumTransaction | string {
  const transaction = machine.decodeTransaction(raw, from);
  if (typeof transaction === 'string') return transaction;
  const { gasLimit, to, data } = transaction;
  const expected = numericChainId(chainId);
  if (transaction.chainId !== BigInt(expected))
    return `invalid chain id: have ${transaction.chainId}, want ${expected}`;
  if (transaction.value !== 0n) return 'insufficient funds for transfer: this network has no ether';
  if (gasLimit > TRANSACTION_GAS_MAX) return `transaction gas limit too high: at most ${TRANSACTION_GAS_MAX}`;
  if (gasLimit < gasLimitMin(transaction)) return `intrinsic gas too low: at least ${gasLimitMin(transaction)}`;
  if (to === null && data.length > INIT_CODE_BYTES_MAX) return 'max initcode size exceeded';
  return transaction;
}

type Intent = Pick<EthereumTransaction, 'from' | 'to' | 'nonce'>;

/** Whether a member has allowed the sender what the transaction does. */
export function isAllowed(state: StateReader, { from, to }: Intent): boolean {
  const allowed = senders.get(state, from);
  return allowed !== null && (to !== null || allowed.mayDeploy);
}

function judge(state: StateReader, transaction: Intent): ReturnType<Envelope['judge']> {
  if (!isAllowed(state, transaction)) return 'NOT_AUTHORISED';
  const next = nonceOf(state, transaction.from);
  if (transaction.nonce === next) return null;
  return transaction.nonce < next ? 'NONCE_USED' : 'NONCE_AHEAD';
}

/** Reads a transaction as one of `sender`, without a look at its signature; null if it cannot be one. */
function readAs(sender: Address, chainId: ChainId, raw: Bytes): EthereumTransaction | null {
  const from = evmAddressOf(sender);
  const transaction = keylessAccountOf(from) === sender ? readTransaction(chainId, raw, from) : null;
  return typeof transaction === 'string' ? null : transaction;
}

function isSignedBy(from: Hex, raw: Bytes): boolean {
  const signer = machine.recoverSigner(machine.signatureIn(raw));
  return signer !== null && hexOf(signer) === from;
}

/** It succeeds even if the code fails, so that the nonce is used. Its event has the outcome. */
export const transact = operation({
  kind: 'evm.transact',
  since: EVM_SINCE,
  boundsItsWrites: true,
  schema: struct({ raw: bytes(TRANSACTION_BYTES_MAX) }),
  openEnvelope({ raw }, { chainId, sender }) {
    const transaction = readAs(sender, chainId, raw);
    if (transaction === null) return null;
    const { from, to, nonce } = transaction;
    return {
      nonce,
      signer: bytesOf(from),
      signature: () => machine.signatureIn(raw),
      judge: state => judge(state, { from, to, nonce }),
    };
  },
  refusals: ['NOT_AUTHORISED'], // it is not in an envelope
  apply(context, { raw }) {
    const { chainId, state, sender, isEnvelope } = context;
    weigh(context, SIGNATURE_WEIGHT);
    const transaction = readAs(sender.address, chainId, raw);
    // If the account was given keys, and they have signed, nobody has verified the signature in the payload.
    const isGenuine = transaction !== null && (isEnvelope || isSignedBy(transaction.from, raw));
    if (!isGenuine || judge(state, transaction) !== null) return refuse('NOT_AUTHORISED', sender.address);
    emitExecution(context, transaction.hash, transaction, execute(context, transaction));
    return done;
  },
});
