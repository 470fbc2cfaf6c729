import { describe, expect, it, vi } from 'vitest';
import { clipConcerns, createEventCollector } from '../../../ledger/event-collector.ts';
import { executeBlock } from '../../../ledger/execute.ts';
import { done } from '../../../ledger/module/operation.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { rotateKeys } from '../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { ChainId, TransactionId } from '../../../ledger/types/ids.ts';
import { receipt } from '../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import {
  alice,
  applyTransactions,
  board,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  type GenesisJson,
  key,
  manager,
  type Options,
  op,
  rootOfOperations,
  stranger,
  transaction,
} from './fixtures.ts';

const TIME = GENESIS_TIME + 1_000;
const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const nothing = 'f'.repeat(64) as TransactionId;
const pay = (sender = clerk, options: Options = {}, amount = 1n) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: alice.address, amount })], options);
const suspend = () =>
  transaction(manager, [op(updateAccount, { account: clerk.address, roles: ['submit'], suspended: true })]);
const rotate = () => transaction(clerk, [op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } })]);
const odd = (kind: string, payload = new Uint8Array()) => transaction(clerk, [{ kind, payload }]);
const few = (json: GenesisJson) => {
  json.limits = { senderTransactionsMax: 2, blockTransactionsMax: 3, operationsMax: 2, offlineTransactionsMax: 2 };
};
const twoOffline = (json: GenesisJson) => {
  json.limits = { offlineTransactionsMax: 2 };
};
const offline = (count: number) =>
  Array.from({ length: count }, (_, i) => pay(clerk, { validUntil: TIME + (i + 1) * DAY }));
const small = (json: GenesisJson) => {
  json.limits = { transactionBytesMax: 5_000, eventBytesMax: 100, blockBytesMax: 5_000 };
};
const twice = pay();
const large = () =>
  transaction(
    clerk,
    Array.from({ length: 30 }, () => ({ kind: 'tokens.transfer', payload: new Uint8Array(200) })),
  );
const sized = () =>
  transaction(
    clerk,
    Array.from({ length: 30 }, () => op(transfer, { token: 'QRT', to: alice.address, amount: 1n })),
  );

/** Each case with the expected result of executing the block. The last transaction is the invalid one. */
const TABLE: readonly [string, string, IdentifiedTransaction[], ((json: GenesisJson) => void)?][] = [
  ['no transactions', 'ok', []],
  ['a transfer', 'ok', [pay()]],
  ['another chain', 'WRONG_CHAIN', [pay(clerk, { chainId: 'other' as ChainId, validUntil: 0 })]],
  ['too large a transaction', 'TRANSACTION_TOO_LARGE', [large()], small],
  ['too many operations', 'TOO_MANY_OPERATIONS', [sized()], few],
  ['an unknown operation', 'UNKNOWN_OPERATION', [odd('tokens.steal')]],
  ['the name of a property of Object.prototype', 'UNKNOWN_OPERATION', [odd('constructor.constructor')]],
  ['a malformed payload', 'MALFORMED_PAYLOAD', [odd('tokens.transfer')]],
  ['a payload with a trailing byte', 'MALFORMED_PAYLOAD', [odd('validators.vote', new Uint8Array(33))]],
  ['a transaction that expires at the block time', 'ok', [pay(clerk, { validUntil: TIME })]],
  ['a transaction that has expired', 'EXPIRED', [pay(stranger, { validUntil: TIME - 1 })]],
  ['the end of the offline window', 'ok', [pay(clerk, { validUntil: TIME + 30 * DAY })]],
  ['beyond the offline window', 'BEYOND_WINDOW', [pay(stranger, { validUntil: TIME + 30 * DAY + 1 })]],
  ['a duplicate', 'DUPLICATE', [twice, twice]],
  ['a duplicate with other signatures', 'DUPLICATE', [twice, { ...twice, signaturesHash: twice.id }]],
  ['a sender without an account', 'UNKNOWN_SENDER', [pay(stranger)]],
  ['a key of someone else', 'WRONG_KEYS', [pay(clerk, { keys: stranger.keys })]],
  ['too few keys', 'WRONG_KEYS', [pay(board, { keys: board.keys.slice(0, 1) })]],
  ['too many keys', 'WRONG_KEYS', [pay(board, { keys: board.keys })]],
  ['replaced keys', 'WRONG_KEYS', [rotate(), pay()]],
  ['a sender suspended before', 'NOT_AUTHORISED', [suspend(), pay()]],
  ['a sender suspended after', 'ok', [pay(), suspend()]],
  ['the maximum of offline transactions, and an ordinary one', 'ok', [...offline(2), pay()], twoOffline],
  ['too many offline transactions', 'OFFLINE_FULL', offline(3), twoOffline],
  ['a transaction after the one that it depends on', 'ok', [twice, pay(clerk, { after: twice.id })]],
  ['a transaction that depends on an unknown one', 'AFTER_NOT_RECORDED', [twice, pay(clerk, { after: nothing })]],
  ['the maximum of transactions of one sender', 'ok', [pay(), pay(), pay(alice)], few],
  ['too many transactions of one sender', 'SENDER_SHARE_EXCEEDED', [pay(), pay(), pay()], few],
  ['too many transactions', 'BLOCK_FULL', [pay(), pay(), pay(alice), pay(board)], few],
  ['too many bytes', 'BLOCK_FULL', [sized(), sized(), sized()], small],
];

