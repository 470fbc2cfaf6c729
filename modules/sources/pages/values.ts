/** Shows decoded values, and the view functions of a contract. All of it is users' text, which `html` escapes. */
import type { ContractView, Decoded, DecodedArgument, DecodedWord } from '../../../client/api.ts';
import {
  type Fact,
  facts,
  type Html,
  html,
  joined,
  type PageHandler,
  type Part,
  page,
  timeElement,
} from '../../../explorer/module.ts';
import { addressLink, addressUrl, partyLink, tokenAmount } from '../../evm/pages/links.ts';

/** Of one line. The page of the transaction has more. */
const LINE_LENGTH_MAX = 300;

function wordPart({ type, text, value, token }: DecodedWord): Part {
  if (type === 'address') return partyLink(value!);
  if (type === 'amount') return html`<span title="${value!} base units">${tokenAmount(BigInt(value!), token!)}</span>`;
  return type === 'time' ? timeElement(text) : text;
}

const valuePart = ({ words }: DecodedArgument): Html => html`<bdi>${words.map(wordPart)}</bdi>`;

/** A function, and each of its arguments on a line. */
export function callFacts({ name, arguments: given }: Decoded): Part {
  const lines = given?.map((argument, at): Fact => [argument.name || `${at + 1}.`, valuePart(argument)]);
  const misfit: Fact = ['Arguments', 'They do not fit the ABI, or are too long.'];
  return facts([['Function', html`<b>${name}</b>`], ...(lines ?? [misfit])]);
}

/** Such as `deposit(amount: 1250)`. */
export function decodedLine({ name, arguments: given }: Decoded): Html {
  const shown: Part[] = [];
  let length = 0;
  for (const argument of given ?? []) {
    length += argument.words.reduce(
      (sum, { type, text }) => sum + (type === 'text' ? text.length : 20),
      argument.name.length,
    );
    if (length > LINE_LENGTH_MAX) break;
    shown.push([argument.name && `${argument.name}: `, valuePart(argument)]);
  }
  if (given?.length !== shown.length) shown.push('…');
  return html`<b>${name}</b>(${joined(shown)})`;
}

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
