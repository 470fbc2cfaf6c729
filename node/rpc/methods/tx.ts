import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { OutcomeOf } from '../../../client/transactions/outcome.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { encodeTransaction } from '../../../ledger/types/transaction.ts';
import { type ErrorCode, errorObject, fault } from '../../../server/errors.ts';
import {
  base64Text,
  countNumber,
  finalityDepthNumber,
  finalReceiptObject,
  hashText,
  heightNumber,
  named,
  note,
  nullable,
  oneOf,
  receiptObject,
  showing,
  timeoutNumber,
  timeText,
  transactionIdText,
  transactionObject,
} from '../../../server/schemas.ts';
import type { Admission } from '../../intake/outcomes.ts';
import { duplicateFault, presentFinalReceipt } from '../../json.ts';
import { type CallContext, type Method, method } from '../method.ts';
import type { ChainReader, PoolReader, Prover, Submitter } from '../ports.ts';
import type { KnownOperations } from '../presentation.ts';
import { presentTransaction } from '../presentation.ts';
import { notFoundFault } from './chain.ts';

export const SUBMIT_TRANSACTIONS_MAX = 1_000;
export const SUBMIT_BYTES_MAX = 2 * 1024 * 1024;
/** The number of calls that a proof counts as: it reads a whole block, and hashes most of it. */
export const PROOF_COST = 20;
const WAIT_MS_DEFAULT = 30_000;

/** Errors of a valid transaction that cannot be recorded now, or that this node cannot judge yet. */
const ADMISSION_ERRORS = [
  'EXPIRED',
  'BEYOND_WINDOW',
  'UNKNOWN_SENDER',
  'WRONG_KEYS',
  'NOT_AUTHORISED',
  'OFFLINE_FULL',
  'OVER_BUDGET',
  'QUORUM_AWAY',
  'NOT_FINAL_YET',
  'SYNCING',
  'PRUNED',
] as const satisfies readonly ErrorCode[];
const FORMAT_ERRORS = [
  'MALFORMED_TRANSACTION',
  'WRONG_CHAIN',
  'TRANSACTION_TOO_LARGE',
  'TOO_MANY_OPERATIONS',
  'UNKNOWN_OPERATION',
  'MALFORMED_PAYLOAD',
  'BAD_SIGNATURE',
] as const satisfies readonly ErrorCode[];
const POOL_ERRORS = ['BUSY', 'POOL_FULL', 'MEMBER_FULL', 'SENDER_FULL'] as const satisfies readonly ErrorCode[];

/** The example is cut short. */
const transactionText = showing('EHF1…', base64Text);

const inclusionObject = named(
  'Inclusion',
  'The position of a transaction whose block is not final yet: `depth` blocks follow that block, and it is final ' +
    'once `finalityDepth` do.',
  v.object({ height: heightNumber, depth: countNumber, finalityDepth: countNumber }),
);

const waitErrorData = v.object({
  included: v.optional(
    note(
      'With `NOT_FINAL_YET`, if the transaction is in a block that is not final. That block can still be dropped; ' +
        'the transaction then waits for another one.',
      inclusionObject,
    ),
  ),
});

export interface TxPorts {
  readonly chain: ChainReader;
  readonly submitter: Submitter;
  readonly pool: PoolReader;
  readonly prover: Prover;
}

export function txMethods(ports: TxPorts, operations: KnownOperations): Method[] {
  const { chain, pool, prover } = ports;
  return [
    submit(ports),
    submitBatch(ports),
    submitAndWait(ports),
    wait(ports),
    get(chain, pool, operations),
    simulate(ports),
    getProof(prover),
  ];
}

/** Clients of other ledgers send hex, which can be valid base64. The base64 of a transaction never looks like hex. */
const HEX = /^(?:0x)?[\da-f]{64,}$/i;

function transactionBytes(text: string, parameter = 'tx'): Result<Bytes, Fault> {
  const isHex = HEX.test(text);
  const bytes = isHex ? null : fromBase64(text);
  const message = `parameter ${parameter} must be base64${isHex ? ', not hex' : ''}`;
  return bytes ? ok(bytes) : err(fault('INVALID_PARAMS', message, { data: { parameter } }));
}