describe('execution of a block', () => {
  it.each(TABLE)('with %s: %s', (_, expected, transactions, genesis) => {
    const net = createTestLedger(genesis);
    const executed = runToCompletion(executeBlock(net.rules, net.start, { time: TIME, transactions }));
    expect(executed.ok ? 'ok' : executed.error.code).toBe(expected);
    if (!executed.ok) expect(executed.error.transaction).toBe(transactions.at(-1)!.id);
  });

  it('records a failed transaction, which changes nothing but its receipt', () => {
    const net = createTestLedger();
    const { state, receipts } = applyTransactions(net.rules, net.start, [pay(clerk, {}, 501n)]);
    expect(receipts[0]).toMatchObject({ succeeded: false, code: 'INSUFFICIENT_BALANCE', concerns: '500', events: [] });
    expect(rootOfOperations(state.tree)).toBe(net.start.header.stateRoot);
    expect(() => applyTransactions(net.rules, state, [pay(clerk, {}, 501n), pay(clerk, {}, 501n)])).not.toThrow();
  });

  it('refuses and rolls back an operation that throws, and continues', () => {
    const net = createTestLedger();
    const broken = transaction(clerk, [
      op(transfer, { token: 'QRT', to: alice.address, amount: 1n }),
      op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } }),
    ]);
    const throwing = vi.spyOn(rotateKeys, 'apply').mockImplementation(() => {
      throw new TypeError('a defect');
    });
    const { state, receipts, executed } = applyTransactions(net.rules, net.start, [broken]);
    expect(receipts[0]).toMatchObject({ succeeded: false, operation: 1, code: 'MODULE_FAILED', events: [] });
    expect(receipts[0]!.concerns).toBe('members.rotateKeys');
    expect(executed.failures).toMatchObject([{ transaction: broken.id, error: { message: 'a defect' } }]);
    expect(rootOfOperations(state.tree)).toBe(net.start.header.stateRoot);
    throwing.mockImplementation(() => {
      throw new FaultError({ code: 'STORE_FAILED', message: 'the disk', hint: '' });
    });
    expect(() => applyTransactions(net.rules, net.start, [broken])).toThrow('the disk');
    throwing.mockRestore();
  });

  it.each([
    [7, 600, ''],
    [8, 500, ''],
    [8, 600, 'RECEIPT_TOO_LARGE'],
  ])('under version %i, answers %i events of 16 KiB with "%s"', (rulesVersion, count, code) => {
    const net = createTestLedger(undefined, rulesVersion);
    const attributes = Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`a${i}`, 'x'.repeat(1_024)]));
    using _ = vi.spyOn(transfer, 'apply').mockImplementation(({ emit }) => {
      for (let i = 0; i < count; i++) emit('a.b', attributes);
      return { ok: true };
    });
    expect(applyTransactions(net.rules, net.start, [pay(clerk)]).receipts[0]!.code).toBe(code);
  });

  const filling = op(put, { key: 'a', value: new Uint8Array(1_000), ttlMs: null, condition: null });
  const free = 100 + Math.floor(filling.payload.length / 3);
  /** The number of entries that an operation writes beyond the free ones, and their value. */
  type Fill = readonly [more: number, value: number | null];
  const filled = (...fills: Fill[]) => fills;
  it.each<[string, string, Fill[]]>([
    ['one operation with the maximum', '', filled([0, 1], [0, 2], [8_000, 3])],
    ['one operation above the maximum', 'TOO_MANY_CHANGES', filled([0, 1], [0, 2], [8_001, 3])],
    [
      'several operations that are above the maximum together',
      'TOO_MANY_CHANGES',
      filled([4_000, 1], [0, 2], [4_001, 3]),
    ],
    ['changes that are reverted also count', 'TOO_MANY_CHANGES', filled([4_001, 1], [0, 2], [4_001, null])],
    ['writing the same values does not count', '', filled([4_001, 1], [4_001, 1], [0, 3])],
    ['many operations with few changes each', '', Array.from({ length: 70 }, (_, i) => [0, i + 1])],
  ])('limits the number of entries that a transaction changes: %s', (_, code, fills) => {
    const net = createTestLedger();
    const left = [...fills];
    const apply = vi.spyOn(put, 'apply').mockImplementation(({ state }) => {
      const [more, value] = left.shift()!;
      for (let i = 0; i < free + more; i++) state.set(`t${i}`, value === null ? null : Uint8Array.of(value));
      return done;
    });
    const made = transaction(
      clerk,
      fills.map(() => filling),
    );
    const { state, receipts } = applyTransactions(net.rules, net.start, [made]);
    apply.mockRestore();
    expect(receipts[0]).toMatchObject({ succeeded: code === '', code, operation: code === '' ? 0 : 2 });
    expect(rootOfOperations(state.tree) === net.start.header.stateRoot).toBe(code !== '');
  });

  /** The bytes that an operation may write without replacing anything, and for each byte that it replaces. */
  const [room, perReplaced] = [16 * 1024 + 64 * filling.payload.length, 4];
  it.each<[string, string, number[]]>([
    ['the maximum', '', [room]],
    ['one byte above the maximum', 'TOO_MANY_CHANGES', [room + 1]],
    ['the maximum when replacing data', '', [room, room + perReplaced * room]],
    ['one byte above the maximum when replacing data', 'TOO_MANY_CHANGES', [room, room + perReplaced * room + 1]],
    ['less than before', '', [room, 20]],
  ])('limits the bytes that one operation writes, including the key: %s', (_, code, sizes) => {
    const net = createTestLedger();
    const left = [...sizes];
    const apply = vi.spyOn(put, 'apply').mockImplementation(({ state }) => {
      state.set('test', new Uint8Array(left.shift()! - 'test'.length));
      return done;
    });
    const { receipts } = applyTransactions(net.rules, net.start, [
      transaction(
        clerk,
        sizes.map(() => filling),
      ),
    ]);
    apply.mockRestore();
    const [operation, concerns] = code === '' ? [0, ''] : [sizes.length - 1, `${sizes.at(-1)} bytes`];
    expect(receipts[0]).toMatchObject({ code, operation, concerns });
  });

  const accessesMax = 200_000 + 2 * filling.payload.length;
  it.each([
    ['the maximum', 3, accessesMax, '', false],
    ['one more', 3, accessesMax + 1, 'TOO_MUCH_WORK', false],
    ['one more, in an overlay that is discarded', 3, accessesMax, 'TOO_MUCH_WORK', true],
    ['not under earlier rules', 2, 2 * accessesMax, '', false],
  ])('limits the accesses of each transaction, whatever is cached: %s', (_, version, accesses, code, isTrial) => {
    const net = createTestLedger(undefined, version);
    let calls = 0;
    const apply = vi.spyOn(put, 'apply').mockImplementation(({ state }) => {
      const read = isTrial ? new Overlay(state) : state;
      if (calls++ % 2 === 0) state.set('test', Uint8Array.of(1));
      else for (let i = 1; i < accesses; i++) read.get('test');
      return done;
    });
    const made = () => transaction(clerk, [filling, filling]);
    const { executed, receipts } = applyTransactions(net.rules, net.start, [made(), made(), pay(board)]);
    apply.mockRestore();
    expect(receipts.map(each => each.code)).toEqual([code, code, '']);
    expect(executed.changes.has('test')).toBe(code === '');
    expect(executed.failures).toEqual([]);
  });

  it('yields after each transaction with much work, and while it updates the tree for many changes', () => {
    const { rules, start, chain } = createTestLedger();
    const apply = vi.spyOn(put, 'apply').mockImplementation(({ state, transaction: id }) => {
      for (let i = 0; i < 10_000; i++) state.set(`${id.slice(0, 8)}${i % 4_000}`, Uint8Array.of(1));
      return done;
    });
    const { block } = applyTransactions(
      rules,
      start,
      [1, 2, 3].map(() => transaction(clerk, [filling])),
    );
    apply.mockClear();
    const executedAtYields = Array.from(chain.validateInSteps(block), () => apply.mock.calls.length);
    apply.mockRestore();
    expect(executedAtYields.slice(0, 3)).toEqual([1, 2, 3]);
    expect(executedAtYields.length).toBeGreaterThan(6);
    expect(chain.stateOf(block.id)).not.toBeNull();
  });

  it('is deterministic', () => {
    const transactions = [pay(), pay(alice), pay(board, {}, 10_000n), suspend()];
    const [a, b] = [createTestLedger(), createTestLedger()].map(
      net => applyTransactions(net.rules, net.start, transactions).state.header,
    );
    expect(a).toEqual(b);
    const other = applyTransactions(
      createTestLedger().rules,
      createTestLedger().start,
      [...transactions].reverse().slice(1),
    ).state.header;
    expect(other.stateRoot).not.toBe(a!.stateRoot);
  });
});

