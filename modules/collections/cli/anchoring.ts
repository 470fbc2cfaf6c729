/** Anchors a version, and pays in the same transaction. */

import { createHash, createHmac } from 'node:crypto';
import type { Command } from 'commander';
import {
  buildSigned,
  type Context,
  chainInfoFromNode,
  onceOption,
  parseBaseUnits,
  resolveAddress,
  sendRequest,
  timeoutOption,
  usageError,
} from '../../../cli/module.ts';
import type { FinalReceipt } from '../../../client/api.ts';
import { once } from '../../../client/idempotency/idempotency.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { encode, text } from '../../../ledger/types/codec.ts';
import type { Tag } from '../../../ledger/types/domain-tags.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import { anchor } from '../rules/anchor.ts';
import type { PrivateOptions } from './options.ts';

export interface AnchorOptions extends PrivateOptions {
  readonly anchor?: true;
  readonly to?: string;
  readonly amount?: string;
  readonly token?: string;
  readonly once?: string;
  readonly timeout: number;
}

export const withPayment = (command: Command): Command =>
  command
    .option('--to <address>', 'pay this account in the transaction of the anchor, which all members see')
    .option('--amount <amount>', 'with --to: such as 12.50')
    .option('--token <symbol>', 'with --to: such as QRT')
    .addOption(onceOption())
    .addOption(timeoutOption());

/** Call it before the write, so that a wrong payment stops that. */
export async function paymentOf(context: Context, options: AnchorOptions): Promise<Operation[]> {
  const { to, amount, token } = options;
  if (options.once !== undefined && !options.anchor)
    throw usageError('--once needs --anchor', 'add it: only a transaction can have a name');
  if ((to ?? amount ?? token) === undefined) return [];
  if (!options.anchor || to === undefined || amount === undefined || token === undefined)
    throw usageError('a payment needs --anchor, --to, --amount and --token', 'give all of them, or none');
  const payee = resolveAddress(context, to);
  const units = await parseBaseUnits(amount, token, (await chainInfoFromNode(context.rpc)).decimalsOf);
  return [operationOf(transfer, { token, to: payee, amount: units })];
}

interface Anchoring {
  /** The id of the version; or, if it has yet to be written, whatever tells this write from others. */
  readonly subject: Hash | readonly (string | Bytes)[];
  /** Writes the version if necessary, and returns what to print. It is not called if the command is a repetition. */
  write(): Promise<{ readonly version: Hash }>;
}

const SECRET_PAYLOAD = encode(text(64), 'quorate/collection/anchor-secret/1' satisfies Tag);

/**
 * Stands for the id of a version that is not written yet, as each write has another one. With --once a digest of it is
 * public, so it is keyed: otherwise others could guess the private value. In place of a secret that is in a vault, it
 * is keyed with a signature that is made for nothing else: Ed25519 always gives the same one.
 */
async function standIn({ key }: Signatory, parts: readonly (string | Bytes)[]): Promise<Hash> {
  const secret = 'secret' in key ? key.secret : await key.sign(SECRET_PAYLOAD);
  const hmac = createHmac('sha256', secret).update('quorate anchor');
  for (const part of parts) hmac.update(createHash('sha256').update(part).digest());
  return hmac.digest('hex') as Hash;
}

/** Anchors a version, and prints the receipt. */
export async function anchorVersion(
  context: Context,
  { name, wallet }: { readonly name: string; readonly wallet: Signatory },
  { subject, write }: Anchoring,
  payment: readonly Operation[],
  options: AnchorOptions,
): Promise<void> {
  const { address: sender } = wallet;
  const anchoring = (version: Hash): Operation[] => [operationOf(anchor, { name, version }), ...payment];
  const wanted = anchoring(typeof subject === 'string' ? subject : await standIn(wallet, subject));
  const named = options.once === undefined ? [] : [once(sender, options.once, wanted)];
  let written: { readonly version: Hash } | undefined;
  async function sign(): Promise<IdentifiedTransaction> {
    written = await write();
    return buildSigned(wallet, await chainInfoFromNode(context.rpc), options, [
      ...named,
      ...anchoring(written.version),
    ]);
  }
  const describeReceipt = ({ events }: FinalReceipt) => ({
    ...written,
    version: events.find(({ kind }) => kind === 'collections.anchored')?.attributes.version,
  });
  try {
    await sendRequest(
      { ...context, describeReceipt },
      { sender, operations: [...named, ...wanted] },
      sign,
      options.timeout,
    );
  } catch (error) {
    if (!(error instanceof FaultError) || error.code === 'ALREADY_ANCHORED' || written === undefined) throw error;
    const hint = `${error.hint}; the version is written, and quorate collection anchor --id ${written.version} takes effect only once for it`;
    throw new FaultError({ code: error.code, message: error.message, hint, data: { ...error.data, ...written } });
  }
}
