/** Building blocks of pages. */

import type { Fault, Result } from '../ledger/types/errors.ts';
import { type Html, html, type Part } from './html.ts';
import { memberLink, pageUrl } from './links.ts';
import { byName, type Names, type Validator } from './names.ts';
import { capitalize } from './text.ts';

/** Entries on a page of a list for which each entry takes at least one call. */
export const PAGE_SIZE = 25;

export const section = (title: string, body: Part, id: string | null = null): Html =>
  html`<section${id === null ? null : html` id="${id}"`}><h2>${title}</h2>
${body}</section>
`;

/** In lists of facts, those whose value is null are left out. */
export type Fact = readonly [name: string, value: Part];

export function facts(all: readonly Fact[], style = 'facts'): Part {
  const known = all.filter(([, value]) => value !== null);
  const pairs = known.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`);
  return known.length === 0 ? null : html`<dl class="${style}">${pairs}</dl>`;
}

export interface Row {
  /** Time of the entry. It comes first, so that the list reads as a sequence of events. */
  readonly when?: Part;
  readonly what: Part;
  /** Details, in small type below the entry. Those that are null are left out. */
  readonly about: readonly Part[];
  readonly sum?: Part;
}

/** A list; null if it has no entries. */
export function rows(items: readonly Row[]): Part {
  const entries = items.map(({ when = null, what, about, sum = null }) => {
    const details = about.filter(detail => detail !== null).map(detail => html`<span>${detail}</span> `);
    const start = when === null ? html`<li>` : html`<li class="dated"><span class="when">${when}</span>`;
    const below = details.length === 0 ? null : html`<p>${details}</p>`;
    return html`${start}${sum && html`<span class="sum">${sum}</span>`}${what}${below}</li>\n`;
  });
  return entries.length === 0 ? null : html`<ol class="rows">${entries}</ol>`;
}

export interface Column<T> {
  readonly name: string;
  readonly isNumber?: boolean;
  readonly cell: (item: T) => Part;
}

/** More columns do not fit on a phone, which then shows each row as a list of names and values. */
const NARROW_COLUMNS_MAX = 2;

/** A table. The first column names the row. Columns that are null are left out. */
export const table = <T>(label: string, all: readonly (Column<T> | null)[], items: readonly T[]): Html => {
  const columns = all.filter(column => column !== null);
  const isWide = columns.length > NARROW_COLUMNS_MAX;
  const style = ({ isNumber = false }: Column<T>): Part => (isNumber ? html` class="number"` : null);
  return html`<div class="scroll" role="region" aria-label="${label}" tabindex="0">\
<table${isWide ? html` class="wide"` : null}>
<thead><tr>${columns.map(column => html`<th scope="col"${style(column)}>${column.name}</th>`)}</tr></thead>
<tbody>${items.map(
    item =>
      html`<tr>${columns.map((column, i) =>
        i === 0
          ? html`<th scope="row">${column.cell(item)}</th>`
          : html`<td data-name="${column.name}"${style(column)}>${column.cell(item)}</td>`,
      )}</tr>
`,
  )}</tbody>
</table></div>`;
};

/** Without `names`, the column with the member is left out, because all validators belong to one member. */
export const validatorTable = (
  validators: readonly Validator[],
  totalPower: number,
  names: Names | null = null,
): Html =>
  table<Validator>(
    'Validators',
    [
      { name: 'Name', cell: validator => validator.name },
      names && { name: 'Member', cell: validator => memberLink(names, validator.member) },
      { name: `Voting power (total ${totalPower})`, isNumber: true, cell: validator => validator.power },
      { name: 'Key', cell: validator => html`<code>${validator.key}</code>` },
    ],
    validators.toSorted(byName),
  );

/** Links to the previous and next pages, and to other views. Those without an address are left out. */
export function pagination(links: readonly (readonly [name: string, address: string | null])[]): Part {
  const given = links.flatMap(([name, to]) => (to === null ? [] : html`<a href="${to}">${name}</a> `));
  return given.length === 0 ? null : html`<p class="more">${given}</p>`;
}

/** Returns the address of a page with further parameters. */
export type UrlWith = (query: Readonly<Record<string, string>>) => string;

/** A link to the rest of a list, on a page with several lists. The next page opens at that list. */
export const more = (list: string, next: string | null, urlWith: UrlWith): Part =>
  pagination([['More', next && `${urlWith({ [list]: next })}#${list}`]]);

/** The other pages of a list of which `start` is the index of the first entry shown. */
export const backAndMore = (path: string, start: number, count: number): Part =>
  pagination([
    ['Back', start > 0 ? pageUrl(path, { from: Math.max(0, start - PAGE_SIZE) }) : null],
    ['More', start + PAGE_SIZE < count ? pageUrl(path, { from: start + PAGE_SIZE }) : null],
  ]);

/** What comes after a page of a history: a link to earlier entries, or a remark if this node no longer has them. */
export const earlier = (
  { next, oldestHeight }: { readonly next: string | null; readonly oldestHeight: number },
  urlOf: (cursor: string) => string,
  entries = 'history',
): Part => {
  if (next !== null) return pagination([['Earlier', urlOf(next)]]);
  const remark = prunedRemark(entries, oldestHeight);
  return remark && paragraph(remark);
};

/** Says that a node lacks the `entries` of old blocks; null if it has all. */
export const prunedRemark = (entries: string, oldestHeight: number): string | null =>
  oldestHeight > 1 ? `This node has no ${entries} from before block ${oldestHeight}.` : null;

/** A part of a live page that is replaced when it changes. A page must always have the same number of them. */
export const live = (part: Part): Html => html`<div class="live">${part}</div>`;

export const faultText = (text: string): Html => html`<strong class="fault">${text}</strong>`;

export const paragraph = (text: string): Html => html`<p>${text}</p>`;

/** What readers must not overlook. `rest` follows the highlighted `lead` directly. */
export const warning = (lead: string, rest: Part): Html =>
  html`<p class="state"><strong class="fault">${lead}</strong>${rest}</p>`;

/** Shown in place of a list without entries. If there is a `next` page, the node has not searched everything yet. */
export const nothing = (next: string | object | null, text: string): Html =>
  paragraph(next === null ? text : 'Nothing found so far, but there is more to search.');

/** A fault as the node describes it. */
export const faultMessage = (fault: Fault): Html =>
  html`<p class="fault">${capitalize(fault.message)}.</p>${faultHint(fault)}`;

/** Replaces the hints that are meant for programs. */
export function faultHint({ code, hint }: Fault): Html {
  if (code === 'BUSY' || code === 'RATE_LIMITED') return paragraph('Load the page again in a moment.');
  return paragraph(hint.includes('docs/reference/') ? 'Correct that, or search above.' : `${capitalize(hint)}.`);
}

/** Shows a part of a page, or the reason why the node refused it. The other parts are shown in either case. */
export const renderResult = <T>(answer: Result<T, Fault>, show: (value: T) => Part): Part =>
  answer.ok ? show(answer.value) : faultMessage(answer.error);

/** One of the lists on a page. Left out if `show` returns null for it. `id` is also the name of its cursor. */
export function listSection<L extends { readonly next: string | null }>(
  title: string,
  id: string,
  list: Result<L, Fault>,
  urlWith: UrlWith,
  show: (list: L) => Part,
): Part {
  const shown = renderResult(list, show);
  return shown === null ? null : section(title, [shown, more(id, list.ok ? list.value.next : null, urlWith)], id);
}

/** Entries that are shown at first of a list that a sender can make as long as it likes. */
export const ENTRIES_MAX = 50;

/** Shows the first `count` entries, and the others on request. */
export const folded = <T>(
  items: readonly T[],
  show: (some: readonly T[]) => Part,
  count: number = ENTRIES_MAX,
): Part => [
  show(items.slice(0, count)),
  items.length <= count
    ? null
    : html`<details><summary>and ${items.length - count} more</summary>${show(items.slice(count))}</details>`,
];

/** A {@link folded} list. Null if it has no entries. */
export function foldedList<T>(items: readonly T[], show: (item: T) => Part): Part {
  if (items.length === 0) return null;
  return folded(items, some => html`<ul>${some.map(item => html`<li>${show(item)}</li>`)}</ul>`);
}
