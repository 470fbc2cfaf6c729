/**
 * The ledger of a simulated network: a small genesis, numbered transfers, and a simple reference model of their
 * results.
 */

import { identify, scratchSigningBytes } from '../../ledger/crypto/ids.ts';
import { addressOf, type Genesis, LIMITS_DEFAULT } from '../../ledger/genesis/genesis.ts';
import { type OperationDefinition, ROLES } from '../../ledger/module/operation.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { holdingOf, tokens } from '../../ledger/system/tokens/token.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../ledger/types/address.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { MemberId, Millis, NodeId, TransactionId } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { IdentifiedTransaction, Operation, TransactionBody } from '../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { bytesOf, tokenAddressOf } from '../../modules/evm/rules/addresses.ts';
import { call } from '../../modules/evm/rules/call.ts';
import { wordOf } from '../../modules/evm/rules/native/abi.ts';
import { CHAIN_ID } from './stub-blocks.ts';
import { keyOf, peerKeyOf, stubSign, stubVerify } from './stub-keys.ts';
import type { WorldOptions } from './world.ts';

export const TOKEN = 'COIN';
/** Small, so that some transfers fail for lack of balance. */
const BALANCE = 100n;
const AMOUNT_MAX = 60;
/** One in this many transfers exceeds the total supply, so that it is refused whatever the order of transactions. */
const OVERDRAFT_EVERY = 10;
/** In a world with contracts, one in this many also runs contracts, whose effects a refused transfer must undo. */
const CONTRACTS_EVERY = 3;
/** Account keys have numbers above those of validator keys. */
const ACCOUNT_KEYS_FROM = 1000;
const VALID_MS = 5 * 60 * 1000;

interface Transfer {
  readonly from: Address;
  readonly to: Address;
  readonly amount: bigint;
}

export interface LedgerModel {
  readonly genesis: Genesis;
  readonly withContracts: boolean;
  readonly accounts: readonly Address[];
  /** All transactions that were submitted to any node; null for those that are not transfers. */
  readonly submitted: Map<TransactionId, Transfer | null>;
  /** The transactions in final blocks, and the balances that result from them. */
  readonly recorded: Set<TransactionId>;
  readonly balances: Map<Address, bigint>;
}

const account = (index: number) => ({ threshold: 1, keys: [keyOf(ACCOUNT_KEYS_FROM + index)], roles: ROLES });

export function newLedgerModel(
  consensus: Genesis['consensus'],
  genesisTime: Millis,
  validators: ValidatorSet,
  organisations: number,
  { withContracts = false, withLatestRules = withContracts }: Pick<WorldOptions, 'withContracts' | 'withLatestRules'>,
): LedgerModel {
  const accounts = Array.from({ length: organisations }, (_, i) => addressOf(account(i)));
  const genesis: Genesis = {
    chainId: CHAIN_ID,
    genesisTime,
    consensus,
    limits: LIMITS_DEFAULT,
    validators: validators.map(({ key, power }) => ({ key, power, ...operatorOf(validatorIndex(key, organisations)) })),
    members: accounts
      .map((_, i) => ({ id: memberOf(i), name: memberOf(i), roles: ROLES, accounts: [account(i)], gs1Prefixes: [] }))
      .sort((a, b) => compareText(a.id, b.id)),
    nodes: accounts
      .map((_, i) => ({ key: peerKeyOf(i), name: `node${i}`, member: memberOf(i), role: 'validator' as const }))
      .sort((a, b) => compareText(a.key, b.key)),
    tokens: [
      {
        symbol: TOKEN,
        name: 'Coin',
        decimals: 0,
        admins: [accounts[0]!],
        holders: accounts.toSorted(compareText).map(address => ({ address, amount: BALANCE })),
      },
    ],
    staking: null,
    rulesVersion: withLatestRules ? RULES_VERSION_MAX : 1,
    evm: null,
    successions: [],
  };
  const balances = new Map(accounts.map(each => [each, BALANCE]));
  return { genesis, withContracts, accounts, submitted: new Map(), recorded: new Set(), balances };
}

const memberOf = (index: number): MemberId => `org${index}` as MemberId;

const validatorIndex = (key: string, count: number): number => {
  for (let i = 0; i < count; i++) if (keyOf(i + 1) === key) return i;
  return 0;
};

/** The organisation that runs a validator, and the validator's name. */
export const operatorOf = (index: number) => ({ member: memberOf(index), name: `node${index}` });

export const operationOf = <P>(definition: OperationDefinition<P>, payload: NoInfer<P>): Operation => ({
  kind: definition.kind,
  payload: encode(definition.schema, payload),
});

