/**
 * A small ledger in memory behind the ports of the API, with real blocks, real signatures and the state entries of the
 * modules.
 */

import { publicKeyOf, sha256, sign } from '#crypto';
import { MODULES } from '../../../../app/rules.ts';
import { blockId, identify, transactionId, transactionSigningBytes } from '../../../../ledger/crypto/ids.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import {
  BYTES_PER_DAY_DEFAULT,
  ENGINE_PARAMS_DEFAULT,
  LIMITS_DEFAULT,
  STAKING_DEFAULT,
} from '../../../../ledger/genesis/genesis.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import { keyValues } from '../../../../ledger/system/kv/key-value.ts';
import { putAccount } from '../../../../ledger/system/members/account.ts';
import { putMember } from '../../../../ledger/system/members/member.ts';
import { putNode } from '../../../../ledger/system/members/network-node.ts';
import { registerPrefix } from '../../../../ledger/system/members/prefixes.ts';
import { rewardPool, stakingParams } from '../../../../ledger/system/staking/params.ts';
import { stakes } from '../../../../ledger/system/staking/stake.ts';
import { addToHolding, holdingOf, tokens } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { putActiveSet, toValidatorSet } from '../../../../ledger/system/validators/active-set.ts';
import { addProposal } from '../../../../ledger/system/validators/proposal.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Certificate } from '../../../../ledger/types/certificate.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import type { BlockId, ChainId, Hash, Height, MemberId, TransactionId } from '../../../../ledger/types/ids.ts';
import type { Receipt } from '../../../../ledger/types/receipt.ts';
import { encodeTransaction, type IdentifiedTransaction, transaction } from '../../../../ledger/types/transaction.ts';
import { deals, endedDeals, escrows, indexDeal, partiesOf } from '../../../../modules/deals/rules/deal.ts';
import { checkpoints, remoteLedgers } from '../../../../modules/deals/rules/remote-ledgers.ts';
import { createFinalityWaiters } from '../../../../node/intake/finality-waiters.ts';
import type { Admission } from '../../../../node/intake/outcomes.ts';
import { watchLag } from '../../../../node/rpc/lag.ts';
import type {
  ChainReader,
  IncludedTransaction,
  NodeReader,
  PoolReader,
  Prover,
  StateReader,
  Submitter,
} from '../../../../node/rpc/ports.ts';
import { heightAtTime, type TransactionPosition } from '../../../../node/storage/block-store.ts';
import { fault } from '../../../../server/errors.ts';
import { commission, decommission, pack, ship, transform } from '../../../modules/supply/rules/event-builders.ts';
import { captureAll, createSupplyLedger as supplyLedger } from '../../../modules/supply/rules/harness.ts';
import { BETA, CRATE, PALLET, PREFIXES, SERIAL, to } from '../../../modules/supply/rules/ids.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { testScheduler } from '../../../support/scheduler.ts';

export const CHAIN = 'rpc-test' as ChainId;
export const GENESIS_ID = '0e'.repeat(32) as Hash;
export const WAITERS_MAX = 40;
export const TIME = Date.UTC(2026, 0, 2, 3, 4, 5, 6);

export const keyOf = (name: string): SecretKey => ({ type: 'ed25519', secret: sha256(utf8(name)) });
export const addressOf = (name: string) => accountAddress(1, [publicKeyOf(keyOf(name))]);

export function transferOf(
  from: string,
  to: string,
  amount: bigint,
  validUntil = TIME + 60_000,
): IdentifiedTransaction {
  const key = keyOf(from);
  const payload = encode(transfer.schema, { token: 'QRT', to: addressOf(to), amount });
  const body = {
    chainId: CHAIN,
    sender: addressOf(from),
    validUntil,
    salt: sha256(utf8(`${from} ${to} ${amount}`)).slice(0, 8),
    after: null,
    operations: [{ kind: transfer.kind, payload }],
  };
  const signature = sign(key, transactionSigningBytes(CHAIN, transactionId(body)));
  return identify({ body, signatures: [{ key: publicKeyOf(key), signature }] });
}

export const base64Of = (value: IdentifiedTransaction): string =>
  Buffer.from(encodeTransaction(value)).toString('base64');

export const validators = ['v0', 'v1', 'v2', 'v3']
  .map((name, i) => ({ key: publicKeyOf(keyOf(name)), power: i + 1, member: 'org' as MemberId, name }))
  .sort((a, b) => compareText(a.key, b.key));

