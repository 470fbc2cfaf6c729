/** Runs replication in a node: answers peers, and keeps gossiping and erasing. */

import { randomInt } from 'node:crypto';
import { accounts, formerKeys } from '../../../ledger/system/members/account.ts';
import { hasBelongedTo } from '../../../ledger/system/members/confirmation.ts';
import { nodes } from '../../../ledger/system/members/network-node.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decode } from '../../../ledger/types/codec.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { MIB, type Service, type ServicePorts } from '../../../node/module.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import { mayBeFromAbsence } from '../protocol/versions.ts';
import { compareOnce } from '../replication/anti-entropy.ts';
import { eraseDue } from '../replication/erasure.ts';
import { answer } from '../replication/exchange.ts';
import { leave, storedCollections } from '../replication/leaving.ts';
import { question } from '../replication/messages.ts';
import { peersOf, type Replica, type Task } from '../replication/replica.ts';
import { collections, memberships } from '../rules/collection.ts';
import { hasFolders } from '../rules/folders.ts';
import { type Changes, createChanges } from './changes.ts';
import type { Readers } from './readers.ts';
import { Runner } from './runner.ts';

const ROUND_MS = 1_000;
/** The collections that a round compares. The next round goes on with the others. */
const ROUND_COLLECTIONS = 16;
/** How often a node looks for collections that its member has left. */
const LEAVING_MS = 2_000;
/** The longest that a call waits while the node goes through the blocks from before version 7 of the rules. */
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

function createReplica(ports: ServicePorts, runner: Runner, stored: Replica['stored']): Replica {
  const { chain, state, nodeKey } = ports;
  const memberOfNode = (key = nodeKey) => nodes.get(state.newest(), key)?.member ?? null;
  return {
    chainId: chain.status().chainId,
    store: { get: key => runner.database.get(key) },
    memberBytesMax: ports.config.collections.memberMb * MIB,
    now: () => Date.now(),
    random: bound => randomInt(bound),
    member: memberOfNode,
    membersOf: name => runner.readers.membersOf(name),
    hasLeft: (name, member) => runner.readers.hasLeft(name, member),
    peers: name =>
      ports.peers().flatMap(key => {
        const member = memberOfNode(key);
        return member !== null && runner.readers.isConfirmed(name, key, member) ? { key, member } : [];
      }),
    memberOfSigner(address, key) {
      const account = accounts.get(state.newest(), address);
      const isCurrent = account?.threshold === 1 && account.keys.includes(key);
      return isCurrent || formerKeys.get(state.newest(), address, key) ? account!.member : null;
    },
    hasFolders: name => hasFolders(state.newest(), name),
    hasBelongedTo: (address, member) => hasBelongedTo(state.newest(), address, member),
    mayBeFromAbsence: (name, member, time) => mayBeFromAbsence(state.newest(), name, member, time),
    stored,
  };
}

export function startHost(ports: ServicePorts): Host {
  const { state, scheduler, nodeKey } = ports;
  const stopping = new AbortController();
  const { signal } = stopping;
  const changes = createChanges();
  const runner = new Runner(ports, signal);
  const { report } = runner;
  const replica = createReplica(ports, runner, changes.add);
  const run: Host['run'] = start => runner.run(start(replica));
  const isInLedger = (name: string): boolean =>
    collections.get(state.newest(), name)?.members.includes(replica.member()!) === true;

  /** Repeats `round`, at once if it returns true. */
  async function keepDoing(round: () => Promise<boolean>, pauseMs = ROUND_MS): Promise<void> {
    while (!signal.aborted) if (!(await round().catch(report))) await sleep(pauseMs, signal);
  }

  let after: string | null = null;
  /** A slow peer delays only the collection that it is asked about. */
  const comparing = new Set<string>();
  async function compareSome(): Promise<boolean> {
    const member = replica.member();
    if (member === null) return false;
    const prefix = memberships.path(member, '');
    const page = await state.list(prefix, after, ROUND_COLLECTIONS, state.range().newest);
    after = page.length < ROUND_COLLECTIONS ? null : page.at(-1)![0];
    for (const [path] of page) {
      const name = path.slice(prefix.length);
      if (comparing.has(name)) continue;
      comparing.add(name);
      void compareAll(name).finally(() => comparing.delete(name));
    }
    return false;
  }

  async function compareAll(name: string): Promise<void> {
    while (await run(own => compareOnce(own, name)).catch(report));
  }

  const opened = (): Promise<void> => run(function* () {});

  async function catchUp(): Promise<false> {
    await opened();
    await runner.readers.catchUp();
    return false;
  }

  async function leaveAll(): Promise<false> {
    for (const name of await run(storedCollections)) await run(own => leave(own, name));
    return false;
  }

  const loops = [
    keepDoing(compareSome),
    keepDoing(async () => runner.hasStore() && run(eraseDue)),
    keepDoing(async () => runner.hasStore() && catchUp()),
    keepDoing(async () => runner.hasStore() && leaveAll(), LEAVING_MS),
  ];

  return {
    nodeKey,
    changes,
    member: replica.member,
    async readers(name) {
      await opened();
      if (!runner.readers.knows(name)) await Promise.race([runner.readers.catchUp(), sleep(CATCH_UP_WAIT_MS, signal)]);
      return runner.readers;
    },
    connected: name => [...new Set([replica.member()!, ...peersOf(replica, name).map(({ member }) => member)])],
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
      await Promise.allSettled(loops);
      await runner.close();
    },
  };
}
