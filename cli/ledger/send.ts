/**
 * Shared by all commands that change the ledger: a wallet signs a transaction, which is then sent until it is final, or
 * written to a file.
 */

import { type Command, Option } from 'commander';
import { once, onceValue } from '../../client/idempotency/idempotency.ts';
import type { Wanted } from '../../client/transactions/sender.ts';
import { createTransactionBody, signBody } from '../../client/transactions/transaction.ts';
import { transactionFile } from '../../client/transactions/transaction-file.ts';
import type { Signatory } from '../../client/wallet/signing-key.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { parseDuration, parseHash } from '../input/parse.ts';
import type { Output } from '../output/output.ts';
import { writeOutputFile } from '../output/output-file.ts';
import { PASSPHRASE_OPTION, type PassphraseOptions } from '../wallet/passphrase.ts';
import { openSignatory, readWallet } from '../wallet/store.ts';
import { AttemptFiles } from './attempt-files.ts';
import { type ChainInfo, chainInfoFromGenesis, chainInfoFromNode } from './chain-info.ts';
import { parseOnceName } from './idempotency.ts';
import { selectForSending } from './nodes.ts';
import { sendRequest } from './submit.ts';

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
    .addOption(onceOption())
    .addOption(timeoutOption());
}

export const onceOption = (): Option =>
  new Option(
    '--once <name>',
    'a name under which this takes effect only once, however often the command is run',
  ).argParser(parseOnceName);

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

export interface Prepared {
  readonly context: Context;
  readonly chainInfo: ChainInfo;
}

/**
 * Finds nodes that are not behind, and reads from them, or from genesis with --genesis, what is needed to build
 * transactions. Throws USAGE for wrong options, and WRONG_CHAIN if the genesis is of another ledger than the node.
 */
export async function prepareSend(given: Context, options: SendOptions): Promise<Prepared> {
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
  return sendPrepared(await prepareSend(given, options), options, build);
}

/** Like {@link send}, for a command that has called {@link prepareSend} itself. */
export async function sendPrepared<O extends SendOptions>(
  { context, chainInfo }: Prepared,
  options: O,
  build: (context: SigningContext<O>) => BuiltOperations,
): Promise<void> {
  // Build the operations before asking for the passphrase, so that wrong arguments are reported at once.
  const { request, operations, objection } = await planRepeatable({ ...context, options, chainInfo }, build);
  const wallet = await openSignatory(context, options.wallet, options);
  async function sign(): Promise<IdentifiedTransaction> {
    if (objection !== undefined) throw objection;
    return buildSigned(wallet, chainInfo, options, operations);
  }
  if (options.offline !== undefined) writeSigned(context.output, await sign(), chainInfo.genesisId, options.offline);
  else await sendRequest(context, request, sign, options.timeout);
}

interface Plan {
  readonly request: Wanted;
  readonly operations: readonly Operation[];
  /** Why no new transaction may be made of them, if the earlier attempt turns out to have expired. */
  readonly objection?: FaultError;
}

async function plan<O extends SendOptions>(
  context: SigningContext<O>,
  build: (context: SigningContext<O>) => BuiltOperations,
): Promise<Plan> {
  const { home, options } = context;
  const built = await build(context);
  const { operations, withoutTimestamps, oncePrefix }: TimestampedOperations =
    'withoutTimestamps' in built ? built : { operations: built, withoutTimestamps: built };
  const { address: sender } = readWallet(home, options.wallet);
  const name = options.once ?? (oncePrefix && oncePrefix + toHex(onceValue(withoutTimestamps)));
  const named = name === undefined ? [] : [once(sender, name, withoutTimestamps)];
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
export async function buildSigned(
  { address: sender, key }: Signatory,
  { chainId, validUntil }: ChainInfo,
  { offline, validFor = offline === undefined ? undefined : OFFLINE_VALID_MS, after }: SendOptions,
  operations: readonly Operation[],
): Promise<IdentifiedTransaction> {
  const body = createTransactionBody({
    chainId,
    sender,
    validUntil: validUntil(validFor),
    operations,
    after: after ?? null,
  });
  return signBody(body, key);
}

/** Writes a signed transaction to a file, or to stdout. */
export function writeSigned(
  output: Output,
  signed: IdentifiedTransaction,
  genesisId: string | null,
  target: string | true,
): void {
  if (target === true) {
    output.answerJson(JSON.stringify(transactionFile(signed, genesisId), null, 2));
    return;
  }
  const written = saveSigned(signed, genesisId, target);
  output.answer(written, () => writtenText(written));
}

interface Written {
  readonly id: TransactionId;
  readonly file: string;
}

export function saveSigned(signed: IdentifiedTransaction, genesisId: string | null, file: string): Written {
  writeOutputFile(file, `${JSON.stringify(transactionFile(signed, genesisId), null, 2)}\n`);
  return { id: signed.id, file };
}

export const writtenText = ({ id, file }: Written): string => `${id} signed, not sent: ${file}`;
