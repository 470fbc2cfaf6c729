/**
 * Shared by all commands that change the ledger: a wallet signs a transaction, which is then sent until it is final, or
 * written to a file.
 */

import { type Command, Option } from 'commander';
import type { FinalReceipt, Inclusion } from '../../client/api.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { type AttemptStore, NO_ATTEMPTS, type Request } from '../../client/transactions/attempts.ts';
import { type SubmitOptions, submitUntilFinal, waitUntilFinal } from '../../client/transactions/submit.ts';
import { submitRequest } from '../../client/transactions/submit-request.ts';
import { createTransactionBody, signTransaction } from '../../client/transactions/transaction.ts';
import { transactionFile } from '../../client/transactions/transaction-file.ts';
import type { Wallet } from '../../client/wallet/wallet.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import { type Fault, FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { type Context, contextOf, idempotencyOf, rpcOptionText } from '../context.ts';
import { usageError } from '../fault.ts';
import { parseDuration, parseHash } from '../input/parse.ts';
import { displayOf, toDisplayValue } from '../output/display-values.ts';
import { indentedText } from '../output/indented-text.ts';
import { fieldTable, pairsText, printable } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { writeOutputFile } from '../output/output-file.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { PASSPHRASE_OPTION, type PassphraseOptions } from '../wallet/passphrase.ts';
import { openWallet, readWallet } from '../wallet/store.ts';
import { AttemptFiles } from './attempt-files.ts';
import { type ChainInfo, chainInfoFromGenesis, chainInfoFromNode, wrongChain } from './chain-info.ts';
import { selectForSending } from './nodes.ts';
import { refusalOf, senderRefusal, unknownSenderRefusal } from './refusal.ts';

/** Options of a command that sends transactions. */
export interface SendOptions extends PassphraseOptions {
  /** The name of the wallet that signs. */
  readonly wallet: string;
  readonly offline?: string | true;
  readonly genesis?: string;
  readonly validFor?: number;
  readonly after?: TransactionId;
  readonly once?: string;
  readonly timeout: number;
  /** For commands that refuse what is probably a mistake: to do it all the same. */
  readonly anyway?: true;
}

/** What such a command uses to build its operations, besides its arguments. */
export interface SigningContext<O extends SendOptions = SendOptions> extends Context {
  readonly options: O;
  readonly chainInfo: ChainInfo;
}

/**
 * Default time to wait for finality. Somebody who waits longer wants to know why, and can safely send the same
 * transaction again.
 */
const SUBMIT_TIMEOUT_MS = 2 * 60 * 1000;

/** Offline signing involves people and other machines. A day is within the default `offlineWindowMs` of a ledger. */
const OFFLINE_VALID_MS = 24 * 60 * 60 * 1000;

/** Adds the options of a command that sends transactions. */
export function withSendOptions(command: Command): Command {
  return command
    .option(...PASSPHRASE_OPTION)
    .option(...OFFLINE_OPTION)
    .option(
      '--genesis <file>',
      'genesis.json, to read chain id and decimals from it instead of asking a node; with --offline no node is needed',
    )
    .addOption(validForOption())
    .option('--after <id>', 'id of a transaction that must be recorded first', parseHash)
    .addOption(onceOption(command))
    .addOption(timeoutOption());
}

export const onceOption = (command: Command): Option =>
  new Option(
    '--once <name>',
    'a name under which this takes effect only once, however often the command is run',
  ).argParser(idempotencyOf(command).parseName);

export const OFFLINE_OPTION = [
  '--offline [file]',
  'write the signed transaction to a file or stdout instead of sending it',
] as const;

export const validForOption = (): Option =>
  new Option(
    '--valid-for <time>',
    'expire if not recorded within this time, such as 90s, 10m, 24h, 7d (default: 5m, or 24h with --offline)',
  ).argParser(parseDuration);

export const timeoutOption = (): Option =>
  new Option('--timeout <time>', 'how long to wait until it is final')
    .argParser(parseDuration)
    .default(SUBMIT_TIMEOUT_MS, '2m');

