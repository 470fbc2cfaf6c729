/** Charts of what sensors have measured: one for each property and unit. */

import { capitalize, chart, charts, type Part, paragraph } from '../../../../explorer/module.ts';
import { termText } from '../../client/event-additions.ts';
import { lastPart } from '../../queries/search-terms.ts';
import type { EventSummary, Reading } from './event.ts';

/** A sender can report as many properties and values as fit into its events. */
const CHARTS_MAX = 6;
const POINTS_MAX = 1_000;

type Point = Reading & { readonly at: number };

const SERIES = [
  { name: 'Value', of: ({ numbers }: Point) => numbers.value ?? numbers.mean, isBound: false },
  { name: 'Least', of: ({ numbers }: Point) => numbers.least, isBound: true },
  { name: 'Greatest', of: ({ numbers }: Point) => numbers.most, isBound: true },
];

function chartOf(all: readonly Point[]): Part {
  const { what, substance, unit } = all[0]!;
  const points = all.toSorted((a, b) => a.at - b.at).slice(-POINTS_MAX);
  const series = SERIES.map(({ name, of, isBound }) => ({ name, isBound, values: points.map(of) })).filter(
    ({ values }) => values.some(value => value !== null),
  );
  const numbers = series.flatMap(({ values }) => values.filter(value => value !== null));
  const count = points.length < all.length ? `the last ${points.length} of ${all.length}` : points.length;
  return chart(
    capitalize(termText(what)) + (substance === null ? '' : ` of ${lastPart(substance)}`),
    `${count} readings, from ${Math.min(...numbers)} to ${Math.max(...numbers)} ${unit}`,
    { times: points.map(({ at }) => at), series, unit },
  );
}

/** A reading without a time of its own has that of its event. Null if nothing was measured twice. */
export function readingCharts(events: readonly EventSummary[]): Part {
  const points = events
    .flatMap(({ readings, time }) => readings.map(each => ({ ...each, at: Date.parse(each.time ?? time ?? '') })))
    .filter(point => !Number.isNaN(point.at) && SERIES.some(({ of }) => of(point) !== null));
  const groups = Map.groupBy(points, ({ what, substance, unit }) => JSON.stringify([termText(what), substance, unit]));
  const series = [...groups.values()].filter(({ length }) => length > 1);
  const drawn = charts(series.slice(0, CHARTS_MAX).map(chartOf));
  const left = series.length - CHARTS_MAX;
  return left > 0
    ? [drawn, paragraph(`${left} more properties were measured. The details of each event list them.`)]
    : drawn;
}
