/**
 * Finds the parents that a place leaves when a file puts it within another. The ledger keeps the children of each id,
 * and adds to them, so the former parent has to be recorded again without it.
 */

import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { idBatches } from '../../client/id-batches.ts';
import type { VocabularyElement } from '../../rules/master-data/describe.ts';

export interface Parents {
  /** The parents on the ledger. */
  readonly all: readonly string[];
  /** Takes the elements of the next document. Returns the children that former parents lose, by parent. */
  move(elements: readonly VocabularyElement[]): ReadonlyMap<string, ReadonlySet<string>>;
}

/** Fetches the parents that a member has given to the parents and children in `elements`. */
export async function fetchParents(
  rpc: Rpc,
  member: MemberId | null,
  elements: readonly VocabularyElement[],
): Promise<Parents> {
  const places = [...new Set(elements.flatMap(({ id, children }) => (children.length > 0 ? [id, ...children] : [])))];
  const parentsOf = new Map<string, readonly string[]>();
  if (member !== null)
    for (const ids of idBatches(places)) {
      const found = unwrap(await rpc.call('supply_getParents', { member, ids }));
      for (const [i, id] of ids.entries()) parentsOf.set(id, found[i]!);
    }
  return { all: [...parentsOf.values()].flat(), move: next => move(parentsOf, next) };
}

function move(
  parentsOf: Map<string, readonly string[]>,
  elements: readonly VocabularyElement[],
): ReadonlyMap<string, ReadonlySet<string>> {
  const lost = new Map<string, Set<string>>();
  function setParents(child: string, parents: readonly string[]): void {
    for (const former of parentsOf.get(child) ?? [])
      if (!parents.includes(former)) lost.set(former, (lost.get(former) ?? new Set<string>()).add(child));
    parentsOf.set(child, parents);
  }
  const links = elements.flatMap(({ id, children }) => children.map(child => ({ parent: id, child })));
  // EPCIS allows several parents. One document can name them.
  const linksByChild = Map.groupBy(links, ({ child }) => child);
  for (const [child, named] of linksByChild)
    setParents(
      child,
      named.map(({ parent }) => parent),
    );
  // A parent and its child were the wrong way round.
  for (const { parent, child } of links)
    if (!linksByChild.has(parent))
      setParents(
        parent,
        (parentsOf.get(parent) ?? []).filter(outer => outer !== child),
      );
  return lost;
}
