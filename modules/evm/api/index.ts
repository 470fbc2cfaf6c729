import { loadInterpreter } from '#evm';
import type { ModuleApi } from '../../../node/module.ts';
import { callIndex } from '../indexes/calls.ts';
import { runIndex } from '../indexes/runs.ts';
import { accountMethods } from './accounts.ts';
import { addressSearchMethods } from './address-search.ts';
import { createBlockViews } from './block-views.ts';
import { blockMethods } from './blocks.ts';
import { callMethods } from './calls.ts';
import { contractCallMethods } from './contract-calls.ts';
import { filterMethods } from './filters.ts';
import { networkMethods } from './network.ts';
import { createPending } from './pending.ts';
import { subscriptionMethods } from './subscriptions.ts';
import { transactionMethods } from './transactions.ts';

const GROUPS = [
  accountMethods,
  addressSearchMethods,
  contractCallMethods,
  callMethods,
  transactionMethods,
  blockMethods,
  filterMethods,
  subscriptionMethods,
  networkMethods,
];

export const evmApi: ModuleApi = {
  name: 'evm',
  load: loadInterpreter,
  methods({ chain, state, submitter, pool, feedOf }) {
    const viewAt = createBlockViews(chain);
    const pending = createPending(pool);
    return GROUPS.flatMap(methodsOf => methodsOf({ chain, state, submitter, feedOf, viewAt, pending }));
  },
  indexes: [runIndex, callIndex],
};
