/**
 * Draws what a thing was made from and what was made from it, from left to right in order of time. Each box is a link
 * to the page of its thing. Narrow screens show a list instead.
 */

import type { TraceStep } from '../../../../client/api.ts';
import { type Html, html, link, type Names, type Part, pageUrl, short } from '../../../../explorer/module.ts';
import type { ListedConcern } from '../../client/recalls.ts';
import { itemLabelOf } from './labels.ts';
import { itemLink, itemUrl } from './links.ts';
import { type MasterNames, nameText } from './master-names.ts';
import type { Concerns } from './recalls.ts';

export type Direction = 'upstream' | 'downstream';

/** What a trace lists. The trace of a container begins with its contents, in both directions. */
export function traceTitle(direction: Direction, steps: readonly TraceStep[]): string {
  if (steps.find(({ depth }) => depth === 1)?.relation === 'inside') return 'What was in it';
  return direction === 'upstream' ? 'What it was made from' : 'What was made from it';
}

const BOX = { width: 184, height: 70 };
/** Height of a line of text in a box. */
const LINE = 14;
/** Distance from one box to the next. */
const PITCH = { column: BOX.width + 44, row: BOX.height + 12 };
const MARGIN = 2;
/** Characters that fit into a box, in the large and in the small font. */
const NAME_LENGTH_MAX = 20;
const LENGTH_MAX = 24;
/** Columns that fit on a page. */
const COLUMNS_MAX = 5;
/** Entries shown of each list. */
const LISTED_MAX = 12;

interface Side {
  readonly steps: readonly TraceStep[];
  /** The row of each step: the middle of those that follow from it. */
  readonly rows: ReadonlyMap<TraceStep, number>;
  /** Whether the columns go to the right or to the left. */
  readonly sign: 1 | -1;
}

/** Arranges the steps on one side. `steps` begins with the thing itself. There are few enough of them to recurse. */
function side(steps: readonly TraceStep[], sign: 1 | -1): Side {
  const after = Map.groupBy(steps, step => step.reachedFrom);
  const rows = new Map<TraceStep, number>();
  let nextRow = 0;
  function place(step: TraceStep): number {
    const nextRows = step.void ? [] : (after.get(step.id) ?? []).map(place);
    const row = nextRows.length === 0 ? nextRow++ : (nextRows[0]! + nextRows.at(-1)!) / 2;
    rows.set(step, row);
    return row;
  }
  if (steps[0] !== undefined) place(steps[0]);
  return { steps, rows, sign };
}

interface Point {
  readonly x: number;
  readonly y: number;
}

const depthOf = (steps: readonly TraceStep[]): number => Math.max(0, ...steps.map(step => step.depth));

/** Draws the graph from both answers of `supply_trace`. */
export function traceGraph(
  upstream: readonly TraceStep[],
  use: readonly TraceStep[],
  names: Pick<Names, 'members'>,
  concerns: Concerns,
  masterNames: MasterNames = new Map(),
): Html {
  // The contents of a container are in both traces. They are shown once, unless something was made from them.
  const before = new Set(upstream.map(({ id }) => id));
  const downstream = use.every(({ id }) => before.has(id)) ? use.slice(0, 1) : use;
  // Each side gets half of the columns, and those that the other side does not need.
  const half = (COLUMNS_MAX - 1) / 2;
  const upToColumn = (steps: readonly TraceStep[], others: readonly TraceStep[]): readonly TraceStep[] =>
    steps.filter(({ depth }) => depth <= half + Math.max(0, half - depthOf(others)));
  const aboutOf: AboutOf = ({ id, issuer, unconfirmed }) => ({
    product: masterNames.has(id) ? nameText(masterNames.get(id)!) : null,
    issuer: unconfirmed ? 'unconfirmed' : issuer === null ? '' : `made by ${names.members.get(issuer) ?? issuer}`,
    mark: MARKS[concerns.get(id) ?? 'none'] ?? '',
  });
  return html`${picture(upToColumn(upstream, downstream), upToColumn(downstream, upstream), aboutOf)}
<div class="steps">${list('upstream', upstream, aboutOf)}${list('downstream', downstream, aboutOf)}</div>
<p class="more">${listLink('upstream', upstream)} ${listLink('downstream', downstream)}</p>`;
}

interface About {
  /**
   * The maker of a thing as text, such as `made by Alta`. The name alone could be taken for the holder. Empty if the
   * maker is not known. Where only a flagged event leads to the thing, it says that instead.
   */
  readonly issuer: string;
  /** Its name in master data. */
  readonly product: string | null;
  /** How a recall concerns it; empty if none does. */
  readonly mark: string;
}
type AboutOf = (step: TraceStep) => About;

/** `steps` begins with the thing itself. */
const listLink = (direction: Direction, steps: readonly TraceStep[]): Part =>
  steps.length < 2
    ? null
    : link(pageUrl('/trace', { id: steps[0]!.id, direction }), `${traceTitle(direction, steps)}, as a list`);

