/**
 * A small test network: its genesis, accounts, and transactions. These have the right keys, but signatures of zeros.
 */

import { publicKeyOf } from '#crypto';
import { MODULES } from '../../../app/rules.ts';
import { balanceDirection } from '../../../client/reading/balance-change.ts';
import type { Rules } from '../../../ledger/admission.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { memberUses } from '../../../ledger/budget/use.ts';
import { type Chain, createChain } from '../../../ledger/chain.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { accountAddress, publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../ledger/crypto/port.ts';
import { type ExecutionResult, executeBlock } from '../../../ledger/execute.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { parseGenesis } from '../../../ledger/genesis/file.ts';
import { type Genesis, rulesOf } from '../../../ledger/genesis/genesis.ts';
import type { OperationDefinition } from '../../../ledger/module/operation.ts';
import { nextState } from '../../../ledger/next-state.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { type Tree, treeRoot, update } from '../../../ledger/state/tree.ts';
import { stakingParams } from '../../../ledger/system/staking/params.ts';
import { holdings } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { assert } from '../../../ledger/types/assert.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { type Bytes, compareText, EMPTY, utf8 } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { ChainId, MemberId, Millis, PublicKey, TransactionId } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Successor } from '../../../ledger/types/succession.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import { blockHashes, summaries } from '../../../modules/evm/rules/headers.ts';
import { PREDEPLOYS } from '../../../modules/evm/rules/predeploys.ts';
import { codes, evmAccounts } from '../../../modules/evm/rules/state.ts';
import { admit } from '../../../modules/supply/rules/admit.ts';
import { recordBlock, recordGenesis } from '../../rules/recorder.ts';

export const GENESIS_TIME = Date.UTC(2026, 0, 31, 12);
export const CHAIN_ID = 'unit-test' as ChainId;

export const secretKey = (seed: number): SecretKey => ({
  type: 'ed25519',
  secret: new Uint8Array(32).fill(seed % 256).fill(seed >>> 8, 0, 1),
});

/** The public key of the secret key for `seed`. */
export const key = (seed: number): PublicKey => publicKeyOf(secretKey(seed));

export interface TestAccount {
  readonly address: Address;
  readonly threshold: number;
  readonly keys: readonly PublicKey[];
}

/** An account with the keys for `seeds`. */
export function testAccount(threshold: number, ...seeds: number[]): TestAccount {
  const keys = seeds.map(key).sort(compareText);
  return { address: accountAddress(threshold, keys), threshold, keys };
}

export const alice = testAccount(1, 1);
export const bob = testAccount(1, 2);
export const clerk = testAccount(1, 3);
export const manager = testAccount(1, 4);
export const board = testAccount(2, 5, 6, 7);
export const stranger = testAccount(1, 9);
export const member = (id: string) => id as MemberId;

export const account = (of: TestAccount, ...roles: string[]) => ({
  threshold: of.threshold,
  keys: of.keys.map(publicKeyText),
  roles,
});
const ALL = ['submit', 'commission', 'validate', 'manage', 'administer'];

/**
 * Alice is the administrator of org0, Bob of org1. Org2 has a clerk, a manager, and a board with a threshold of two out
 * of three keys.
 */
