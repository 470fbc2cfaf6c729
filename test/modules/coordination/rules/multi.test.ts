import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { adopt, revoke } from '../../../../modules/coordination/rules/leases.ts';
import { multi, type TreeStep } from '../../../../modules/coordination/rules/multi.ts';
import type { Scope } from '../../../../modules/coordination/rules/state.ts';
import { viewOf } from '../../../../modules/coordination/rules/store.ts';
import { ANYONE, childrenOf, isPath, nodeAt } from '../../../../modules/coordination/rules/tree.ts';
import { alice, bob, op } from '../../../unit/ledger/fixtures.ts';
import { granting, id, KEEPER, namespace, start } from './ledger.ts';

const OPEN = [{ permissions: 31, identity: ANYONE }];
const create = (path: string, fields: Partial<TreeStep & { type: 'create' }> = {}): TreeStep => ({
  type: 'create',
  path,
  data: null,
  acl: OPEN,
  mode: 'persistent',
  isSequential: false,
  ttlMs: null,
  ...fields,
});
const remove = (path: string, version: number | null = null): TreeStep => ({ type: 'delete', path, version });
const steps = (all: TreeStep[], session: number | null = null, identities: string[] = []) =>
  op(multi, { namespace, session: session === null ? null : id(session), keeper: KEEPER, identities, steps: all });

function startTree(rulesVersion?: number) {
  const ledger = start('zookeeper', rulesVersion);
  const view = () => viewOf({ state: ledger.state.tree, namespace } as unknown as Scope);
  return {
    ...ledger,
    node: (path: string) => nodeAt(view(), path),
    children: (path: string) => childrenOf(view(), path),
  };
}

it('numbers sequential children by the creations in their parent', () => {
  const { send, children, node } = startTree();
  send(alice, steps([create('/q'), create('/q/a'), create('/q/a/deep'), create('/q/n-', { isSequential: true })]));
  send(bob, steps([remove('/q/n-0000000001'), create('/q/', { isSequential: true })]));
  expect([children('/q'), children('/')]).toEqual([
    ['0000000002', 'a'],
    ['q', 'zookeeper'],
  ]);
  expect(node('/q')).toMatchObject({ children: 2, creations: 3, childrenChanged: 4, record: { modified: 3 } });
});

it.each([
  [6, 'n-0000000001'],
  [7, 'n-0000000000'],
])('under version %i, the first sequential child of the root is %s', (version, name) => {
  const { send, children } = startTree(version);
  send(alice, steps([create('/n-', { isSequential: true })]));
  expect(children('/')).toEqual([name, 'zookeeper']);
});

it.each([
  [create('/a'), 'PATH_EXISTS'],
  [create('/none/b'), 'NO_KEY'],
  [create('/a/e/b'), 'EPHEMERAL_PARENT'],
  [create('/b', { acl: [] }), 'INVALID_REQUEST'],
  [create('/b/../c'), 'INVALID_REQUEST'],
  [remove('/'), 'INVALID_REQUEST'],
  [remove('/a'), 'NODE_NOT_EMPTY'],
  [remove('/a/e', 1), 'OTHER_VERSION'],
  [remove('/a/e'), 'KEY_LEASED'],
  [{ type: 'setAcl', path: '/a/e', acl: OPEN, version: null }, 'KEY_LEASED'],
  [remove('/zookeeper/config'), 'INVALID_REQUEST'],
  [{ type: 'check', path: '/none', version: null }, 'NO_KEY'],
  [{ type: 'reap', path: '/first' }, 'OTHER_VERSION'],
] as const)('undoes the steps before one that fails: %#', (step, reason) => {
  const { send, node, events } = startTree();
  send(alice, granting(1), steps([create('/a'), create('/a/e', { mode: 'ephemeral' })], 1));
  expect(send(bob, steps([create('/first'), step]))).toBe(reason);
  expect([events('declined')[0]!.step, node('/first')]).toEqual(['1', null]);
});

it('checks access control lists', () => {
  const { send, node } = startTree();
  const acl = [{ permissions: 31, identity: 'digest:u:h' }];
  send(alice, steps([create('/a', { acl })]));
  const changes: TreeStep[] = [
    create('/a/b'),
    remove('/a/b'),
    { type: 'setData', path: '/a', data: utf8('x'), version: 0 },
    { type: 'setAcl', path: '/a', acl: OPEN, version: 0 },
  ];
  for (const step of changes)
    expect([send(bob, steps([step])), send(bob, steps([step], null, ['digest:u:h']))]).toEqual(['ACL_DENIES', 'ok']);
  expect(node('/a')).toMatchObject({ aclVersion: 1, hasData: true, record: { version: 2 } });
});

it('removes the ephemeral nodes of a session that ends, and takes no write from its former gateway', () => {
  const { send, node, holder } = startTree();
  send(alice, granting(1), steps([create('/l'), create('/l/x-', { mode: 'ephemeral', isSequential: true })], 1));
  expect(holder('/l/')).toMatchObject({ key: utf8('/l/x-0000000000'), sequencer: 4 });
  expect(send(alice, op(adopt, { namespace, id: id(1), keeper: id(7) }), steps([create('/b')], 1))).toBe('LEASE_MOVED');
  send(alice, op(revoke, { namespace, id: id(1), keeper: null }));
  expect([node('/l'), holder('/l/')]).toMatchObject([{ children: 0, childrenChanged: 6 }, null]);
});

it('reaps a container once it has had children, and a node after its time to live', () => {
  const { send, wait } = startTree();
  const reap = (path: string) => send(bob, steps([{ type: 'reap', path }]));
  send(alice, steps([create('/c', { mode: 'container' }), create('/t', { ttlMs: 1_000 })]));
  expect([reap('/c'), reap('/t')]).toEqual(['OTHER_VERSION', 'OTHER_VERSION']);
  send(alice, steps([create('/c/x'), remove('/c/x')]));
  wait(1_000);
  expect([reap('/c'), reap('/t')]).toEqual(['ok', 'ok']);
});

it('knows the paths that ZooKeeper allows', () => {
  expect(['/', '/a.b/...', '/.a', '/é ü'].filter(path => !isPath(path))).toEqual([]);
  expect(
    ['', 'a', '/a/', '//', '/./a', '/a/..', '/a\0', '/\u0085', '/😀', `/${'a'.repeat(1_000)}`].filter(isPath),
  ).toEqual([]);
});