/** The outcome of a submission as a result: the id, or why the transaction was not accepted. */
function admissionResult(admission: Admission, outcomeOf: OutcomeOf): Result<{ id: TransactionId }, Fault> {
  switch (admission.type) {
    case 'admitted':
      return ok({ id: admission.id });
    case 'refused':
      return err(admission.fault);
    case 'final':
      return err(duplicateFault(admission.final, outcomeOf));
  }
}

function submit({ submitter, chain }: TxPorts): Method {
  return method({
    name: 'tx_submit',
    scope: 'submit',
    summary:
      'Submits a signed transaction and returns its id. This confirms that its format and signatures are valid, ' +
      'not that it will take effect.',
    params: { tx: transactionText },
    result: transactionIdText,
    errors: [...POOL_ERRORS, 'DUPLICATE', ...FORMAT_ERRORS, ...ADMISSION_ERRORS],
    async handler({ tx }, { caller }) {
      const bytes = transactionBytes(tx);
      if (!bytes.ok) return bytes;
      const [admission] = await submitter.submit([bytes.value], caller);
      const result = admissionResult(admission!, chain.outcomeOf);
      return result.ok ? ok(result.value.id) : result;
    },
  });
}

const errorShape = named(
  'ErrorObject',
  'A JSON-RPC error.',
  v.object({
    code: v.pipe(v.number(), v.integer()),
    message: v.string(),
    data: note('Has at least the `code` and the `hint` of the error.', v.record(v.string(), v.unknown())),
  }),
);

function submitBatch({ submitter, chain }: TxPorts): Method {
  return method({
    name: 'tx_submitBatch',
    scope: 'submit',
    summary: 'Submits up to 1000 transactions of up to 2 MB in total. Returns an {id} or {error} for each, in order.',
    notes: [
      'The transactions are independent: each can have an error of `tx_submit` in its own place. But if one of ' +
        'them is not valid base64, the whole call fails, and none is submitted.',
      'Once the receipts of `DUPLICATE` errors have reached 1 MiB, further transactions that are final or expired ' +
        'get `BUSY`: submit those again, without the others. The same holds for `POST /v1/transactions`.',
    ],
    cost: '1 for each transaction',
    params: {
      txs: v.pipe(
        v.array(transactionText),
        v.minLength(1),
        v.maxLength(SUBMIT_TRANSACTIONS_MAX),
        v.description(`an array of 1 to ${SUBMIT_TRANSACTIONS_MAX} transactions in base64`),
      ),
    },
    result: v.array(v.union([v.object({ id: transactionIdText }), v.object({ error: errorShape })])),
    errors: ['TOO_MANY_TRANSACTIONS', 'RATE_LIMITED'],
    async handler({ txs }, { charge, caller }) {
      const limited = charge(txs.length - 1);
      if (limited) return err(limited);
      const transactions: Bytes[] = [];
      let bytes = 0;
      for (const [i, tx] of txs.entries()) {
        const decoded = transactionBytes(tx, `txs[${i}]`);
        if (!decoded.ok) return decoded;
        bytes += decoded.value.length;
        transactions.push(decoded.value);
      }
      if (bytes > SUBMIT_BYTES_MAX) return err(tooManyBytes(bytes));
      const admissions = await submitter.submit(transactions, caller);
      return ok(admissions.map(admission => presentAdmission(admission, chain.outcomeOf)));
    },
  });
}

export const tooManyBytes = (bytes: number): Fault =>
  fault('TOO_MANY_TRANSACTIONS', `${bytes} bytes of transactions are above the limit of ${SUBMIT_BYTES_MAX}`);

export function presentAdmission(admission: Admission, outcomeOf: OutcomeOf) {
  const result = admissionResult(admission, outcomeOf);
  return result.ok ? result.value : { error: errorObject(result.error) };
}

/**
 * The fault for a transaction that is not final after `timeoutMs`. If the transaction is in a block, the fault says
 * how many blocks follow that block.
 */
