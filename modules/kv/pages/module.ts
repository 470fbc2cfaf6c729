import { decodeName, encodeName, NAME_LENGTH_MAX } from '../../../client/idempotency/name.ts';
import {
  described,
  exactDuration,
  fetchAccounts,
  type Html,
  html,
  isEmptyList,
  itemsOf,
  type ModulePages,
  type ModuleSearch,
  memberLink,
  notFound,
  type OperationDescriptions,
  type RpcCall,
  renderResult,
  type Search,
} from '../../../explorer/module.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { idempotencyKey, isIdempotencyEntry, parseIdempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { type Condition, isKey, TTL_MS_MAX } from '../../../ledger/system/kv/key-value.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { key, keyProof } from './key.ts';
import { keys } from './keys.ts';
import { folderLink, folderUrl, keyLink, keyUrl } from './links.ts';
import { valueText } from './value.ts';

interface Put {
  readonly key: string;
  readonly value: string;
  readonly ttlMs: number | null;
  readonly condition: Condition | null;
}

/**
 * Whether this write is the idempotency key of its transaction, in the form that `once` writes. It prevents
 * the other operations of the transaction from being executed twice.
 */
const isIdempotencyKey = (put: Put): boolean =>
  put.condition?.type === 'absent' &&
  (put.ttlMs === null || put.ttlMs === TTL_MS_MAX) &&
  typeof put.key === 'string' &&
  isIdempotencyEntry(put.key, fromBase64(put.value) ?? EMPTY);

/** Writing a value that expires, on condition that the key has none, takes a lock. */
function putWords(put: Put): Html {
  const { key, ttlMs, condition } = put;
  if (isIdempotencyKey(put)) return html`Reference that prevents duplicates: ${keyLink(key)}`;
  if (ttlMs === null) return html`Value for the key ${keyLink(key)}${onlyIf(condition)}`;
  if (condition?.type === 'absent')
    return html`Lock on the key ${keyLink(key)} for ${exactDuration(ttlMs)}, if it is free`;
  return html`Lease of the key ${keyLink(key)} for ${exactDuration(ttlMs)}${onlyIf(condition)}`;
}

function conditionWords(condition: Condition): string {
  switch (condition.type) {
    case 'absent':
      return 'it has no value';
    case 'created':
      return `it was created at revision ${condition.revision}`;
    case 'changed':
      return `it has not changed since revision ${condition.revision}`;
  }
}

const onlyIf = (condition: Condition | null): string | null => condition && `, if ${conditionWords(condition)}`;

/** The reference that an idempotency key contains, with a link to what was done under it. */
const referenceLink = (put: Put): Html | null =>
  isIdempotencyKey(put) ? keyLink(put.key, decodeName(parseIdempotencyKey(put.key)!)) : null;

const operations: OperationDescriptions = {
  'kv.put': described<Put>(putWords, {
    facts: ({ value }) => [['Value', valueText(value)]],
    isAuxiliary: isIdempotencyKey,
    reference: referenceLink,
    duplicateCode: 'CONDITION_FAILED',
  }),
  'kv.delete': described<{ key: string; condition: Condition | null }>(
    ({ key, condition }) => html`Deletion of the key ${keyLink(key)}${onlyIf(condition)}`,
  ),
  'kv.check': described<{ key: string; condition: Condition }>(
    ({ key, condition }) => html`Condition on the key ${keyLink(key)}: ${conditionWords(condition)}`,
    { isAuxiliary: () => true },
  ),
};

/** Each account takes one call. Payments of other accounts can only be found by their full key. */
const PAYERS_MAX = 50;

/** Keys, and actions with a reference, such as a payment with an invoice number. */
const findKeys: Search = async (call, name, onGivenUp) => {
  const encoded = isKey(name) ? name : encodeName(name, NAME_LENGTH_MAX);
  if (encoded === null) return [];
  if (encoded === name && name.endsWith('/')) return findFolders(call, name, onGivenUp);
  const own = (await fetchAccounts(call)).slice(0, PAYERS_MAX).map(({ address }) => idempotencyKey(address, encoded));
  const all = encoded === name ? [name, ...own] : own;
  const exists = await Promise.all(all.map(key => hasOrHadValue(call, key)));
  return all
    .filter((_, i) => exists[i])
    .map(key => ({ to: keyUrl(key), name: key, about: key === name ? 'a key' : 'an action with this reference' }));
};

/** Whether a key has a value, or had one. */
async function hasOrHadValue(call: RpcCall, key: string): Promise<boolean> {
  const [current, history] = await Promise.all([call('kv_get', { key }), call('kv_getHistory', { key, limit: 1 })]);
  return current.ok || itemsOf(history).length > 0;
}

const findFolders: Search = async (call, name) => {
  const path = name.endsWith('/') ? name : `${name}/`;
  const page = isKey(path) ? await call('kv_list', { prefix: path, limit: 1 }) : null;
  const hasKeys = page?.ok && !isEmptyList(page.value);
  return hasKeys ? [{ to: folderUrl(path), name: path, about: 'keys that begin with this' }] : [];
};

const search: ModuleSearch = {
  searchers: [{ rank: 80, words: /^(key|payment)$/, exact: findKeys, similar: findFolders }],
  finds: { rank: 80, text: 'a key' },
  async explainMiss(call, text) {
    if ((await fetchAccounts(call)).length <= PAYERS_MAX) return null;
    return notFound(
      `nothing matches “${text}”, but only the payments of ${PAYERS_MAX} accounts were searched`,
      'to find the payment of another account by its reference, search for ADDRESS/once/REFERENCE, ' +
        'with the address of the payer',
    );
  },
};

export const kvPages: ModulePages = {
  routes: { '/keys': keys, '/key': key, '/key/proof': keyProof },
  navigation: [{ rank: 50, name: 'Shared values', to: '/keys' }],
  search,
  operations,
  concern({ code, concerns }, _transaction, names) {
    if (code === 'UNKNOWN_KEY') return keyLink(concerns);
    return code === 'KEY_RESERVED' || code === 'KEY_HELD' ? memberLink(names, concerns) : null;
  },
  additions: {
    async member(call, member) {
      const folder = `${member}/`;
      const own = await call('kv_list', { prefix: folder, limit: 1 });
      return {
        facts: [['Shared values', renderResult(own, first => (isEmptyList(first) ? 'none' : folderLink(folder)))]],
      };
    },
  },
};
