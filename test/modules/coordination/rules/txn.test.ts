import { expect, it } from 'vitest';
import type { Context } from '../../../../ledger/module/operation.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import { compact } from '../../../../modules/coordination/rules/compact.ts';
import { create, setAccess } from '../../../../modules/coordination/rules/namespace.ts';
import { heads, log } from '../../../../modules/coordination/rules/state.ts';
import { QUOTA_BYTES } from '../../../../modules/coordination/rules/store.ts';
import { type Comparison, txn } from '../../../../modules/coordination/rules/txn.ts';
import {
  alice,
  bob,
  clerk,
  createTestLedger,
  manager,
  member,
  op,
  runTransactions,
  transaction,
} from '../../../unit/ledger/fixtures.ts';
import { branching, del, namespace, put, start, writing } from './ledger.ts';

const is = (
  key: string,
  operand: Comparison['operand'],
  relation: Comparison['relation'] = 'equal',
  end = '',
): Comparison => ({
  key: utf8(key),
  end: utf8(end),
  relation,
  operand,
});

it('gives each request that changes something one revision', () => {
  const { send, head, record } = start();
  send(alice, writing(put('a', '1'), put('b')), writing(del('none')), writing(put('a', '2')));
  expect(head().revision).toBe(3);
  expect([record('a'), record('b')]).toMatchObject([
    { created: 2, modified: 3, version: 2, member: 'org0' },
    { created: 2, modified: 2, version: 1 },
  ]);
  send(bob, writing(del('a')), writing(put('a')));
  expect(record('a')).toMatchObject({ created: 5, version: 1, member: 'org1' });
});

it.each([
  [is('a', { type: 'value', value: utf8('1') }), true],
  [is('a', { type: 'value', value: utf8('0') }, 'less'), false],
  [is('none', { type: 'value', value: EMPTY }, 'unequal'), false],
  [is('none', { type: 'created', number: 0 }), true],
  [is('a', { type: 'version', number: 0 }, 'greater'), true],
  [is('a', { type: 'modified', number: 3 }, 'less', 'c'), false],
  [is('a', { type: 'modified', number: 3 }, 'less', 'b'), true],
  [is('a', { type: 'lease', lease: null }, 'equal', '\0'), true],
])('chooses a branch by comparison %#', (comparison, holds) => {
  const { send, value } = start();
  send(alice, writing(put('a', '1')), writing(put('b', '2')));
  send(alice, branching({ compare: [comparison], success: [put('r', 'yes')], failure: [put('r', 'no')] }));
  expect(value('r')).toBe(holds ? 'yes' : 'no');
});

it('compares nested transactions with the keys before the request, and runs each once', () => {
  const { send, value } = start();
  const inner = { compare: [is('a', { type: 'version', number: 0 })], success: [put('b', 'before')], failure: [] };
  const run = { type: 'txn', index: 0 } as const;
  expect(send(alice, branching({ success: [put('a'), run] }, [inner]))).toBe('ok');
  expect(value('b')).toBe('before');
  expect(send(alice, branching({ success: [run] }, [{ compare: [], success: [run], failure: [] }]))).toBe(
    'INVALID_REQUEST',
  );
});

it('declines a request without undoing the others of its transaction', () => {
  const { send, value } = start();
  expect(send(alice, writing(put('a', '1')), writing(put('b'), { ...put('c'), value: null }))).toBe('NO_KEY');
  expect([value('a'), value('b')]).toEqual(['1', null]);
  expect(send(alice, writing(put('')))).toBe('INVALID_REQUEST');
});

it('deletes a range in the order of bytes, also of long keys', () => {
  const { send, record } = start();
  const names = ['a', 'b', 'b%', `b${'é'.repeat(400)}1`, `b${'é'.repeat(400)}2`, 'c'];
  send(alice, writing(...names.map(name => put(name))));
  send(alice, writing(del('b\0', names[4])));
  expect(names.map(name => record(name) !== null)).toEqual([true, true, false, false, true, true]);
});