function notFinalYet({ chain, pool }: WaitPorts, id: TransactionId, timeoutMs: number): Fault {
  const found = chain.included(id);
  if (!found)
    return fault('NOT_FINAL_YET', `not final after ${timeoutMs} ms`, {
      data: { id },
      // This node cannot tell whether the transaction has expired: its `validUntil` is not part of its id.
      ...(pool.get(id) === null && { hint: 'this node does not have it: submit the same bytes again, which is safe' }),
    });
  const { height, depth } = found;
  const { finalityDepth } = chain.status();
  const message = `included, ${depth} of ${finalityDepth} deep, at height ${height} after ${timeoutMs} ms`;
  return fault('NOT_FINAL_YET', message, { data: { id, included: { height, depth, finalityDepth } } });
}

type WaitPorts = Pick<TxPorts, 'submitter' | 'chain' | 'pool'>;

async function waitFor(
  ports: WaitPorts,
  id: TransactionId,
  timeoutMs: number,
  { signal, caller }: CallContext,
): Promise<Result<ReturnType<typeof presentFinalReceipt>, Fault>> {
  const waited = await ports.submitter.wait(id, timeoutMs, signal, caller);
  switch (waited.type) {
    case 'admitted':
      return err(notFinalYet(ports, id, timeoutMs));
    case 'refused':
      return err(waited.fault);
    case 'final':
      return ok(presentFinalReceipt(waited.final, ports.chain.outcomeOf));
  }
}

function submitAndWait(ports: WaitPorts): Method {
  return method({
    name: 'tx_submitAndWait',
    scope: 'submit',
    summary: 'Submits a transaction and returns its final receipt. Check `succeeded`: the transaction can have failed.',
    notes: [
      'If the transaction is final already, the call returns its receipt rather than `DUPLICATE`.',
      'If `NOT_FINAL_YET` has the transaction’s id in `data.id`, this node has accepted the transaction, and its ' +
        'outcome is still open.',
    ],
    errorData: waitErrorData,
    params: { tx: transactionText, timeoutMs: timeoutNumber(WAIT_MS_DEFAULT) },
    result: finalReceiptObject,
    errors: [...POOL_ERRORS, ...FORMAT_ERRORS, ...ADMISSION_ERRORS],
    async handler({ tx, timeoutMs }, context) {
      const bytes = transactionBytes(tx);
      if (!bytes.ok) return bytes;
      const [admission] = await ports.submitter.submit([bytes.value], context.caller);
      // The transaction was submitted before and is final: the caller asked for the receipt, so this is not an error.
      if (admission!.type === 'final') return ok(presentFinalReceipt(admission!.final, ports.chain.outcomeOf));
      const admitted = admissionResult(admission!, ports.chain.outcomeOf);
      if (!admitted.ok) return admitted;
      const { id } = admitted.value;
      const waited = await waitFor(ports, id, timeoutMs, context);
      // Other nodes have the transaction by now, and may record it even if this one has dropped it or has no place for
      // the call to wait. The caller must not take that for a refusal.
      return waited.ok || waited.error.code === 'EXPIRED' ? waited : err(notFinalYet(ports, id, timeoutMs));
    },
  });
}

function wait(ports: WaitPorts): Method {
  return method({
    name: 'tx_wait',
    summary: 'Waits until a transaction is final, and returns its receipt.',
    notes: [
      'When the time is over, the call returns `NOT_FINAL_YET`, even if this node has never had the transaction: ' +
        'call again, or submit the same bytes again.',
      'If the transaction expires while the call waits, it returns `EXPIRED`. A later call cannot tell that, ' +
        'because the id does not contain the expiry: submit the same bytes again to find out.',
    ],
    example: { timeoutMs: 10_000 },
    errorData: waitErrorData,
    params: { id: transactionIdText, timeoutMs: timeoutNumber(WAIT_MS_DEFAULT) },
    result: finalReceiptObject,
    errors: ['BUSY', ...ADMISSION_ERRORS],
    handler: ({ id, timeoutMs }, context) => waitFor(ports, id as TransactionId, timeoutMs, context),
  });
}

