/** What the methods on private data share. */

import * as v from 'valibot';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { concatBytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { memberText } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { base64Text, named, note, nullable, showing, text, type ValueOf } from '../../../server/schemas.ts';
import type { Found } from '../replication/queries.ts';
import type { Replica } from '../replication/replica.ts';
import { partsOf } from '../replication/store.ts';
import { NAME_FORM, NAME_PATTERN, QUORUM_PATTERN, quorumSize } from '../rules/collection.ts';
import { isKey, KEY_FORM, version } from '../rules/version.ts';
import { type Admitted, collectionFault } from './admission.ts';

/** Longer bodies are read in parts. */
const INLINE_BYTES_MAX = 16 * 1024;

export const nameText = showing('prices', text(NAME_FORM, NAME_PATTERN));
export const keyText = showing('juice', v.pipe(v.string(), v.check(isKey), v.description(KEY_FORM)));
export const accessText = note('The proof of access, which names the collection.', base64Text);
export const quorumText = showing('majority', text('one, majority, all, or a number', QUORUM_PATTERN));
export const memberList = v.array(memberText);
export const ACCESS_ERRORS = ['NOT_FOUND', 'ACCESS_REFUSED', 'NOT_A_REPLICA', 'BUSY'] as const;

export const versionObject = named(
  'PrivateVersion',
  'A version of a key in a collection, as its author has signed it. The client library decodes and checks it.',
  v.object({
    signed: base64Text,
    member: note('Of its author; in a member folder, the member of that.', memberText),
    isErased: v.boolean(),
    body: note('null if it has more than 16 KiB, or is erased or not asked for.', nullable(base64Text)),
  }),
);

export function presentVersion({ store }: Replica, found: Found, withBody = true): ValueOf<typeof versionObject> {
  const { header } = found.version;
  const isInline = withBody && found.hasBody && header.size <= INLINE_BYTES_MAX;
  return {
    signed: toBase64(encode(version, found.version)),
    member: found.payer,
    isErased: !found.hasBody,
    body: isInline ? toBase64(concatBytes(...partsOf(store, found.id, header))) : null,
  };
}

/** A default can exceed the members after one has left. */
export function neededMembers(
  { members }: Admitted,
  given: string | undefined,
  fallback: string,
): Result<number, Fault> {
  const needed = quorumSize(given ?? fallback, members.length);
  if (given === undefined || needed <= members.length) return ok(Math.min(needed, members.length));
  const message = `a quorum of ${needed} is more than the ${members.length} members of the collection`;
  return err(fault('INVALID_PARAMS', message, { hint: 'give a lower one', data: { parameter: 'quorum' } }));
}

export function tooFew(answered: readonly MemberId[], needed: number, what: string, data: object = {}): Fault {
  const message = `${answered.length} of the ${needed} members that are needed ${what}: ${answered.join(', ')}`;
  return collectionFault('TOO_FEW_REPLICAS', message, { data: { answered, needed, ...data } });
}
