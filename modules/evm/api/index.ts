import { loadInterpreter } from '#evm';
import type { ModuleApi } from '../../../node/module.ts';
import { callIndex } from '../indexes/calls.ts';
import { pastIndex, tokenIndex } from '../indexes/past.ts';
import { runIndex } from '../indexes/runs.ts';
import { accountMethods, addressSearchMethods, stateMethods } from './accounts.ts';
import { createBlockViews } from './block-views.ts';
import { blockMethods } from './blocks.ts';
import { callMethods } from './calls.ts';
import { contractCallMethods } from './contract-calls.ts';
import { filterMethods, logMethods } from './filters.ts';
import { networkMethods } from './network.ts';
import { poolMethods } from './pool.ts';
import { subscriptionMethods } from './subscriptions.ts';
import { traceMethods } from './traces.ts';
import { transactionMethods } from './transactions.ts';
import { Trials } from './trials.ts';

const GROUPS = [
  accountMethods,
  stateMethods,
  addressSearchMethods,
  contractCallMethods,
  callMethods,
  traceMethods,
  transactionMethods,
  poolMethods,
  blockMethods,
  logMethods,
  filterMethods,
  subscriptionMethods,
  networkMethods,
];

export const evmApi: ModuleApi = {
  name: 'evm',
  load: loadInterpreter,
  methods(given) {
    const ports = { ...given, viewAt: createBlockViews(given), trials: new Trials(given) };
    return GROUPS.flatMap(methodsOf => methodsOf(ports));
  },
  indexes: [runIndex, callIndex, pastIndex, tokenIndex],
};
