import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import { createNetwork } from '../../../../cli/network/create.ts';
import { withHandover } from '../../../../consensus/handover/core.ts';
import { engines } from '../../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { genesisId } from '../../../../ledger/genesis/genesis.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import { crashQuorum } from '../../../../ledger/types/validator.ts';
import { createNetworkClock } from '../../../../node/clock.ts';
import { createAgreement } from '../../../../node/composition/agreement.ts';
import { diskFault, storeDamaged } from '../../../../node/home/disk-faults.ts';
import { loadHome } from '../../../../node/home/home.ts';
import { createFinalityWaiters } from '../../../../node/intake/finality-waiters.ts';
import { createLog } from '../../../../node/log/log.ts';
import * as network from '../../../../node/network/network.ts';
import { createVerifier } from '../../../../node/signatures/verifier.ts';
import { inForceOn } from '../../../../node/state/in-force.ts';
import { resumeChain } from '../../../../node/state/resume.ts';
import { openStateCache } from '../../../../node/state/state-cache.ts';
import { stateVersions } from '../../../../node/state/state-versions.ts';
import { NO_INDEXES } from '../../../../node/storage/indexes/module-indexes.ts';
import { openStore } from '../../../../node/storage/store.ts';
import { syncQuestion } from '../../../../node/sync/messages.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { member, op, testAccount, transaction } from '../../../unit/ledger/fixtures.ts';
import { startNode, stopNode } from '../../../unit/node/network/nodes.ts';

const parent = temporaryDirectory();

const CHAIN = 'persists-first' as ChainId;
const administrator = testAccount(1, 1);

type Ports = Parameters<typeof createAgreement>[0];

/** Creates the agreement of the first validator of a new network. */
async function createValidator(name: string, validators: number, ports: Partial<Ports> = {}, engine = 'pbft') {
  const account = { keys: administrator.keys, roles: [...ROLES] };
  const members = [{ id: 'org0', name: 'Organisation', roles: ROLES, accounts: [account] }];
  const plan = { chainId: CHAIN, genesisTime: 1_700_000_000_000, engine, members, tokens: [] };
  const created = await createNetwork(join(parent, name), plan, { validators, basePort: 0 });
  const home = loadHome(created.nodes[0]!.home, {});
  const { genesis, dataDirectory } = home;
  const faults: unknown[] = [];
  const fatal = (error: unknown) => void faults.push(error);
  const networkId = genesisId(genesis);
  const store = await openStore(dataDirectory, {
    genesisId: networkId,
    indexes: NO_INDEXES,
    failed: fatal,
    keyHome: home.path,
  });
  const cache = await openStateCache(dataDirectory, Number.MAX_SAFE_INTEGER, fatal);
  const chain = await resumeChain(genesis, MODULES, store, cache, () => {});
  const pool = createMempool(chain.rules);
  const agreement = createAgreement({
    home,
    networkId,
    store,
    chain,
    cache,
    pool,
    fatal,
    module: withHandover(engines.get(engine)!),
    inForce: inForceOn(chain),
    versions: stateVersions(chain, store, testScheduler()),
    scheduler: testScheduler(),
    verifier: createVerifier(),
    finalityWaiters: createFinalityWaiters(1),
    log: createLog({ level: 'silent' }),
    seed: 1n,
    signerAnswered() {},
    votesLost: false,
    clock: createNetworkClock({ driftMs: 500 }, crashQuorum, createLog({ level: 'silent' })),
    intake: {
      takeBatch: async () => 'ignore',
      peerSignatures: { find: () => null, isVerified: () => true, markVerified() {} },
    },
    overdueMs: () => 0,
    flushTransactions() {},
    finalised() {},
    report() {},
    recordError: (_what, error) => fatal(error),
    restart() {},
    ...ports,
  });
  async function stop(): Promise<void> {
    await agreement.stop();
    await cache.close();
    await store.close();
    expect(faults).toEqual([]);
  }
  function submit(waitedMs = 0): void {
    const joins = op(addMember, { member: member('org1'), name: 'New', roles: [] });
    const sent = transaction(administrator, [joins], { chainId: CHAIN, validUntil: Date.now() + 60_000 });
    expect(pool.admit(Date.now() - waitedMs, createAdmissionContext(chain.final, Date.now()), sent)).toMatchObject({
      ok: true,
    });
    agreement.transactionsArrived([sent]);
  }
  return { agreement, store, chain, submit, stop, networkId, homes: created.nodes.map(each => each.home) };
}

it('no block becomes final before all writes that the engine has requested for it are durable', async () => {
  let requested = 0;
  let durable = 0;
  /** How many writes were not durable yet when the first block became final. */
  let pendingWrites: number | null = null;
  const { agreement, store, submit, stop } = await createValidator('durable', 1, {
    finalised() {
      pendingWrites ??= requested - durable;
    },
  });
  const persist = store.persist;
  vi.spyOn(store, 'persist').mockImplementation(async (...args) => {
    requested++;
    await persist(...args);
    // A node that does not wait for the write would finalise the block in this time.
    await sleep(100);
    durable++;
  });
  await agreement.start();
  submit();
  await waitUntil(() => pendingWrites !== null);
  expect([pendingWrites, durable > 0]).toEqual([0, true]);
  await stop();
});