/** Operations that contain a time which can differ when the command is repeated. */
interface TimestampedOperations {
  readonly operations: readonly Operation[];
  /** The same operations, but equal whenever they are built. `--once` recognises a repeated command by them. */
  readonly withoutTimestamps: readonly Operation[];
  /** Without `--once`, they take effect only once under a name of this prefix and their digest. */
  readonly oncePrefix?: string;
}

/** Whether there may be no node to ask. */
export const isWithoutNode = ({ offline, genesis }: SendOptions): boolean =>
  offline !== undefined && genesis !== undefined;

/** Whether to ask a node if what the command does is probably a mistake. */
export const isChecked = (options: SendOptions): boolean => !options.anyway && !isWithoutNode(options);

/**
 * Finds nodes that are not behind, and reads from them, or from genesis with --genesis, what is needed to build
 * transactions. Throws USAGE for wrong options, and WRONG_CHAIN if the genesis is of another ledger than the node.
 */
export async function prepareSend(
  given: Context,
  options: SendOptions,
): Promise<{ context: Context; chainInfo: ChainInfo }> {
  const { genesis, validFor = 0 } = options;
  const context = isWithoutNode(options) ? given : await selectForSending(given);
  const known = genesis === undefined ? null : chainInfoFromGenesis(genesis);
  const chainInfo = known && isWithoutNode(options) ? known : await chainInfoFromNode(context.rpc, known);
  const { offlineWindowMs } = chainInfo.limits;
  if (validFor > offlineWindowMs)
    throw usageError(
      '--valid-for is longer than this network allows',
      `give at most ${Math.floor(offlineWindowMs / 60_000)}m`,
    );
  return { context, chainInfo };
}

type BuiltOperations = Promise<readonly Operation[] | TimestampedOperations> | readonly Operation[];

/** Returns the action of a command that sends the operations which `operations` builds from its arguments. */
export const sendAction =
  <O extends SendOptions, A extends readonly unknown[]>(
    operations: (context: SigningContext<O>, ...args: A) => BuiltOperations,
  ) =>
  (...given: unknown[]): Promise<void> => {
    const [options, command] = given.splice(-2) as [O, Command];
    return send(contextOf(command), options, context => operations(context, ...(given as unknown as A)));
  };

/** Signs the operations with a wallet, and sends them until they are final or writes them to a file. */
export async function send<O extends SendOptions>(
  given: Context,
  options: O,
  build: (context: SigningContext<O>) => BuiltOperations,
): Promise<void> {
  const { context, chainInfo } = await prepareSend(given, options);
  // Build the operations before asking for the passphrase, so that wrong arguments are reported at once.
  const { request, operations, objection } = await planRepeatable({ ...context, options, chainInfo }, build);
  const wallet = await openWallet(context.home, options.wallet, options);
  function sign(): IdentifiedTransaction {
    if (objection !== undefined) throw objection;
    return buildSigned(wallet, chainInfo, options, operations);
  }
  if (options.offline !== undefined) writeSigned(context.output, sign(), options.offline);
  else await sendRequest(context, request, sign, options.timeout);
}

interface Plan {
  readonly request: CommandRequest;
  readonly operations: readonly Operation[];
  /** Why no new transaction may be made of them, if the earlier attempt turns out to have expired. */
  readonly objection?: FaultError;
}

async function plan<O extends SendOptions>(
  context: SigningContext<O>,
  build: (context: SigningContext<O>) => BuiltOperations,
): Promise<Plan> {
  const { home, options, idempotency } = context;
  const built = await build(context);
  const { operations, withoutTimestamps, oncePrefix }: TimestampedOperations =
    'withoutTimestamps' in built ? built : { operations: built, withoutTimestamps: built };
  const { address: sender } = readWallet(home, options.wallet);
  const name = options.once ?? (oncePrefix && oncePrefix + toHex(idempotency.digestOf(withoutTimestamps)));
  const named = name === undefined ? [] : [idempotency.once(sender, name, withoutTimestamps)];
  return { request: { sender, operations: [...named, ...withoutTimestamps] }, operations: [...named, ...operations] };
}

