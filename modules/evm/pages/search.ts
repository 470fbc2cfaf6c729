/** Finds Ethereum's addresses and hashes. */
import {
  accountUrl,
  html,
  type ModuleSearch,
  NAMED_MAX,
  parseShortened,
  type Search,
  transactionUrl,
} from '../../../explorer/module.ts';
import { keylessAccountOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';
import { addressUrl } from './links.ts';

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

export const search: ModuleSearch = {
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
