/** The page of one published file. */
import { decodeText } from '../../../client/text/decode-text.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import {
  fileName,
  type Html,
  html,
  link,
  type PageHandler,
  page,
  pageUrl,
  type RpcCall,
} from '../../../explorer/module.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { addressLink, addressUrl } from '../../evm/pages/links.ts';

/** A page is put together in one step. */
const SHOWN_BYTES_MAX = 100_000;

export const fileUrl = (address: string, query: { readonly path?: string; readonly as?: 'file' | 'abi' }): string =>
  pageUrl(`${addressUrl(address)}/source`, query);

export async function fileText(call: RpcCall, address: string, path: string): Promise<Result<Html, Fault>> {
  const found = await call('sources_getFile', { address, path });
  if (!found.ok) return found;
  const bytes = decodeResponseBase64(found.value.content);
  const text = decodeText(bytes.subarray(0, SHOWN_BYTES_MAX)).replaceAll('\r\n', '\n');
  const isCut = bytes.length > SHOWN_BYTES_MAX;
  const notice = isCut
    ? html`<span class="doubt">These are the first ${SHOWN_BYTES_MAX} of ${bytes.length} bytes.</span> `
    : null;
  const download = link(fileUrl(address, { path, as: 'file' }), 'Download');
  return ok(html`<p class="note">${notice}${download} <bdi>${path}</bdi></p>
<pre>
${text}</pre>`);
}

const notPublished = (address: string): Fault => ({
  code: 'NOT_FOUND',
  message: `no ABI of ${address} is published`,
  hint: 'whoever has it runs quorate contract publish',
});

export const file: PageHandler = async (call, { address = '', path = '', as }) => {
  if (as === 'abi') {
    const found = await call('sources_get', { address });
    if (!found.ok) return found;
    if (found.value === null) return err(notPublished(address));
    return ok({ type: 'file', name: `${fileName('abi', found.value.name)}.json`, bytes: utf8(found.value.abi) });
  }
  if (as === 'file') {
    const found = await call('sources_getFile', { address, path });
    if (!found.ok) return found;
    const name = `${fileName('source', path.replace(/^.*\/|\.sol$/gs, ''))}.sol`;
    return ok({ type: 'file', name, bytes: decodeResponseBase64(found.value.content) });
  }
  const text = await fileText(call, address, path);
  if (!text.ok) return text;
  const about = link(`${addressUrl(address)}#source`, 'What was checked');
  return page(path, html`<h1>A source of ${addressLink(address)}</h1>\n<p>${about}</p>\n${text.value}`);
};
