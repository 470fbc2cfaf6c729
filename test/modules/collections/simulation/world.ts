/** Replicas on a virtual clock, with maps as disks, and a network that delays, loses and cuts. */

import { publicKeyOf, sha256Hex } from '#crypto';
import { below, type Rng, rng } from '../../../../consensus/rng.ts';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import { type Bytes, compareText, EMPTY } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import type { ChainId, Hash, MemberId, PublicKey } from '../../../../ledger/types/ids.ts';
import { signVersion } from '../../../../modules/collections/client/signing.ts';
import { compareOnce } from '../../../../modules/collections/replication/anti-entropy.ts';
import { eraseDue } from '../../../../modules/collections/replication/erasure.ts';
import { answer } from '../../../../modules/collections/replication/exchange.ts';
import { type Question, question } from '../../../../modules/collections/replication/messages.ts';
import type { Effect, Replica, Task } from '../../../../modules/collections/replication/replica.ts';
import { type Header, idOf, type Version } from '../../../../modules/collections/rules/version.ts';

export const CHAIN_ID = 'simulated' as ChainId;
export const NAME = 'shared';
const START = 1_000_000;
const TIMEOUT_MS = 600;

export interface SimulatedNode {
  readonly member: MemberId;
  readonly secret: SecretKey;
  readonly key: PublicKey;
  readonly account: Address;
  readonly replica: Replica;
  disk: Map<string, Bytes>;
  /** Increases with each crash, which ends what runs. */
  life: number;
  isUp: boolean;
  /** Nodes reach those of the same side. */
  side: number;
  /** When it last lost its disk. */
  wipedAt: number;
  /** Changes its answers. */
  lie?: (asked: Question, frames: Bytes[]) => Bytes[];
  /** Frames that it has received. */
  received: number;
}

export interface Signed {
  readonly id: Hash;
  readonly version: Version;
  readonly body: Bytes;
}

const IDENTITIES = Array.from({ length: 6 }, (_, i) => {
  const secret: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(i + 1) };
  const key = publicKeyOf(secret);
  return { member: `org${i}` as MemberId, secret, key, account: accountAddress(1, [key]) };
});

export class World {
  readonly random: Rng;
  readonly nodes: SimulatedNode[];
  /** Of a member that is not in the collection. */
  readonly outsider: SimulatedNode;
  readonly signed = new Map<Hash, Signed>();
  /** The members that have left the collection. */
  readonly former = new Set<MemberId>();
  hasFolders = false;
  now = START;
  lossPercent = 0;
  #events: { readonly at: number; readonly run: () => void }[] = [];

  constructor(seed: number, count: number, memberBytesMax = 1e9) {
    this.random = rng(BigInt(seed));
    const all = IDENTITIES.slice(0, count + 1).map(identity => {
      const skewMs = this.below(400) - 200;
      const members = IDENTITIES.slice(0, count).map(({ member }) => member);
      const replica: Replica = {
        chainId: CHAIN_ID,
        store: { get: key => node.disk.get(key) ?? null },
        memberBytesMax,
        now: () => this.now + skewMs,
        random: bound => this.below(bound),
        member: () => identity.member,
        // The outsider takes itself for a member, and asks like one.
        membersOf: () =>
          members.includes(identity.member)
            ? members.filter(member => !this.former.has(member))
            : [...members, identity.member],
        hasLeft: (_, member) => this.former.has(member),
        peers: () => all.filter(other => other !== node),
        memberOfSigner: (account, key) =>
          IDENTITIES.find(each => each.account === account && each.key === key)?.member ?? null,
        hasFolders: () => this.hasFolders,
        hasBelongedTo: (account, member) => IDENTITIES.some(each => each.account === account && each.member === member),
        mayBeFromAbsence: () => false,
        stored() {},
      };
      const node: SimulatedNode = {
        ...identity,
        replica,
        disk: new Map(),
        life: 0,
        isUp: true,
        side: 0,
        wipedAt: 0,
        received: 0,
      };
      return node;
    });
    [this.nodes, this.outsider] = [all.slice(0, count), all[count]!];
  }

