/** Replaces what the pages of `evm` show in hex, as far as ABIs are published. */
import type { Decoded } from '../../../client/api.ts';
import {
  amountText,
  facts,
  fillPlaceholders,
  type Html,
  html,
  type Part,
  placeholdersIn,
  type RpcCall,
} from '../../../explorer/module.ts';
import { addressLink } from '../../evm/pages/links.ts';
import { withoutLateZeros } from '../client/amounts.ts';
import { askAll, QUESTIONS_MAX, type Question } from '../client/questions.ts';
import { contractSections } from './contract.ts';
import { argumentFacts, decodedLine } from './values.ts';

/** A transaction can have thousands of logs. Those beyond stay in hex. */
const CALLS_MAX = 3;

async function fillSections(call: RpcCall, body: Html): Promise<Html> {
  const [address] = placeholdersIn(body, ['evmSource']);
  if (address === undefined) return body;
  const sections = await contractSections(call, address);
  return fillPlaceholders(body, { evmViews: () => sections.views, evmSource: () => sections.source });
}

async function fillDecoded(call: RpcCall, body: Html): Promise<Html> {
  const kinds = ['evmCall', 'evmArguments', 'evmRevert', 'evmLog'];
  const ids = placeholdersIn(body, kinds).slice(0, CALLS_MAX * QUESTIONS_MAX);
  const questions = new Map(ids.map(id => [id, JSON.parse(id) as Question]));
  const answers = await askAll(items => call('sources_decode', { items }), [...questions.values()], CALLS_MAX);
  if (!answers.ok) return body;
  const filler =
    (show: (decoded: Decoded, question: Question) => Part | undefined) =>
    (id: string): Part | undefined => {
      const question = questions.get(id);
      const decoded = question && answers.value.get(question);
      return decoded && show(decoded, question);
    };
  return fillPlaceholders(body, {
    evmCall: filler((decoded, { address }) => html`Call of ${decodedLine(decoded)} on ${addressLink(address)}`),
    evmArguments: filler(({ name, arguments: given }, { type }) =>
      facts([
        type === 'deployment'
          ? ['Constructor', given?.length === 0 ? null : 'with these arguments']
          : ['Function', html`<b>${name}</b>`],
        ...(given === null
          ? [['Arguments', 'They do not fit the ABI, or are too long.'] as const]
          : argumentFacts(given)),
      ]),
    ),
    evmRevert: filler(decodedLine),
    // Hex says more than a name alone.
    evmLog: filler((decoded, { address }) =>
      decoded.arguments === null ? undefined : html`Event ${decodedLine(decoded)} of ${addressLink(address)}`,
    ),
  });
}

/** An amount shows a link, which gets its name in the same call. */
async function fillNames(call: RpcCall, body: Html): Promise<Html> {
  const addresses = placeholdersIn(body, ['evmName']).slice(0, 2 * QUESTIONS_MAX);
  const batches = [addresses.slice(0, QUESTIONS_MAX), addresses.slice(QUESTIONS_MAX)].filter(
    ({ length }) => length > 0,
  );
  const answers = await Promise.all(batches.map(some => call('sources_getNames', { addresses: some })));
  const found = answers.flatMap((answer, at) => (answer.ok ? answer.value : batches[at]!.map(() => null)));
  // The pages of `evm` show the tokens of the ledger.
  const known = new Map(
    addresses.map((address, at) => [address, found[at]?.unit?.symbol.startsWith('"') === false ? null : found[at]]),
  );
  const withAmounts = fillPlaceholders(body, {
    evmAmount(id) {
      const [units, address] = id.split(' ') as [string, string];
      const unit = known.get(address)?.unit;
      return unit
        ? html`${withoutLateZeros(amountText(units, unit.decimals))} ${unit.symbol} of ${addressLink(address)}`
        : undefined;
    },
  });
  return fillPlaceholders(withAmounts, {
    evmName: (address, shown) => (known.get(address)?.name ? html`${known.get(address)!.name} ${shown}` : undefined),
  });
}

export async function fillFromSources(call: RpcCall, body: Html): Promise<Html> {
  return fillNames(call, await fillDecoded(call, await fillSections(call, body)));
}