export const OTHER_CHAIN = 'other' as ChainId;
export const SUCCESSION = { height: 7, block: '5c'.repeat(32) as BlockId };
/** An open deal and an ended one. */
export const DEAL_IDS = ['de'.repeat(32), 'df'.repeat(32)] as TransactionId[];
export const PROPOSAL_ID = '5a'.repeat(32) as TransactionId;

function genesisState(): Map<string, Bytes> {
  const map = new Map<string, Bytes>();
  const state = {
    get: (key: string) => map.get(key) ?? null,
    set: (key: string, value: Bytes | null) => void (value === null ? map.delete(key) : map.set(key, value)),
  };
  for (const id of ['org', 'shop'] as MemberId[]) {
    putMember(state, id, { name: `The ${id}`, roles: [...ROLES], administrators: 0, nodes: 0, validatorNodes: 0 });
  }
  for (const name of ['alice', 'bob', 'carol']) {
    const holders = { threshold: 1, keys: [publicKeyOf(keyOf(name))] };
    const member = (name === 'carol' ? 'shop' : 'org') as MemberId;
    const account = { member, roles: ['submit' as const], suspended: name === 'carol', ...holders };
    putAccount(state, addressOf(name), account);
  }
  for (const token of ['ABC', 'QRT']) {
    const plain = { creator: null, terms: [], members: [] };
    const restricted = {
      creator: addressOf('alice'),
      terms: ['forcedTransfers', 'listedMembersOnly'] as const,
      members: ['shop' as MemberId],
    };
    const common = { name: `Token ${token}`, decimals: 2, supply: 2n ** 100n, admins: [addressOf('alice')] };
    tokens.set(state, { ...common, ...(token === 'ABC' ? restricted : plain) }, token);
    addToHolding(state, token, addressOf('alice'), holdingOf(state, token, addressOf('alice')), 2n ** 100n);
  }
  for (const { key, name } of validators)
    putNode(state, key, { name, member: 'org' as MemberId, role: 'validator' }, true);
  for (const digits of ['0614141', '9521321']) registerPrefix(state, 'org' as MemberId, digits);
  const shown = { value: utf8('7.20'), member: 'org' as MemberId, created: 1, changed: 3, until: null };
  for (const key of ['org/price', 'tariff']) keyValues.set(state, shown, key);
  keyValues.set(state, { ...shown, until: TIME - 1 }, 'locks/dock');
  const payment = { ledger: CHAIN, from: addressOf('alice'), to: addressOf('bob'), token: 'QRT', amount: 5n };
  const payments = [payment, { ...payment, ledger: OTHER_CHAIN, amount: 7n }];
  deals.set(
    state,
    { payments, until: TIME, opener: addressOf('alice'), member: 'org' as MemberId, setAside: 1 },
    DEAL_IDS[0]!,
  );
  escrows.set(state, { ...payment, decider: CHAIN, until: TIME, transaction: DEAL_IDS[0]! }, DEAL_IDS[0]!, 0);
  indexDeal(state, DEAL_IDS[0]!, partiesOf(payments), true);
  endedDeals.set(state, { outcome: 'off', transaction: DEAL_IDS[0]! }, DEAL_IDS[1]!);
  checkpoints.set(state, true, { genesisId: GENESIS_ID, succession: null, block: SUCCESSION.block });
  remoteLedgers.set(
    state,
    {
      genesisId: GENESIS_ID,
      engine: 'pbft',
      validators: toValidatorSet(validators),
      successions: [{ ...SUCCESSION, validators }],
      distrusted: TIME,
    },
    OTHER_CHAIN,
  );
  putActiveSet(state, { since: 0, validators });
  rewardPool.set(state, 15n);
  stakingParams.set(state, { ...STAKING_DEFAULT, chainId: CHAIN, token: 'QRT', unit: 1n, rewardPpt: 1_000_000_000 });
  const [voting, declared] = [validators[0]!, publicKeyOf(keyOf('declared'))];
  const bond = {
    account: addressOf('alice'),
    amount: 10_000n,
    since: 0,
    earned: 0n,
    leaving: [{ amount: 7n, until: 9 }],
  };
  stakes.set(state, { member: voting.member, name: voting.name, status: 'open', bonds: [bond] }, voting.key);
  stakes.set(state, { member: voting.member, name: 'declared', status: 'open', bonds: [] }, declared);
  const change = { type: 'remove' as const, key: validators[0]!.key };
  const votes = ['org', 'shop'] as MemberId[];
  addProposal({ state, time: TIME }, PROPOSAL_ID, {
    change,
    proposer: votes[0]!,
    height: 0,
    expires: TIME + 1_000_000,
    votes,
  });
  return map;
}

