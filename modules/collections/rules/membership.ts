import { type Context, done, operation, refuse } from '../../../ledger/module/operation.ts';
import {
  COLLECTIONS_SINCE,
  CONFIRMATIONS_KEPT,
  DEPARTED_FOLDERS_PURGED,
  MEMBER_FOLDERS,
} from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { founding, unconfirmed } from '../../../ledger/system/members/confirmation.ts';
import { members as memberRecords } from '../../../ledger/system/members/member.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { bool, struct } from '../../../ledger/types/codec.ts';
import { type MemberId, memberId } from '../../../ledger/types/ids.ts';
import {
  type Collection,
  collectionFields,
  collectionName,
  collections,
  consents,
  createdCounts,
  formerMembers,
  MEMBERS_MAX,
  memberships,
  quorumSize,
  returns,
} from './collection.ts';
import { withFolders } from './folders.ts';

/** The nodes of its members compare each collection again and again. */
const CREATED_MAX = 256;

/** An administrator can give a member without a validator a manager of its own choice. */
const isUnconfirmed = ({ state, sender, rulesVersion }: Context): boolean =>
  rulesVersion >= CONFIRMATIONS_KEPT && unconfirmed.get(state, sender.address) !== null;

function setMembership(
  { state, emit, time, rulesVersion }: Context,
  name: string,
  member: MemberId,
  joins: boolean,
): void {
  memberships.set(state, joins || null, member, name);
  emit(joins ? 'collections.joined' : 'collections.left', { collection: name, member });
  if (rulesVersion < CONFIRMATIONS_KEPT) return;
  if (joins) founding.set(state, null, member);
  else formerMembers.set(state, true, name, member);
  if (joins && rulesVersion >= DEPARTED_FOLDERS_PURGED && formerMembers.get(state, name, member))
    returns.set(state, time, name, member);
}

export const create = operation({
  kind: 'collections.create',
  since: COLLECTIONS_SINCE,
  schema: struct({ name: collectionName, ...collectionFields }),
  refusals: [
    'NOT_AUTHORISED', // no manager
    'NOT_CONFIRMED',
    'NOT_IN_COLLECTION',
    'COLLECTION_EXISTS',
    'UNKNOWN_MEMBER',
    'QUORUM_TOO_LARGE',
    'TOO_MANY_COLLECTIONS',
  ],
  apply(context, { name, members, writeQuorum, readQuorum }) {
    const { state, sender } = context;
    if (!sender.roles.includes('manage')) return refuse('NOT_AUTHORISED', sender.address);
    if (isUnconfirmed(context)) return refuse('NOT_CONFIRMED', sender.address);
    if (!members.includes(sender.member)) return refuse('NOT_IN_COLLECTION', sender.member);
    if (collections.get(state, name) !== null) return refuse('COLLECTION_EXISTS', name);
    const unknown = members.find(member => memberRecords.get(state, member) === null);
    if (unknown !== undefined) return refuse('UNKNOWN_MEMBER', unknown);
    const tooLarge = [writeQuorum, readQuorum].find(quorum => quorumSize(quorum, members.length) > members.length);
    if (tooLarge !== undefined) return refuse('QUORUM_TOO_LARGE', tooLarge);
    const created = createdCounts.get(state, sender.member) ?? 0;
    if (created === CREATED_MAX) return refuse('TOO_MANY_COLLECTIONS', sender.member);
    createdCounts.set(state, created + 1, sender.member);
    collections.set(state, { members, writeQuorum, readQuorum, epoch: 0 }, name);
    for (const member of members) setMembership(context, name, member, true);
    return done;
  },
});

/** Creates a collection in which only the accounts of a member write the keys that begin with its id and a slash. */
export const createWithFolders: typeof create = operation({
  ...create,
  kind: 'collections.createWithFolders',
  since: MEMBER_FOLDERS,
  apply(context, payload) {
    const outcome = create.apply(context, payload);
    if (outcome.ok) withFolders.set(context.state, true, payload.name);
    return outcome;
  },
});

/**
 * Whose consent it takes to add or remove a member, unless that leaves by itself. One of two cannot expel the other.
 * But a member that may send nothing cannot hold up a removal: nobody could purge its folder, or get a purge confirmed.
 */
export function neededFor(
  state: StateReader,
  rulesVersion: number,
  { members }: Collection,
  member: MemberId,
): readonly MemberId[] {
  const needed = members.length > 2 ? members.filter(each => each !== member) : members;
  if (rulesVersion < DEPARTED_FOLDERS_PURGED || !members.includes(member)) return needed;
  return needed.filter(each => memberRecords.get(state, each)!.roles.includes('submit'));
}

/** Consents to a change of the members, which the last consent makes, or withdraws a consent to the opposite. */
export const consent = operation({
  kind: 'collections.consent',
  since: COLLECTIONS_SINCE,
  schema: struct({ name: collectionName, member: memberId, joins: bool }),
  refusals: [
    'NOT_AUTHORISED', // no manager
    'NOT_CONFIRMED',
    'UNKNOWN_COLLECTION',
    'NOT_IN_COLLECTION', // the sender's member, or the one to remove
    'UNKNOWN_MEMBER',
    'ALREADY_IN_COLLECTION',
    'COLLECTION_SIZE',
  ],
  overwrites: ({ name, member }, sender) => `consent ${name} ${member} ${sender}`,
  apply(context, { name, member, joins }) {
    const { state, sender, emit } = context;
    if (!sender.roles.includes('manage')) return refuse('NOT_AUTHORISED', sender.address);
    if (isUnconfirmed(context)) return refuse('NOT_CONFIRMED', sender.address);
    const collection = collections.get(state, name);
    if (collection === null) return refuse('UNKNOWN_COLLECTION', name);
    const { members, epoch } = collection;
    if (!members.includes(sender.member)) return refuse('NOT_IN_COLLECTION', sender.member);
    const earlier = consents.get(state, name, member);
    const before = earlier?.epoch === epoch ? earlier.members : [];
    if (joins === members.includes(member) && before.includes(sender.member)) {
      consents.set(
        state,
        before.length === 1 ? null : { epoch, members: before.filter(each => each !== sender.member) },
        name,
        member,
      );
      emit('collections.withdrawn', { collection: name, member, by: sender.member });
      return done;
    }
    if (!joins && !members.includes(member)) return refuse('NOT_IN_COLLECTION', member);
    if (memberRecords.get(state, member) === null) return refuse('UNKNOWN_MEMBER', member);
    if (joins && members.includes(member)) return refuse('ALREADY_IN_COLLECTION', member);
    if (members.length === (joins ? MEMBERS_MAX : 1)) return refuse('COLLECTION_SIZE', name);
    const given = [...new Set([...before, sender.member])].sort(compareText);
    const missing =
      member === sender.member
        ? []
        : neededFor(state, context.rulesVersion, collection, member).filter(each => !given.includes(each));
    consents.set(state, missing.length === 0 ? null : { epoch, members: given }, name, member);
    if (missing.length > 0) {
      emit('collections.consented', { collection: name, member, by: sender.member, missing: String(missing.length) });
      return done;
    }
    const changed = joins ? [...members, member].sort(compareText) : members.filter(each => each !== member);
    collections.set(state, { ...collection, members: changed, epoch: epoch + 1 }, name);
    setMembership(context, name, member, joins);
    return done;
  },
});
