/** Converts between the ledger's values and those of etcd's messages. */

import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { KeyRange } from '../../rules/draft.ts';
import type { KeyRecord, LeaseId, Revision } from '../../rules/records.ts';
import type { Namespace } from '../namespace/namespace.ts';
import type { Keys } from './schema.ts';

/** methods.ts adds the other fields to the header of a whole response. */
export const headerAt = (revision: Revision) => ({ revision });

export const headerOf = ({ replica }: Namespace): ReturnType<typeof headerAt> => headerAt(replica.head.revision);

export const leaseIdOf = (number: string): LeaseId | null =>
  number === '0' ? null : BigInt.asUintN(64, BigInt(number)).toString(16).padStart(16, '0');

export const leaseNumberOf = (id: LeaseId): string => BigInt.asIntN(64, BigInt(`0x${id}`)).toString();

export const rangeOf = ({ key, range_end: end }: Keys): KeyRange => ({ key, end });

export const keyValueOf = ({ key, value, created, modified, version, lease }: KeyRecord, isKeyOnly = false) => ({
  key,
  create_revision: created,
  mod_revision: modified,
  version,
  value: isKeyOnly ? EMPTY : value,
  lease: lease && leaseNumberOf(lease),
});