  below(bound: number): number {
    return below(this.random, bound);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  after(ms: number, run: () => void): void {
    const at = this.now + ms;
    this.#events.splice(this.#events.findLastIndex(event => event.at > at) + 1, 0, { at, run });
  }

  runFor(ms: number): void {
    const end = this.now + ms;
    while ((this.#events.at(-1)?.at ?? end + 1) <= end) {
      const { at, run } = this.#events.pop()!;
      this.now = at;
      run();
    }
    this.now = end;
  }

  sign(
    { secret, key, account }: SimulatedNode,
    fields: Pick<Header, 'key' | 'time' | 'session'> & Partial<Header>,
    body = EMPTY,
  ): Signed {
    const kind = body.length === 0 ? 'deletion' : 'value';
    const header: Header = {
      collection: NAME,
      kind,
      author: account,
      context: [],
      erasesAt: null,
      size: body.length,
      digest: sha256Hex(body),
      ...fields,
    };
    const signed = { id: idOf(CHAIN_ID, header), version: signVersion(CHAIN_ID, header, secret, key), body };
    this.signed.set(signed.id, signed);
    return signed;
  }

  /** Runs a task on a node, until that crashes. */
  start<T>(node: SimulatedNode, task: Task<T>, done: (result: T) => void = () => {}): void {
    const { life } = node;
    const resume = (result?: unknown): void => {
      if (node.life !== life) return;
      const step = task.next(result);
      if (step.done) done(step.value);
      else this.#perform(node, step.value, resume);
    };
    if (node.isUp) resume();
  }

  /** Runs a task to its end. */
  finish<T>(node: SimulatedNode, task: Task<T>): T {
    const results: T[] = [];
    this.start(node, task, result => results.push(result));
    while (results.length === 0) this.runFor(5);
    return results[0]!;
  }

  /** Starts what a node does by itself. */
  boot(node: SimulatedNode): void {
    node.isUp = true;
    const { life } = node;
    const repeat = (round: () => Task<unknown>): void =>
      this.after(300 + this.below(400), () => node.life === life && this.start(node, round(), () => repeat(round)));
    repeat(() => compareOnce(node.replica, NAME));
    repeat(() => eraseDue(node.replica));
  }

  crash(node: SimulatedNode): void {
    node.life++;
    node.isUp = false;
  }

  #perform(node: SimulatedNode, effect: Effect, resume: (result?: unknown) => void): void {
    const { life } = node;
    const later = (ms: number, work: () => unknown) => this.after(ms, () => node.life === life && resume(work()));
    if (effect.type === 'list') {
      const { prefix, after, limit } = effect;
      const found = [...node.disk].filter(([key]) => key.startsWith(prefix) && key > (after ?? ''));
      later(this.below(3), () => found.sort(([a], [b]) => compareText(a, b)).slice(0, limit));
    } else if (effect.type === 'commit')
      later(1 + this.below(15), () => {
        const draft = new Overlay(node.replica.store);
        const result = effect.change(draft);
        for (const [key, value] of draft.writes()) value === null ? node.disk.delete(key) : node.disk.set(key, value);
        return result;
      });
    else if (effect.type === 'shred') later(this.below(30), () => {});
    else if (effect.type === 'gather') this.#gather(node, effect, resume);
    else this.#ask(node, effect, resume);
  }

  #gather(
    node: SimulatedNode,
    { tasks, enough }: Extract<Effect, { type: 'gather' }>,
    resume: (result: unknown) => void,
  ): void {
    const succeeded: number[] = [];
    let [left, isOver] = [tasks.length, false];
    const check = (): void => {
      if (isOver || (left > 0 && succeeded.length < enough)) return;
      isOver = true;
      const result = [...succeeded];
      this.after(0, () => resume(result));
    };
    for (const [at, task] of tasks.entries())
      this.start(node, task, hasSucceeded => {
        if (hasSucceeded) succeeded.push(at);
        left--;
        check();
      });
    check();
  }

  #ask(node: SimulatedNode, effect: Extract<Effect, { type: 'ask' }>, resume: (frames: Bytes[]) => void): void {
    const peer = [...this.nodes, this.outsider].find(({ key }) => key === effect.peer)!;
    const asked = decodeTrusted(question, encode(question, effect.question));
    let isOver = false;
    const end = (frames: Bytes[]): void => {
      if (isOver) return;
      isOver = true;
      node.received += frames.length;
      resume(frames);
    };
    const send = (arrive: () => void) =>
      this.after(1 + this.below(40), () => node.side === peer.side && this.below(100) >= this.lossPercent && arrive());
    this.after(TIMEOUT_MS, () => end([]));
    send(() => {
      peer.received++;
      this.start(peer, answer(peer.replica, node.key, asked), frames => {
        const sent = peer.lie?.(asked, [...frames]) ?? [...frames];
        send(() => end(sent));
      });
    });
  }
}
