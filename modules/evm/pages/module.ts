import type { KnownTransaction } from '../../../client/api.ts';
import { facts, rows, section } from '../../../explorer/components.ts';
import { html } from '../../../explorer/html.ts';
import { accountLink, memberLink, transactionUrl } from '../../../explorer/links.ts';
import { described, type ModulePages } from '../../../explorer/module-pages.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import type { ModuleSearch } from '../../../explorer/searcher.ts';
import { runIn } from '../rules/events.ts';
import { contract, contracts } from './contract.ts';
import { addressLink, addressUrl, hexText, logRow } from './logs.ts';

async function runOfTransaction(call: RpcCall, { receipt }: KnownTransaction) {
  const run = runIn(receipt?.events ?? []);
  if (run === null) return {};
  const sent = await call('eth_getTransactionByHash', { hash: run.hash });
  const summary = facts([
    ['Hash', hexText(run.hash)],
    ['From', addressLink(run.from)],
    ['Contract', run.to && addressLink(run.to)],
    ['Deployed', run.created && addressLink(run.created)],
    ['Input', sent.ok && sent.value && run.to ? hexText(sent.value.input) : null],
    ['Gas used', run.gasUsed],
  ]);
  return { body: () => section('Contract call', [summary, rows(run.logs.map(log => logRow(log)))]) };
}

const search: ModuleSearch = {
  addressOfId: async (_call, text) => (/^0x[\da-f]{40}$/i.test(text) ? addressUrl(text) : null),
  async addressOfHash(call, digits) {
    const found = await call('eth_getTransactionReceipt', { hash: `0x${digits}` });
    return found.ok && found.value ? transactionUrl(found.value.quorateTransaction) : null;
  },
};

export const evmPages: ModulePages = {
  routes: { '/contracts': contracts, '/contract/:address': contract },
  navigation: [{ rank: 55, name: 'Contracts', to: '/contracts' }],
  search,
  concern: ({ code, concerns, reason }) => (code === 'REVERTED' ? (reason ?? hexText(concerns)) : null),
  additions: { transaction: runOfTransaction },
  operations: {
    'evm.allow': described<{ address: string; member: string; mayDeploy: boolean }>(
      ({ address, member, mayDeploy }, names) =>
        html`Permission for ${addressLink(address)} to send${mayDeploy ? ' and deploy' : null} for ${memberLink(names, member)}`,
    ),
    'evm.revoke': described<{ address: string }>(
      ({ address }) => html`End of the permission for ${addressLink(address)}`,
    ),
    'evm.link': described<{ account: string }>(
      ({ account }, names) => html`Link of ${accountLink(names, account)} to its address in contracts`,
      { isAuxiliary: () => true },
    ),
    'evm.call': described<{ to: string | null }>(({ to }) =>
      to === null ? html`Deployment of a contract` : html`Call of the contract ${addressLink(to)}`,
    ),
    'evm.indexSupply': described(() => html`Index of earlier goods for contracts`),
    'evm.transact': described(() => html`Ethereum transaction`),
  },
};
