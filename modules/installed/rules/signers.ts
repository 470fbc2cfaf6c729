/** Operations that take effect only once several members have each sent them, with the same payload. */
import { sha256Hex } from '#crypto';
import { entry } from '../../../ledger/module/entry.ts';
import { binaryStoredValue, moduleNameOf } from '../../../ledger/module/installed.ts';
import type { EventAttributes } from '../../../ledger/module/module.ts';
import { type Context, type Outcome, ROLES, type Role, refuse } from '../../../ledger/module/operation.ts';
import { APPROVALS_RUN_ONCE, REALM_TIME_BOUNDED } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { unconfirmed } from '../../../ledger/system/members/confirmation.ts';
import { hasLeft, members as memberRecords } from '../../../ledger/system/members/member.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { type Hash, isMemberId, type MemberId, type Millis } from '../../../ledger/types/ids.ts';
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

/** A time that a request has taken effect without the signatures of all its members. */
type Run = {
  readonly named: readonly MemberId[];
  readonly signed: readonly MemberId[];
  /** When it is forgotten, unless it is the last. */
  readonly until: Millis;
};

/** A member that has missed more of them has to send the operation only so often to catch up. */
const RUNS_MAX = 16;

const runs = entry(binaryStoredValue, (module: string, request: Hash) => `${module}/.runs/${request}`);

/** Whether the request is open, or the ledger knows that it has run. */
export const isOnRecord = (state: StateReader, module: string, request: Hash): boolean =>
  [requests, runs].some(each => each.get(state, module, request) !== null);

function runsOf({ state, time }: Context, module: string, request: Hash): readonly Run[] {
  const stored = (runs.get(state, module, request)?.value ?? []) as readonly Run[];
  return stored.filter((run, at) => at === stored.length - 1 || run.until >= time);
}

/** Checks what a module has returned: a misspelt `role` would let any account sign. */
export function signersIn(returned: unknown): Signers {
  const { members, needed: _, role = 'submit', ...others } = (returned ?? {}) as Signers;
  const unknown = Object.keys(others).join(', ');
  assert(Array.isArray(members), 'signers must return { members, needed, role } or a refusal');
  assert(unknown === '', `signers can return members, needed and role, but not ${unknown}`);
  assert(ROLES.includes(role), `the role of signers must be one of ${ROLES.join(', ')}`);
  return returned as Signers;
}

/** Counts the sender's member, and says whether the operation is to run. `payload` must be in its normal form. */
export function sign(
  context: Context,
  kind: string,
  payload: JsonValue,
  signers: Signers,
): Outcome<{ readonly isDue: boolean }> {
  const { state, sender, time, emit } = context;
  // Numbers can be chosen so that a set takes quadratic time.
  const hasNumbers = signers.members.some(each => typeof each === 'bigint' || typeof each === 'number');
  assert(!hasNumbers || context.rulesVersion < REALM_TIME_BOUNDED, 'the members of signers must be ids');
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
  const keepsRuns = context.rulesVersion >= APPROVALS_RUN_ONCE;
  const past = keepsRuns ? runsOf(context, module, request) : [];
  // With other members altogether, the same payload is another step of the module's procedure.
  const missed = past.find(run => !run.signed.includes(member) && run.named.some(each => members.has(each)));
  if (missed !== undefined) {
    const value = past.map(run => (run === missed ? { ...run, signed: [...run.signed, member] } : run));
    runs.set(state, { migrations: 0, value }, module, request);
    emit(signedKind(module), { operation: kind, request, member, missing: '' });
    return { ok: true, isDue: false };
  }
  const counts = (each: Signature): boolean =>
    each.until >= time && members.has(each.member) && !hasLeft(memberRecords.get(state, each.member)!);
  const earlier = ((requests.get(state, module, request)?.value ?? []) as readonly Signature[]).filter(counts);
  const others = earlier.filter(each => each.member !== member);
  const missing = Math.max(0, needed - others.length - 1);
  if (missing > 0 && others.length < earlier.length) return refuse('ALREADY_SIGNED', member);
  const until = time + SIGNATURE_LIFETIME_MS;
  const value = [...others, { member, until }];
  requests.set(state, missing === 0 ? null : { migrations: 0, value }, module, request);
  if (keepsRuns && missing === 0 && value.length < members.size) {
    const run = {
      named: [...members].filter(each => typeof each === 'string' && isMemberId(each)),
      signed: value.map(each => each.member),
      until,
    };
    runs.set(state, { migrations: 0, value: [...past, run].slice(-RUNS_MAX) }, module, request);
  }
  emit(signedKind(module), { operation: kind, request, member, missing: String(missing) });
  return { ok: true, isDue: missing === 0 };
}
