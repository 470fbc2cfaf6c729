import * as v from 'valibot';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { concatBytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { type Method, method } from '../../../node/module.ts';
import {
  base64Text,
  countNumber,
  hashText,
  note,
  nullable,
  text,
  textLike,
  timeoutNumber,
} from '../../../server/schemas.ts';
import { PART_BYTES } from '../protocol/versions.ts';
import { expire } from '../replication/erasure.ts';
import { evidenceIn, type Found, historyOf, keysOf, lookUp } from '../replication/queries.ts';
import { read, readAll } from '../replication/quorum.ts';
import type { Replica, Task } from '../replication/replica.ts';
import { versionAt } from '../replication/store.ts';
import { partKey, STORED_PART_BYTES } from '../replication/tables.ts';
import { version } from '../rules/version.ts';
import { type Admitted, admitReader, type CollectionPorts, collectionFault } from './admission.ts';
import type { Change } from './changes.ts';
import {
  ACCESS_ERRORS,
  accessText as access,
  keyText,
  memberList,
  neededMembers,
  presentVersion,
  quorumText,
  tooFew,
  versionObject,
} from './schemas.ts';

const PAGE = 100;
const versionList = v.array(versionObject);
const next = note('Pass it as `after` for more.', nullable(textLike('juice')));

const LISTING_ERRORS = [...ACCESS_ERRORS, 'TOO_FEW_REPLICAS'] as const;
const LISTING_NOTE = 'For the first page, the node takes what a quorum of members has.';

/** Returns null once this node has what a quorum has. */
function* completeStore(replica: Replica, collection: Admitted, quorum: string | undefined): Task<Fault | null> {
  const needed = neededMembers(collection, quorum, collection.readQuorum);
  if (!needed.ok) return needed.error;
  const members = yield* readAll(replica, collection.name, needed.value);
  return members.length < needed.value
    ? tooFew(members, needed.value, 'have given this node all that they have')
    : null;
}

async function reading<T>(
  ports: CollectionPorts,
  access: string,
  task: (replica: Replica, collection: Admitted) => Task<Result<T, Fault>>,
): Promise<Result<T, Fault>> {
  const admitted = await admitReader(ports, access);
  return admitted.ok ? ports.host().run(replica => task(replica, admitted.value)) : admitted;
}

export const readMethods = (ports: CollectionPorts): Method[] => [
  method({
    name: 'private_get',
    summary: 'Returns the current versions of a key that a quorum of members has: several if they are concurrent.',
    params: { access, key: keyText, quorum: v.optional(quorumText) },
    result: v.object({
      versions: versionList,
      expired: note('Those that would be current if they had not expired. A write names them too.', versionList),
      erasedUntil: note('The time of the last purge of the key, in ms; else 0.', countNumber),
      members: note('Those that have answered.', memberList),
    }),
    errors: [...ACCESS_ERRORS, 'TOO_FEW_REPLICAS'],
    handler: ({ access, key, quorum }) =>
      reading(ports, access, function* (replica, collection) {
        const needed = neededMembers(collection, quorum, collection.readQuorum);
        if (!needed.ok) return needed;
        const { siblings, expired, floor, members } = yield* read(replica, collection.name, key, needed.value);
        if (members.length < needed.value) return err(tooFew(members, needed.value, 'have answered'));
        const present = (all: readonly Found[]) => all.map(found => presentVersion(replica, found));
        return ok({ versions: present(siblings), expired: present(expired), erasedUntil: floor?.time ?? 0, members });
      }),
  }),
  method({
    name: 'private_getBody',
    summary: 'Returns a MiB of the body of a version.',
    params: { access, id: hashText, part: note('From 0.', countNumber) },
    result: base64Text,
    errors: [...ACCESS_ERRORS, 'VERSION_ERASED'],
    handler: ({ access, id, part }) =>
      reading(ports, access, function* (replica, { name }) {
        yield* expire(replica);
        const stored = versionAt(replica.store, name, id as Hash);
        if (!stored?.hasBody)
          return err(collectionFault('VERSION_ERASED', `this node has no body of the version ${id}`));
        const count = PART_BYTES / STORED_PART_BYTES;
        const keys = Array.from({ length: count }, (_, at) =>
          partKey(name, stored.version.header.key, id as Hash, part * count + at),
        );
        return ok(toBase64(concatBytes(...keys.flatMap(key => replica.store.get(key) ?? []))));
      }),
  }),
];

export const listingMethods = (ports: CollectionPorts): Method[] => [
  method({
    name: 'private_listKeys',
    summary: 'Lists the keys that have a value, in order, with their versions but without bodies.',
    notes: [LISTING_NOTE],
    params: { access, prefix: v.optional(keyText), after: v.optional(keyText), quorum: v.optional(quorumText) },
    result: v.object({ keys: v.array(v.object({ key: textLike('juice'), versions: versionList })), next }),
    errors: LISTING_ERRORS,
    handler: ({ access, prefix = '', after, quorum }) =>
      reading(ports, access, function* (replica, collection) {
        const { name } = collection;
        const failure = after === undefined ? yield* completeStore(replica, collection, quorum) : null;
        if (failure) return err(failure);
        const { items, next } = yield* keysOf(replica, name, prefix, after?.startsWith(prefix) ? after : null, PAGE);
        const keys = items.map(({ key, siblings }) => ({
          key,
          versions: siblings.map(found => presentVersion(replica, found, false)),
        }));
        return ok({ keys, next });
      }),
  }),
  method({
    name: 'private_getHistory',
    summary: 'Lists the versions of a key, newest first.',
    notes: [LISTING_NOTE],
    params: {
      access,
      key: keyText,
      mark: v.optional(note('Only versions whose session begins with it.', text('12 hex digits', /^[0-9a-f]{12}$/))),
      after: v.optional(v.pipe(v.string(), v.maxLength(64))),
      quorum: v.optional(quorumText),
    },
    result: v.object({ versions: versionList, next }),
    errors: LISTING_ERRORS,
    handler: ({ access, key, mark, after = null, quorum }) =>
      reading(ports, access, function* (replica, collection) {
        const { name } = collection;
        const failure = after === null ? yield* completeStore(replica, collection, quorum) : null;
        if (failure) return err(failure);
        const { items, next } = yield* historyOf(replica, name, key, after, PAGE, mark);
        return ok({ versions: items.map(found => presentVersion(replica, found)), next });
      }),
  }),
  method({
    name: 'private_waitForVersions',
    summary: 'Waits until this node stores versions of keys with a prefix, and returns them.',
    params: {
      access,
      prefix: v.optional(keyText),
      after: v.optional(textLike('5f:0')),
      timeoutMs: timeoutNumber(10_000),
    },
    result: v.object({
      versions: versionList,
      next: note('Pass it as `after`.', textLike('5f:0')),
      hasMissed: note('The node has restarted, or the caller is too far behind: list the keys again.', v.boolean()),
    }),
    errors: ACCESS_ERRORS,
    async handler({ access, prefix = '', after, timeoutMs }, { signal }) {
      const admitted = await admitReader(ports, access);
      if (!admitted.ok) return admitted;
      const { name } = admitted.value;
      const isWanted = ({ collection, key }: Change): boolean => collection === name && key.startsWith(prefix);
      const { ids, ...rest } = await ports.host().changes.after(after, isWanted, timeoutMs, signal);
      // The member may have been removed meanwhile.
      return reading(ports, access, function* (replica) {
        yield* expire(replica);
        const versions = lookUp(replica, name, ids).map(found => presentVersion(replica, found));
        return ok({ versions, ...rest });
      });
    },
  }),
  method({
    name: 'private_getEvidence',
    summary: 'Returns, for each author that has signed two versions with one dot, these two.',
    params: { access },
    result: v.array(v.array(base64Text)),
    errors: ACCESS_ERRORS,
    handler: ({ access }) =>
      reading(ports, access, function* (_, { name }) {
        return ok((yield* evidenceIn(name)).map(pair => pair.map(each => toBase64(encode(version, each)))));
      }),
  }),
];