export const genesisJson = () => ({
  chainId: CHAIN_ID as string,
  genesisTime: '2026-01-31T12:00:00.000Z',
  rulesVersion: RULES_VERSION_MAX,
  consensus: { engine: 'pbft', params: {} as Record<string, number> },
  validators: [0, 1, 2, 3].map(i => ({
    name: `node${i}`,
    publicKey: publicKeyText(key(100 + i)),
    power: 10,
    member: `org${Math.min(i, 2)}`,
  })),
  members: [
    { id: 'org0', name: 'Organisation 0', roles: ALL, accounts: [account(alice, ...ALL)], gs1Prefixes: ['4012345'] },
    { id: 'org1', name: 'Organisation 1', roles: ALL, accounts: [account(bob, ...ALL)], gs1Prefixes: ['0614141'] },
    {
      id: 'org2',
      name: 'Organisation 2',
      roles: ['submit', 'commission', 'validate', 'manage'],
      accounts: [
        account(clerk, 'submit'),
        account(manager, 'submit', 'manage', 'validate'),
        account(board, 'submit', 'commission'),
      ],
      gs1Prefixes: [] as string[],
    },
  ],
  nodes: [0, 1, 2, 3].map(i => ({
    name: `node${i}`,
    nodeKey: publicKeyText(key(200 + i)),
    member: `org${Math.min(i, 2)}`,
    role: 'validator',
  })),
  modules: {
    tokens: [
      {
        symbol: 'QRT',
        name: 'Quorate token',
        decimals: 2,
        admins: [alice.address],
        holders: [
          { address: alice.address, amount: '1000' },
          { address: clerk.address, amount: '500' },
          { address: board.address, amount: '300' },
        ],
      },
    ],
  },
  limits: {} as Record<string, number>,
});
export type GenesisJson = ReturnType<typeof genesisJson>;

/** Lists a node of its member for each validator, and no others. */
export const listNodes = (json: Pick<GenesisJson, 'validators' | 'nodes'>): void => {
  json.nodes = json.validators.map(({ name, member }, i) => ({
    name,
    nodeKey: publicKeyText(key(6_000 + i)),
    member,
    role: 'validator',
  }));
};

/** Adds nodes for a few more validators of each member. */
export const addSpareNodes = ({ nodes }: GenesisJson): void => {
  for (let i = 0; i < 12; i++)
    nodes.push({
      name: `spare${i}`,
      nodeKey: publicKeyText(key(5_000 + i)),
      member: `org${i % 3}`,
      role: 'validator',
    });
};

export function readGenesis(change: (json: GenesisJson) => void = () => {}): Genesis {
  const json = genesisJson();
  change(json);
  const genesis = parseGenesis(utf8(JSON.stringify(json)));
  assert(genesis.ok, `genesis refused: ${genesis.ok ? '' : genesis.error.message}`);
  return genesis.value;
}

export interface TestLedger {
  readonly rules: Rules;
  readonly start: BlockState;
  readonly chain: Chain;
}

/** `rulesVersion` is the version of the ledger's rules with which the ledger begins: like new networks, the latest. */
export function createTestLedger(
  change: (json: GenesisJson) => void = () => {},
  rulesVersion = RULES_VERSION_MAX,
): TestLedger {
  const genesis = readGenesis(json => {
    json.rulesVersion = rulesVersion;
    change(json);
  });
  const rules = rulesOf(genesis, MODULES);
  const { state } = genesisBlock(genesis);
  recordGenesis(genesis, rules, state);
  return { rules, start: state, chain: createChain(rules, state) };
}

export const op = <P>(definition: OperationDefinition<P>, payload: NoInfer<P>): Operation => ({
  kind: definition.kind,
  payload: encode(definition.schema, payload),
});

/** Returns some 120 KB of operations that take twenty times as much memory when they are decoded. */
export function bulkyOperations(): Operation[] {
  const amounts = Array(1_000).fill({ lot: '', quantity: '', unit: null });
  return Array(40).fill(op(admit, { heldSince: 0, ids: [], amounts }));
}

let salts = 0;

export interface Options {
  readonly validUntil?: Millis;
  readonly after?: TransactionId;
  readonly chainId?: ChainId;
  readonly keys?: readonly PublicKey[];
  readonly salt?: number;
}

/** A transaction of `sender`, signed with as many of its keys as its threshold. */
export function transaction(
  sender: TestAccount,
  operations: readonly Operation[],
  options: Options = {},
): IdentifiedTransaction {
  const salt = new Uint8Array(8);
  new DataView(salt.buffer).setUint32(0, options.salt ?? salts++);
  return identify({
    body: {
      chainId: options.chainId ?? CHAIN_ID,
      sender: sender.address,
      validUntil: options.validUntil ?? GENESIS_TIME + 600_000,
      salt,
      after: options.after ?? null,
      operations,
    },
    signatures: (options.keys ?? sender.keys.slice(0, sender.threshold)).map(each => ({
      key: each,
      signature: new Uint8Array(64),
    })),
  });
}

