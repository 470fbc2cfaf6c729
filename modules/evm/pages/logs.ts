/** Shows logs. Without an ABI, only the events of the token standards are put into words. */
import { type Html, html, link, type Part, placeholder, type Row } from '../../../explorer/module.ts';
import { type Encoded, shortened } from '../client/encoded.ts';
import { ZERO_ADDRESS } from '../rules/addresses.ts';
import { APPROVAL_TOPIC, TRANSFER_TOPIC } from '../rules/native/token.ts';
import { addressLink, partyLink, tokenAmount } from './links.ts';

/** Marks what an ABI could put into words. The module `sources` replaces it; otherwise `shown` stays. */
export const decodable = (
  kind: 'evmCall' | 'evmArguments' | 'evmRevert' | 'evmLog',
  encoded: Encoded,
  shown: Part,
): Html => placeholder(kind, JSON.stringify(shortened(encoded)), shown);

/** Eight words, with `0x`. */
const DATA_SHOWN = 2 + 8 * 64;

const byteCount = (hex: string): number => hex.length / 2 - 1;

const foldedHex = (hex: string): Html =>
  html`<details><summary>${byteCount(hex)} bytes</summary><pre>${hex}</pre></details>`;

export interface Log {
  readonly address: string;
  readonly topics: readonly string[];
  readonly data: string;
}

/** The log of an ERC-20 has an amount as its data, and that of an ERC-721 an item as its fourth topic. */
interface StandardLog {
  readonly what: Html;
  readonly from: string;
  readonly to: string;
}

function readStandard({ address, topics: [, from, to, item], data }: Log): StandardLog | null {
  if (!from || !to || data.length !== (item ? 2 : 66)) return null;
  const what = item
    ? html`item ${String(BigInt(item))} of ${addressLink(address)}`
    : tokenAmount(BigInt(data), address);
  return { what, from: `0x${from.slice(-40)}`, to: `0x${to.slice(-40)}` };
}

/** Null unless the log reports a transfer. */
export function transferWords(log: Log): Html | null {
  const transfer = log.topics[0] === TRANSFER_TOPIC ? readStandard(log) : null;
  if (transfer === null) return null;
  const { what, from, to } = transfer;
  if (from === ZERO_ADDRESS) return html`Issue of ${what} to ${partyLink(to)}`;
  if (to === ZERO_ADDRESS) return html`Destruction of ${what} of ${partyLink(from)}`;
  return html`Transfer of ${what} from ${partyLink(from)} to ${partyLink(to)}`;
}

const UNLIMITED_WORD = `0x${'f'.repeat(64)}`;

export const allowanceText = (word: string, token: string): Html =>
  word === UNLIMITED_WORD ? html`any amount of ${addressLink(token)}` : tokenAmount(BigInt(word), token);

/** Null unless the log reports an approval. */
export function approvalWords(log: Log): Html | null {
  const approval = log.topics[0] === APPROVAL_TOPIC ? readStandard(log) : null;
  if (approval === null) return null;
  const what = log.topics.length === 3 ? allowanceText(log.data, log.address) : approval.what;
  return html`Approval of ${what} by ${partyLink(approval.from)} for ${partyLink(approval.to)}`;
}

/** `transactionUrl` is where all its data is; null on that page itself. */
export function logRow(log: Log, transactionUrl: string | null): Row {
  const words = transferWords(log) ?? approvalWords(log);
  const details = transactionUrl && link(transactionUrl, 'details');
  if (words !== null) return { what: words, about: [details] };
  const { address, topics, data } = log;
  const isLong = data.length > DATA_SHOWN;
  const elsewhere: Part = transactionUrl && link(transactionUrl, `${byteCount(data)} bytes of data`);
  const hex = [
    ...topics.map((topic, at) => html`topic ${at} <code>${topic}</code>`),
    isLong ? elsewhere : html`data <code>${data}</code>`,
  ];
  const shown = [
    html`Event of ${addressLink(address)}`,
    isLong && transactionUrl === null ? foldedHex(data) : null,
    html`<p>${hex.map(part => part && html`<span>${part}</span> `)}</p>`,
  ];
  return { what: decodable('evmLog', { type: 'log', address, topics, data }, shown), about: [details] };
}
