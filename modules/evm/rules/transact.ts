/** An Ethereum transaction reaches the ledger in an envelope: a transaction with this operation, and no signature. */

import { machine } from '#evm';
import { done, type Envelope, operation, refuse, weigh } from '../../../ledger/module/operation.ts';
import { EVM_SINCE } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { bytes, struct } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { keylessAccountOf, numericChainId } from './addresses.ts';
import { emitExecution } from './events.ts';
import { execute } from './execute.ts';
import { gasLimitMin, INIT_CODE_BYTES_MAX, TRANSACTION_GAS_MAX } from './gas.ts';
import type { EthereumTransaction } from './port.ts';
import { nonceOf, senders } from './state.ts';

/** Recovering the sender, and decoding the transaction for each check. */
const SIGNATURE_WEIGHT = 150;

/** Returns the transaction, or what is wrong with it in the words that Ethereum's tools look for. */
export function readTransaction(chainId: ChainId, raw: Bytes): EthereumTransaction | string {
  const transaction = machine.decodeTransaction(raw);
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

/** Whether a member has allowed the sender what the transaction does. */
export function isAllowed(state: StateReader, { from, to }: EthereumTransaction): boolean {
  const allowed = senders.get(state, from);
  return allowed !== null && (to !== null || allowed.mayDeploy);
}

const judge: Envelope<{ readonly raw: Bytes }>['judge'] = ({ chainId, state, sender }, { raw }) => {
  const transaction = readTransaction(chainId, raw);
  if (typeof transaction === 'string' || keylessAccountOf(transaction.from) !== sender) return 'WRONG_KEYS';
  if (!isAllowed(state, transaction)) return 'NOT_AUTHORISED';
  const next = nonceOf(state, transaction.from);
  return transaction.nonce < next ? 'NONCE_USED' : transaction.nonce > next ? 'NONCE_AHEAD' : null;
};

/** It succeeds even if the code fails, so that the nonce is used. Its event has the outcome. */
export const transact = operation({
  kind: 'evm.transact',
  since: EVM_SINCE,
  boundsItsWrites: true,
  schema: struct({ raw: bytes(TRANSACTION_BYTES_MAX) }),
  envelope: {
    judge,
    nonceOf({ raw }) {
      const transaction = machine.decodeTransaction(raw);
      return typeof transaction === 'string' ? null : transaction.nonce;
    },
  },
  refusals: ['NOT_AUTHORISED'], // it is not in an envelope
  apply(context, { raw }) {
    const { chainId, state, sender } = context;
    weigh(context, SIGNATURE_WEIGHT);
    if (judge({ chainId, state, sender: sender.address }, { raw }) !== null)
      return refuse('NOT_AUTHORISED', sender.address);
    const transaction = readTransaction(chainId, raw) as EthereumTransaction;
    emitExecution(context, transaction.hash, transaction, execute(context, transaction));
    return done;
  },
});