/** Checks that events explain every change of a balance, so that the history of an account adds up to its balance. */
function assertEventsExplainBalances({ changes, undo, receipts }: ExecutionResult, staked: string | undefined): void {
  const amountIn = (bytes: Bytes | null | undefined) =>
    holdings.get({ get: () => bytes ?? null }, '', '' as Address)?.amount ?? 0n;
  const unexplained = new Map<string, bigint>();
  const add = (path: string, amount: bigint) => unexplained.set(path, (unexplained.get(path) ?? 0n) + amount);
  for (const [path, value] of changes)
    if (path.startsWith('tokens/balance/')) add(path, amountIn(value) - amountIn(undo.get(path)));
  for (const event of receipts.flatMap(each => each.events))
    for (const account of new Set(Object.values(event.attributes))) {
      const sign = BigInt(balanceDirection(account, event));
      const { token = staked, amount } = event.attributes;
      if (sign !== 0n) add(holdings.path(token!, account as Address), -sign * BigInt(amount!));
    }
  for (const [path, amount] of unexplained) assert(amount === 0n, `${path} changed by ${amount} more than events tell`);
}

/** Executes a block with these transactions and returns the state after it. Throws if one cannot be recorded. */
export function applyTransactions(
  rules: Rules,
  parent: BlockState,
  transactions: readonly IdentifiedTransaction[],
  time: Millis = parent.header.time + 1_000,
  successors: readonly Successor[] = [],
): { state: BlockState; executed: ExecutionResult; receipts: readonly Receipt[]; block: IdentifiedBlock } {
  const executed = runToCompletion(executeBlock(rules, parent, { time, transactions, successors }));
  if (!executed.ok) throw new Error(`${executed.error.code} ${executed.error.concerns}`);
  assertEventsExplainBalances(executed.value, stakingParams.get(parent.tree)?.token);
  const state = nextState(rules, parent, executed.value, { time, proposer: parent.validators[0]!.key, seal: EMPTY });
  const block = { id: state.id, header: state.header, transactions };
  recordBlock(rules, parent, successors, block, state, executed.value.receipts);
  return { state, executed: executed.value, receipts: executed.value.receipts, block };
}

/** Returns `ok` or the code of the refusal. */
export const verdict = (receipt: Receipt): string => (receipt.succeeded ? 'ok' : receipt.code);

/** Executes each transaction in its own block and returns the result of the last one. */
export function runTransactions(
  net: TestLedger,
  ...transactions: IdentifiedTransaction[]
): { verdict: string; state: BlockState; receipt: Receipt } {
  let state = net.start;
  let receipt: Receipt | undefined;
  for (const each of transactions) {
    const next = applyTransactions(net.rules, state, [each], state.header.time + 100);
    state = next.state;
    receipt = next.receipts[0];
  }
  assert(receipt, 'nothing was run');
  return { verdict: verdict(receipt), state, receipt };
}

/** The root of a state without what each block writes by itself. */
export function rootOfOperations(tree: Tree) {
  const codeHashes = [...PREDEPLOYS.keys()].flatMap(at => evmAccounts.get(tree, at)?.codeHash ?? []);
  const keys = [
    summaries.path(),
    ...genesisJson().members.map(({ id }) => memberUses.path(member(id))),
    ...Array.from({ length: 256 }, (_, height) => blockHashes.path(height)),
    ...[...PREDEPLOYS.keys()].map(at => evmAccounts.path(at)),
    ...codeHashes.map(hash => codes.path(hash)),
  ];
  return treeRoot(update(tree, new Map(keys.map(key => [key, null]))));
}
