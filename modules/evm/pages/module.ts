import { accountLink, described, html, type ModulePages, memberLink } from '../../../explorer/module.ts';
import { keylessAccount } from './account.ts';
import { callDescriptions, callSections, customError } from './calls.ts';
import { contract } from './contract.ts';
import { contracts } from './contracts.ts';
import { addressLink, fillMembersAndAmounts } from './links.ts';
import { search } from './search.ts';

export const evmPages: ModulePages = {
  routes: { '/contracts': contracts, '/contract/:address': contract },
  navigation: [{ rank: 55, name: 'Contracts', to: '/contracts' }],
  search,
  concern(receipt, transaction) {
    const { code, concerns, reason } = receipt;
    if (code !== 'REVERTED') return null;
    return reason ?? customError(receipt, transaction, html`<code>${concerns}</code>`) ?? 'without a reason';
  },
  remark(receipt, transaction) {
    const error = customError(receipt, transaction, html`<code>${receipt.concerns.slice(0, 10)}</code>`);
    return error && html`error: ${error}`;
  },
  complete: fillMembersAndAmounts,
  keylessAccount,
  additions: { transaction: async (_call, known) => ({ body: () => callSections(known) }) },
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
    'evm.indexSupply': described(() => html`Index of earlier goods for contracts`),
    ...callDescriptions,
  },
};
