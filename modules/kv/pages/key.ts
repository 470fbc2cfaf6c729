/** The current value of a key, and its history. */

import type { KeyChange, KeyValue, Methods } from '../../../client/api.ts';
import {
  accountLink,
  type ComposedHandler,
  detailsLink,
  earlier,
  facts,
  fetchNames,
  type Html,
  html,
  isProvable,
  itemsOf,
  memberLink,
  type Names,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  paragraph,
  proofFile,
  proofName,
  proofPart,
  type Row,
  type RpcCall,
  renderResult,
  rows,
  section,
  timeElement,
  transactionWords,
  warning,
} from '../../../explorer/module.ts';
import { parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { keyValues } from '../../../ledger/system/kv/key-value.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { pathLinks } from './links.ts';
import { valueLine, valueText } from './value.ts';

type History = Methods['kv_getHistory']['result'];

/** An expired value is still stored, but counts as deleted. */
type StoredValue = KeyValue & { readonly isExpired: boolean };

const DELETED = warning('Deleted:', ' this key no longer has a value.');
const EXPIRED = warning('Expired:', ' it counts as deleted, and others may use this key.');

/** `history` is the cursor of that list. */
export const key: ComposedHandler = async (call, { name = '', history: cursor }, modules) => {
  const [stored, history, status] = await Promise.all([
    fetchValue(call, name),
    call('kv_getHistory', { key: name, limit: PAGE_SIZE, cursor }),
    call('chain_getStatus', {}),
  ]);
  if (!status.ok) return status;
  const wasDeleted = !stored.ok && stored.error.code === 'NOT_FOUND' && itemsOf(history).length > 0;
  if (!stored.ok && !wasDeleted) return stored;
  // An idempotency key is named after what it was used for.
  const [last] = stored.ok && cursor === undefined && parseIdempotencyKey(name) !== null ? itemsOf(history) : [];
  const usedBy = last && (await call('tx_get', { id: last.transaction }));
  const names = await fetchNames(call, [history, usedBy]);
  const changes = (page: History): Part => [
    rows(page.items.map(change => changeRow(change, names))) ?? paragraph('No changes are known.'),
    earlier(page, next => `${pageUrl('/key', { name, history: next })}#history`),
  ];
  const action = usedBy?.ok ? usedBy.value.transaction : null;
  const proves = stored.ok ? 'the value of this key' : 'that this key has no value';
  return page(
    name,
    html`<h1>${pathLinks(name)}</h1>
${action && html`<p class="state">${transactionWords(action, names, modules)}: ${detailsLink(action.id)}</p>`}
${stored.ok ? valuePart(stored.value, itemsOf(history), names) : DELETED}
${section('History', renderResult(history, changes), 'history')}
${isProvable(status.value) ? proofPart(pageUrl('/key/proof', { name }), proofName('key', name), proves, { key: keyValues.path(name) }) : null}`,
  );
};

async function fetchValue(call: RpcCall, name: string): Promise<Result<StoredValue, Fault>> {
  const found = await call('kv_get', { key: name });
  if (found.ok) return ok({ ...found.value, isExpired: false });
  if (found.error.code !== 'NOT_FOUND') return found;
  const expired = await call('kv_list', { prefix: name, expired: true, limit: 1 });
  if (!expired.ok) return expired;
  const stored = expired.value.items.find(entry => entry.key === name);
  return stored ? ok({ ...stored, isExpired: true }) : found;
}

/** A proof of the current value of a key, or that it has none. */
export const keyProof: PageHandler = async (call, { name = '' }) =>
  proofFile(proofName('key', name), await call('state_getProof', { key: keyValues.path(name) }));

function valuePart(
  { value, member, createRevision, revision, until, isExpired }: StoredValue,
  changes: readonly KeyChange[],
  names: Names,
): Html {
  const since = changes.findLast(change => change.createRevision === createRevision);
  const last = changes.find(change => change.revision === revision);
  return html`${isExpired ? EXPIRED : null}
${section('Value', valueText(value))}
${facts([
  ['Owner', memberLink(names, member)],
  ['Created', since ? [timeElement(since.time), since.revision === createRevision ? null : ' or before'] : null],
  ['Last change', last && last !== since ? timeElement(last.time) : null],
  ['Expires', until === null ? 'never' : timeElement(until)],
])}`;
}

function changeRow({ value, until, revision, transaction, sender, time }: KeyChange, names: Names): Row {
  return {
    when: timeElement(time),
    what: value === null ? 'Deleted' : valueLine(value),
    about: [
      html`by ${accountLink(names, sender)}`,
      until && html`expires ${timeElement(until)}`,
      `revision ${revision}`,
      detailsLink(transaction),
    ],
  };
}
