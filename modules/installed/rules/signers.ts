/** Operations that take effect only once several members have each sent them, with the same payload. */
import { sha256Hex } from '#crypto';
import type { Context, MemberId } from '../../../ledger/module/contract.ts';
import { entry } from '../../../ledger/module/entry.ts';
import { binaryStoredValue, moduleNameOf } from '../../../ledger/module/installed.ts';
import type { EventAttributes } from '../../../ledger/module/module.ts';
import { type Outcome, ROLES, type Role, refuse } from '../../../ledger/module/operation.ts';
import { unconfirmed } from '../../../ledger/system/members/confirmation.ts';
import { hasLeft, members as memberRecords } from '../../../ledger/system/members/member.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import { type JsonValue, jsonValue } from '../../../ledger/types/json-value.ts';
import { DAY_MS } from '../../../ledger/types/timestamp.ts';

export interface Signers {
  /** The members whose signatures count. */
  readonly members: readonly MemberId[];
  /** How many of them have to sign. By default all do. */
  readonly needed?: number;
  /** The role that an account needs to sign for its member. By default any that can send does. */
  readonly role?: Role;
}

/** As long as a proposal of the validators is open. A forgotten signature must not complete a request much later. */
const SIGNATURE_LIFETIME_MS = 7 * DAY_MS;

export const signedKind = (module: string): string => `${module}.signed`;
export const SIGNED_ATTRIBUTES: EventAttributes = {
  operation: 'text',
  request: 'hash',
  member: 'member',
  missing: 'number',
};

type Signature = { readonly member: MemberId; readonly until: Millis };

const requests = entry(binaryStoredValue, (module: string, request: Hash) => `${module}/.signatures/${request}`);

/** Checks what a module has returned: a misspelt `role` would let any account sign. */
export function signersIn(returned: unknown): Signers {
  const { members, needed: _, role = 'submit', ...others } = (returned ?? {}) as Signers;
  const unknown = Object.keys(others).join(', ');
  assert(Array.isArray(members), 'signers must return { members, needed, role } or a refusal');
  assert(unknown === '', `signers can return members, needed and role, but not ${unknown}`);
  assert(ROLES.includes(role), `the role of signers must be one of ${ROLES.join(', ')}`);
  return returned as Signers;
}

/** Counts the sender's member. `payload` must be in its normal form. The operation is due if nobody is `missing`. */
export function sign(
  { state, sender, time, emit }: Context,
  kind: string,
  payload: JsonValue,
  signers: Signers,
): Outcome<{ readonly missing: number }> {
  const members = new Set(signers.members);
  const { needed = members.size, role = 'submit' } = signers;
  const { member } = sender;
  // An administrator can register an account in the name of any member.
  if (!members.has(member) || unconfirmed.get(state, sender.address) !== null) return refuse('NOT_A_SIGNER', member);
  if (!sender.roles.includes(role)) return refuse('NOT_AUTHORISED', sender.address);
  assert(
    Number.isInteger(needed) && needed >= 1 && needed <= members.size,
    'signers must need from one to all of their members',
  );
  const module = moduleNameOf(kind);
  const request = sha256Hex(encode(jsonValue, [kind, payload]));
  const counts = (each: Signature): boolean =>
    each.until >= time && members.has(each.member) && !hasLeft(memberRecords.get(state, each.member)!);
  const earlier = ((requests.get(state, module, request)?.value ?? []) as readonly Signature[]).filter(counts);
  const others = earlier.filter(each => each.member !== member);
  const missing = Math.max(0, needed - others.length - 1);
  if (missing > 0 && others.length < earlier.length) return refuse('ALREADY_SIGNED', member);
  const value = [...others, { member, until: time + SIGNATURE_LIFETIME_MS }];
  requests.set(state, missing === 0 ? null : { migrations: 0, value }, module, request);
  emit(signedKind(module), { operation: kind, request, member, missing: String(missing) });
  return { ok: true, missing };
}