const knownTransaction = named(
  'KnownTransaction',
  'A transaction and how far it has come. While it is pending, all about its block and its receipt is null.',
  v.object({
    status: note(
      '`pending`: waits on this node for a block. `included`: its block is not final yet and may still be dropped.',
      showing('final', oneOf('pending', 'included', 'final')),
    ),
    transaction: transactionObject,
    raw: note('The encoded transaction.', transactionText),
    receipt: nullable(receiptObject),
    height: nullable(heightNumber),
    index: nullable(countNumber),
    block: nullable(hashText),
    time: nullable(timeText),
    depth: note(
      'The number of blocks that follow its block; null unless `status` is `included`.',
      showing(null, nullable(countNumber)),
    ),
    finalityDepth: finalityDepthNumber,
  }),
);

function get(chain: ChainReader, pool: PoolReader, operations: KnownOperations): Method {
  return method({
    name: 'tx_get',
    summary:
      'Returns a transaction by its id: final with its receipt and position, included in a block that is not final ' +
      'yet, or pending on this node.',
    notes: [
      '`NOT_FOUND` does not mean that the transaction can no longer be recorded. Only `EXPIRED` of a submission does.',
    ],
    params: { id: transactionIdText },
    result: knownTransaction,
    errors: ['NOT_FOUND'],
    handler({ id }) {
      const included = chain.included(id as TransactionId);
      const pooled = pool.get(id as TransactionId);
      // The pool comes first: ids that the store does not have make it rewrite its index.
      const recorded = included ?? (pooled ? null : chain.transaction(id as TransactionId));
      const transaction = recorded?.transaction ?? pooled;
      if (!transaction) return err(notFoundFault(`no transaction ${id} here`, chain.oldestHeight));
      return ok({
        status: included ? 'included' : recorded ? 'final' : 'pending',
        transaction: presentTransaction(transaction, operations),
        raw: toBase64(encodeTransaction(transaction)),
        receipt: recorded && chain.outcomeOf(recorded.receipt),
        height: recorded?.height ?? null,
        index: recorded?.index ?? null,
        block: recorded?.block ?? null,
        time: recorded && formatTimestamp(recorded.time),
        depth: included?.depth ?? null,
        finalityDepth: chain.status().finalityDepth,
      });
    },
  });
}

function simulate({ submitter, chain }: TxPorts): Method {
  return method({
    name: 'tx_simulate',
    summary: 'Returns the receipt that a transaction would get now, without recording it.',
    notes: [
      'The transaction has to be signed, so a dishonest node could submit it: ask a node that you trust.',
      'A node that cannot run an installed module of the next block answers MODULE_NOT_INSTALLED or MODULE_CHANGED.',
    ],
    params: { tx: transactionText },
    result: receiptObject,
    errors: ['BUSY', 'DUPLICATE', ...FORMAT_ERRORS, ...ADMISSION_ERRORS, 'AFTER_NOT_RECORDED'],
    async handler({ tx }, { caller }) {
      const bytes = transactionBytes(tx);
      if (!bytes.ok) return bytes;
      const simulated = await submitter.simulate(bytes.value, caller);
      return simulated.ok ? ok(chain.outcomeOf(simulated.value)) : simulated;
    },
  });
}

function getProof(prover: Prover): Method {
  return method({
    name: 'tx_getProof',
    summary: 'Returns a proof bundle of a final transaction and its receipt, for `quorate verify`.',
    notes: ['`bundle` has the bytes that `quorate tx proof` writes.'],
    cost: String(PROOF_COST),
    params: { id: transactionIdText },
    result: v.object({ bundle: base64Text }),
    errors: ['NOT_FOUND', 'RESPONSE_TOO_LARGE', 'BUSY', 'RATE_LIMITED'],
    async handler({ id }, context) {
      const limited = context.charge(PROOF_COST - 1);
      if (limited) return err(limited);
      const bundle = await prover.transaction(id as TransactionId, context);
      return bundle.ok ? ok({ bundle: toBase64(bundle.value) }) : bundle;
    },
  });
}