/**
 * An earlier attempt that has taken effect can make the checks of its own command fail, such as the trial run of a
 * contract. So a command that repeats one is not checked again.
 */
async function planRepeatable<O extends SendOptions>(
  context: SigningContext<O>,
  build: (context: SigningContext<O>) => BuiltOperations,
): Promise<Plan> {
  const { home, rpc, output, options } = context;
  try {
    return await plan(context, build);
  } catch (error) {
    const attempts = new AttemptFiles(home);
    if (!(error instanceof FaultError) || options.offline !== undefined || attempts.isEmpty()) throw error;
    const silent = { ...output, note() {}, warn() {} };
    const unchecked = { ...context, output: silent, options: { ...options, anyway: true } };
    const planned = await plan(unchecked, build).catch(() => null);
    if (planned === null) throw error;
    const { genesisId } = unwrap(await rpc.call('chain_getStatus', {}));
    if (!attempts.has({ ...planned.request, ledger: genesisId })) throw error;
    return { ...planned, objection: error };
  }
}

/** Signs a transaction of `operations` with the validity and the predecessor that the options of a command ask for. */
export function buildSigned(
  { address: sender, key }: Pick<Wallet, 'address' | 'key'>,
  { chainId, validUntil }: ChainInfo,
  { offline, validFor = offline === undefined ? undefined : OFFLINE_VALID_MS, after }: SendOptions,
  operations: readonly Operation[],
): IdentifiedTransaction {
  const body = createTransactionBody({
    chainId,
    sender,
    validUntil: validUntil(validFor),
    operations,
    after: after ?? null,
  });
  return signTransaction(body, [key]);
}

type CommandRequest = Omit<Request, 'ledger'>;

/**
 * Sends the transaction that `sign` creates for `request` until it is final, and prints its receipt. The transaction is
 * kept in the home until then, so that the same command, if it is run again, finishes it instead of calling `sign`.
 * Throws if the ledger refuses the transaction, and OUTCOME_UNKNOWN after `timeoutMs`.
 */
