/** What installed modules can do with tokens, and ask about members and disclosures. */
import { sha256 } from '#crypto';
import type { Context, Outcome, StateReader } from '../../../ledger/module/contract.ts';
import { done, type Context as FullContext, type Role, weigh } from '../../../ledger/module/operation.ts';
import { accounts, senderOf } from '../../../ledger/system/members/account.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { ACCOUNT_KIND, ADDRESS_VERSION, type Address, addressText } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { encode, text } from '../../../ledger/types/codec.ts';
import type { Tag } from '../../../ledger/types/domain-tags.ts';
import type { Hash, MemberId } from '../../../ledger/types/ids.ts';
import { checkDisclosure, type Disclosed as Shown } from '../../collections/rules/disclosure.ts';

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

export interface Disclosed extends Shown {
  /** The id of the version, as `anchorOf` takes it. It needs version 8 of the rules. */
  readonly versionId: Hash;
}

/**
 * Returns null unless `version` is a value that its author may write and has anchored, and `body` is its body. Other
 * bytes can have the same result, so tell disclosures apart by `versionId`, and never by `version`.
 */
export function disclosed(context: Pick<Context, 'state' | 'chainId'>, version: Bytes, body: Bytes): Disclosed | null {
  const checked = checkDisclosure(context, { version, body }, weight => weigh(context, weight));
  return checked && { ...checked.shown, versionId: checked.id };
}
