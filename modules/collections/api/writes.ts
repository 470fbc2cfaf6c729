import * as v from 'valibot';
import { fromBase64 } from '../../../ledger/module/json.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { type Bytes, concatBytes, EMPTY } from '../../../ledger/types/bytes.ts';
import { decode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import { type Hash, isMemberId, type MemberId } from '../../../ledger/types/ids.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { type Method, method } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { base64Text, countNumber, note } from '../../../server/schemas.ts';
import { hasDeparted, isPurge, isSigned, mayWrite, PART_BYTES } from '../protocol/versions.ts';
import { check } from '../replication/exchange.ts';
import { SIBLINGS_MAX, write } from '../replication/quorum.ts';
import { folderOf, hasFolders } from '../rules/folders.ts';
import { type Header, idOf, version as versionCodec } from '../rules/version.ts';
import { admit, type CollectionPorts, collectionFault } from './admission.ts';
import { ACCESS_ERRORS, memberList, neededMembers, quorumText, tooFew } from './schemas.ts';

/** Bodies that arrive in parts are kept in memory, so that nothing incomplete ever has to be erased from a disk. */
const UPLOADS_MAX = 8;
const UPLOAD_MS_MAX = 5 * 60_000;

const invalid = (parameter: string, what: string): Fault =>
  fault('INVALID_PARAMS', `parameter ${parameter} is wrong: ${what}`, { data: { parameter } });

/** Returns why an account of `member` may not send this version; null if it may. */
function folderFault(state: StateReader, header: Header, member: MemberId): Fault | null {
  const { collection, key } = header;
  if (mayWrite(member, key) || !hasFolders(state, collection)) return null;
  const owner = folderOf(key)!;
  if (isPurge(header) && isMemberId(owner) && hasDeparted(state, collection, owner)) return null;
  const hint = isPurge(header)
    ? 'ask the member of that folder to purge it; if it cannot, remove it with quorate collection remove-member, and purge then'
    : `use a key that begins with ${member}/, or one without a slash, which all members write`;
  const message = `${collection} has member folders, and the key is not in that of ${member}`;
  return collectionFault('NOT_YOUR_FOLDER', message, { hint });
}

const REFUSALS = {
  crowded: () => collectionFault('TOO_MANY_SIBLINGS', `the key has ${SIBLINGS_MAX} concurrent versions`),
  erased: () => collectionFault('VERSION_ERASED', 'the key was purged after its author had read it'),
  full: () =>
    collectionFault('MEMBER_STORAGE_FULL', 'the versions of the member take all the space that this node gives it'),
};

export function putMethod(ports: CollectionPorts): Method {
  const uploads = new BoundedMap<Hash, Bytes[]>(UPLOADS_MAX);

  /** Returns the body once it is complete, and `lost` if the earlier parts are not here. */
  function assemble(id: Hash, size: number, offset: number, part: Bytes): Bytes | 'incomplete' | 'lost' {
    if (offset === 0 && part.length === size) return part;
    if (offset === 0 && uploads.get(id) === undefined) {
      uploads.set(id, []);
      setTimeout(() => uploads.delete(id), UPLOAD_MS_MAX).unref();
    }
    const parts = uploads.get(id);
    if (parts === undefined || offset > parts.length * PART_BYTES) return 'lost';
    parts[offset / PART_BYTES] = part;
    if (offset + part.length < size) return 'incomplete';
    uploads.delete(id);
    return concatBytes(...parts);
  }

  return method({
    name: 'private_put',
    scope: 'submit',
    summary: 'Stores a signed version, and returns the members that hold it durably, once they are a quorum.',
    notes: [
      'A body of more than 1 MiB is sent in parts of that size, in order. Until the last, `members` is empty.',
      'After `TOO_FEW_REPLICAS` with `data.version`, the version is stored on this node, and spreads later.',
    ],
    params: {
      signed: base64Text,
      body: base64Text,
      offset: v.optional(note('Of this part of the body.', countNumber)),
      quorum: v.optional(quorumText),
    },
    result: v.object({ members: memberList }),
    errors: [
      ...ACCESS_ERRORS,
      'NOT_YOUR_FOLDER',
      'TOO_FEW_REPLICAS',
      'TOO_MANY_SIBLINGS',
      'VERSION_ERASED',
      'MEMBER_STORAGE_FULL',
    ],
    async handler({ signed, body: text, offset = 0, quorum }) {
      const { chainId } = ports.chain.status();
      const decoded = decode(versionCodec, fromBase64(signed) ?? EMPTY);
      const part = fromBase64(text);
      if (!decoded.ok || !isSigned(chainId, decoded.value))
        return err(invalid('signed', 'it must be a signed version'));
      const { header, key } = decoded.value;
      const admitted = await admit(ports, header.collection, header.author, key);
      if (!admitted.ok) return admitted;
      const refusal = folderFault(ports.state.newest(), header, admitted.value.member);
      if (refusal !== null) return err(refusal);
      const needed = neededMembers(admitted.value, quorum, admitted.value.writeQuorum);
      if (!needed.ok) return needed;
      const connected = ports.host().connected(header.collection);
      // A node that is cut off may have missed a purge. A purge itself must begin even if it cannot be completed.
      if (connected.length < needed.value && !isPurge(header)) {
        const failure = tooFew(connected, needed.value, 'are connected');
        return err({ ...failure, hint: `nothing was written: ${failure.hint}` });
      }
      if (offset % PART_BYTES !== 0 || part?.length !== Math.min(PART_BYTES, header.size - offset))
        return err(invalid('body', 'it must be the next MiB of the body, or its rest'));
      const id = idOf(chainId, header);
      const body = assemble(id, header.size, offset, part);
      if (body === 'incomplete') return ok({ members: [] });
      if (body === 'lost')
        return err(fault('BUSY', 'the earlier parts were dropped', { hint: 'send all parts again' }));
      const written = await ports.host().run(function* (replica) {
        const incoming = check(replica, decoded.value, body);
        return incoming && (yield* write(replica, incoming, needed.value));
      });
      if (written === null)
        return err(invalid('signed', 'it is dated ahead of this node’s clock, or has another body'));
      if (typeof written === 'string') return err(REFUSALS[written]());
      if (written.length >= needed.value) return ok({ members: written });
      const failure = tooFew(written, needed.value, 'hold the version', { version: id });
      const rest = isPurge(header) ? '; purge again then, for what they have been given meanwhile' : '';
      return err({ ...failure, hint: `it is not undone, and reaches the others when they are back${rest}` });
    },
  });
}
