/** Networks for tests and benchmarks whose accounts can pay each other. */
import { publicKeyOf } from '#crypto';
import { type CreatedNetwork, createNetwork } from '../../cli/network/create.ts';
import { type AccountPlan, type NetworkPlan, plannedAddress } from '../../cli/network/plan.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import type { Address } from '../../ledger/types/address.ts';

export const TOKEN = 'QRT';

export interface Sender {
  readonly key: SecretKey;
  readonly address: Address;
}

export interface FundedNetwork extends CreatedNetwork {
  /** The first one can also mint tokens. */
  readonly senders: readonly Sender[];
}

interface FundedNetworkPlan extends Partial<Omit<NetworkPlan, 'chainId' | 'members' | 'tokens'>> {
  readonly chainId: string;
  /** Number of validators, each of its own organisation. */
  readonly validators: number;
  /** Number of funded accounts. They belong to the first organisation. */
  readonly senders: number;
  /** More funded accounts for each organisation, in their order. */
  readonly moreAccounts?: readonly (readonly AccountPlan[])[];
  /** What each funded account has. */
  readonly baseUnits: bigint;
}

export const newKey = (): SecretKey => ({ type: 'ed25519', secret: randomBytes(32) });

/** Creates the files of a network on free ports, without starting its nodes. */
export async function createFundedNetwork(
  directory: string,
  { validators, senders: senderCount, moreAccounts = [], baseUnits: amount, ...plan }: FundedNetworkPlan,
): Promise<FundedNetwork> {
  const keys = Array.from({ length: senderCount }, newKey);
  const accounts = keys.map((key): AccountPlan => ({ keys: [publicKeyOf(key)], roles: ['submit'] }));
  const senders = keys.map((key, i): Sender => ({ key, address: plannedAddress(accounts[i]!) }));
  const members = Array.from({ length: validators }, (_, i) => ({
    id: `org${i}`,
    name: `Organisation ${i}`,
    roles: ROLES,
    accounts: [
      { keys: [publicKeyOf(newKey())], roles: ROLES },
      ...(i === 0 ? accounts : []),
      ...(moreAccounts[i] ?? []),
    ],
  }));
  const token = {
    symbol: TOKEN,
    name: 'Quorate Token',
    decimals: 2,
    // Genesis gives a staked token no admins.
    admins: plan.staking ? [] : senders.slice(0, 1).map(({ address }) => address),
    holders: [...senders.map(each => each.address), ...moreAccounts.flat().map(plannedAddress)].map(address => ({
      address,
      amount,
    })),
  };
  const created = await createNetwork(
    directory,
    { genesisTime: Date.now(), engine: 'pbft', ...plan, members, tokens: [token] },
    { validators, basePort: 0 },
  );
  return { ...created, senders };
}