function headerAt(height: Height, parent: Hash): Header {
  const root = '11'.repeat(32) as Hash;
  return {
    version: 1,
    chainId: CHAIN,
    height,
    parent,
    time: TIME + height * 1_000,
    proposer: validators[0]!.key,
    transactionsRoot: root,
    receiptsRoot: root,
    stateRoot: root,
    historyRoot: root,
    nextValidatorsHash: root,
    seal: Uint8Array.of(1, 2, 3),
  };
}

const succeeded = (id: TransactionId): Receipt => ({
  transaction: id,
  succeeded: true,
  operation: 0,
  code: '',
  concerns: '',
  events: [{ kind: 'tokens.transferred', attributes: { token: 'QRT', validator: validators[0]!.key } }],
});

/**
 * Item 9 is turned into item 3, which is packed on a pallet with item 1 and shipped to beta. An old crate is
 * decommissioned.
 */
const SUPPLY_STORY = [
  ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
  ['acme', commission(1, [CRATE])],
  ['acme', decommission(2, [CRATE])],
  ['acme', commission(2, [SERIAL(9)])],
  ['acme', transform(3, [SERIAL(9)], [SERIAL(3)])],
  ['acme', pack(4, PALLET(1), [SERIAL(1), SERIAL(3)])],
  ['acme', ship(5, [PALLET(1)], { ...to(BETA), disposition: 'in_transit' })],
] as const;