describe('data that exceeds the limits of a receipt', () => {
  it('is truncated at a character boundary in the `concerns` of a refusal', () => {
    expect(clipConcerns('x'.repeat(1_024))).toHaveLength(1_024);
    expect(clipConcerns('x'.repeat(1_025))).toBe('x'.repeat(1_024));
    expect(clipConcerns(`${'x'.repeat(1_022)}€`)).toBe('x'.repeat(1_022));
    expect(clipConcerns('€'.repeat(400))).toBe('€'.repeat(341));
  });

  it.each<[boolean, (emit: (kind: string, attributes: Record<string, string>) => void) => void]>([
    [false, emit => emit('a.b', { value: 'x'.repeat(1_024) })],
    [true, emit => emit('a.b', { value: 'x'.repeat(1_025) })],
    [true, emit => emit('a.b', { value: '€'.repeat(342) })],
    [false, emit => emit('a.b', Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`a${i}`, ''])))],
    [true, emit => emit('a.b', Object.fromEntries(Array.from({ length: 17 }, (_, i) => [`a${i}`, ''])))],
    [false, emit => Array.from({ length: 2_000 }, () => emit('a.b', {}))],
    [true, emit => Array.from({ length: 2_001 }, () => emit('a.b', {}))],
  ])('is detected in events: %s', (expected, fill) => {
    const emitter = createEventCollector();
    emitter.reset(2_000, Number.POSITIVE_INFINITY);
    fill(emitter.emit);
    expect(emitter.isTooLarge()).toBe(expected);
    const encoded = encode(receipt, {
      transaction: nothing,
      succeeded: true,
      operation: 0,
      code: '',
      concerns: '',
      events: emitter.events(),
    });
    expect(decode(receipt, encoded).ok).toBe(true);
  });
});