function list(direction: Direction, [, ...steps]: readonly TraceStep[], aboutOf: AboutOf): Part {
  if (steps.length === 0) return null;
  const items = steps.slice(0, LISTED_MAX).map(step => {
    const { issuer, mark } = aboutOf(step);
    return html`<li>${itemLink(step.id)}${mark && html` <strong class="fault">${mark}</strong>`} <small>${issuer}</small></li>`;
  });
  const left = steps.length - items.length;
  return html`<p>${traceTitle(direction, steps)}</p><ul>${items}</ul>${left > 0 ? html`<p>and ${left} more</p>` : null}`;
}

function picture(upstream: readonly TraceStep[], downstream: readonly TraceStep[], aboutOf: AboutOf): Html {
  const sides = [side(upstream, -1), side(downstream, 1)];
  const starts = sides.map(({ steps, rows }) => rows.get(steps[0]!) ?? 0);
  const middle = Math.max(...starts);
  const left = depthOf(upstream);
  const points = new Map<TraceStep, Point>();
  for (const [i, { rows, sign }] of sides.entries())
    for (const [step, row] of rows)
      points.set(step, {
        x: MARGIN + (left + sign * step.depth) * PITCH.column,
        y: MARGIN + (row + middle - starts[i]!) * PITCH.row,
      });
  const width = (left + depthOf(downstream)) * PITCH.column + BOX.width + 2 * MARGIN;
  const height = Math.max(...[...points.values()].map(({ y }) => y)) + BOX.height + MARGIN;
  // The order in which the boxes are read, and visited with the keyboard.
  const boxes = [...points].filter(([step]) => step !== downstream[0]).sort(([, a], [, b]) => a.x - b.x || a.y - b.y);
  return html`<svg width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" \
role="group" aria-label="Graph of its origin and use">
${sides.map(half => lines(half, points))}
${boxes.map(([step, point]) => box(step, point, aboutOf(step)))}
</svg>`;
}

function lines({ steps, sign }: Side, points: ReadonlyMap<TraceStep, Point>): Part {
  const byId = new Map(steps.flatMap(step => (step.void ? [] : [[step.id, points.get(step)!]])));
  return steps.flatMap(step => {
    const far = points.get(step);
    return [step.reachedFrom, ...step.alsoReachedFrom].map(id => {
      const near = id === null ? undefined : byId.get(id);
      if (near === undefined || far === undefined) return null;
      const [from, to] = sign === 1 ? [near, far] : [far, near];
      const x1 = from.x + BOX.width;
      const y1 = from.y + BOX.height / 2;
      const x2 = to.x;
      const y2 = to.y + BOX.height / 2;
      const bend = (x1 + x2) / 2;
      const kind = step.relation === 'lot' || step.void || step.unconfirmed ? 'lot' : 'made';
      return html`<path class="${kind}" d="M${x1} ${y1}C${bend} ${y1} ${bend} ${y2} ${x2} ${y2}"/>`;
    });
  });
}

const MARKS: Partial<Record<ListedConcern | 'none', string>> = {
  itself: 'recalled',
  itsLot: 'recalled with its lot',
  itsClass: 'recalled with its kind',
  wasIn: 'affected by a recall',
  madeFrom: 'affected by a recall',
  contains: 'contains recalled goods',
  contained: 'held recalled goods',
  itemsOfIt: 'partly recalled',
  allItems: 'affected by a recall',
  perhaps: 'perhaps recalled',
  unconfirmed: 'unconfirmed recall',
  unknown: 'recalls not checked',
};

function box({ id, depth }: TraceStep, { x, y }: Point, { issuer, mark, product }: About): Html {
  const { name, of } = itemLabelOf(id);
  const middle = x + BOX.width / 2;
  const below = [product ?? of, mark, issuer].filter(line => line !== '');
  const first = y + (BOX.height - below.length * LINE) / 2 + 4;
  const title = short(name, NAME_LENGTH_MAX - 7, 6);
  const text = html`<text x="${middle}" y="${first}" text-anchor="middle">${title}</text>`;
  const others = below.map(
    (line, i) =>
      html`<text class="${line === mark ? 'fault' : 'of'}" x="${middle}" y="${first + (i + 1) * LINE}" \
text-anchor="middle">${short(line, LENGTH_MAX, 3)}</text>`,
  );
  const classes = [depth === 0 ? 'here' : '', mark && 'recalled'].join(' ').trim();
  return html`<a href="${itemUrl(id)}"${classes === '' ? null : html` class="${classes}"`}>\
<title>${[name, ...below].join(', ')}</title>\
<rect x="${x}" y="${y}" width="${BOX.width}" height="${BOX.height}" rx="8"/>${text}${others}</a>
`;
}
