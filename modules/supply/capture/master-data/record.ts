/** Records master data. Feeds repeat it in every document, so only what changes something is sent. */

import { decodeEntry } from '../../../../client/reading/state-reader.ts';
import { firstBatch, sendChain } from '../../../../client/transactions/batches.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { DESCRIPTIONS_KEPT } from '../../../../ledger/rules-version.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { idBatches } from '../../client/id-batches.ts';
import { mergedById } from '../../queries/master-data/vocabularies.ts';
import { tryParse } from '../../rules/epcis/parse-error.ts';
import {
  type Description,
  describe,
  descriptions,
  ELEMENTS_MAX,
  fits,
  isSameDescription,
  mergeDescriptions,
  NO_DESCRIPTION,
  readElement,
  sizeOf,
  type VocabularyElement,
} from '../../rules/master-data/describe.ts';
import { supplyHint } from '../hints.ts';
import { type CapturePorts, signWith } from '../ports.ts';
import { createAttributeFilter, leftOutText } from './attributes.ts';

export interface RefusedElement {
  readonly id: string;
  readonly code: string;
  readonly concerns: string;
  readonly hint: string;
}

/** What became of the vocabulary elements of a document. */
export interface MasterDataResult {
  readonly recorded: number;
  readonly unchanged: number;
  readonly refused: readonly RefusedElement[];
  /** The attributes that were not published; absent if there are none. */
  readonly leftOut?: readonly string[];
}

interface Pending {
  readonly element: VocabularyElement;
  readonly replace: boolean;
  readonly result: { recorded: number; unchanged: number; readonly refused: RefusedElement[]; leftOut?: string[] };
}

/** Keeps a transaction far below the limit of its work. */
const BATCH_BYTES_MAX = 32 * 1024;
const LOOKUPS_MAX = 100;

const refuse = (
  { element, result }: Omit<Pending, 'replace'>,
  code: string,
  concerns: string,
  hint = supplyHint(code),
): void => void result.refused.push({ id: element.id, code, concerns, hint });

/** Whether the rules of the network have master data. */
export const keepsMasterData = async ({ nodes }: Pick<CapturePorts, 'nodes'>): Promise<boolean> =>
  unwrap(await nodes[0]!.call('chain_getStatus', {})).rulesVersion >= DESCRIPTIONS_KEPT;

/**
 * Records the elements of several documents in order, and returns a result for each document. Throws if an outcome is
 * not known; calling it again is safe.
 */
export async function recordMasterData(
  documents: readonly (readonly VocabularyElement[])[],
  ports: CapturePorts,
  replace = false,
): Promise<readonly MasterDataResult[]> {
  const { changes, results } = await planMasterData(documents, ports, replace);
  if (changes.length > 0) await submit(changes, ports);
  return results;
}

/** Finds what the elements of several documents change. The results count nothing as recorded yet. */
export async function planMasterData(
  documents: readonly (readonly VocabularyElement[])[],
  ports: CapturePorts,
  replace: boolean,
): Promise<{ readonly changes: readonly Pending[]; readonly results: readonly MasterDataResult[] }> {
  const read = documents.map(elements => readElements(elements, ports, replace));
  const all = read.flatMap(({ elements }) => elements);
  const member = all.length === 0 ? null : await ports.chainInfo.memberOf(ports.wallet.address);
  const parentsOf = await fetchParents(all, member, ports);
  const ids = new Set([...all.map(({ id }) => id), ...[...parentsOf.values()].flat()]);
  const known = await fetchDescriptions([...ids], member, ports);
  const changes: Pending[] = [];

  /** Returns false if it is refused. */
  function plan(pending: Pending): boolean {
    const { element } = pending;
    const before = known.get(element.id) ?? NO_DESCRIPTION;
    const after = mergeDescriptions(pending.replace ? NO_DESCRIPTION : before, element);
    if (!fits(element) || !fits(after)) {
      refuse(pending, 'MASTER_DATA_TOO_LARGE', element.id);
      return false;
    }
    if (!isSameDescription(before, after)) changes.push(pending);
    known.set(element.id, after);
    return true;
  }

  for (const { elements, result } of read) {
    const first = changes.length;
    const accepted = elements.filter(element => plan({ element, replace, result }));
    const unchanged = new Set(accepted.map(({ id }) => id));
    for (const { element } of changes.slice(first)) unchanged.delete(element.id);
    for (const [id, gone] of move(parentsOf, accepted)) {
      const before = known.get(id) ?? NO_DESCRIPTION;
      const children = before.children.filter(child => !gone.has(child));
      if (children.length === before.children.length) continue;
      plan({ element: { ...before, id, children }, replace: true, result });
      unchanged.delete(id);
    }
    result.unchanged = unchanged.size;
  }
  return { changes, results: read.map(({ result }) => result) };
}

/** Returns one element for each id, with the attributes that may be published. */
function readElements(given: readonly VocabularyElement[], { attributes: named }: CapturePorts, replace: boolean) {
  const result: Pending['result'] = { recorded: 0, unchanged: 0, refused: [] };
  const filter = createAttributeFilter(named);
  const readable = given.filter(filter.isPublished).flatMap(element => {
    const attributes = filter.published(element.attributes);
    // Even the id can be private, such as that of an employee.
    if (element.attributes.length > 0 && attributes.length + element.children.length === 0 && !replace) return [];
    const read = tryParse(() => readElement({ ...element, attributes }));
    if (!read.ok) refuse({ element, result }, read.error.code, read.error.concerns);
    return read.ok ? [read.value] : [];
  });
  if (filter.leftOut.size > 0) result.leftOut = [...filter.leftOut];
  // A document can have an id in several vocabularies.
  return { elements: mergedById(readable), result };
}