it.each(['pbft', 'raft', 'paxos'])(
  'no empty block follows a long round that has emptied the pool: %s',
  async engine => {
    const sizes: number[] = [];
    const finalised: Ports['finalised'] = ({ block }) => void sizes.push(block.transactions.length);
    const { agreement, store, chain, submit, stop } = await createValidator(`long-${engine}`, 1, { finalised }, engine);
    const persist = store.persist;
    vi.spyOn(store, 'persist').mockImplementation((...args) => persist(...args).then(() => sleep(100)));
    const build = vi.spyOn(chain, 'buildInSteps');
    await agreement.start();
    submit(100);
    await waitUntil(() => sizes.includes(1));
    await sleep(300);
    expect(build).toHaveBeenCalledTimes(sizes.indexOf(1) + 1);
    await stop();
  },
);

it('the engine can persist a final block until it is told that the block is applied', async () => {
  const raft = engines.get('raft')!;
  let persisted = 0;
  const module: typeof raft = {
    ...raft,
    create(options) {
      const core = raft.create(options);
      const step: typeof core.step = (now, event) => {
        const effects = core.step(now, event);
        if (event.type !== 'work' || event.since !== null) return effects;
        // As a follower does that gets round to appending the block only now.
        persisted++;
        return [{ type: 'persist', writes: [], blocks: [chain.head.id] }, ...effects];
      };
      return { ...core, step };
    },
  };
  const { agreement, chain, submit, stop } = await createValidator('late-persist', 1, { module }, 'raft');
  await agreement.start();
  submit();
  await waitUntil(() => persisted > 0);
  await stop();
});

it('the engine’s clock starts at the network’s time, although it was read while the machine’s was an hour ahead', async () => {
  const hourMs = 3_600_000;
  const log = createLog({ level: 'silent' });
  const clock = createNetworkClock({ driftMs: 500 }, crashQuorum, log, () => Date.now() + hourMs);
  const { agreement, chain, stop } = await createValidator('clock', 4, { clock });
  await agreement.start();
  expect(agreement.now()).toBeLessThan(chain.head.header.time + hourMs);
  const others = { offsetMs: Date.now() - performance.now(), power: 3 };
  expect(clock.adjust([others], 1, 4)).toBe(true);
  await waitUntil(() => agreement.now() > Date.now() - hourMs);
  expect(agreement.now()).toBeLessThan(Date.now() + hourMs / 2);
  await stop();
});

it('the engine’s clock is never too far behind the last block to vote for the next one', async () => {
  const { agreement, chain, stop } = await createValidator('ahead', 4);
  const { header } = chain.head;
  const time = Date.now() + 3_600_000;
  vi.spyOn(chain, 'head', 'get').mockReturnValue({ ...chain.head, header: { ...header, time } });
  expect(agreement.now()).toBeGreaterThanOrEqual(time - 500);
  await stop();
});

it.each([
  ['pbft', false],
  ['pow', false],
  ['raft', true],
])('only engines that assume honest validators let them send more: %s', async (engine, trustsValidators) => {
  const created = vi.spyOn(network, 'createNetwork');
  const { stop } = await createValidator(`trust-${engine}`, 1, {}, engine);
  expect(created.mock.lastCall![0].trustsValidators).toBe(trustsValidators);
  await stop();
});

it('a stop during the start keeps the engine from starting, and closes the network', async () => {
  const pbft = engines.get('pbft')!;
  const start = vi.fn(() => []);
  const module: typeof pbft = { ...pbft, create: options => ({ ...pbft.create(options), start }) };
  const { agreement, stop } = await createValidator('interrupted', 1, { module });
  await Promise.all([agreement.start(), stop()]);
  expect(start).not.toHaveBeenCalled();
  expect(agreement.network.addresses()).toEqual([]);
});

it('a miner whose clock is set back continues', async () => {
  let setBackMs = 0;
  let fault: unknown = null;
  const fatal = (error: unknown) => {
    fault = error;
  };
  const clock = createNetworkClock(
    { driftMs: 500 },
    crashQuorum,
    createLog({ level: 'silent' }),
    () => Date.now() - setBackMs,
  );
  const { agreement, chain, submit, stop } = await createValidator('miner', 1, { clock, fatal }, 'pow');
  await agreement.start();
  submit();
  await waitUntil(() => chain.head.header.height > 0);
  setBackMs = 60_000;
  const { height } = chain.head.header;
  await waitUntil(() => fault !== null || chain.head.header.height > height + 1);
  expect(fault).toBeNull();
  await stop();
});

it.each([
  ['damaged', storeDamaged('level', 'a value does not match its checksum')],
  ['unreadable', diskFault('STORE_FAILED', 'level', new Error('too many open files'))],
])(
  'a block that is %s fails the request of a peer and is reported, but does not stop the node',
  async (name, fault) => {
    const errors: unknown[] = [];
    const validator = await createValidator(name, 2, { recordError: (_what, error) => void errors.push(error) });
    const { agreement, store, networkId, homes, stop } = validator;
    vi.spyOn(store, 'blockBytes').mockImplementation(() => {
      throw fault;
    });
    await agreement.start();
    const { nodeKey } = loadHome(homes[1]!, {});
    const peer = await startNode('peer', {
      peers: agreement.network.addresses(),
      hello: { chainId: CHAIN, genesisId: networkId, validator: null },
      network: { nodeKey },
    });
    await waitUntil(() => peer.ups.length > 0);
    const question = encode(syncQuestion, { type: 'range', from: 0, count: 1 });
    const response = peer.network.request(peer.ups[0]!.key, question, new AbortController().signal);
    for await (const frame of response) expect(frame).toEqual({ ok: false, error: 'REQUEST_CUT' });
    expect(errors).toEqual([fault]);
    await stopNode(peer);
    await stop();
  },
);
