import {
  accountLink,
  accountUrl,
  described,
  html,
  type ModulePages,
  type ModuleSearch,
  memberLink,
  NAMED_MAX,
  parseShortened,
  type Search,
  transactionUrl,
} from '../../../explorer/module.ts';
import { keylessAccountOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';
import { keylessAccount } from './account.ts';
import { callDescriptions, callSections, customError } from './calls.ts';
import { contract, contracts } from './contract.ts';
import { addressLink, addressUrl, fillMembersAndAmounts } from './links.ts';

const shortenedAddresses: Search = async (call, text, onGivenUp) => {
  const { start, end } = parseShortened(text) ?? { start: text.toLowerCase(), end: '' };
  const found = /^0x[\da-f]{4,39}$/.test(start) ? await call('evm_findAddresses', { start }) : null;
  if (!found?.ok) return [];
  const { addresses, isComplete } = found.value;
  if (!isComplete) onGivenUp('addresses');
  return addresses
    .filter(address => address.endsWith(end))
    .map(address => ({
      to: addressUrl(address),
      name: html`<code>${address}</code>`,
      about: 'Ethereum address',
      isPartial: !isComplete,
    }));
};

/** Lists shorten the account of a contract like any other, but no member has it. */
const shortenedAccounts: Search = async (call, text, onGivenUp) => {
  const { start, end } = parseShortened(text) ?? {};
  if (start === undefined || !end || !keylessAccountOf(ZERO_ADDRESS).startsWith(start)) return [];
  const list = await call('evm_listContracts', { limit: NAMED_MAX });
  if (!list.ok) return [];
  const isPartial = list.value.next !== null;
  if (isPartial) onGivenUp('contracts');
  return list.value.items
    .map(({ address }) => keylessAccountOf(address as Hex))
    .filter(account => account.endsWith(end))
    .map(account => ({
      to: accountUrl(account),
      name: html`<code>${account}</code>`,
      about: 'Account of a contract',
      isPartial,
    }));
};

/** Finds Ethereum's addresses and hashes. */
const search: ModuleSearch = {
  addressOfId: async (_call, text) => (/^0x[\da-f]{40}$/i.test(text) ? addressUrl(text) : null),
  async addressOfHash(call, digits) {
    const found = await call('eth_getTransactionReceipt', { hash: `0x${digits}` });
    const receipt = found.ok ? found.value : null;
    // The transaction that reports payments has no id, and leads to its block.
    if (receipt && !/^0+$/.test(receipt.quorateTransaction)) return transactionUrl(receipt.quorateTransaction);
    const block = await call('eth_getBlockByHash', { block: receipt?.blockHash ?? `0x${digits}` });
    return block.ok && block.value ? `/block/${block.value.extraData.slice(2)}` : null;
  },
  searchers: [
    { rank: 85, words: /^(contract|address)$/, exact: shortenedAddresses },
    { rank: 86, words: /^account$/, exact: shortenedAccounts },
  ],
};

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
