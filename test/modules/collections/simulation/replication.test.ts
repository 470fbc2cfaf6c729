import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { contextOf } from '../../../../modules/collections/protocol/versions.ts';
import { compareOnce } from '../../../../modules/collections/replication/anti-entropy.ts';
import { eraseDue } from '../../../../modules/collections/replication/erasure.ts';
import { accept, answer, check } from '../../../../modules/collections/replication/exchange.ts';
import { leave } from '../../../../modules/collections/replication/leaving.ts';
import {
  currentOf,
  historyOf,
  keysOf,
  type Listed,
  type Page,
} from '../../../../modules/collections/replication/queries.ts';
import { read, readAll, SIBLINGS_MAX, write } from '../../../../modules/collections/replication/quorum.ts';
import { versionAt } from '../../../../modules/collections/replication/store.ts';
import { CONTEXT_DOTS_MAX, type Header } from '../../../../modules/collections/rules/version.ts';
import { sized } from '../../../support/long.ts';
import { type Counts, runTrial } from './trial.ts';
import { NAME, World } from './world.ts';

it('replicas converge, keep what they acknowledge, and show it to a quorum', {
  timeout: sized(120_000, 3_600_000),
}, async ({ annotate }) => {
  const counts: Counts = new Map();
  for (let seed = 0; seed < sized(40, 2_000); seed++) runTrial(seed, counts);
  await annotate([...counts].map(pair => pair.join(': ')).join(', '));
  expect([...counts.keys()].sort()).toEqual([
    'conflict',
    'crash',
    'erasure',
    'evidence',
    'forgery',
    'lost disk',
    'read without a quorum',
    'write',
    'write that a read must show',
    'write that has survived a lost disk',
    'write without a quorum',
  ]);
});

/** Nodes that do not gossip. Each write is of another session. */
function quietWorld(memberBytesMax?: number) {
  const world = new World(1, 2, memberBytesMax);
  const [node, other] = world.nodes as [World['outsider'], World['outsider']];
  const current = (at = node) =>
    world.finish(at, currentOf(at.replica, NAME, 'k')).siblings.map(({ version }) => version.header);
  let writes = 0;
  function put(fields: Partial<Header> = {}, body = utf8('x'.repeat(40))) {
    const { version } = world.sign(
      node,
      { key: 'k', time: world.now, session: new Uint8Array(8).fill(writes++), ...fields },
      body,
    );
    return world.finish(node, write(node.replica, check(node.replica, version, body)!, 1));
  }
  return { world, node, other, current, put };
}

it('keeps contexts and siblings bounded, and all of the history', () => {
  const { world, node, current, put } = quietWorld();
  for (let i = 0; i < 50; i++) put({ context: contextOf(current()) });
  expect(current().map(({ context }) => context.length)).toEqual([CONTEXT_DOTS_MAX]);
  for (let i = 1; i < SIBLINGS_MAX; i++) put();
  expect([put(), current().length]).toEqual(['crowded', SIBLINGS_MAX]);
  put({ context: contextOf(current()) });
  expect(current()).toHaveLength(1);
  expect(world.finish(node, historyOf(node.replica, NAME, 'k', null, 100)).items).toHaveLength(50 + SIBLINGS_MAX);
});

it('bounds the bytes of a member, which can still purge', () => {
  const { put } = quietWorld(2_500);
  expect([put(), put(), put()]).toEqual([['org0'], ['org0'], 'full']);
  expect([put({ erasesAt: 0 }, utf8('')), put()]).toEqual([['org0'], ['org0']]);
});

it('repairs a stale replica that a read has asked', () => {
  const { world, node, other, current, put } = quietWorld();
  other.side = 1;
  put();
  world.runFor(1_000);
  other.side = 0;
  expect(current(other)).toEqual([]);
  world.finish(node, read(node.replica, NAME, 'k', 2));
  world.runFor(1_000);
  expect(current(other)).toEqual(current());
});

it('takes all that a quorum has before it lists', () => {
  const { world, other, current, put } = quietWorld();
  other.side = 1;
  put();
  world.runFor(1_000);
  expect(world.finish(other, readAll(other.replica, NAME, 2))).toEqual(['org1']);
  other.side = 0;
  expect(world.finish(other, readAll(other.replica, NAME, 2))).toEqual(['org1', 'org0']);
  expect(current(other)).toEqual(current());
});

it('lists each key once, in pages', () => {
  const { world, node, put } = quietWorld();
  for (const key of ['a', 'a', 'a', 'a/b', 'ab', 'b']) put({ key });
  put({ key: 'aa' }, utf8(''));
  const keys: string[] = [];
  for (let after: string | null = null, isFirst = true; isFirst || after !== null; isFirst = false) {
    const page: Page<Listed> = world.finish(node, keysOf(node.replica, NAME, 'a', after, 2));
    keys.push(...page.items.map(({ key }) => key));
    after = page.next;
  }
  expect(keys).toEqual(['a', 'a/b', 'ab']);
});

