/** Sends a command's transaction until it is final, and reports the outcome. */

import type { ChainStatus, FinalReceipt, Inclusion } from '../../client/api.ts';
import { idempotencyKeysIn } from '../../client/idempotency/idempotency.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { type AttemptStore, NO_ATTEMPTS, type Request, requestId } from '../../client/transactions/attempts.ts';
import { type Sending, type Sent, sendOnce, type Wanted } from '../../client/transactions/sender.ts';
import type { SubmitOptions } from '../../client/transactions/submit.ts';
import { type Fault, FaultError, ok, unwrap } from '../../ledger/types/errors.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { type Context, rpcOptionText } from '../context.ts';
import { displayOf, toDisplayValue } from '../output/display-values.ts';
import { indentedText } from '../output/indented-text.ts';
import { fieldTable, pairsText, printable } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { AttemptFiles } from './attempt-files.ts';
import { checkSameLedger } from './chain-info.ts';
import { refusalOf, senderRefusal, unknownSenderRefusal } from './refusal.ts';

/**
 * Sends the transaction that `sign` creates for `wanted` until it is final, and prints its receipt. The transaction is
 * kept in the home until then, so that the same command, if it is run again, finishes it instead of calling `sign`.
 * Throws if the ledger refuses the transaction, and OUTCOME_UNKNOWN after `timeoutMs`.
 */
export async function sendRequest(
  context: Context,
  wanted: Wanted,
  sign: () => Promise<IdentifiedTransaction> | IdentifiedTransaction,
  timeoutMs: number,
): Promise<void> {
  // Nothing has been sent yet, so fail at once if no node answers.
  const status = unwrap(await context.rpc.call('chain_getStatus', {}));
  const request = { ...wanted, ledger: status.genesisId };
  const files = new AttemptFiles(context.home);
  await sendAndPrint(context, wanted, status, {
    attempts: isNamed(wanted) ? ifWritable(files) : files,
    sign() {
      if (!files.has(request)) {
        checkNotMoved(request, files);
        checkNotRenamed(context, request, files);
      }
      return sign();
    },
    onSubmit: ({ signedAt }) => ({ timeoutMs, signedAt }),
    hintIfUnknown: signed => `run the same command again, which takes effect once; ${waitHint(context, signed)}`,
    hintOf: (fault, { id }) => attemptHint(context, fault, id, files),
  });
}

const isNamed = ({ operations }: Pick<Wanted, 'operations'>): boolean => idempotencyKeysIn(operations).length > 0;

/** Whoever adds --once to a retry, or leaves it out, means the same payment. Throws EARLIER_RUN_OPEN. */
function checkNotRenamed({ urls }: Context, request: Request, files: AttemptFiles): void {
  const unnamed = ({ sender, operations }: Wanted): string =>
    requestId({ ...request, sender, operations: operations.filter(one => !isNamed({ operations: [one] })) });
  const wanted = unnamed(request);
  const id = files.findReleased(kept => (isNamed(request) ? kept.request : unnamed(kept.transaction.body)) === wanted);
  if (id === null) return;
  throw new FaultError({
    code: 'EARLIER_RUN_OPEN',
    message: `nothing was sent: the outcome of the same command ${isNamed(request) ? 'without' : 'with'} --once is not known`,
    hint: `run that one again, which finishes it; once quorate tx wait ${id}${rpcOptionText(urls)} has shown its outcome, this one takes effect too`,
    data: { earlier: id },
  });
}

/** A retry that reaches a node of another network would pay there too. Throws OTHER_NETWORK. */
function checkNotMoved(request: Request, files: AttemptFiles): void {
  const wanted = requestId(request);
  const id = files.findReleased(kept =>
    kept.genesisId === null
      ? kept.request !== wanted && requestId({ ...kept.transaction.body, ledger: request.ledger }) === wanted
      : kept.request === requestId({ ...request, ledger: kept.genesisId }),
  );
  if (id === null) return;
  throw new FaultError({
    code: 'OTHER_NETWORK',
    message: 'nothing was sent: the same command was sent to another network, where its outcome is not known',
    hint: `give a node of that network with --rpc, which finishes it; or delete ${files.pathOf(id)} to do it here`,
    data: { earlier: id },
  });
}

