/** Measures what two replicas of a large collection send each other to repair a few differences, and their memory. */

import { cpSync, globSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { publicKeyOf, sha256Hex } from '#crypto';
import { plannedAddress } from '../../cli/network/plan.ts';
import { stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { openDatabase } from '../../modules/collections/api/database.ts';
import { collectionClient, create } from '../../modules/collections/client/index.ts';
import { insert } from '../../modules/collections/replication/store.ts';
import { type Header, idOf, SALT_BYTES, signVersion } from '../../modules/collections/rules/version.ts';
import { serviceDirectory } from '../../node/home/directory.ts';
import { newKey } from '../support/funded-network.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { allMetrics } from './node-metrics.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

const DIFFERENCES = 100;
const VALUE_BYTES = 100;
const BATCH = 10_000;
/** Random reads before the memory is measured. */
const READS = 500;

const directoryOf = ({ home }: BenchNode): string => join(home, 'data', serviceDirectory('collections'));

/** The limit is the bytes of the store, and the ratio the part of them that the repair sends: less is better. */
export async function benchCollections(keys: number, progress: BenchProgress): Promise<BenchResult> {
  const key = newKey();
  const manager = { keys: [publicKeyOf(key)], roles: ['submit', 'manage'] } as const;
  const signer = { address: plannedAddress(manager), key };
  const network = await startBenchNetwork({ validators: 2, senders: 1, moreAccounts: [[manager]] });
  const [ahead, behind] = network.nodes as [BenchNode, BenchNode];
  const { chainId } = network.genesis;

  /** Writes signed versions into the database of a stopped node. */
  async function fill(node: BenchNode, prefix: string, from: number, to: number): Promise<void> {
    const database = await openDatabase(directoryOf(node));
    const [time, session] = [Date.now(), randomBytes(8)];
    for (let first = from; first < to; first += BATCH) {
      await database.commit(draft => {
        for (let at = first; at < Math.min(to, first + BATCH); at++) {
          const body = randomBytes(SALT_BYTES + VALUE_BYTES);
          const own = {
            collection: 'large',
            key: `${prefix}${at}`,
            kind: 'value',
            author: signer.address,
            session,
            time,
          } as const;
          const header: Header = { ...own, context: [], erasesAt: null, size: body.length, digest: sha256Hex(body) };
          const version = signVersion(chainId, header, key, manager.keys[0]);
          insert(
            draft,
            { id: idOf(chainId, header), version, body, payer: 'org0' as MemberId },
            time,
            Number.MAX_SAFE_INTEGER,
          );
        }
      });
      progress(`Writing ${prefix}`, Math.min(to, first + BATCH) - from, to - from);
    }
    await database.close();
  }

  async function measure(from: number, to: number) {
    await Promise.all(network.nodes.map(({ home }) => stopNode(home)));
    await fill(ahead, 'key/', from, to);
    rmSync(directoryOf(behind), { recursive: true, force: true });
    cpSync(directoryOf(ahead), directoryOf(behind), { recursive: true });
    const storeBytes = globSync(`${directoryOf(behind)}/*`).reduce((sum, path) => sum + statSync(path).size, 0);
    await fill(ahead, `missing-${to}/`, 0, DIFFERENCES);
    await networkUp(join(ahead.home, '..'));
    const client = collectionClient('large', signer, { urls: [behind.url] });
    while ((await Array.fromAsync(client.keys(`missing-${to}/`, { readQuorum: 'one' }))).length < DIFFERENCES)
      await sleep(100);
    // All traffic since the start, with that of consensus.
    const metrics = await allMetrics(network.nodes);
    const sentBytes = metrics.reduce((sum, each) => sum + each.total('quorate_network_bytes_sent_total')!, 0);
    for (let i = 0; i < READS; i++) unwrap(await client.get(`key/${Math.floor(Math.random() * to)}`));
    return { keys: to, storeBytes, sentBytes, anonymousMb: Math.max(...network.memory().anonymousMb) };
  }

  try {
    const members = ['org0', 'org1'] as MemberId[];
    const creation = operationOf(create, { name: 'large', members, writeQuorum: 'all', readQuorum: 'all' });
    unwrap(await sendTransaction(ahead.rpc, signer, [creation]));
    const small = await measure(0, keys / 100);
    const large = await measure(keys / 100, keys);
    const { sentBytes: value, storeBytes: limit } = large;
    return {
      name: 'collections',
      value,
      unit: 'bytes',
      ratio: rounded(value / limit, 5),
      limit,
      figures: { differences: DIFFERENCES, sizes: [small, large] },
    };
  } finally {
    await network.close();
  }
}
