/** The view functions of a contract: their results, and forms for those that take arguments. */
import type { ContractView } from '../../../client/api.ts';
import {
  type Fact,
  facts,
  type Html,
  html,
  joined,
  type PageHandler,
  type Part,
  page,
} from '../../../explorer/module.ts';
import { addressLink, addressUrl } from '../../evm/pages/links.ts';
import { valuePart } from './values.ts';

/** The most that a node takes. */
const INPUTS_MAX = 32;

function resultPart({ results, failure }: ContractView): Part {
  if (results === null) return html`<span class="doubt">No result: <bdi>${failure}</bdi></span>`;
  if (results.length === 0) return 'nothing';
  const named = results.length > 1;
  return joined(results.map(result => [named && result.name ? `${result.name}: ` : null, valuePart(result)]));
}

function form(address: string, { signature, inputs }: ContractView, given: readonly string[] = []): Html {
  const fields = inputs.map(
    ({ name, type }, at) =>
      html`<label>${name || type}\
<input name="a${at}" value="${given[at] ?? ''}" placeholder="${type}" maxlength="1000"></label>`,
  );
  return html`<form class="filters" action="${addressUrl(address)}/view">\
<input type="hidden" name="function" value="${signature}">${fields}<button>Show</button></form>`;
}

/** Null if it has none. */
export function viewList(address: string, views: readonly ContractView[]): Part {
  const results = views.filter(({ inputs }) => inputs.length === 0);
  const forms = views.filter(({ inputs }) => inputs.length > 0 && inputs.length <= INPUTS_MAX);
  return facts([
    ...results.map((view): Fact => [view.name, resultPart(view)]),
    ...forms.map((view): Fact => [view.name, form(address, view)]),
  ]);
}

/** The arguments are `a0`, `a1` and so on. */
export const view: PageHandler = async (call, query) => {
  const { address = '', function: signature = '' } = query;
  const given = Array.from({ length: INPUTS_MAX }, (_, at) => query[`a${at}`]).filter(text => text !== undefined);
  const answer = await call('sources_callView', { address, signature, arguments: given });
  if (!answer.ok) return answer;
  return page(
    `${answer.value.name} of ${address}`,
    html`<h1><b>${answer.value.name}</b> of ${addressLink(address)}</h1>
${form(address, answer.value, given)}
${facts([['Result', resultPart(answer.value)]])}`,
  );
};