describe('a transaction is recorded only once', () => {
  const { windowMs } = createTestLedger().rules.limits;

  it.each([1, windowMs - 1_000, windowMs])('within the window: %i ms later', later => {
    const net = createTestLedger();
    const payment = pay(clerk, { validUntil: TIME + windowMs });
    const first = applyTransactions(net.rules, net.start, [payment], TIME).state;
    expect(() => applyTransactions(net.rules, first, [payment], TIME + later)).toThrow('DUPLICATE');
  });

  it.each([0, 1, 100, windowMs, windowMs + 1, DAY, 5 * DAY])('offline: %i ms after its block or the end', later => {
    const net = createTestLedger();
    const payment = pay(clerk, { validUntil: TIME + 5 * DAY });
    const first = applyTransactions(net.rules, net.start, [payment], TIME).state;
    expect(() => applyTransactions(net.rules, first, [payment], TIME + 1 + later)).toThrow(
      later < 5 * DAY ? 'DUPLICATE' : 'EXPIRED',
    );
  });

  it('if it changes from an ordinary to an offline transaction or back', () => {
    const net = createTestLedger();
    const validUntil = TIME + windowMs + 1;
    const payment = pay(clerk, { validUntil });
    for (const time of [TIME, TIME + 1, TIME + 2]) {
      const first = applyTransactions(net.rules, net.start, [payment], time).state;
      for (const again of [time + 1, validUntil])
        expect(() => applyTransactions(net.rules, first, [payment], again)).toThrow('DUPLICATE');
    }
  });

  it('in each fork independently', () => {
    const net = createTestLedger();
    const payment = pay();
    const left = applyTransactions(net.rules, net.start, [payment], TIME).state;
    const right = applyTransactions(net.rules, net.start, [pay(board)], TIME).state;
    expect(() => applyTransactions(net.rules, left, [payment])).toThrow('DUPLICATE');
    expect(() => applyTransactions(net.rules, right, [payment])).not.toThrow();
  });
});

