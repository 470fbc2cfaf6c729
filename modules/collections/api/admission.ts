/** Who may read and write a collection on this node. No setting changes that. */

import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { accounts, senderOf } from '../../../ledger/system/members/account.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { MemberId, PublicKey } from '../../../ledger/types/ids.ts';
import type { ModulePorts } from '../../../node/module.ts';
import { fault, LEDGER_REFUSAL, moduleErrors } from '../../../server/errors.ts';
import { ACCESS_MS_MAX, readAccess } from '../protocol/access.ts';
import { type Collection, collections } from '../rules/collection.ts';
import type { Host } from './host.ts';
import type { Readers } from './readers.ts';

export const collectionFault = moduleErrors({
  ACCESS_REFUSED: {
    number: LEDGER_REFUSAL,
    status: 403,
    hint: 'use an account of a member of the collection that signs with one key, and check the clock',
  },
  NOT_YOUR_FOLDER: {
    number: LEDGER_REFUSAL,
    status: 403,
    hint: 'use a key that begins with the id of your member and a slash, or one without a slash, which all members write',
  },
  NOT_A_REPLICA: { number: LEDGER_REFUSAL, status: 421, hint: 'call a node of a member of the collection' },
  TOO_FEW_REPLICAS: {
    number: LEDGER_REFUSAL,
    status: 503,
    hint: 'try again when more members are connected, or with a lower quorum',
  },
  TOO_MANY_SIBLINGS: { number: LEDGER_REFUSAL, status: 409, hint: 'read the key, and write with its context' },
  VERSION_ERASED: { number: LEDGER_REFUSAL, status: 410, hint: 'the key was purged, or has expired: read it again' },
  MEMBER_STORAGE_FULL: {
    number: LEDGER_REFUSAL,
    status: 507,
    hint: 'purge keys, or have collections.memberMb raised on the nodes',
  },
});

export interface CollectionPorts extends ModulePorts {
  host(): Host;
}

export interface Admitted extends Collection {
  readonly name: string;
  /** Of the account. */
  readonly member: MemberId;
}

export const unknownCollection = (name: string): Fault =>
  fault('NOT_FOUND', `there is no collection ${name}`, { hint: 'see quorate collection list' });

const refused = (why: string, hint?: string) => err(collectionFault('ACCESS_REFUSED', why, hint ? { hint } : {}));
const notReplica = (why: string, hint?: string) => err(collectionFault('NOT_A_REPLICA', why, hint ? { hint } : {}));

const confirmHint = (member: MemberId, subject: string): string =>
  `if it is theirs, a manager of ${member} runs quorate collection confirm ${subject}`;

/** Returns the readers of a collection, or why this node does not keep it. */
async function asReplica(host: Host, name: string, { members }: Collection): Promise<Result<Readers, Fault>> {
  const member = host.member();
  if (member === null || !members.includes(member))
    return notReplica(`this node does not keep ${name}: those of ${members.join(', ')} do`);
  const readers = await host.readers(name);
  if (!readers.knows(name))
    return err(
      fault('BUSY', `this node is still reading the blocks that say who is in ${name}`, { hint: 'try again later' }),
    );
  if (!readers.membersOf(name).includes(member))
    return notReplica(
      `${member} has joined ${name} with the consent of a manager that is not confirmed`,
      `the other members remove ${member}, and add it again if they want it`,
    );
  if (readers.isConfirmed(name, host.nodeKey, member)) return ok(readers);
  return notReplica(
    `${member} has not confirmed this node as its own`,
    confirmHint(member, publicKeyText(host.nodeKey)),
  );
}

/** For an account whose signature by `key` is valid. */
export async function admit(
  { state, host }: CollectionPorts,
  name: string,
  address: Address,
  key: PublicKey,
): Promise<Result<Admitted, Fault>> {
  const collection = collections.get(state.newest(), name);
  if (collection === null) return err(unknownCollection(name));
  const readers = await asReplica(host(), name, collection);
  const newest = state.newest();
  const account = accounts.get(newest, address);
  if (account === null || account.threshold !== 1 || !account.keys.includes(key))
    return refused(`${address} is not a registered account for which that key signs alone`);
  if (!senderOf(newest, address, account).roles.includes('submit'))
    return refused(`${address} is suspended, or lacks the role submit`);
  const { member } = account;
  const members = readers.ok ? readers.value.membersOf(name) : collection.members;
  if (!members.includes(member)) return refused(`${member} is not in the collection ${name}`);
  if (!readers.ok) return readers;
  if (readers.value.isConfirmed(name, address, member)) return ok({ ...collection, members, name, member });
  return refused(`${member} has not confirmed ${address} as its own account`, confirmHint(member, address));
}

export async function admitReader(ports: CollectionPorts, access: string): Promise<Result<Admitted, Fault>> {
  const claim = readAccess(ports.chain.status().chainId, fromBase64(access) ?? EMPTY);
  if (claim === null) return refused('the proof of access is malformed, or its signature is wrong');
  if (claim.node !== ports.host().nodeKey) return refused('the proof of access is for another node');
  const leftMs = claim.until - Date.now();
  if (leftMs < 0 || leftMs > ACCESS_MS_MAX) return refused('the proof of access has expired, or lasts too long');
  return admit(ports, claim.collection, claim.account, claim.key);
}