/** Implements every port of the API. `record` creates a final block with all pending transactions. */
export function memoryLedger() {
  const blocks: IdentifiedBlock[] = [];
  const receipts: Receipt[][] = [];
  const states: Map<string, Bytes>[] = [];
  const pending = new Map<TransactionId, IdentifiedTransaction>();
  const waits = createFinalityWaiters(WAITERS_MAX);
  const condition = {
    busy: false,
    unready: null as string | null,
    blocksBehind: 0,
    oldest: 0,
    manyTokens: false,
    decoded: 0,
    waits,
    keepsHistory: true,
    /** A transaction in a block that is not final, as with engines whose finality takes depth. */
    finalityDepth: 0,
    included: null as IncludedTransaction | null,
  };

  function append(transactions: readonly IdentifiedTransaction[]): void {
    const header = headerAt(blocks.length, blocks.at(-1)?.id ?? GENESIS_ID);
    blocks.push({ id: blockId(header), header, transactions });
    receipts.push(transactions.map(each => succeeded(each.id)));
    states.push(new Map(states.at(-1) ?? genesisState()).set('test/height', Uint8Array.of(header.height)));
    for (const { id } of transactions) pending.delete(id);
    waits.notifyFinal(header.height, receipts.at(-1)!);
  }

  const placeOf = (id: TransactionId) => {
    for (const block of blocks) {
      const index = block.transactions.findIndex(each => each.id === id);
      if (index >= 0) return { block, index, receipt: receipts[block.header.height]![index]! };
    }
    return null;
  };

  const certificateOf = ({ id, header }: IdentifiedBlock): Certificate | null =>
    header.height === 0
      ? null
      : {
          height: header.height,
          block: id,
          view: 0,
          phase: 1,
          signatures: [0, 1, 2].map(index => ({ index, signature: new Uint8Array(64).fill(index) })),
        };

  const chain: ChainReader = {
    outcomeOf,
    get finalHeight() {
      return blocks.length - 1;
    },
    waitForBlock: waits.waitForBlock,
    syncStatus: () => ({ syncing: condition.blocksBehind > 0, blocksBehind: condition.blocksBehind }),
    status: () => ({
      chainId: CHAIN,
      genesisId: GENESIS_ID,
      engine: 'pbft',
      faultModel: 'byzantine',
      finalityDescription: 'at once',
      finalityDepth: condition.finalityDepth,
      height: blocks.length - 1,
      finalHeight: blocks.length - 1,
      head: blocks.at(-1)!.id,
      time: blocks.at(-1)!.header.time,
      now: blocks.at(-1)!.header.time + 1,
      validators: validators.length,
      rulesVersion: 1,
      driftMs: 500,
      limits: LIMITS_DEFAULT,
      successions: [],
    }),
    block(at) {
      const block = typeof at === 'number' ? blocks[at] : blocks.find(each => each.id === at);
      return block ? { block, certificate: certificateOf(block) } : null;
    },
    blockSummary(at) {
      const { block, certificate = null } = chain.block(at) ?? {};
      return block ? { ...block, certificate, transactions: block.transactions.map(each => each.id) } : null;
    },
    header: height => blocks[height] ?? null,
    receipts: height => receipts[height] ?? null,
    transaction(id) {
      const place = placeOf(id);
      if (!place) return null;
      const { block, index, receipt } = place;
      const { height, time } = block.header;
      return { transaction: block.transactions[index]!, receipt, height, index, block: block.id, time };
    },
    oldestHeight: 0,
    genesis: { tokens: [], staking: null },
    firstConfig: {
      engine: 'pbft',
      consensus: ENGINE_PARAMS_DEFAULT,
      limits: LIMITS_DEFAULT,
      budget: { bytesPerDay: BYTES_PER_DAY_DEFAULT },
    },
    async nonEmptyHeights(to, limit) {
      const all = blocks.filter(({ header, transactions }) => header.height <= to && transactions.length > 0);
      const heights = all.map(({ header }) => header.height).reverse();
      return {
        heights: heights.slice(0, limit),
        next: heights.length > limit ? heights[limit - 1]! - 1 : null,
        headersRead: 0,
      };
    },
    included: id => (condition.included?.transaction.id === id ? condition.included : null),
    lazyTransactions: height => blocks[height]?.transactions ?? null,
    transactionsAt: async (height, indexes) =>
      indexes.map(index => chain.transaction(blocks[height]!.transactions[index]!.id)!),
    index: () => ({ from: 0, async written() {}, cursor: () => async () => null }),
    heightAtTime: (time, low, high) => heightAtTime(chain, time, low, high),
    get history() {
      return condition.keepsHistory ? { from: 1, page: sentBy } : null;
    },
  };

  async function sentBy(
    of: Address,
    after: TransactionPosition,
    limit: number,
  ): Promise<readonly TransactionPosition[]> {
    const places = blocks.flatMap(({ header: { height }, transactions }) =>
      transactions.flatMap(({ body }, index) => (body.sender === of ? [{ height, index }] : [])),
    );
    return places
      .reverse()
      .filter(({ height, index }) => height < after.height || (height === after.height && index < after.index))
      .slice(0, limit);
  }

  function admit(bytes: Bytes): Admission {
    if (condition.busy)
      return { type: 'refused', fault: fault('BUSY', 'the pool is full', { data: { retryAfterMs: 250 } }) };
    condition.decoded += 1;
    const decoded = decode(transaction, bytes);
    if (!decoded.ok)
      return { type: 'refused', fault: { code: 'MALFORMED_TRANSACTION', message: decoded.error.reason, hint: '' } };
    const identified = identify(decoded.value);
    const place = placeOf(identified.id);
    if (place)
      return {
        type: 'final',
        final: { receipt: place.receipt, height: place.block.header.height, index: place.index },
      };
    if (identified.body.validUntil < TIME)
      return { type: 'refused', fault: fault('EXPIRED', 'validUntil is before the head') };
    pending.set(identified.id, identified);
    return { type: 'admitted', id: identified.id };
  }

  const submitter: Submitter = {
    submit: async transactions => transactions.map(admit),
    async wait(id, ...how) {
      const place = placeOf(id);
      if (place) return { type: 'final', final: { ...place, height: place.block.header.height } };
      const waited = await waits.waitForTransaction(id, ...how);
      if (waited === 'busy') return { type: 'refused', fault: fault('BUSY', 'too many calls wait already') };
      return waited === 'timeout' ? { type: 'admitted', id } : { type: 'final', final: waited };
    },
    simulate(bytes) {
      const decoded = decode(transaction, bytes);
      if (!decoded.ok) return { ok: false, error: { code: 'MALFORMED_TRANSACTION', message: 'no', hint: 'encode it' } };
      const { id } = identify(decoded.value);
      const refused = { succeeded: false, code: 'INSUFFICIENT_BALANCE', concerns: '12', events: [] };
      return { ok: true, value: { ...succeeded(id), ...refused } };
    },
  };

  const state: StateReader = {
    range: () => ({ oldest: condition.oldest, newest: states.length - 1 }),
    at: height => ({ get: key => states[height]!.get(key) ?? null }),
    newest: () => ({ get: key => states.at(-1)!.get(key) ?? null }),
    list: (prefix, after, limit) =>
      [...states.at(-1)!]
        .filter(([key]) => key.startsWith(prefix) && (after === null || key > after))
        .sort(([a], [b]) => compareText(a, b))
        .slice(0, limit),
    tokens: () => (condition.manyTokens ? null : ['ABC', 'NIX', 'QRT']),
    index: () => goods.reader,
    past: { oldest: 0, at: height => state.at(height), heightOf: () => null },
  };

  const pool: PoolReader = {
    status: () => ({
      senderTransactionsMax: 5,
      transactions: pending.size,
      bytes: [...pending.values()].reduce((sum, each) => sum + each.size, 0),
      transactionsMax: 10_000,
      bytesMax: 2 ** 26,
      oldestSince: pending.size === 0 ? null : TIME,
    }),
    get: id => pending.get(id) ?? null,
    envelopes: { withHash: () => null, hasNonce: () => false, all: () => [], arrivals: 0, arrivedSince: () => [] },
  };

  const prover: Prover = {
    transaction: id =>
      placeOf(id)
        ? { ok: true, value: utf8(`proof of ${id}`) }
        : { ok: false, error: fault('NOT_FOUND', `no final transaction ${id}`) },
    state: (key, height) => ({ ok: true, value: utf8(`proof of ${key} at ${height}`) }),
  };

  const key = validators[0]!.key;
  const statement = { signed: utf8('said'), signature: new Uint8Array(64) };
  const node: NodeReader = {
    info: () => ({
      nodeKey: key,
      validatorKey: key,
      startedAt: TIME,
      clockAheadMs: -7_200_000,
      consensus: {
        height: blocks.length,
        view: 0,
        phase: 'idle',
        leader: key,
        missing: [validators[1]!.key],
        voting: true,
        viewChanges: 2,
        equivocations: 0,
        held: 3,
      },
    }),
    peers: () =>
      validators.slice(1).map((each, i) => ({
        nodeKey: each.key,
        address: `/ip4/127.0.0.1/tcp/74${i}0`,
        direction: i === 0 ? 'inbound' : 'outbound',
        validatorKey: i === 2 ? null : each.key,
        height: i,
        rulesVersionMax: 1,
        connectedAt: TIME,
      })),
    members: () =>
      validators.map(({ key: nodeKey }, i) => ({
        nodeKey,
        name: `node${i}`,
        member: `org${i}` as MemberId,
        role: 'validator',
        state: i === 0 ? 'alive' : 'failed',
        isConnected: false,
        validatorKey: i === 0 ? nodeKey : null,
        lastSeen: i === 0 ? TIME : null,
        height: null,
        version: null,
        clockAheadMs: null,
      })),
    standby: { role: 'standby', fault: null, promote: async () => true },
    evidence: () =>
      [5, 6, 7].map(height => ({
        offender: key,
        height,
        view: 0,
        phase: 'prepare',
        first: statement,
        second: statement,
      })),
    unreadyReasons: () => (condition.unready === null ? [] : [{ code: 'NO_PEERS', message: condition.unready }]),
  };

  const goods = supplyLedger(PREFIXES);
  for (const id of [...Object.keys(PREFIXES), 'idle'] as MemberId[])
    putMember(goods.state, id, { name: id, roles: [...ROLES], administrators: 0, nodes: 0, validatorNodes: 0 });
  captureAll(goods, SUPPLY_STORY);

  append([]);
  append([transferOf('alice', 'bob', 5n), transferOf('alice', 'carol', 7n)]);
  append([]);
  return {
    scheduler: testScheduler(),
    log: { level: 'info' },
    readIndex: { confirm: async () => true, rollCall: async () => [validators[1]!.key] },
    chain,
    submitter,
    state,
    pool,
    prover,
    node,
    lag: watchLag(chain, node, { confirmation: () => null, isStale: () => false }),
    ledgerModules: MODULES,
    condition,
    record: () => append([...pending.values()]),
  };
}
