/** Runs replication in a node: performs its effects, answers peers, and keeps gossiping and erasing. */

import { randomInt } from 'node:crypto';
import { KEYS_ASKED_TOGETHER } from '../../../ledger/rules-version.ts';
import { accounts, formerKeys } from '../../../ledger/system/members/account.ts';
import { hasBelongedTo } from '../../../ledger/system/members/confirmation.ts';
import { nodes } from '../../../ledger/system/members/network-node.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decode } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { cancelled, MIB, type Service, type ServicePorts, sleep } from '../../../node/module.ts';
import { compareOnce } from '../replication/anti-entropy.ts';
import { eraseDue } from '../replication/erasure.ts';
import { answer } from '../replication/exchange.ts';
import { leave, storedCollections } from '../replication/leaving.ts';
import { question } from '../replication/messages.ts';
import { type Effect, peersOf, type Replica, type Task } from '../replication/replica.ts';
import { collections, memberships } from '../rules/collection.ts';
import { hasFolders, mayBeFromAbsence } from '../rules/folders.ts';
import { type Changes, createChanges } from './changes.ts';
import { withGroups } from './grouping.ts';
import type { Readers } from './readers.ts';
import { createAsker } from './requests.ts';
import { LazyStore } from './runner.ts';

const ROUND_MS = 1_000;
/** The collections that a round compares. The next round goes on with the others. */
const ROUND_COLLECTIONS = 16;
/** How often a node looks for collections that its member has left. */
const LEAVING_MS = 2_000;
/** So long a call waits while the node goes through the blocks from before version 7 of the rules. */
const CATCH_UP_WAIT_MS = 5_000;

export interface Host extends Service, Pick<ServicePorts, 'nodeKey'> {
  readonly changes: Changes;
  member: Replica['member'];
  /** Opens the database, so call it only for a collection of this node's member. */
  readers(collection: string): Promise<Readers>;
  /** The members of a collection that this node reaches, with its own. */
  connected(collection: string): readonly MemberId[];
  /** Opens the database at its first use: most nodes have no collection. */
  run<T>(start: (replica: Replica) => Task<T>): Promise<T>;
}

