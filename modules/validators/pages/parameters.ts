/** The page of the engine and the parameters: what is in force, what is decided, and what is proposed. */

import type { ParameterState } from '../../../client/api.ts';
import {
  blockLink,
  facts,
  fetchNames,
  html,
  type PageHandler,
  page,
  section,
  table,
} from '../../../explorer/module.ts';
import { rangeText, valuesText, valueText } from '../client/parameter-texts.ts';
import { openProposalList } from './proposals.ts';

export const parameters: PageHandler = async call => {
  const [found, names] = await Promise.all([call('validator_getParameters', {}), fetchNames(call, [])]);
  if (!found.ok) return found;
  const { engines, scheduled } = found.value;
  const history = engines.map(({ engine, from }, at) =>
    at === 0 ? engine : html`, then ${engine} after block ${blockLink(from - 1)}`,
  );
  const figures = facts([
    ['Consensus engine', found.value.engine],
    ['Engines so far', engines.length === 1 ? null : history],
  ]);
  const inForce = table<ParameterState>(
    'Values in force',
    [
      { name: 'Name', cell: ({ name }) => name },
      { name: 'Value', isNumber: true, cell: ({ value }) => valueText(value) },
      { name: 'Range', isNumber: true, cell: ({ range }) => rangeText(range) },
    ],
    found.value.parameters,
  );
  const later = scheduled.map(({ from, values }) => html`<p>From block ${from}: ${valuesText(values)}</p>`);
  const proposed = await openProposalList(call, names);
  return page(
    'Parameters',
    html`<h1>Parameters</h1>
${figures}
${proposed === null ? null : section('Proposed changes', proposed)}
${later.length === 0 ? null : section('Decided changes', later)}
${section('Values in force', [html`<p class="note">Sizes are in bytes, and times in milliseconds.</p>`, inForce])}`,
  );
};
