/** Finds the member that an id belongs to, by its GS1 prefix. */

import type { MemberState } from '../../../../client/api.ts';
import { itemsOf, type Names, type RpcCall } from '../../../../explorer/module.ts';
import { parseId } from '../../rules/epcis/epc-id.ts';

/** GS1 prefix → the member that issues the ids under it. */
export type Issuers = ReadonlyMap<string, Issuer>;
type Issuer = Pick<MemberState, 'id' | 'name'>;

/** Members whose GS1 prefixes are fetched, with one call each. Ids of other members are shown without an issuer. */
const ISSUERS_MAX = 50;
const PREFIXES_MAX = 500;

export async function fetchIssuers(call: RpcCall, { members }: Names): Promise<Issuers> {
  const issuers = [...members].slice(0, ISSUERS_MAX).map(([id, name]) => ({ id, name }));
  const prefixes = await Promise.all(
    issuers.map(({ id }) => call('member_listPrefixes', { member: id, limit: PREFIXES_MAX })),
  );
  return new Map(prefixes.flatMap((list, i) => itemsOf(list).map(digits => [digits, issuers[i]!])));
}

/** The member that issues an id; null if it is not known. */
export function issuerOf(issuers: Issuers, id: string): Issuer | null {
  const read = parseId(id);
  const digits = (read.ok && read.value.digits) || '';
  return issuers.entries().find(([prefix]) => digits.startsWith(prefix))?.[1] ?? null;
}
