/** Says on the page of an account that it is the one of a contract or of an Ethereum key. */
import type { AccountState } from '../../../client/api.ts';
import { accountUrl, html, type KeylessAccount, link, type RpcCall } from '../../../explorer/module.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isDeadEnd, keylessAccountOf } from '../rules/addresses.ts';
import { addressLink } from './links.ts';

export async function keylessAccount(
  call: RpcCall,
  { address: account }: AccountState,
): Promise<KeylessAccount | null> {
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
