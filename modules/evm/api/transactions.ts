/** Takes Ethereum transactions, and finds them again. */

import { keepOpened } from '../../../ledger/admission.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { type CallContext, type Method, method, runInTurn, runSteps } from '../../../node/module.ts';
import { nullable } from '../../../server/schemas.ts';
import { envelopeOf } from '../client/envelope.ts';
import { standInName } from '../indexes/past.ts';
import { blocksWith, runIndex } from '../indexes/runs.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { EthereumEnvelope, readTransaction } from '../rules/transact.ts';
import type { BlockView, PlacedRun } from './block-views.ts';
import { waitingWithHash } from './pool.ts';
import type { EvmPorts } from './ports.ts';
import { presentPending, presentReceipt, presentTransaction } from './presentation.ts';
import { senderFault, underpriced, unfitFault } from './refusals.ts';
import { data, evmFault, hash, lower, receiptObject, transactionObject } from './schemas.ts';

/** More than an envelope adds to a transaction. */
const ENVELOPE_BYTES = 256;

interface FoundRun {
  readonly view: BlockView;
  readonly run: PlacedRun;
}

/** Finds a final transaction by its hash. For the call of an account, that can also be its id on the ledger. */
export function findRun(ports: EvmPorts, wanted: Hex, context: CallContext): Promise<Result<FoundRun | null, Fault>> {
  const { chain, state, viewAt } = ports;
  function runAt(height: Height | null): FoundRun | null {
    const view = height === null ? null : viewAt(height);
    const run = view?.runs.find(({ hash, recorded }) => hash === wanted || recorded?.id === wanted.slice(2));
    return run ? { view: view!, run } : null;
  }
  return runInTurn('index', context, async () => {
    for await (const { height } of blocksWith(chain.index(runIndex), [[wanted]], 0, chain.finalHeight)) {
      const found = runAt(height);
      if (found !== null) return ok(found);
    }
    return ok(runAt(state.past.heightOf(standInName(wanted))));
  });
}

async function send(ports: EvmPorts, raw: Hex, { caller }: CallContext): Promise<Result<Hex, Fault>> {
  const { chain, state, submitter } = ports;
  const status = chain.status();
  const { chainId, limits, rulesVersion } = status;
  const bytes = bytesOf(raw);
  if (bytes.length > limits.transactionBytesMax - ENVELOPE_BYTES) return err(evmFault('oversized data'));
  const unattributed = readTransaction(chainId, bytes, ZERO_ADDRESS);
  if (typeof unattributed === 'string') return err(evmFault(unattributed));
  const { hash } = unattributed;
  if (waitingWithHash(ports, hash)) return ok(hash);
  let transaction: EthereumTransaction | undefined;
  function wrap(signer: Bytes | null): Result<IdentifiedTransaction, Fault> {
    if (signer === null) return err(evmFault('invalid sender'));
    transaction = { ...(unattributed as EthereumTransaction), from: hexOf(signer) };
    const unfit = unfitFault(state.newest(), rulesVersion, transaction, transaction.nonce);
    // The sender's fault comes first: a payment that is sent again lacks the funds, but its real fault is its nonce.
    if (unfit !== null) return err(senderFault(state.newest(), rulesVersion, transaction) ?? unfit);
    const wrapped = envelopeOf(status, transaction.from, bytes);
    keepOpened(wrapped, new EthereumEnvelope(transaction));
    return ok(wrapped);
  }
  const admission = await submitter.submitEnvelope(unattributed.recoverable(), wrap, caller);
  if (admission.type === 'admitted') return ok(hash);
  const explained = transaction && senderFault(state.newest(), rulesVersion, transaction);
  if (explained) return err(explained);
  if (admission.type === 'final') return ok(hash);
  return err(admission.fault.code === 'NONCE_TAKEN' ? underpriced() : admission.fault);
}

export const transactionMethods = (ports: EvmPorts): Method[] => [
  method({
    name: 'eth_sendRawTransaction',
    scope: 'submit',
    summary: 'Submits a signed Ethereum transaction of an allowed address, and returns its hash.',
    notes: [
      'If earlier nonces are missing, it waits for them for half of the network’s `windowMs`.',
      'It replaces a waiting transaction with the same nonce and a lower fee.',
    ],
    params: { transaction: data },
    result: hash,
    errors: ['EVM_REFUSED', 'BUSY', 'POOL_FULL', 'MEMBER_FULL', 'SENDER_FULL', 'NOT_AUTHORISED', 'OVER_BUDGET'],
    handler: ({ transaction }, context) => send(ports, lower(transaction), context),
  }),
  method({
    name: 'eth_getTransactionByHash',
    summary: 'Returns a final or waiting transaction.',
    params: { hash },
    result: nullable(transactionObject),
    async handler(params, context) {
      const waiting = waitingWithHash(ports, lower(params.hash));
      if (waiting) return ok(presentPending(waiting));
      const found = await findRun(ports, lower(params.hash), context);
      return found.ok ? ok(found.value && presentTransaction(found.value.view, found.value.run)) : found;
    },
  }),
  method({
    name: 'eth_getRawTransactionByHash',
    summary: 'Returns its signed bytes; `0x` if there is none.',
    params: { hash },
    result: data,
    async handler(params, context) {
      const waiting = waitingWithHash(ports, lower(params.hash));
      if (waiting) return ok(hexOf(waiting.raw));
      const found = await findRun(ports, lower(params.hash), context);
      return found.ok ? ok(found.value ? hexOf(found.value.run.signed().raw) : '0x') : found;
    },
  }),
  method({
    name: 'eth_getTransactionReceipt',
    summary: 'Returns the receipt of a transaction once it is final.',
    params: { hash },
    result: nullable(receiptObject),
    async handler(params, context) {
      const found = await findRun(ports, lower(params.hash), context);
      if (!found.ok) return found;
      return found.value ? runSteps('call', context, presentReceipt(found.value.view, found.value.run)) : ok(null);
    },
  }),
];