it('ends only its own version with a time to live', () => {
  const { world, node, current, put } = quietWorld();
  put();
  const context = contextOf(current());
  put({ context });
  const lasting = current();
  put({ context, erasesAt: world.now + 1_000 });
  expect(current()).toHaveLength(2);
  world.runFor(2_000);
  expect(current()).toEqual(lasting);
  const { items } = world.finish(node, historyOf(node.replica, NAME, 'k', null, 100));
  expect(items.map(({ hasBody }) => hasBody)).toEqual([false, true, true]);
});

it('does not show again what an expired version has replaced, also at a replica that has missed it', () => {
  const { world, other, current, put } = quietWorld();
  put();
  world.runFor(1_000);
  other.side = 1;
  put({ context: contextOf(current()), erasesAt: world.now + 1_000 });
  world.runFor(2_000);
  other.side = 0;
  expect(current(other)).toHaveLength(1);
  expect(world.finish(other, read(other.replica, NAME, 'k', 2))).toMatchObject({ siblings: [] });
});

it('refuses an update of what was purged', () => {
  const { current, put } = quietWorld();
  put();
  const context = contextOf(current());
  put({ context, erasesAt: 0 }, utf8(''));
  expect([put({ context }), put()]).toEqual(['erased', ['org0']]);
});

it('erases the copy of a member that has left, but never the last one', () => {
  const { world, node, other, current, put } = quietWorld();
  const bodies = (): number => [...node.disk.keys()].filter(path => path[0] === 'b').length;
  const round = (): void => world.finish(node, leave(node.replica, NAME));
  put({ key: 'shared' });
  put({ key: 'purged later' });
  world.runFor(1_000);
  other.side = 1;
  put();
  world.runFor(1_000);
  round();
  world.former.add(node.member);
  round();
  expect(bodies()).toBe(3);

  other.side = 0;
  const purge = world.sign(other, { key: 'purged later', time: world.now, session: new Uint8Array(8), erasesAt: 0 });
  world.finish(other, write(other.replica, check(other.replica, purge.version, purge.body)!, 1));
  round();
  expect([bodies(), current().length]).toEqual([1, 1]);

  // It comes back to hand over the rest, and catches up.
  world.former.clear();
  for (const each of [other, node]) world.finish(each, compareOnce(each.replica, NAME));
  expect([bodies(), current(other).length]).toEqual([2, 1]);
  world.former.add(node.member);
  round();
  world.finish(node, eraseDue(node.replica));
  expect([...node.disk.keys()]).toEqual([]);
});

it('takes nothing in a folder from a peer that is not of its member, however it is sent', () => {
  const { world, node, other, put } = quietWorld();
  world.hasFolders = true;
  put({ key: 'org0/k' });
  world.runFor(1_000);
  const siblings = () => world.finish(node, currentOf(node.replica, NAME, 'org0/k')).siblings;
  const before = siblings();
  const context = contextOf(before.map(({ version }) => version.header));
  const body = utf8('y'.repeat(40));
  const own = { key: 'org0/k', time: world.now, session: new Uint8Array(8), context };
  const foreign = [
    world.sign(other, own, body),
    world.sign(other, { ...own, erasesAt: world.now + 1 }, body),
    world.sign(other, own),
    world.sign(other, { ...own, key: 'org5/k' }, body),
    world.sign(other, { ...own, key: 'Org0/k' }, body),
    world.sign(other, { ...own, key: 'org0/purged', erasesAt: 0 }),
  ];
  const allowed = ['org1/k', 'k'].map(key => world.sign(other, { ...own, key }, body));
  const all = [...foreign, ...allowed];
  world.finish(
    other,
    accept(
      other.replica,
      all.map(each => ({ ...each, payer: node.member })),
    ),
  );
  const ids = all.map(({ id }) => id);
  world.finish(node, answer(node.replica, other.key, { type: 'offer', collection: NAME, ids }));
  expect(world.finish(node, read(node.replica, NAME, 'org0/k', 2)).members).toEqual(['org0']);
  // A round that fetches nothing is not repeated at once.
  expect(world.finish(node, compareOnce(node.replica, NAME))).toBe(false);
  expect(all.filter(({ id }) => versionAt(node.replica.store, NAME, id) !== null)).toEqual(allowed);
  expect(siblings()).toEqual(before);
});

it('tells only a former member which versions it keeps', () => {
  const { world, node, put } = quietWorld();
  put({ erasesAt: 0 }, utf8(''));
  const versions = [{ id: '0'.repeat(64) as Hash, key: 'k', time: 0 }];
  const asked = answer(node.replica, world.outsider.key, { type: 'kept', collection: NAME, versions });
  expect(world.finish(node, asked)).toEqual([]);
});