/** The ledger remembers a request that has a name, so its command also works in a home that cannot be written. */
const ifWritable = (files: AttemptFiles): AttemptStore => ({
  claim: request => files.claim(request),
  add: (request, attempt) => files.add(request, attempt).catch(() => NO_ATTEMPTS.add(request, attempt)),
});

/** The hint of a fault, with the way out if repeating the command would never end it. */
function attemptHint({ urls }: Context, { code, hint, data }: Fault, id: string, files: AttemptFiles): string {
  if (code === 'DONE_EARLIER')
    return `to do it a second time, run quorate tx wait ${id}${rpcOptionText(urls)}, and then this command again`;
  if (code === 'OUTCOME_UNKNOWN' && data?.lastError === 'PRUNED')
    return `${hint}; if the transaction has had no effect, delete ${files.pathOf(id)} and run the command again`;
  return hint;
}

/**
 * Sends a transaction from a file until it is final, and prints its receipt. It may have been sent before: then another
 * node may have accepted it, although this one refuses it. Throws like {@link sendRequest}.
 */
export async function submit(
  context: Context,
  signed: IdentifiedTransaction,
  genesisId: string | null,
  timeoutMs: number,
): Promise<void> {
  const status = unwrap(await context.rpc.call('chain_getStatus', {}));
  checkSameLedger({ chainId: signed.body.chainId, genesisId }, status);
  const wait = waitHint(context, signed);
  await sendAndPrint(context, signed.body, status, {
    sign: () => signed,
    onSubmit: () => ({ timeoutMs }),
    hintIfUnknown: () => wait,
    hintOf: ({ code, hint }) =>
      ['OUTCOME_UNKNOWN', 'EXPIRED'].includes(code) ? hint : `${hint}; if it was sent before, ${wait}`,
  });
}

interface CommandSending extends Pick<Sending, 'attempts' | 'sign' | 'onSubmit'> {
  hintIfUnknown(signed: IdentifiedTransaction): string;
  /** Completes the hint of a transaction that has no receipt. */
  hintOf(fault: Fault, signed: IdentifiedTransaction): string;
}

async function sendAndPrint(context: Context, wanted: Wanted, status: ChainStatus, how: CommandSending): Promise<void> {
  const { rpc, output } = context;
  const { finalityDepth } = status;
  let stopListening = (): void => {};
  using cleanup = new DisposableStack();
  cleanup.defer(() => stopListening());
  const { transaction, outcome, completed, isRepeated, close } = await sendOnce(rpc, wanted, {
    ...how,
    status: ok(status),
    lookUps: { before: rpc, after: rpc },
    onSubmit(attempt, isRepeated) {
      const { transaction: signed, signedAt } = attempt;
      if (isRepeated) output.note(`finishing the same command of ${formatTimestamp(signedAt)}`);
      output.note(`transaction ${signed.id}`);
      stopListening();
      stopListening = onTerminationSignal(() => output.fault(interrupted(signed, how.hintIfUnknown(signed))));
      return { ...how.onSubmit(attempt, isRepeated), ...inclusionListener(output, finalityDepth) };
    },
  });
  let isReported = false;
  try {
    if (transaction !== null && !outcome.ok) {
      const fault = await explainFault(context, transaction, outcome.error, how.hintIfUnknown(transaction));
      const data = { ...fault.data, transaction: transaction.id };
      throw new FaultError({ ...fault, hint: how.hintOf(fault, transaction), data });
    }
    if (isRepeated && unwrap(outcome).succeeded && !isNamed(wanted))
      output.warn('this has finished an earlier run whose outcome was unknown; another run would do it a second time');
    if (completed.length > 0) await printEarlier(context, { outcome, completed }, finalityDepth);
    else await printReceipt(context, unwrap(outcome), { finalityDepth, operations: transaction!.body.operations });
    isReported = !output.isLost();
  } finally {
    close(isReported);
  }
}

