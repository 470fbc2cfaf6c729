/**
 * Draws a recall as one tree, from the recalled thing to all that it affects, each with its present holder. It is made
 * of nested lists, so that its text wraps on any screen and is read in order.
 */

import type { RecallStep, Stock } from '../../../../client/api.ts';
import { type Html, html, joined, link, type Names, type Part, pageUrl } from '../../../../explorer/module.ts';
import { isAffected, isToInspect } from '../../client/recall-summary.ts';
import { classUriOf } from '../../rules/epcis/epc-id.ts';
import { itemLabelOf, quantityText } from './labels.ts';
import { itemUrl } from './links.ts';
import { nameAlone, nameBefore } from './master-names.ts';
import { BY_UNCONFIRMED } from './unconfirmed.ts';
import { whereWords } from './whereabouts.ts';

/** Things that differ only in their serial number, and what follows from any of them. */
interface Branch {
  readonly steps: readonly RecallStep[];
  readonly branches: readonly Branch[];
  /** Whether more follows from it than is drawn. */
  readonly isCut: boolean;
}

/** Levels that fit side by side on a page, and indented on a phone. */
const COLUMNS_MAX = 5;
const LEVELS_MAX = 8;
/** Things, and places of a lot, that a box names. */
const NAMED_MAX = 6;

/** A thousand bottles of one lot at one retailer are one box. */
function boxKey({ id, reason, void: isVoid, unconfirmed, lot, where }: RecallStep): string {
  if (where === null) return JSON.stringify([id, isVoid]);
  const product = itemLabelOf(id).of === '' ? null : classUriOf(id);
  return JSON.stringify([reason, isVoid, unconfirmed, product, lot, where.status, where.member, where.to]);
}

function branchOf(
  steps: readonly RecallStep[],
  after: ReadonlyMap<string | null, RecallStep[]>,
  level: number,
): Branch {
  const following = steps.flatMap(step => (step.void ? [] : (after.get(step.id) ?? [])));
  if (level === LEVELS_MAX) return { steps, branches: [], isCut: following.length > 0 };
  const groups = [...Map.groupBy(following, boxKey).values()];
  return { steps, branches: groups.map(group => branchOf(group, after, level + 1)), isCut: false };
}

const levelsOf = ({ branches }: Branch): number => 1 + Math.max(0, ...branches.map(levelsOf));

/** A line without words means that a thing was made from the one before it. */
const REASONS: Readonly<Record<RecallStep['reason'], string | null>> = {
  bad: null,
  madeFrom: null,
  belongsTo: 'belongs to it',
  wasIn: 'was in it',
  contained: 'contained it',
  packedWith: 'packed with it',
  perhapsStandsFor: 'may include it',
  perhapsMadeFrom: 'may be made from it',
};

/** What the graph says of the things that it begins with. */
export type StartMark = 'Recalled' | 'Affected' | 'Starting point';

function markOf(step: RecallStep, start: StartMark): string {
  if (step.reason === 'bad') return start;
  if (isAffected(step)) return start !== 'Starting point' ? 'Affected' : 'Would be affected';
  return isToInspect(step) ? 'To be checked' : 'Not affected';
}

const andMore = ({ length }: readonly unknown[]): Part =>
  length > NAMED_MAX ? ` and ${length - NAMED_MAX} more` : null;

function thingsPart(steps: readonly RecallStep[]): Html {
  const { id, lot } = steps[0]!;
  const { of } = itemLabelOf(id);
  const isOneKind = steps.length === 1 || of !== '';
  const links = steps.slice(0, NAMED_MAX).map((step, i) => {
    const { name } = itemLabelOf(step.id);
    // `Item 1, 2, 3`. Containers have no product in common, but each may have a name.
    return link(
      itemUrl(step.id),
      isOneKind ? (i === 0 ? name : name.replace(/^Item /, '')) : html`${nameBefore(step.id)}${name}`,
    );
  });
  const ofLot = lot && html` of ${link(itemUrl(lot), itemLabelOf(lot).name.replace(' ', '\u00a0'))}`;
  return html`${isOneKind ? nameAlone(steps.length === 1 ? id : classUriOf(id)) : null}\
<span>${joined(links)}${andMore(steps)}${ofLot}</span>${of && html`<small>${of}</small>`}`;
}

/** What can still be fetched back comes first. */
const isGone = ({ status }: Stock): number => Number(status === 'consumed' || status === 'decommissioned');

function holdersPart(steps: readonly RecallStep[], names: Names): Part {
  const { where, stock, stockIncomplete } = steps[0]!;
  if (where !== null)
    return html`<p>${whereWords(names, where)}${steps.length > 1 ? ` (${steps.length}\u00a0items)` : null}</p>`;
  const parts = stock.toSorted((a, b) => isGone(a) - isGone(b)).slice(0, NAMED_MAX);
  return [
    parts.map(
      part =>
        html`<p>${whereWords(names, part)} (${quantityText(part.quantity, part.unit).replace(' ', '\u00a0')})</p>`,
    ),
    stock.length > NAMED_MAX || stockIncomplete ? html`<p>There may be more elsewhere</p>` : null,
  ];
}

/** `steps` begins with the bad things. */
export function recallGraph(steps: readonly RecallStep[], names: Names, start: StartMark): Part {
  if (steps.length === 0) return null;
  const after = Map.groupBy(steps, step => step.reachedFrom);
  const roots = [...Map.groupBy(after.get(null) ?? [], boxKey).values()].map(group => branchOf(group, after, 1));
  function draw({ steps, branches, isCut }: Branch): Html {
    const step = steps[0]!;
    const reason = step.void ? 'by an event that was declared an error' : REASONS[step.reason];
    const style = `box${isAffected(step) ? ' affected' : ''}${step.unconfirmed ? ' unconfirmed' : ''}`;
    return html`<li><div class="${style}"><strong>${markOf(step, start)}</strong>\
${thingsPart(steps)}${reason && html`<small>${reason}</small>`}${step.unconfirmed ? html`<small>${BY_UNCONFIRMED}</small>` : null}\
${holdersPart(steps, names)}\
${isCut ? html`<p>${link(pageUrl('/recall', { id: step.id }), 'What follows from it')}</p>` : null}</div>\
${branches.length === 0 ? null : html`<ul>${branches.map(draw)}</ul>`}</li>\n`;
  }
  return roots.map(
    root =>
      html`<ul class="tree${levelsOf(root) <= COLUMNS_MAX ? ' across' : ''}" aria-label="Graph of the recall">${draw(root)}</ul>`,
  );
}
