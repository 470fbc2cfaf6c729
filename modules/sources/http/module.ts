/** Explains why a call has reverted, by the published source of its contract. */
import type { ModuleHttp } from '../../../gateways/http/module.ts';
import { askAll, callsIn } from '../client/questions.ts';

export const sourcesHttp: ModuleHttp = {
  async explainRefusal(rpc, transaction, receipt) {
    const reverts = callsIn(transaction, receipt).flatMap(({ revert }) => revert ?? []);
    const decoded = await askAll(items => rpc.call('sources_decode', { items, consistency: 'local' }), reverts);
    const [error] = decoded.ok ? decoded.value.values() : [];
    return error?.text;
  },
};
