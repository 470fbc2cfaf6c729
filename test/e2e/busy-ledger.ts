/** A network with staking, on which tokens have moved in every way that there is. */
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../app/client.ts';
import { type NodeHome, nodeHomes } from '../../cli/network/directory.ts';
import { type AccountPlan, plannedAddress } from '../../cli/network/plan.ts';
import { networkUp } from '../../cli/network/up.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { evmAddressOf } from '../../ledger/system/members/alias.ts';
import { bond } from '../../ledger/system/staking/bond.ts';
import { claim } from '../../ledger/system/staking/claim.ts';
import { unbond } from '../../ledger/system/staking/unbond.ts';
import { burn } from '../../ledger/system/tokens/burn.ts';
import { createWithTerms } from '../../ledger/system/tokens/create-with-terms.ts';
import { forceTransfer } from '../../ledger/system/tokens/force-transfer.ts';
import { mint } from '../../ledger/system/tokens/mint.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { vote } from '../../modules/commit/rules/vote.ts';
import { callOff } from '../../modules/deals/rules/call-off.ts';
import { open } from '../../modules/deals/rules/open.ts';
import { setAside } from '../../modules/deals/rules/set-aside.ts';
import { bytesOf, keylessAccountOf, tokenAddressOf } from '../../modules/evm/rules/addresses.ts';
import { call } from '../../modules/evm/rules/call.ts';
import type { Hex } from '../../modules/evm/rules/port.ts';
import { createFundedNetwork, newKey, type Sender } from '../support/funded-network.ts';

export interface BusyLedger {
  readonly genesis: Genesis;
  readonly nodes: readonly NodeHome[];
  readonly rpc: Rpc;
  /** Of `org0`, with all roles. */
  readonly alice: Sender;
  /** Of `org1`, with all roles. */
  readonly bob: Sender;
  send(sender: Sender, ...operations: readonly Operation[]): Promise<Sent>;
}

interface Sent {
  readonly transaction: TransactionId;
  readonly events: readonly { readonly attributes: Readonly<Record<string, string>> }[];
}

/** Starts four validators, on which nothing has happened yet. */
export async function startLedger(directory: string): Promise<BusyLedger> {
  const keys = [newKey(), newKey()];
  const plans = keys.map((key): AccountPlan => ({ keys: [publicKeyOf(key)], roles: ROLES }));
  const [alice, bob] = keys.map((key, i): Sender => ({ key, address: plannedAddress(plans[i]!) }));
  const { genesis } = await createFundedNetwork(directory, {
    chainId: 'busy',
    engine: 'pos',
    validators: 4,
    senders: 0,
    moreAccounts: plans.map(plan => [plan]),
    baseUnits: 1_000_000n,
    staking: { token: 'QRT', unit: 10_000n, power: 10, rewards: 3_000_000n, rewardPpt: 1_000_000_000 },
  });
  await networkUp(directory);
  const nodes = nodeHomes(directory);
  const rpc = rpcClient({ urls: [nodes[0]!.rpcUrl] });
  const send = async (sender: Sender, ...operations: readonly Operation[]): Promise<Sent> =>
    unwrap(await sendTransaction(rpc, sender, operations));
  return { genesis, nodes, rpc, alice: alice!, bob: bob!, send };
}

/** The code that deploys a contract which passes each call on to a token, as its own. */
const forwarderTo = (token: string): Hex =>
  `0x602780600b6000396000f3365f5f375f5f365f5f73${tokenAddressOf(token).slice(2)}5af1000000000000`;

const word = (hex: string): string => hex.replace('0x', '').padStart(64, '0');

async function payByContract({ alice, bob, send }: BusyLedger): Promise<void> {
  const deployed = await send(alice, operationOf(call, { to: null, data: bytesOf(forwarderTo('CHF')) }));
  const contract = deployed.events.find(({ attributes }) => attributes.created)!.attributes.created as Hex;
  const paying = (to: Hex, amount: number) => bytesOf(`0xa9059cbb${word(to)}${word(amount.toString(16))}`);
  await send(
    alice,
    operationOf(transfer, { token: 'CHF', to: keylessAccountOf(contract), amount: 900n }),
    operationOf(call, { to: contract, data: paying(evmAddressOf(alice.address), 333) }),
  );
  await send(bob, operationOf(call, { to: tokenAddressOf('QRT'), data: paying(contract, 44) }));
}

export interface Story {
  readonly creation: TransactionId;
  readonly payment: TransactionId;
  readonly offer: TransactionId;
  readonly completion: TransactionId;
}

/** One deal stays open, and some stake is on its way out. */
export async function moveTokens(ledger: BusyLedger): Promise<Story> {
  const { genesis, alice, bob, send } = ledger;
  const validator = genesis.validators.find(({ member }) => member === 'org3')!.key;
  await send(alice, operationOf(bond, { validator, amount: 30_000n }));
  const franc = { token: 'CHF', name: 'Franc', decimals: 3, admins: [alice.address] };
  const creation = await send(
    alice,
    operationOf(createWithTerms, { ...franc, terms: ['forcedTransfers'] }),
    operationOf(mint, { token: 'CHF', to: bob.address, amount: 80_000n }),
    operationOf(forceTransfer, { token: 'CHF', from: bob.address, to: alice.address, amount: 9_000n, reason: 'order' }),
    operationOf(burn, { token: 'CHF', amount: 500n }),
  );
  const payment = await send(
    alice,
    operationOf(transfer, { token: 'QRT', to: bob.address, amount: 1_250n }),
    operationOf(transfer, { token: 'CHF', to: bob.address, amount: 1_500n }),
  );
  const until = Date.now() + 3_600_000;
  const given = { from: alice.address, to: bob.address, token: 'QRT', amount: 10_000n };
  const taken = { from: bob.address, to: alice.address, token: 'CHF', amount: 30_000n };
  const payments = [given, taken].map(each => ({ ledger: genesis.chainId, ...each }));
  const setAsideOf = (deal: TransactionId | null, payment: number) =>
    operationOf(setAside, { which: { type: 'here', deal }, payment });
  const offering = (deadline: number) =>
    send(alice, operationOf(open, { payments, until: deadline }), setAsideOf(null, 0));
  const [offer, withdrawn] = await Promise.all([offering(until), offering(until + 1), offering(until + 2)]);
  const completion = await send(bob, setAsideOf(offer.transaction, 1));
  await send(alice, operationOf(callOff, { deal: withdrawn.transaction }));
  const participants = [alice.address, bob.address];
  const terms = {
    ledger: genesis.chainId,
    protocol: '2pc',
    name: 'order',
    participants,
    until,
    salt: '00'.repeat(16),
  } as const;
  const yes = operationOf(vote, { terms: { ...terms, payments: [{ ...given, amount: 77n }] }, yes: true });
  await Promise.all([send(alice, yes), send(bob, yes)]);
  await payByContract(ledger);
  await send(alice, operationOf(claim, { validator }), operationOf(unbond, { validator, amount: 10_000n }));
  return {
    creation: creation.transaction,
    payment: payment.transaction,
    offer: offer.transaction,
    completion: completion.transaction,
  };
}
