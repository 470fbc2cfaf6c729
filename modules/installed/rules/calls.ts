/** What installed modules can do with tokens, and ask about members. */
import { sha256 } from '#crypto';
import type { Context, Outcome, StateReader } from '../../../ledger/module/contract.ts';
import { done, type Context as FullContext, type Role } from '../../../ledger/module/operation.ts';
import { accounts, senderOf } from '../../../ledger/system/members/account.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { ACCOUNT_KIND, ADDRESS_VERSION, type Address, addressText } from '../../../ledger/types/address.ts';
import { concatBytes } from '../../../ledger/types/bytes.ts';
import { encode, text } from '../../../ledger/types/codec.ts';
import type { Tag } from '../../../ledger/types/domain-tags.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';

const part = text(64);
const ACCOUNT_TAG = encode(part, 'quorate/module-account/1' satisfies Tag);

/** The address at which a module holds tokens. No keys have it, so only the module can spend them. */
export const moduleAccount = (name: string): Address =>
  addressText(concatBytes(Uint8Array.of(ADDRESS_VERSION, ACCOUNT_KIND), sha256(ACCOUNT_TAG, encode(part, name))));

export interface Payment {
  /** The sender of the transaction, or the module's own account. */
  readonly from: Address;
  readonly to: Address;
  readonly token: string;
  /** In base units. Nothing happens if it is 0. */
  readonly amount: bigint;
}

/** Transfers tokens, with the checks and the event of `tokens.transfer`. A refusal undoes the whole transaction. */
export function pay(context: Context, { from, ...payment }: Payment): Outcome {
  if (payment.amount === 0n) return done;
  return transfer.apply({ ...context, sender: { ...context.sender, address: from } } as FullContext, payment);
}

export interface AccountStanding {
  readonly member: MemberId;
  /** Those that both the account and its member have. A suspended account has none. */
  readonly roles: readonly Role[];
}

/** Returns null if no member has registered the address. */
export function accountOf(state: StateReader, address: Address): AccountStanding | null {
  const account = accounts.get(state, address);
  return account && { member: account.member, roles: senderOf(state, address, account).roles };
}
