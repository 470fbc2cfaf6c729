/** Takes Ethereum transactions, and finds them again. */

import { keepOpened } from '../../../ledger/admission.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { type CallContext, type Method, method, nullable, runInTurn, runSteps } from '../../../node/module.ts';
import { blocksWith, runIndex } from '../indexes/runs.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import { envelopeOf } from '../rules/envelope.ts';
import { TRANSACTION_GAS_MAX } from '../rules/gas.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { memberOf, nonceOf, senders } from '../rules/state.ts';
import { asksForTooMuchGas, EthereumEnvelope, isAllowed, readTransaction, transact } from '../rules/transact.ts';
import type { BlockView, PlacedRun } from './block-views.ts';
import type { EvmPorts } from './ports.ts';
import { type BlockBody, presentPending, presentReceipt, presentTransaction } from './presentation.ts';
import { data, evmFault, hash, lower, receiptObject, transactionObject } from './schemas.ts';

/** More than an envelope adds to a transaction. */
const ENVELOPE_BYTES = 256;

/** Most tools show only the message, so it has the hint too. */
const refusal = (what: string, hint: string): Fault => evmFault(`${what}; ${hint}`, hint);

export function transactionMethods({ chain, state, submitter, pending, viewAt }: EvmPorts): Method[] {
  function refusalOf(transaction: EthereumTransaction): Fault | null {
    const { from, nonce } = transaction;
    const newest = state.newest();
    const { rulesVersion } = chain.status();
    if (rulesVersion < transact.since!)
      return refusal(
        'contracts need version 6 of the rules',
        'validators vote for it: quorate validators propose rules 6',
      );
    if (asksForTooMuchGas(transaction, rulesVersion))
      return refusal(
        `transaction gas limit too high: at most ${TRANSACTION_GAS_MAX}`,
        'lower it, or vote for version 7 of the rules',
      );
    const allow = `a manager of a member runs quorate evm allow ${from}`;
    if (senders.get(newest, from) === null) return refusal('the sender is not allowed', `${allow} --member MEMBER`);
    if (!isAllowed(newest, transaction))
      return refusal('the sender may not deploy contracts', `${allow} --member ${memberOf(newest, from)} --deploy`);
    const next = nonceOf(newest, from);
    return nonce < next ? evmFault(`nonce too low: next nonce ${next}, tx nonce ${nonce}`) : null;
  }

  async function send(raw: Hex, { caller }: CallContext): Promise<Result<Hex, Fault>> {
    const status = chain.status();
    const bytes = bytesOf(raw);
    if (bytes.length > status.limits.transactionBytesMax - ENVELOPE_BYTES) return err(evmFault('oversized data'));
    const unattributed = readTransaction(status.chainId, bytes, ZERO_ADDRESS);
    if (typeof unattributed === 'string') return err(evmFault(unattributed));
    if (pending.withHash(unattributed.hash)) return ok(unattributed.hash);
    let transaction: EthereumTransaction | undefined;
    function wrap(signer: Bytes | null): Result<IdentifiedTransaction, Fault> {
      if (signer === null) return err(evmFault('invalid sender'));
      transaction = { ...(unattributed as EthereumTransaction), from: hexOf(signer) };
      const wrapped = envelopeOf(status, transaction.from, bytes);
      keepOpened(wrapped, new EthereumEnvelope(transaction));
      return ok(wrapped);
    }
    const admission = await submitter.submitEnvelope(unattributed.recoverable(), wrap, caller);
    if (admission.type === 'admitted') {
      pending.add(transaction!, admission.id);
      return ok(unattributed.hash);
    }
    const refused = (transaction && refusalOf(transaction)) ?? (admission.type === 'refused' ? admission.fault : null);
    return refused ? err(refused) : ok(unattributed.hash);
  }

  const findRun = (
    wanted: Hex,
    context: CallContext,
  ): Promise<Result<readonly [BlockBody, BlockView, PlacedRun] | null, Fault>> =>
    runInTurn('index', context, async () => {
      for await (const { height } of blocksWith(chain.index(runIndex), [[wanted]], 0, chain.finalHeight)) {
        const view = height < chain.oldestHeight ? null : viewAt(height);
        const run = view?.runs.find(each => each.hash === wanted);
        if (run) return ok([chain.lazyTransactions(height)!, view!, run] as const);
      }
      return ok(null);
    });

  return [
    method({
      name: 'eth_sendRawTransaction',
      scope: 'submit',
      summary: 'Submits a signed Ethereum transaction of an allowed address, and returns its hash.',
      notes: ['If earlier nonces are missing, it waits for them for half of the network’s `windowMs`.'],
      params: { transaction: data },
      result: hash,
      errors: ['EVM_REFUSED', 'BUSY', 'POOL_FULL', 'MEMBER_FULL', 'SENDER_FULL', 'NOT_AUTHORISED'],
      handler: ({ transaction }, context) => send(lower(transaction), context),
    }),
    method({
      name: 'eth_getTransactionByHash',
      summary: 'Returns a final transaction, or a waiting one that was sent to this node.',
      params: { hash },
      result: nullable(transactionObject),
      async handler(params, context) {
        const waiting = pending.withHash(lower(params.hash));
        if (waiting) return ok(presentPending(waiting));
        const found = await findRun(lower(params.hash), context);
        return found.ok ? ok(found.value && presentTransaction(...found.value)) : found;
      },
    }),
    method({
      name: 'eth_getTransactionReceipt',
      summary: 'Returns the receipt of a transaction once it is final.',
      params: { hash },
      result: nullable(receiptObject),
      async handler(params, context) {
        const found = await findRun(lower(params.hash), context);
        if (!found.ok) return found;
        return found.value ? runSteps('call', context, presentReceipt(...found.value)) : ok(null);
      },
    }),
  ];
}