export async function sendRequest(
  context: Context,
  wanted: CommandRequest,
  sign: () => Promise<IdentifiedTransaction> | IdentifiedTransaction,
  timeoutMs: number,
): Promise<void> {
  const { home, rpc, output, idempotency } = context;
  // Nothing has been sent yet, so fail at once if no node answers.
  const { genesisId, now, finalityDepth } = unwrap(await rpc.call('chain_getStatus', {}));
  const request = { ...wanted, ledger: genesisId };
  const files = new AttemptFiles(home);
  const isNamed = idempotency.keysIn(request.operations).length > 0;
  // Do not send a transaction that was already done: the ledger would record its refusal for ever.
  if (await printEarlierReceipt(context, request, finalityDepth)) return files.claim(request)?.forget();
  const hintFor = (signed: IdentifiedTransaction): string =>
    `run the same command again, which takes effect once; ${waitHint(context, signed)}`;
  let stopListening = (): void => {};
  const { transaction, outcome, isRepeated, close } = await submitRequest(rpc, request, {
    attempts: isNamed ? ifWritable(files) : files,
    now: Date.parse(now),
    sign,
    onSubmit({ transaction: signed, signedAt }, isRepeated) {
      if (isRepeated) output.note(`finishing the same command of ${formatTimestamp(signedAt)}`);
      output.note(`transaction ${signed.id}`);
      stopListening();
      stopListening = onTerminationSignal(() => output.fault(interrupted(signed, hintFor(signed))));
      return { timeoutMs, ...inclusionListener(output, finalityDepth) };
    },
  }).catch(error => {
    stopListening();
    throw error;
  });
  let isReported = false;
  try {
    if (!outcome.ok) {
      const fault = await explainFault(context, transaction, outcome.error, hintFor(transaction));
      const hint = attemptHint(context, fault, transaction.id, files);
      throw new FaultError({ ...fault, hint, data: { ...fault.data, transaction: transaction.id } });
    }
    if (isRepeated && outcome.value.succeeded && !isNamed)
      output.warn('this has finished an earlier run whose outcome was unknown; another run would do it a second time');
    await printOutcome(context, transaction, outcome.value, finalityDepth);
    isReported = !output.isLost();
  } finally {
    stopListening();
    close(isReported);
  }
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
export async function submit(context: Context, signed: IdentifiedTransaction, timeoutMs: number): Promise<void> {
  const { rpc, output } = context;
  const { chainId, finalityDepth } = unwrap(await rpc.call('chain_getStatus', {}));
  if (signed.body.chainId !== chainId) throw wrongChain(signed.body.chainId, chainId);
  if (await printEarlierReceipt(context, signed.body, finalityDepth)) return;
  output.note(`transaction ${signed.id}`);
  const wait = waitHint(context, signed);
  const release = onTerminationSignal(() => output.fault(interrupted(signed, wait)));
  try {
    const result = await submitUntilFinal(rpc, signed, { timeoutMs, ...inclusionListener(output, finalityDepth) });
    if (!result.ok) {
      const fault = await explainFault(context, signed, result.error, wait);
      const isCertain = ['OUTCOME_UNKNOWN', 'EXPIRED'].includes(fault.code);
      throw new FaultError({
        ...fault,
        hint: isCertain ? fault.hint : `${fault.hint}; if it was sent before, ${wait}`,
        data: { ...fault.data, transaction: signed.id },
      });
    }
    await printOutcome(context, signed, result.value, finalityDepth);
  } finally {
    release();
  }
}

/** Prints the receipt of a transaction, or that of an earlier one which did the same under the same name. */
async function printOutcome(
  context: Context,
  { body }: IdentifiedTransaction,
  receipt: FinalReceipt,
  finalityDepth: number,
): Promise<void> {
  if (context.idempotency.isTaken(receipt.code) && (await printEarlierReceipt(context, body, finalityDepth))) return;
  await printReceipt(context, receipt, { finalityDepth, operations: body.operations });
}

/**
 * Prints the receipt of the transaction that did the same under the same name, as far as the node still has it. Returns
 * false if there is none.
 */
async function printEarlierReceipt(
  context: Context,
  body: Pick<CommandRequest, 'sender' | 'operations'>,
  finalityDepth: number,
): Promise<boolean> {
  const { rpc, output } = context;
  const done = unwrap(await context.idempotency.findCompletedIn(rpc, body));
  if (done.length === 0) return false;
  const ids = [...new Set(done.map(completed => completed.transaction))];
  const known = ids.filter(found => found !== null);
  const id = ids.length === 1 ? ids[0]! : null;
  const receipt = id === null ? null : await waitUntilFinal(rpc, id);
  const which =
    known.length === 0 ? 'a transaction that this node cannot look up' : `transaction ${known.join(' and ')}`;
  const text = printable(`this was already done by ${which}; nothing was done again`);
  if (!receipt?.ok) {
    output.answer({ id, status: 'final', finalityDepth, succeeded: true }, () => text);
    return true;
  }
  output.note(text);
  await printReceipt(context, receipt.value, { finalityDepth });
  return true;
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

/** Writes a signed transaction to a file, or to stdout. */
export function writeSigned(output: Output, signed: IdentifiedTransaction, target: string | true): void {
  if (target === true) {
    output.answerJson(JSON.stringify(transactionFile(signed), null, 2));
    return;
  }
  const written = saveSigned(signed, target);
  output.answer(written, () => writtenText(written));
}

interface Written {
  readonly id: TransactionId;
  readonly file: string;
}

export function saveSigned(signed: IdentifiedTransaction, file: string): Written {
  writeOutputFile(file, `${JSON.stringify(transactionFile(signed), null, 2)}\n`);
  return { id: signed.id, file };
}

export const writtenText = ({ id, file }: Written): string => `${id} signed, not sent: ${file}`;