describe('ids of offline transactions', () => {
  it('are deleted by the next offline transaction after they have expired', () => {
    const net = createTestLedger(few);
    const old = [1, 2].map(i => pay(clerk, { validUntil: TIME + i * DAY }));
    const full = applyTransactions(net.rules, net.start, old, TIME).state;
    const late = TIME + 1.5 * DAY;
    const { state } = applyTransactions(net.rules, full, [pay(clerk, { validUntil: late + DAY })], late);
    expect(old.map(each => state.tree.get(`transactions/offline-id/${each.id}`) !== null)).toEqual([false, true]);
  });

  it('satisfy the dependency of a later transaction until they expire', () => {
    const net = createTestLedger();
    const first = pay(clerk, { validUntil: TIME + 5 * DAY });
    const { state } = applyTransactions(net.rules, net.start, [first], TIME);
    const second = pay(alice, { after: first.id, validUntil: TIME + 4 * DAY + HOUR });
    expect(() => applyTransactions(net.rules, state, [second], TIME + 4 * DAY)).not.toThrow();
    const late = pay(alice, { after: first.id, validUntil: TIME + 6 * DAY });
    expect(() => applyTransactions(net.rules, state, [late], TIME + 5 * DAY + 1)).toThrow('AFTER_NOT_RECORDED');
  });
});