/** The operations that make these changes, in their order. */
export function describeOperations(changes: readonly Pending[]): readonly Operation[] {
  const payloads: { elements: VocabularyElement[]; replace: boolean }[] = [];
  for (const { element, replace } of changes) {
    const last = payloads.at(-1);
    if (last?.replace === replace && last.elements.length < ELEMENTS_MAX) last.elements.push(element);
    else payloads.push({ elements: [element], replace });
  }
  return payloads.map(payload => operationOf(describe, payload));
}

async function fetchDescriptions(ids: readonly string[], member: MemberId | null, { nodes }: CapturePorts) {
  const known = new Map<string, Description | null>();
  for (let from = 0; member !== null && from < ids.length; from += LOOKUPS_MAX) {
    const some = ids.slice(from, from + LOOKUPS_MAX);
    const keys = some.map(id => ({ key: descriptions.path(id, member) }));
    const answers = await nodes[0]!.callMany('state_get', keys);
    for (const [i, id] of some.entries())
      known.set(id, decodeEntry(descriptions, unwrap(answers[i]!).value, id, member));
  }
  return known;
}

/** Fetches the parents that a member has given to the parents and children in `elements`. */
async function fetchParents(elements: readonly VocabularyElement[], member: MemberId | null, { nodes }: CapturePorts) {
  const places = [...new Set(elements.flatMap(({ id, children }) => (children.length > 0 ? [id, ...children] : [])))];
  const parentsOf = new Map<string, readonly string[]>();
  if (member === null) return parentsOf;
  for (const ids of idBatches(places)) {
    const found = unwrap(await nodes[0]!.call('supply_getParents', { member, ids }));
    for (const [i, id] of ids.entries()) parentsOf.set(id, found[i]!);
  }
  return parentsOf;
}

/**
 * Updates `parentsOf` with the elements of a document, and returns the children that each former parent loses. The
 * ledger only adds to the children of an id, so such a parent has to be recorded again without them.
 */
function move(parentsOf: Map<string, readonly string[]>, elements: readonly VocabularyElement[]) {
  const lost = new Map<string, Set<string>>();
  function setParents(child: string, parents: readonly string[]): void {
    for (const former of parentsOf.get(child) ?? [])
      if (!parents.includes(former)) lost.getOrInsert(former, new Set()).add(child);
    parentsOf.set(child, parents);
  }
  const links = elements.flatMap(({ id, children }) => children.map(child => ({ parent: id, child })));
  // EPCIS allows several parents. One document can name them.
  const named = new Map<string, string[]>();
  for (const { parent, child } of links) named.getOrInsert(child, []).push(parent);
  for (const [child, parents] of named) setParents(child, parents);
  // A parent that was within its new child leaves it: the two were the wrong way round.
  for (const { parent, child } of links)
    if (!named.has(parent)) setParents(parent, parentsOf.get(parent)?.filter(outer => outer !== child) ?? []);
  return lost;
}

function* batchesOf(changes: readonly Pending[], bytesMax: number): Generator<readonly Pending[]> {
  const capacity = {
    countMax: ELEMENTS_MAX,
    bytesMax,
    sizeOf: ({ element }: Pending) => element.id.length + sizeOf(element),
  };
  for (let from = 0; from < changes.length;) {
    const batch = firstBatch(changes.slice(from, from + ELEMENTS_MAX), capacity);
    from += batch.length;
    yield batch;
  }
}

async function submit(changes: readonly Pending[], ports: CapturePorts): Promise<void> {
  const { transactionBytesMax } = ports.chainInfo.limits;
  const batches = batchesOf(changes, Math.min(BATCH_BYTES_MAX, transactionBytesMax / 2));
  let done = 0;
  const isComplete = await sendChain(ports.nodes, batches, {
    transactionBytesMax,
    batchSize: 16,
    timeoutMs: ports.timeoutMs,
    signal: ports.signal,
    sign: (batch, after) => signWith(ports, describeOperations(batch), after),
    onTooLarge(batch, bytes) {
      for (const pending of batch) refuse(pending, 'TRANSACTION_TOO_LARGE', `${bytes} bytes`);
    },
    onOutcome(batch, outcome) {
      const { succeeded, code, concerns } = unwrap(outcome);
      for (const pending of batch)
        if (succeeded) pending.result.recorded++;
        else refuse(pending, code, concerns);
      done += batch.length;
      ports.onMasterData?.(done, changes.length);
    },
  });
  if (!isComplete)
    throw new FaultError({
      code: 'OUTCOME_UNKNOWN',
      message: 'it is not known yet whether the master data is recorded',
      hint: 'send it again, which records nothing twice',
    });
}

export const masterDataText = ({ recorded, unchanged, refused }: MasterDataResult): string =>
  `master data: ${recorded} recorded, ${unchanged} unchanged, ${refused.length} refused`;

export const refusedElementText = ({ id, code, concerns, hint }: RefusedElement): string =>
  `the master data of ${id.slice(0, 256)} was refused: ${code} (${concerns}): ${hint}`;

export const masterDataNotices = ({ refused, leftOut }: MasterDataResult): readonly string[] => [
  ...refused.map(refusedElementText),
  ...(leftOut === undefined ? [] : [leftOutText(leftOut)]),
];

export const masterDataRefused = (count: number): FaultError =>
  new FaultError({
    code: 'MASTER_DATA_REFUSED',
    message: `the master data of ${count} ${count === 1 ? 'id' : 'ids'} was refused`,
    hint: 'see the reasons above; the same files can safely be sent again',
  });