/** Approves an allowance of the token, and deploys a contract that stores and logs the balance of its creator. */
function contractCalls(): Operation[] {
  const token = tokenAddressOf(TOKEN);
  const approve = `0x095ea7b3${wordOf(token).slice(2)}${wordOf(1n).slice(2)}` as const;
  // mstore(0, balanceOf) mstore(32, caller) staticcall(gas, token, 28, 36, 0, 32) sstore(0, mload(0)) log0(0, 32)
  const code = `0x6370a082315f523360205260205f6024601c73${token.slice(2)}5afa505f515f5560205fa0` as const;
  return [
    operationOf(call, { to: token, data: bytesOf(approve) }),
    operationOf(call, { to: null, data: bytesOf(code) }),
  ];
}

/** Creates the transfer with this number. Sender, recipient and amount depend only on the number. */
export function transferOf(model: LedgerModel, number: number, now: Millis): IdentifiedTransaction {
  const { accounts } = model;
  const sender = number % accounts.length;
  const from = accounts[sender]!;
  const to = accounts[(sender + 1 + (number % 7)) % accounts.length]!;
  const isOverdraft = number % OVERDRAFT_EVERY === OVERDRAFT_EVERY - 1;
  const amount = isOverdraft ? BALANCE * BigInt(accounts.length) + 1n : BigInt(1 + ((number * 31) % AMOUNT_MAX));
  const operations = [
    ...(model.withContracts && number % CONTRACTS_EVERY === 0 ? contractCalls() : []),
    operationOf(transfer, { token: TOKEN, to, amount }),
  ];
  const transaction = transactionOf(model, sender, operations, number, now);
  model.submitted.set(transaction.id, { from, to, amount });
  return transaction;
}

/** Creates a transaction of an organisation with any operations. */
export function transactionOf(
  model: LedgerModel,
  organisation: number,
  operations: readonly Operation[],
  number: number,
  now: Millis,
): IdentifiedTransaction {
  const salt = new Uint8Array(8);
  new DataView(salt.buffer).setUint32(0, number);
  const sender = model.accounts[organisation]!;
  const body = { chainId: CHAIN_ID, sender, validUntil: now + VALID_MS, salt, after: null, operations };
  return signedBy(model, keyOf(ACCOUNT_KEYS_FROM + organisation), body);
}

/** For a transaction that is no transfer. */
export function signedBy(model: LedgerModel, key: NodeId, body: TransactionBody): IdentifiedTransaction {
  const unsigned = identify({ body, signatures: [] });
  const signature = stubSign(key, scratchSigningBytes(CHAIN_ID, unsigned.id));
  const transaction = identify({ body, signatures: [{ key, signature }] });
  model.submitted.set(transaction.id, null);
  return transaction;
}

/** The same transaction with invalid signatures. */
export function forged({ body, signatures }: IdentifiedTransaction): IdentifiedTransaction {
  return identify({
    body,
    signatures: signatures.map(({ key }) => ({ key, signature: stubSign(key, new Uint8Array()) })),
  });
}

export function isSigned({ id, signatures }: IdentifiedTransaction): boolean {
  const signed = scratchSigningBytes(CHAIN_ID, id);
  return signatures.every(({ key, signature }) => stubVerify(key, signed, signature));
}

/** Applies a final block to the model. Returns what is wrong with the block, or null. */
export function applyBlock(
  model: LedgerModel,
  transactions: readonly IdentifiedTransaction[],
  receipts: readonly Receipt[],
): string | null {
  const { submitted, recorded } = model;
  if (receipts.length !== transactions.length)
    return `${receipts.length} receipts for ${transactions.length} transactions`;
  for (const [i, each] of transactions.entries()) {
    const expectedTransfer = submitted.get(each.id);
    if (expectedTransfer === undefined) return `nobody submitted ${each.id}`;
    if (recorded.has(each.id)) return `recorded twice: ${each.id}`;
    if (!isSigned(each)) return `not signed by its sender: ${each.id}`;
    recorded.add(each.id);
    const { transaction, code } = receipts[i]!;
    if (transaction !== each.id) return `the receipt of ${each.id} is for ${transaction}`;
    const expected = expectedTransfer === null ? code : applyTransfer(model, expectedTransfer);
    if (code !== expected)
      return `the result of ${each.id} is ${code || 'success'} and should be ${expected || 'success'}`;
  }
  return null;
}

/** Executes a transfer. Returns the code that its receipt must have, which is empty for a success. */
function applyTransfer({ balances }: LedgerModel, { from, to, amount }: Transfer): string {
  if (balances.get(from)! < amount) return 'INSUFFICIENT_BALANCE';
  balances.set(from, balances.get(from)! - amount);
  balances.set(to, balances.get(to)! + amount);
  return '';
}

/** Compares the ledger with the model. Returns the first difference, or null. */
export function findDifference({ accounts, balances }: LedgerModel, state: StateReader): string | null {
  let sum = 0n;
  for (const each of accounts) {
    const { amount } = holdingOf(state, TOKEN, each);
    if (amount !== balances.get(each)) return `${each} has ${amount} and should have ${balances.get(each)}`;
    sum += amount;
  }
  const { supply } = tokens.get(state, TOKEN)!;
  return sum === supply ? null : `the supply is ${supply} but the balances add up to ${sum}`;
}
