/** Replaces what the pages of `evm` show in hex, as far as ABIs are published. */
import type { Decoded, Methods } from '../../../client/api.ts';
import {
  amountText,
  described,
  fillPlaceholders,
  type Html,
  html,
  type ModulePages,
  type Part,
  placeholdersIn,
  type RpcCall,
  valuesOf,
} from '../../../explorer/module.ts';
import { addressLink } from '../../evm/pages/links.ts';
import { withoutLateZeros } from '../client/amounts.ts';
import { askAll, QUESTIONS_MAX, type Question } from '../client/questions.ts';
import { contractSections, file } from './contract.ts';
import { callFacts, decodedLine, view } from './values.ts';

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
    evmArguments: filler(callFacts),
    evmRevert: filler(decodedLine),
    // Hex says more than a name alone.
    evmLog: filler((decoded, { address }) =>
      decoded.arguments === null ? undefined : html`Event ${decodedLine(decoded)} of ${addressLink(address)}`,
    ),
  });
}

type Named = NonNullable<Methods['sources_getNames']['result'][number]>;

/** Without the tokens of the ledger, which the pages of `evm` show. */
async function fetchContracts(call: RpcCall, all: readonly string[]): Promise<ReadonlyMap<string, Named>> {
  const known = new Map<string, Named>();
  for (let from = 0; from < Math.min(all.length, CALLS_MAX * QUESTIONS_MAX); from += QUESTIONS_MAX) {
    const addresses = all.slice(from, from + QUESTIONS_MAX);
    const [found = []] = valuesOf([await call('sources_getNames', { addresses })]);
    for (const [at, contract] of found.entries()) if (contract?.token === null) known.set(addresses[at]!, contract);
  }
  return known;
}

async function fillNames(call: RpcCall, body: Html): Promise<Html> {
  // Each amount shows a link to its token, so those are among these.
  const known = await fetchContracts(call, placeholdersIn(body, ['evmName']));
  const withAmounts = fillPlaceholders(body, {
    evmAmount(id) {
      const [units, address] = id.split(' ') as [string, string];
      const unit = known.get(address)?.unit;
      if (!unit) return undefined;
      return html`${withoutLateZeros(amountText(units, unit.decimals))} ${unit.symbol} of ${addressLink(address)}`;
    },
  });
  return fillPlaceholders(withAmounts, {
    evmName(address, shown) {
      const name = known.get(address)?.name;
      return name ? html`${name} ${shown}` : undefined;
    },
  });
}

/** It must come before `evmPages`, which fills in the members and amounts that this one adds to a page. */
export const sourcesPages: ModulePages = {
  routes: { '/contract/:address/source': file, '/contract/:address/view': view },
  complete: async (call, body) => fillNames(call, await fillDecoded(call, await fillSections(call, body))),
  operations: {
    'sources.store': described(() => html`Upload of a part of a contract’s source`, { isAuxiliary: () => true }),
    'sources.publish': described<{ contract: string }>(
      ({ contract }) => html`Publication of the source of ${addressLink(contract)}`,
    ),
  },
};
