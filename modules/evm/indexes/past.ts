import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { PastIndex, StateIndex } from '../../../node/module.ts';
import { ethereumHash, summaries } from '../rules/headers.ts';
import { evm } from '../rules/module.ts';
import type { Hex } from '../rules/port.ts';
import { standInForCall, standInForPayments } from './stand-in.ts';

export const blockName = (hash: Hex): string => `block ${hash}`;
export const standInName = (hash: Hex): string => `transaction ${hash}`;
export const PAYMENTS_NAME = 'has payments';

export const pastIndex: PastIndex = {
  type: 'past',
  prefixes: [evm.name, ...evm.uses].map(name => `${name}/`),
  namesOf({ block, receipts, changes }) {
    const encoded = changes.get(summaries.path());
    if (!encoded) return [];
    const summary = decodeTrusted(summaries.codec, encoded);
    const names = [blockName(ethereumHash(block, summary))];
    if (summary.hasPayments) names.push(PAYMENTS_NAME, standInName(standInForPayments(block).hash));
    if (!summary.hasRuns) return names;
    for (const [index, { transaction, events }] of receipts.entries())
      if (events.some(({ kind, attributes }) => kind === 'evm.executed' && attributes.hash!.endsWith(transaction)))
        names.push(standInName(standInForCall(block.transactions[index]!, summary.gasMax).hash));
    return names;
  },
};

export const TOKENS_PREFIX = 'tokens/token/';

/** For the balances of an account that is linked. */
export const tokenIndex: StateIndex = {
  type: 'state',
  name: 'index of tokens',
  prefix: 'tokens/',
  listedKeys: key => (key.startsWith(TOKENS_PREFIX) ? [key] : []),
};