it('takes only deletions once it is full', () => {
  const ledger = start();
  ledger.send(alice, writing(put('a')));
  const state = new Overlay(ledger.state.tree);
  heads.set(state, { ...ledger.head(), bytes: QUOTA_BYTES + 1 }, namespace);
  const reasons: (string | undefined)[] = [];
  const context = {
    state,
    sender: { member: 'org0' },
    time: 0,
    emit: (_: string, { reason }: Record<string, string>) => void reasons.push(reason),
  } as unknown as Context;
  for (const { payload } of [writing(put('b')), writing(del('a'))])
    txn.apply(context, decodeTrusted(txn.schema, payload));
  expect(reasons).toEqual(['NAMESPACE_FULL', undefined]);
});

it('frees compacted history after a minute, and keeps what is current', () => {
  const ledger = start();
  const { send, head, wait } = ledger;
  const compacting = (revision: number | null) => op(compact, { namespace, revision });
  const kept = () => [1, 2, 3, 4, 5].filter(position => log.get(ledger.state.tree, namespace, position));
  send(alice, ...[put('a'), put('a'), put('b'), del('b'), put('a')].map(step => writing(step)));
  expect([send(alice, compacting(7)), send(alice, compacting(6)), send(bob, compacting(6))]).toEqual([
    'FUTURE_REVISION',
    'ok',
    'REVISION_COMPACTED',
  ]);
  expect(kept()).toEqual([1, 2, 3, 4, 5]);
  wait(60_000);
  send(bob, compacting(null));
  expect(kept()).toEqual([2, 5]);
  expect(head()).toMatchObject({ swept: 4, oldest: 5, bytes: 4 * 256 + 2 });
});

it('lets only the managers of its owner say who writes to a namespace', () => {
  const { send } = start();
  const creating = (name: string, writers: string[] | null = null) =>
    op(create, { namespace: name, protocol: 'etcd', writers: writers?.map(member) ?? null, readers: null });
  const allowing = (name: string, writer: string) =>
    op(setAccess, { namespace: name, writers: [member(writer)], readers: null });
  expect([send(bob, creating('n')), send(bob, creating('m', ['nobody'])), send(clerk, creating('m'))]).toEqual([
    'NAMESPACE_EXISTS',
    'UNKNOWN_MEMBER',
    'ok',
  ]);
  expect([clerk, alice, manager].map(sender => send(sender, allowing('m', 'org2')))).toEqual([
    'NOT_AUTHORISED',
    'NOT_AUTHORISED',
    'ok',
  ]);
  expect([send(alice, allowing('x', 'org0')), send(alice, allowing('n', 'nobody'))]).toEqual([
    'UNKNOWN_NAMESPACE',
    'UNKNOWN_MEMBER',
  ]);
  send(alice, allowing('n', 'org1'));
  expect([alice, bob].map(sender => send(sender, writing(put('a'))))).toEqual(['NOT_A_WRITER', 'ok']);
  expect(send(bob, ...Array.from({ length: 65 }, (_, i) => creating(`n${i}`)))).toBe('TOO_MANY_NAMESPACES');
});

it.each([
  [6, 'ok'],
  [7, 'READING_IS_PUBLIC'],
])('under version %i, a list of readers gets %s', (version, verdict) => {
  const { send } = start('etcd', version);
  const closed = { writers: [member('org0')], readers: [] };
  expect(send(alice, op(create, { namespace: 'm', protocol: 'etcd', ...closed }))).toBe(verdict);
  expect(send(alice, op(setAccess, { namespace, ...closed }))).toBe(verdict);
});

it('needs version 6 of the rules', () => {
  expect(() => runTransactions(createTestLedger(undefined, 5), transaction(alice, [writing(put('a'))]))).toThrow(
    /OPERATION|RULES/,
  );
});
