/**
 * Addresses of the EVM, and amounts of its tokens. Logs name neither members nor decimals, so those are looked up once
 * a page is known.
 */

import { decodeEntry } from '../../../client/reading/state-reader.ts';
import {
  amount,
  fetchNames,
  fillPlaceholders,
  type Html,
  html,
  link,
  memberLink,
  placeholder,
  placeholdersIn,
  type RpcCall,
  valuesOf,
} from '../../../explorer/module.ts';
import { parameters } from '../../../ledger/system/validators/parameters.ts';
import { tokenAddressOf, tokenAt } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';

/** Each takes a call. Further ones appear without their member. */
const ADDRESSES_MAX = 60;

export const addressUrl = (address: string): string => `/contract/${address.toLowerCase()}`;

const shortAddress = (address: string): Html =>
  html`<code title="${address}">${address.slice(0, 8)}…${address.slice(-6)}</code>`;

/** Contracts choose their own names, so the address stays beside one. */
export const addressLink = (address: string, shown: Html = shortAddress(address)): Html =>
  link(addressUrl(address), tokenAt(address as Hex) ?? placeholder('evmName', address.toLowerCase(), shown));

/** An address behind the name of its member, if it has one. */
export const partyLink = (address: string): Html => html`${placeholder('evmMember', address)}${addressLink(address)}`;

/** A contract can give itself any symbol, also that of a token of the ledger, so its address always names it. */
export const tokenAmount = (units: bigint, contract: string): Html =>
  placeholder(
    'evmAmount',
    `${units} ${contract}`,
    html`${String(units)} base units of the token ${addressLink(contract)}`,
  );

export const etherAmount = (units: bigint): Html =>
  placeholder('evmEther', String(units), `${units} base units of ether`);

async function fillEther(call: RpcCall, body: Html): Promise<Html> {
  if (placeholdersIn(body, ['evmEther']).length === 0) return body;
  const found = await call('state_get', { key: parameters.path() });
  const ether = found.ok ? decodeEntry(parameters, found.value.value)?.ether : null;
  return ether
    ? fillPlaceholders(body, { evmEther: units => tokenAmount(BigInt(units), tokenAddressOf(ether)) })
    : body;
}

export async function fillMembersAndAmounts(call: RpcCall, given: Html): Promise<Html> {
  const body = await fillEther(call, given);
  const paying = placeholdersIn(body, ['evmAmount']).map(id => id.split(' ')[1] as Hex);
  const mentioned = [...paying, ...placeholdersIn(body, ['evmMember']), ...placeholdersIn(body, ['evmName'])];
  const addresses = [...new Set(mentioned)].slice(0, ADDRESSES_MAX);
  if (addresses.length === 0) return body;
  const found = valuesOf(await Promise.all(addresses.map(address => call('evm_getAddress', { address }))));
  const known = new Map(found.map(each => [each.address, each]));
  const names = await fetchNames(
    call,
    found.map(({ token }) => ({ token })),
  );
  const withAmounts = fillPlaceholders(body, {
    evmAmount(id) {
      const [units, address] = id.split(' ') as [string, Hex];
      const token = known.get(address)?.token ?? tokenAt(address);
      return token === null ? undefined : amount(names, units, token);
    },
  });
  return fillPlaceholders(withAmounts, {
    evmName: address => known.get(address)?.token ?? undefined,
    evmMember(address) {
      const { member = null, codeBytes = 0, token = null } = known.get(address) ?? {};
      // Any manager can register the address of a contract, which does not make its tokens those of that member.
      if (codeBytes > 0) return token === null ? 'the contract ' : null;
      return member && html`${memberLink(names, member)} `;
    },
  });
}
