/** What the ledger knows of a collection: who is in it. Its keys and values are beside the ledger. */
import { entry } from '../../../ledger/module/entry.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { ascending, bool, type Codec, struct, text, uint } from '../../../ledger/types/codec.ts';
import { type Hash, type MemberId, type Millis, memberId, timestamp } from '../../../ledger/types/ids.ts';

export const MEMBERS_MAX = 32;
export const NAME_FORM = 'up to 64 lower-case letters, digits and hyphens, beginning with a letter';
export const NAME_PATTERN = /^[a-z][a-z0-9-]{0,63}$/;
export const isCollectionName = (name: string): boolean => NAME_PATTERN.test(name);
export const collectionName: Codec<string> = text(64, isCollectionName, NAME_FORM);

const memberSet: Codec<readonly MemberId[]> = ascending(memberId, MEMBERS_MAX, compareText);

/** How many members must answer. */
export type Quorum = 'one' | 'majority' | 'all' | number;

export const QUORUM_PATTERN = /^(one|majority|all|[1-9]\d?)$/;
export const isQuorumText = (text: string): boolean => QUORUM_PATTERN.test(text);
const quorumText = text(8, isQuorumText, 'one, majority, all, or a number');

export const quorumSize = (quorum: Quorum | string, members: number): number =>
  ({ one: 1, majority: Math.floor(members / 2) + 1, all: members })[quorum] ?? Number(quorum);

export const collectionFields = { members: memberSet, writeQuorum: quorumText, readQuorum: quorumText };

export interface Collection {
  readonly members: readonly MemberId[];
  readonly writeQuorum: string;
  readonly readQuorum: string;
  /** How often its members have changed. */
  readonly epoch: number;
}

export const collections = entry(
  struct<Collection>({ ...collectionFields, epoch: uint() }),
  (name: string) => `collections/collection/${name}`,
);
export const memberships = entry(bool, (member: MemberId, name: string) => `collections/member/${member}/${name}`);
export const formerMembers = entry(bool, (name: string, member: MemberId) => `collections/former/${name}/${member}`);
/** When a former member last joined again. */
export const returns = entry(timestamp, (name: string, member: MemberId) => `collections/returned/${name}/${member}`);
export const createdCounts = entry(uint(), (member: MemberId) => `collections/created/${member}`);

/** The members that have consented to add or remove another, while the collection had this epoch. */
export const consents = entry(
  struct<{ readonly epoch: number; readonly members: readonly MemberId[] }>({ epoch: uint(), members: memberSet }),
  (name: string, member: MemberId) => `collections/consent/${name}/${member}`,
);

export interface Anchor {
  readonly collection: string;
  readonly account: Address;
  readonly member: MemberId;
  readonly time: Millis;
}

/** The key has the account, so that nobody can anchor a version ahead of its author. */
export const anchors = entry(
  struct<Anchor>({ collection: collectionName, account: address, member: memberId, time: timestamp }),
  (account: Address, version: Hash) => `collections/anchor/${account}/${version}`,
);
