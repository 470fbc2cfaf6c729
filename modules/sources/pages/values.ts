/** Shows decoded values. All of them are users' text, which `html` escapes. */
import type { Decoded, DecodedArgument, DecodedWord } from '../../../client/api.ts';
import { type Fact, facts, type Html, html, joined, type Part, timeElement } from '../../../explorer/module.ts';
import { partyLink, tokenAmount } from '../../evm/pages/links.ts';

/** Of one line. The page of the transaction has more. */
const LINE_LENGTH_MAX = 300;

function wordPart({ type, text, value, token }: DecodedWord): Part {
  if (type === 'address') return partyLink(value!);
  if (type === 'amount') return html`<span title="${value!} base units">${tokenAmount(BigInt(value!), token!)}</span>`;
  return type === 'time' ? timeElement(text) : text;
}

export const valuePart = ({ words }: DecodedArgument): Html => html`<bdi>${words.map(wordPart)}</bdi>`;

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
