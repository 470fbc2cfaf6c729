/** One seed: clients write and read while nodes crash, lose their disks, are cut off, and one lies. */

import { type Bytes, compareText, concatBytes, equalBytes } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { signVersion } from '../../../../modules/collections/client/signing.ts';
import { contextOf, dotOf, isPurge } from '../../../../modules/collections/protocol/versions.ts';
import { accept, check } from '../../../../modules/collections/replication/exchange.ts';
import { nodeAt } from '../../../../modules/collections/replication/hash-tree.ts';
import { ids, sentVersion, treeNode } from '../../../../modules/collections/replication/messages.ts';
import { type Current, currentOf } from '../../../../modules/collections/replication/queries.ts';
import { read, write } from '../../../../modules/collections/replication/quorum.ts';
import { partsOf } from '../../../../modules/collections/replication/store.ts';
import { floors, usage, versions } from '../../../../modules/collections/replication/tables.ts';
import { type Header, idOf } from '../../../../modules/collections/rules/version.ts';
import { CHAIN_ID, NAME, type Signed, type SimulatedNode, World } from './world.ts';

const KEYS = ['a', 'a/b', 'c'];
const FAULTS_MS = 6_000;
const CALM_MS = 20_000;

export type Counts = Map<string, number>;

interface Acknowledged extends Signed {
  readonly holders: readonly SimulatedNode[];
  readonly since: number;
}

function covers(later: Header, earlier: Header): boolean {
  const [{ writer, time }, own] = [dotOf(earlier), dotOf(later)];
  const isOwn = own.writer === writer && own.time > time;
  return later.key === earlier.key && (isOwn || later.context.some(dot => dot.writer === writer && dot.time >= time));
}

function makeLiar(world: World, liar: SimulatedNode, count: (what: string) => void): void {
  const random = (length: number): Bytes => Uint8Array.from({ length }, () => world.below(256));
  const anyIds = () => encode(ids, [...world.signed.keys()].filter(() => world.below(4) === 0).slice(0, 20));
  liar.lie = (asked, frames) => {
    const how = world.below(6);
    if (how === 0) return frames.map(frame => random(frame.length));
    if (how === 1) return frames.slice(0, -1);
    if (asked.type === 'offer') return [encode(ids, asked.ids)];
    if (how === 2 && asked.type === 'current') return [anyIds()];
    if (how === 2 && asked.type === 'nodes') return frames.map(() => encode(treeNode, random(32)));
    const first = asked.type === 'fetch' && frames[0] ? decode(sentVersion, frames[0]) : null;
    if (!first?.ok || !first.value.hasBody) return frames;
    count('forgery');
    const { version } = first.value;
    const header = { ...version.header, time: version.header.time + 1 };
    const body = frames.slice(1, version.header.size === 0 ? 1 : 2);
    // Another body; a changed header; that, signed with its own key; or a version without its body.
    if (how === 2) return [frames[0]!, ...body.map(part => random(part.length))];
    if (how === 5) return [encode(sentVersion, { version, hasBody: false })];
    const forged = how === 3 ? { ...version, header } : signVersion(CHAIN_ID, header, liar.secret);
    return header.author === liar.account ? frames : [encode(sentVersion, { version: forged, hasBody: true }), ...body];
  };
  // As an author, it signs two versions with one dot, for different nodes.
  world.after(world.below(FAULTS_MS), () => {
    const fields = { key: world.pick(KEYS), time: world.now, session: random(8) };
    for (const node of [world.pick(world.nodes), world.pick(world.nodes)]) {
      const { version, body } = world.sign(liar, fields, random(40));
      world.start(node, accept(node.replica, [check(node.replica, version, body)!]));
    }
  });
}

function injectFault(world: World, losesDisks: boolean, count: (what: string) => void): void {
  const node = world.pick(world.nodes);
  const kind = world.below(4);
  if (kind === 0) for (const each of world.nodes) each.side = world.below(2);
  else if (kind === 1) for (const each of world.nodes) each.side = 0;
  else if (node.isUp) {
    world.crash(node);
    count('crash');
    if (losesDisks && kind === 3) {
      [node.disk, node.wipedAt] = [new Map(), world.now];
      count('lost disk');
    }
    world.after(world.below(1_500), () => world.boot(node));
  }
}

