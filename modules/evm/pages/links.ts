/**
 * Addresses of the EVM, and amounts of its tokens. Logs name neither members nor decimals, so those are looked up once
 * a page is known.
 */
import {
  amount,
  fetchNames,
  fillPlaceholders,
  type Html,
  html,
  link,
  memberLink,
  type Part,
  placeholder,
  placeholdersIn,
  type RpcCall,
  valuesOf,
} from '../../../explorer/module.ts';
import { tokenAt } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';

/** Each takes a call. Further ones appear without their member. */
const ADDRESSES_MAX = 60;

export const addressUrl = (address: string): string => `/contract/${address.toLowerCase()}`;

const shortAddress = (address: string): Html =>
  html`<code title="${address}">${address.slice(0, 8)}…${address.slice(-6)}</code>`;

export const addressLink = (address: string): Html =>
  link(addressUrl(address), tokenAt(address as Hex) ?? shortAddress(address));

/** An address behind the name of its member, if it has one. */
export const partyLink = (address: string): Html => html`${placeholder('evmMember', address)}${addressLink(address)}`;

/** A contract can give itself any symbol, also that of a token of the ledger, so only its address names it. */
export function tokenAmount(units: bigint, contract: string): Html {
  const token = tokenAt(contract as Hex);
  return token === null
    ? html`${String(units)} base units of the token ${addressLink(contract)}`
    : placeholder('evmAmount', `${units} ${token}`);
}

export async function fillMembersAndAmounts(call: RpcCall, body: Html): Promise<Html> {
  const addresses = placeholdersIn(body, ['evmMember']).slice(0, ADDRESSES_MAX);
  const tokens = placeholdersIn(body, ['evmAmount']).map(id => ({ token: id.split(' ')[1] }));
  if (addresses.length === 0 && tokens.length === 0) return body;
  const [names, found] = await Promise.all([
    fetchNames(call, tokens),
    Promise.all(addresses.map(address => call('evm_getAddress', { address }))),
  ]);
  // Any manager can register the address of a contract, which does not make its tokens those of that member.
  const members = new Map(valuesOf(found).map(each => [each.address, each.codeBytes === 0 ? each.member : null]));
  return fillPlaceholders(body, {
    evmMember(address): Part {
      const member = members.get(address) ?? null;
      return member && html`${memberLink(names, member)} `;
    },
    evmAmount(id): Part {
      const [units, token] = id.split(' ');
      return amount(names, units!, token!);
    },
  });
}
