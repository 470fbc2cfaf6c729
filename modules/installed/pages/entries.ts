/** What a module has stored in one of its entries. */

import type { Page } from '../../../client/api.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import {
  fetchNames,
  html,
  type Names,
  notFound,
  nothing,
  PAGE_SIZE,
  type PageHandler,
  page,
  pagination,
  type Row,
  type RpcCall,
  rows,
} from '../../../explorer/module.ts';
import { type StoredValue, storedValue } from '../../../ledger/module/installed.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { type Declarations, type DeclaredEntry, prefixOf } from '../rules/declarations.ts';
import { entriesUrl, moduleLink } from './links.ts';
import { valuePart } from './values.ts';

/** Other keys can begin with a single one, so that is not listed by its prefix. */
async function fetchEntries(
  call: RpcCall,
  form: string,
  cursor: string | undefined,
): Promise<Result<Page<{ readonly key: string; readonly value: string }>, Fault>> {
  if (form.includes('<')) return call('state_list', { prefix: prefixOf(form), limit: PAGE_SIZE, cursor });
  const found = await call('state_get', { key: form });
  if (!found.ok) return found;
  const { key, value } = found.value;
  return ok({ items: value === null ? [] : [{ key, value }], next: null });
}

function entryRow(key: string, { migrations, value }: StoredValue, declared: DeclaredEntry, names: Names): Row {
  const shape = [...declared.earlier, declared.value][migrations];
  return {
    what: html`<code><bdi>${decodeURIComponent(key)}</bdi></code><div>${valuePart(value, shape, names)}</div>`,
    about: [
      migrations < declared.earlier.length
        ? 'as an earlier version wrote it; the module converts it when it reads it'
        : null,
    ],
  };
}

export const entries: PageHandler = async (call, { name = '', form = '', cursor }) => {
  const found = await call('module_get', { name });
  if (!found.ok) return found;
  const declared = (found.value.declarations as Declarations | null)?.state.find(({ key }) => key === form);
  if (declared === undefined)
    return notFound(`the module ${name} declares no such entry`, 'its page lists the entries');
  const listed = await fetchEntries(call, form, cursor);
  if (!listed.ok) return listed;
  const { items, next } = listed.value;
  const stored = items.map(({ value }) => decodeTrusted(storedValue, decodeResponseBase64(value)));
  const names = await fetchNames(call, stored);
  return page(
    form,
    html`<h1>${form} <small>of the module ${moduleLink(name)}</small></h1>
<p><bdi>${declared.text}</bdi></p>
${rows(items.map(({ key }, i) => entryRow(key, stored[i]!, declared, names))) ?? nothing(next, 'Nothing is stored.')}
${pagination([['More', next && entriesUrl(name, form, next)]])}`,
  );
};