/** Prints the receipt of the transaction that did the same under the same name, as far as the node still has it. */
async function printEarlier(
  context: Context,
  { outcome, completed }: Pick<Sent, 'outcome' | 'completed'>,
  finalityDepth: number,
): Promise<void> {
  const { output } = context;
  const ids = [...new Set(completed.map(({ transaction }) => transaction))];
  const known = ids.filter(found => found !== null);
  const id = ids.length === 1 ? ids[0]! : null;
  const which =
    known.length === 0 ? 'a transaction that this node cannot look up' : `transaction ${known.join(' and ')}`;
  const text = printable(`this was already done by ${which}; nothing was done again`);
  if (id === null || !outcome.ok)
    return output.answer({ id, status: 'final', finalityDepth, succeeded: true }, () => text);
  output.note(text);
  await printReceipt(context, outcome.value, { finalityDepth });
}

const interrupted = ({ id }: IdentifiedTransaction, hint: string): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message: `interrupted after transaction ${id} was sent, which may take effect`,
  hint,
  data: { transaction: id },
});

/** Explains why a transaction has no receipt. `hint` says what to do if its outcome is unknown. */
export async function explainFault(
  context: Context,
  signed: IdentifiedTransaction,
  fault: Fault,
  hint: string,
): Promise<Fault> {
  if (fault.code === 'NOT_AUTHORISED' || fault.code === 'WRONG_KEYS')
    return senderRefusal(context.rpc, fault, signed.body.sender, signed.signatures.length);
  if (fault.code === 'UNKNOWN_SENDER') return unknownSenderRefusal(context, fault, signed);
  // PRUNED: the node no longer has the blocks that would tell. Waiting does not bring them back, and the node's own
  // hint says where to ask.
  return fault.code === 'OUTCOME_UNKNOWN' && fault.data?.lastError !== 'PRUNED' ? { ...fault, hint } : fault;
}

function waitHint({ urls }: Context, { id, body }: IdentifiedTransaction): string {
  const wait = `quorate tx wait ${id}${rpcOptionText(urls)}`;
  const until = formatTimestamp(body.validUntil);
  return `${wait} waits for this transaction, which is valid for blocks up to ${until}`;
}

/** Reports how deep a transaction is, on networks where finality depends on depth. */
export const inclusionListener = (output: Output, finalityDepth: number): Pick<SubmitOptions, 'onIncluded'> =>
  finalityDepth === 0
    ? {}
    : {
        onIncluded: inclusion =>
          output.note(
            inclusion === null
              ? 'its block was dropped: waiting for another'
              : printable(`${depthText(inclusion)}, height ${inclusion.height}`),
          ),
      };

export const depthText = ({ depth, finalityDepth }: Pick<Inclusion, 'depth' | 'finalityDepth'>): string =>
  `included, ${depth} of ${finalityDepth} deep`;

interface ReceiptContext {
  /** How many blocks must follow a block to make it final; 0 if it is final at once. */
  readonly finalityDepth: number;
  /** The operations of the transaction, if they are known. */
  readonly operations?: readonly Operation[];
}

/** Prints the receipt of a final transaction. Throws if the ledger refused the transaction. */
export async function printReceipt(
  context: Context,
  receipt: FinalReceipt,
  { finalityDepth, operations = [] }: ReceiptContext,
): Promise<void> {
  const { output } = context;
  if (!receipt.succeeded) throw await refusalOf(receipt, operations, context);
  const events = output.json
    ? []
    : ((await toDisplayValue(receipt.events, displayOf(context))) as typeof receipt.events);
  const deep = finalityDepth === 0 ? '' : `, ${finalityDepth} blocks deep`;
  const described = context.describeReceipt?.(receipt);
  const lines = described
    ? [indentedText(described)]
    : events.map(({ kind, attributes }) => printable(`  ${kind} ${pairsText(attributes)}`));
  output.answer({ id: receipt.transaction, status: 'final', finalityDepth, ...receipt, ...described }, () =>
    [
      fieldTable([
        ['final', `height ${receipt.height}, index ${receipt.index}${deep}`],
        ['id', receipt.transaction],
      ]),
      ...lines,
    ].join('\n'),
  );
}
