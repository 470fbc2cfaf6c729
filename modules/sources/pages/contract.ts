/** What the page of a contract shows of its source and its views, and the page of one published file. */

import type { ContractSource } from '../../../client/api.ts';
import { decodeText } from '../../../client/text/decode-text.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import {
  accountLink,
  detailsLink,
  type Fact,
  facts,
  fetchNames,
  fileName,
  foldedList,
  type Html,
  html,
  link,
  type Names,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  type RpcCall,
  renderResult,
  section,
  timeElement,
} from '../../../explorer/module.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { addressLink, addressUrl } from '../../evm/pages/links.ts';
import { viewList } from './values.ts';

/** A page is put together in one step. */
const SHOWN_BYTES_MAX = 100_000;

const fileUrl = (address: string, query: { readonly path?: string; readonly as?: 'file' | 'abi' }): string =>
  pageUrl(`${addressUrl(address)}/source`, query);

async function fileText(call: RpcCall, address: string, path: string): Promise<Result<Html, Fault>> {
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

const CHECKS: Readonly<Record<ContractSource['basis'], string>> = {
  hash: 'The code ends with the hash of these sources and this ABI, so they are the ones that its author names.',
  deployer: 'Nodes have checked nothing. The member that has deployed the contract vouches for this.',
  administrator: 'Nodes have checked nothing. An administrator of the network vouches for this.',
  ledger: 'It is built into the nodes.',
};

function checkPart({ basis, files }: ContractSource): Part {
  const text =
    basis === 'hash' || basis === 'ledger' ? CHECKS[basis] : html`<span class="doubt">${CHECKS[basis]}</span>`;
  if (basis === 'ledger' || files.length === 0) return text;
  return html`${text} Nodes cannot compile: <code>quorate contract verify</code> does that for you.`;
}

const publishedPart = (
  { publisher, time, transaction }: NonNullable<ContractSource['published']>,
  names: Names,
): Part => html`by ${accountLink(names, publisher)}, ${timeElement(time)}, ${detailsLink(transaction)}`;

function sourceFacts(address: string, source: ContractSource, names: Names): readonly Fact[] {
  const { name, published, compiler, files } = source;
  return [
    ['Name', name],
    ['Checked', checkPart(source)],
    ['Published', published && publishedPart(published, names)],
    ['Compiler', compiler || null],
    ['Files', foldedList(files, ({ path }) => link(fileUrl(address, { path }), path))],
    ['ABI', link(fileUrl(address, { as: 'abi' }), 'Download as JSON')],
  ];
}

async function sourceSection(call: RpcCall, address: string, title: string, id: string): Promise<Part> {
  const found = await call('sources_get', { address });
  const failure = renderResult(found, () => null);
  if (!found.ok) return section(title, failure, id);
  const source = found.value;
  if (source === null)
    return section(title, html`<p>Nobody has published it. <code>quorate contract publish</code> does that.</p>`, id);
  const names = await fetchNames(call, source.published);
  const hasMain = source.files.some(({ path }) => path === source.main);
  const main = hasMain ? await fileText(call, address, source.main) : null;
  return section(title, [facts(sourceFacts(address, source, names)), main && renderResult(main, text => text)], id);
}

export async function contractSections(call: RpcCall, address: string): Promise<Record<'views' | 'source', Part>> {
  const [known, views] = await Promise.all([
    call('sources_getNames', { addresses: [address] }),
    call('sources_getViews', { address }),
  ]);
  const implementation = known.ok ? (known.value[0]?.implementation ?? null) : null;
  const sources =
    implementation === null
      ? [sourceSection(call, address, 'Source', 'source')]
      : [
          sourceSection(call, implementation, 'Source of the implementation', 'source'),
          sourceSection(call, address, 'Source of the proxy', 'proxy'),
        ];
  const list = renderResult(views, all => viewList(address, all));
  return {
    views: [
      implementation && html`<p class="state">It is a proxy for ${addressLink(implementation)}.</p>`,
      list && section('View functions', list, 'views'),
    ],
    source: await Promise.all(sources),
  };
}
