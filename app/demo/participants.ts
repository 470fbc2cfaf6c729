/**
 * The participants: five organisations of an apple supply chain, four of which run a validator, and two people with
 * tokens.
 */

import { type MemberPlan, type NetworkPlan, withToken } from '../../cli/network/plan.ts';
import type { Wallet } from '../../client/wallet/wallet.ts';
import { ROLES } from '../../ledger/module/operation.ts';

/** The first four run node0 … node3; the carrier uses the node of the first. */
export const ORGANISATIONS = [
  { id: 'orchard', name: 'Alta Orchard', gs1Prefix: '9521001' },
  { id: 'press', name: 'Riva Press', gs1Prefix: '9521002' },
  { id: 'cannery', name: 'Borgo Cannery', gs1Prefix: '9521003' },
  { id: 'grocer', name: 'Mercato', gs1Prefix: '9521005' },
  { id: 'carrier', name: 'Nordlog', gs1Prefix: '9521004' },
];

export interface Person {
  readonly id: string;
  /** The member that owns the account. */
  readonly member: string;
  /** Initial balance, in base units. */
  readonly funds: bigint;
}

export const ALICE: Person = { id: 'alice', member: 'orchard', funds: 100_000n };
export const BOB: Person = { id: 'bob', member: 'grocer', funds: 25_000n };
const PEOPLE: readonly Person[] = [ALICE, BOB];

/** Of a pallet. The buyer starts with its price, in base units. */
export const BUYER = 'grocer';
export const SELLER = 'cannery';
export const PALLET_PRICE = 48_000n;

export const TOKEN = { symbol: 'QRT', name: 'Quorate Token', decimals: 2 } as const;
export const VALIDATORS = 4;

/** The names of all wallets: the ids of organisations and people. */
export const WALLET_NAMES: readonly string[] = [...ORGANISATIONS, ...PEOPLE].map(participant => participant.id);

export const organisationName = (id: string): string =>
  ORGANISATIONS.find(organisation => organisation.id === id)?.name ?? id;

/** Returns the index of the node that an organisation uses: its own, or else the first one. */
export function nodeOf(member: string): number {
  const index = ORGANISATIONS.findIndex(organisation => organisation.id === member);
  return index >= 0 && index < VALIDATORS ? index : 0;
}

/** Each organisation manages itself, and the first one administers the network. */
export function planOf(wallets: ReadonlyMap<string, Wallet>, engine: string, genesisTime: number): NetworkPlan {
  const keyOf = (name: string) => wallets.get(name)!.publicKey;
  const members = ORGANISATIONS.map(({ id, name, gs1Prefix }, i): MemberPlan => {
    const roles = ROLES.filter(role => role !== 'administer' || i === 0);
    const people = PEOPLE.filter(person => person.member === id);
    return {
      id,
      name,
      roles,
      gs1Prefixes: [gs1Prefix],
      accounts: [
        { keys: [keyOf(id)], roles },
        ...people.map(person => ({ keys: [keyOf(person.id)], roles: ['submit'] as const })),
      ],
    };
  });
  const addressOf = (name: string) => wallets.get(name)!.address;
  const holders = [...PEOPLE, { id: BUYER, funds: PALLET_PRICE }].map(({ id, funds }) => ({
    address: addressOf(id),
    amount: funds,
  }));
  const token = { ...TOKEN, admins: [addressOf(ORGANISATIONS[0]!.id)], holders };
  return withToken({ chainId: 'quorate-demo', genesisTime, engine, members }, token);
}