/** Throws what is violated. */
export function runTrial(seed: number, counts: Counts = new Map()): void {
  const count = (what: string): void => void counts.set(what, (counts.get(what) ?? 0) + 1);
  const insist = (isSo: boolean, what: string): void => {
    if (!isSo) throw new Error(`seed ${seed}: ${what}`);
  };
  const world = new World(seed, 3 + (seed % 3));
  const { nodes } = world;
  const [hasLiar, losesDisks] = [seed % 4 >= 2, seed % 2 === 1];
  const honest = hasLiar ? nodes.slice(1) : nodes;
  if (hasLiar) makeLiar(world, nodes[0]!, count);
  const acknowledged: Acknowledged[] = [];
  const headerOf = (id: Hash): Header => world.signed.get(id)!.version.header;

  const holds = ({ replica: { store } }: SimulatedNode, { id, version: { header } }: Signed): boolean =>
    versions.get(store, NAME, id) !== null || (floors.get(store, NAME, header.key)?.time ?? 0) >= header.time;

  function isShown({ siblings, expired, floor }: Current, { id, version: { header } }: Signed): boolean {
    const successors = new Set([id]);
    for (const known of successors)
      for (const [other, { version }] of world.signed)
        if (covers(version.header, headerOf(known))) successors.add(other);
    return (floor?.time ?? 0) >= header.time || [...siblings, ...expired].some(head => successors.has(head.id));
  }

  function startClient(author: SimulatedNode, session: Bytes): void {
    let lastTime = 0;
    function put(node: SimulatedNode, key: string, seen: Current | null): void {
      const context = contextOf(seen ? [...seen.siblings, ...seen.expired].map(({ version }) => version.header) : []);
      lastTime = 1 + Math.max(node.replica.now(), lastTime, seen?.floor?.time ?? 0, ...context.map(dot => dot.time));
      const kind = world.below(16);
      const erasesAt = kind === 0 ? 0 : kind === 1 ? lastTime + world.below(3_000) : null;
      const body = Uint8Array.from({ length: kind === 0 || kind === 2 ? 0 : 40 }, () => world.below(256));
      const signed = world.sign(author, { key, session, time: lastTime, context, erasesAt }, body);
      const [quorum, since] = [1 + world.below(nodes.length), world.now];
      world.start(node, write(node.replica, check(node.replica, signed.version, body)!, quorum), members => {
        if (typeof members === 'string' || members.length < quorum) return count('write without a quorum');
        count(erasesAt === null ? 'write' : 'erasure');
        const holders = honest.filter(({ member }) => members.includes(member));
        for (const holder of holders)
          insist(holder.wipedAt >= since || holds(holder, signed), 'acknowledged, but not durable');
        acknowledged.push({ ...signed, holders, since });
      });
    }
    function act(): void {
      const [node, key, quorum] = [world.pick(honest), world.pick(KEYS), 1 + world.below(nodes.length)];
      if (world.below(5) === 0) {
        put(node, key, null);
        return;
      }
      const due = acknowledged.filter(
        each => each.version.header.key === key && each.holders.length + quorum > nodes.length,
      );
      world.start(node, read(node.replica, NAME, key, quorum), current => {
        if (current.members.length < quorum) return count('read without a quorum');
        if (current.siblings.length > 1) count('conflict');
        for (const each of hasLiar || losesDisks ? [] : due) {
          insist(isShown(current, each), 'a read with R + W > N has missed a write');
          count('write that a read must show');
        }
        if (world.below(2) === 0) put(node, key, current);
      });
    }
    for (let i = 0; i < 12; i++) world.after(world.below(FAULTS_MS), act);
  }

  for (const node of [...nodes, world.outsider]) world.boot(node);
  for (let i = 0; i < 4; i++) startClient(world.pick(honest), new Uint8Array(8).fill(i));
  for (let i = 0; i < 10; i++) world.after(world.below(FAULTS_MS), () => injectFault(world, losesDisks, count));
  world.lossPercent = world.below(15);
  world.runFor(FAULTS_MS);
  for (const node of nodes) node.side = 0;
  world.lossPercent = 0;
  world.runFor(CALM_MS / 2);
  // What a liar gives only now and then would reach the honest ones at any time.
  if (hasLiar) nodes[0]!.side = 1;
  world.runFor(CALM_MS);

  insist(
    world.outsider.received === 0 && world.outsider.disk.size === 0,
    'a node outside the collection was sent something',
  );
  const [first] = honest as [SimulatedNode];
  for (const node of honest) {
    const { store } = node.replica;
    insist(equalBytes(nodeAt(store, NAME, ''), nodeAt(first.replica.store, NAME, '')), 'honest replicas differ');
    const stored = [...node.disk.keys()].flatMap(path => (path[0] === 'v' ? (path.slice(-64) as Hash) : []));
    for (const id of stored) {
      const { version, hasBody } = versions.get(store, NAME, id)!;
      const body = world.signed.get(idOf(CHAIN_ID, version.header))?.body;
      insist(body !== undefined, 'a forged version is stored');
      insist(
        !hasBody || equalBytes(concatBytes(...partsOf(store, id, version.header)), body!),
        'a forged body is stored',
      );
      insist(hasBody || version.header.erasesAt !== null, 'a body is missing');
    }
    const bodies = stored.filter(id => versions.get(store, NAME, id)!.hasBody);
    const parts = [...node.disk.keys()].filter(path => path[0] === 'b');
    insist(parts.length === bodies.filter(id => headerOf(id).size > 0).length, 'a body is left of an erased version');
    insist(
      nodes.every(({ member }) => usage.get(store, member) === usage.get(first.replica.store, member)),
      'usage differs',
    );
    for (const key of KEYS) {
      const all = stored.filter(id => headerOf(id).key === key);
      const erasedUntil = Math.max(0, ...all.map(headerOf).flatMap(header => (isPurge(header) ? header.time : [])));
      const later = all.filter(id => headerOf(id).time > erasedUntil);
      const live = later.filter(id => headerOf(id).erasesAt === null);
      insist(
        all.length - later.length === Math.sign(erasedUntil) &&
          all.every(id => bodies.includes(id) === live.includes(id)),
        'a purge has left a version',
      );
      const expected = live.filter(id => !later.some(other => covers(headerOf(other), headerOf(id))));
      const { siblings } = world.finish(node, currentOf(node.replica, NAME, key));
      insist(
        siblings
          .map(({ id }) => id)
          .sort(compareText)
          .join() === expected.sort(compareText).join(),
        'wrong siblings',
      );
    }
    if ([...node.disk.keys()].some(path => path[0] === 'e')) count('evidence');
  }
  for (const each of acknowledged) {
    if (each.holders.every(({ wipedAt }) => wipedAt >= each.since)) continue;
    if (each.holders.some(({ wipedAt }) => wipedAt >= each.since)) count('write that has survived a lost disk');
    // A purge that erased it can itself be lost with the disks that had it.
    const wasErased = [...world.signed.values()].some(
      ({ version: { header } }) =>
        header.key === each.version.header.key && isPurge(header) && header.time >= each.version.header.time,
    );
    insist(holds(first, each) || (losesDisks && wasErased), 'an acknowledged write is lost');
  }
}
