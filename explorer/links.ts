/** Links to the pages of things, and the functions that build their addresses. */

import { formatAmount } from '../client/text/amount.ts';
import { type Html, html, joined, type Part } from './html.ts';
import type { Names } from './names.ts';
import { validatorKey } from './names.ts';

export const encode = (text: string): string => encodeURIComponent(text.toWellFormed());

/** Builds an address with those parameters that are neither null nor undefined. */
export function pageUrl(
  path: string,
  query: Readonly<Record<string, string | number | null | undefined>> = {},
): string {
  const defined = Object.entries(query).filter(([, value]) => value !== null && value !== undefined);
  return path + defined.map(([name, value], i) => `${i === 0 ? '?' : '&'}${name}=${encode(String(value))}`).join('');
}

export const blockUrl = (height: number): string => `/block/${height}`;
export const transactionUrl = (id: string): string => `/tx/${encode(id)}`;
export const accountUrl = (address: string): string => `/account/${encode(address)}`;
export const tokenUrl = (symbol: string): string => `/token/${encode(symbol)}`;
export const memberUrl = (id: string): string => `/member/${encode(id)}`;

export const link = (to: string, shown: Html | string): Html => html`<a href="${to}">${shown}</a>`;

/** Shortens a long id to its beginning and end, which is enough to compare two by eye. */
export const short = (id: string, start = 8, end = 0): string =>
  id.length <= start + end + 1 ? id : `${id.slice(0, start)}…${end === 0 ? '' : id.slice(-end)}`;

/** Reads an id as {@link short} writes it, or as people type that; null if the text has no ellipsis. */
export function parseShortened(text: string): { readonly start: string; readonly end: string } | null {
  const [, start, end] = /^([\w:]+) ?(?:…|\.{2,3}) ?(\w*)$/.exec(text.toLowerCase()) ?? [];
  return start === undefined ? null : { start, end: end! };
}

const code = (id: string, shown: string): Html => html`<code title="${id}">${shown}</code>`;

export const blockLink = (height: number): Html => link(blockUrl(height), String(height));
export const blockIdLink = (height: number, id: string): Html => link(blockUrl(height), html`<code>${id}</code>`);
/** The beginning of a hash, with all of it as a tooltip. */
export const shortId = (id: string): Html => code(id, short(id));
export const transactionLink = (id: string): Html => link(transactionUrl(id), shortId(id));
/** For lists, where the id itself would not help anyone. */
export const detailsLink = (id: string): Html => html`<a href="${transactionUrl(id)}" title="${id}">details</a>`;
export const tokenLink = (symbol: string): Html => link(tokenUrl(symbol), symbol);

const leftMark = (names: Names, member: string): Part =>
  names.departed.has(member) ? html` <small class="fault">(has left)</small>` : null;

export const memberLink = (names: Names, id: string): Html =>
  html`${link(memberUrl(id), names.members.get(id) ?? id)}${leftMark(names, id)}`;
export const memberLinks = (names: Names, ids: readonly string[]): Part => joined(ids.map(id => memberLink(names, id)));

/** The account's member, if it has one, and enough of the address to tell its accounts apart. */
export function accountLink(names: Names, address: string): Html {
  const member = names.accountMembers.get(address) ?? null;
  const id = code(address, short(address, 10, 4));
  if (member === null) return link(accountUrl(address), id);
  return html`${link(accountUrl(address), names.members.get(member) ?? member)}${leftMark(names, member)} <small>${id}</small>`;
}

export function validatorLink(names: Names, key: string): Html {
  const text = validatorKey(key) ?? key;
  return link('/validators', names.validators.get(text) ?? code(text, short(text, 16)));
}

/** An amount of a token in its usual unit instead of base units. */
export function amount(names: Names, units: string, token: string | null): Html {
  const decimals = token === null ? undefined : names.tokenDecimals.get(token);
  if (token === null || decimals === undefined || !/^\d+$/.test(units))
    return html`${units} base units${token === null ? null : html` of ${tokenLink(token)}`}`;
  return html`${amountText(units, decimals)} ${tokenLink(token)}`;
}

/** Groups the digits in thousands. */
export const amountText = (units: string, decimals: number): string => {
  const [whole = '', fraction] = formatAmount(BigInt(units), decimals).split('.');
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, '\u202f');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
};

/** An RFC 3339 time to the second, in UTC. */
export const utcText = (time: string): string => time.slice(0, 19).replace('T', ' ');

/**
 * Shows an RFC 3339 time to the second. Browsers convert it to the reader's time zone and show the original as a
 * tooltip.
 */
export const timeElement = (time: string): Html => html`<time datetime="${time}">${utcText(time)} UTC</time>`;
