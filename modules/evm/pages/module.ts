import type { AccountState } from '../../../client/api.ts';
import {
  accountLink,
  accountUrl,
  described,
  html,
  type KeylessAccount,
  link,
  type ModulePages,
  type ModuleSearch,
  memberLink,
  NAMED_MAX,
  parseShortened,
  type RpcCall,
  type Search,
  transactionUrl,
} from '../../../explorer/module.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isDeadEnd, keylessAccountOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';
import { callDescriptions, callSections, customError } from './calls.ts';
import { contract, contracts } from './contract.ts';
import { addressLink, addressUrl, fillMembersAndAmounts } from './links.ts';

/** Says on the page of an account that it is the one of a contract or of an Ethereum key. */
async function keylessAccount(call: RpcCall, { address: account }: AccountState): Promise<KeylessAccount | null> {
  if (!isAddress(account)) return null;
  const address = evmAddressOf(account);
  if (account !== keylessAccountOf(address) || isDeadEnd(address)) return null;
  const shown = addressLink(address);
  const found = await call('evm_getAddress', { address });
  const ofKey = { owner: 'an Ethereum address', signer: html`The Ethereum key of <code>${address}</code>` };
  const holds = html`It has the tokens of the Ethereum address ${shown}`;
  if (!found.ok) return { ...ofKey, about: html`${holds}.` };
  if (found.value.codeBytes > 0) {
    const about = html`It has the tokens of the contract ${shown}, whose code decides where they go.`;
    return { owner: 'a contract', signer: null, about };
  }
  if (found.value.account !== account) {
    const linked = link(accountUrl(found.value.account), 'another account');
    const moving = 'Tokens here move there with its next ERC-20 transfer';
    return { ...ofKey, about: html`The address ${shown} now stands for ${linked}. ${moving}.` };
  }
  return {
    ...ofKey,
    about: found.value.maySend ? html`${holds}.` : html`${holds}, which no member allows to send now.`,
  };
}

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