export function startHost(ports: ServicePorts): Host {
  const { chain, state, scheduler, nodeKey, recordError } = ports;
  const stopping = new AbortController();
  const { signal } = stopping;
  const ask = withGroups(createAsker(ports, signal), () => rulesVersionOf(state.newest()) >= KEYS_ASKED_TOGETHER);
  const changes = createChanges();
  const memberOfNode = (key = nodeKey) => nodes.get(state.newest(), key)?.member ?? null;
  const running = new Set<Promise<unknown>>();
  const store = new LazyStore(ports, signal, report);
  const isInLedger = (name: string): boolean =>
    collections.get(state.newest(), name)?.members.includes(memberOfNode()!) === true;

  const replica: Replica = {
    chainId: chain.status().chainId,
    store: { get: key => store.database.get(key) },
    memberBytesMax: ports.config.collections.memberMb * MIB,
    now: () => Date.now(),
    random: bound => randomInt(bound),
    member: memberOfNode,
    membersOf: name => store.readers.membersOf(name),
    hasLeft: (name, member) => store.readers.hasLeft(name, member),
    peers: name =>
      ports.peers().flatMap(key => {
        const member = memberOfNode(key);
        return member !== null && store.readers.isConfirmed(name, key, member) ? { key, member } : [];
      }),
    memberOfSigner(address, key) {
      const account = accounts.get(state.newest(), address);
      const isCurrent = account?.threshold === 1 && account.keys.includes(key);
      return isCurrent || formerKeys.get(state.newest(), address, key) ? account!.member : null;
    },
    hasFolders: name => hasFolders(state.newest(), name),
    hasBelongedTo: (address, member) => hasBelongedTo(state.newest(), address, member),
    mayBeFromAbsence: (name, member, time) => mayBeFromAbsence(state.newest(), name, member, time),
    stored: changes.add,
  };

  function report(error: unknown): false {
    if (!signal.aborted) recordError('private collections', error);
    return false;
  }

  function gather(tasks: readonly Task<boolean>[], enough: number): Promise<readonly number[]> {
    const { promise, resolve } = Promise.withResolvers<readonly number[]>();
    const succeeded: number[] = [];
    const all = tasks.map(async (task, at) => {
      if ((await run(() => task).catch(report)) && succeeded.push(at) >= enough) resolve([...succeeded]);
    });
    if (enough <= 0) resolve([]);
    void Promise.all(all).then(() => resolve(succeeded));
    return promise;
  }

  function perform(effect: Effect): Promise<unknown> {
    switch (effect.type) {
      case 'list':
        return store.database.list(effect.prefix, effect.after, effect.limit);
      case 'commit':
        return store.database.commit(effect.change);
      case 'shred':
        return store.database.shred(effect.prefixes).then(ports.removeCopies);
      case 'ask':
        return ask(effect);
      case 'gather':
        return gather(effect.tasks, effect.enough);
    }
  }

  async function drive<T>(task: Task<T>): Promise<T> {
    await store.open();
    for (let result: unknown; ;) {
      await scheduler.runStep('peerDownload', () => {});
      await store.database.ready();
      if (signal.aborted) throw new FaultError(cancelled());
      const step = task.next(result);
      if (step.done) return step.value;
      result = await perform(step.value);
    }
  }

  function run<T>(start: (replica: Replica) => Task<T>): Promise<T> {
    const done = drive(start(replica));
    running.add(done);
    return done.finally(() => running.delete(done));
  }

  /** Repeats `round`, at once if it returns true. */
  async function keepDoing(round: () => Promise<boolean>, pauseMs = ROUND_MS): Promise<void> {
    while (!signal.aborted) if (!(await round().catch(report))) await sleep(pauseMs, signal);
  }

  let after: string | null = null;
  /** A slow peer delays only the collection that it is asked about. */
  const comparing = new Set<string>();
  async function compareSome(): Promise<boolean> {
    const member = memberOfNode();
    if (member === null) return false;
    const prefix = memberships.path(member, '');
    const page = await state.list(prefix, after, ROUND_COLLECTIONS, state.range().newest);
    after = page.length < ROUND_COLLECTIONS ? null : page.at(-1)![0];
    for (const name of page.map(([path]) => path.slice(prefix.length)))
      if (!comparing.has(name) && comparing.add(name)) void compareAll(name).finally(() => comparing.delete(name));
    return false;
  }

  async function compareAll(name: string): Promise<void> {
    while (await run(own => compareOnce(own, name)).catch(report));
  }

  const opened = (): Promise<void> => run(function* () {});

  async function catchUp(): Promise<false> {
    await opened();
    await store.readers.catchUp();
    return false;
  }

  async function leaveAll(): Promise<false> {
    for (const name of await run(storedCollections)) await run(own => leave(own, name));
    return false;
  }

  const loops = [
    keepDoing(compareSome),
    keepDoing(async () => store.exists() && run(eraseDue)),
    keepDoing(async () => store.exists() && catchUp()),
    keepDoing(async () => store.exists() && leaveAll(), LEAVING_MS),
  ];

  return {
    nodeKey,
    changes,
    member: memberOfNode,
    async readers(name) {
      await opened();
      if (!store.readers.knows(name)) await Promise.race([store.readers.catchUp(), sleep(CATCH_UP_WAIT_MS, signal)]);
      return store.readers;
    },
    connected: name => [...new Set([memberOfNode()!, ...peersOf(replica, name).map(({ member }) => member)])],
    run,
    async *answer(bytes, from): AsyncGenerator<Bytes> {
      const asked = decode(question, bytes);
      if (!asked.ok || !isInLedger(asked.value.collection)) return;
      try {
        for (const frame of await run(own => answer(own, from, asked.value))) {
          yield frame;
          await scheduler.runStep('peerDownload', () => {}, { caller: from });
        }
      } catch (error) {
        report(error);
      }
    },
    async stop() {
      stopping.abort();
      await Promise.allSettled([...loops, ...running]);
      await store.close();
    },
  };
}
