/** Measures the puts of `kv` as an installed module, beside the same rules built in. */
import { join } from 'node:path';
import { pause } from '../../client/rpc/timer.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { installedPayload } from '../../ledger/module/installed.ts';
import { toBinaryJson } from '../../ledger/module/json.ts';
import { type Put, put } from '../../ledger/system/kv/put.ts';
import { proposeModule } from '../../ledger/system/validators/propose-module.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { JsonRecord } from '../../ledger/types/json-value.ts';
import { shapeOf } from '../../ledger/types/shape.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { bundleFile } from '../../modules/installed/bundle/folder.ts';
import { packFolder } from '../../modules/installed/bundle/pack.ts';
import type { LoadedModule } from '../../modules/installed/realm/load.ts';
import { installFile } from '../../node/home/replace-file.ts';
import { copyKv } from '../modules/installed/kv-copy.ts';
import { createVoters, type Voters } from '../support/voters.ts';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { finalHeight } from './blocks.ts';
import { createBenchDirectory } from './cleanup.ts';
import { runLoad } from './load.ts';
import { timeAlone } from './operation-alone.ts';
import { keyOf, packPuts } from './puts.ts';
import { type BenchProgress, type BenchResult, type BenchSizes, rounded } from './result.ts';
import { sum } from './statistics.ts';

const NAME = 'copy';
const SENDERS = 1_000;
const VALUE_BYTES = 256;
const POLL_MS = 10;

const KINDS = ['builtIn', 'installed'] as const;
type Kind = (typeof KINDS)[number];

const OPERATIONS: Readonly<Record<Kind, (payload: Put) => Operation>> = {
  builtIn: payload => operationOf(put, payload),
  installed: payload => ({
    kind: `${NAME}.put`,
    payload: encode(installedPayload, toBinaryJson(shapeOf(put.schema), payload) as JsonRecord),
  }),
};

function packCopy(): LoadedModule {
  const directory = createBenchDirectory();
  try {
    const folder = join(directory.path, NAME);
    copyKv(folder, NAME);
    return packFolder(folder);
  } finally {
    directory.remove();
  }
}

async function activate({ nodes }: BenchNetwork, { decide }: Voters, { hash, bundle }: LoadedModule): Promise<void> {
  for (const { home } of nodes) await installFile(bundleFile(home, hash), utf8(bundle));
  await decide(nodes[0]!.rpc, operationOf(proposeModule, { name: NAME, hash, from: 0 }));
  const height = await finalHeight(nodes[0]!);
  // Until then a node refuses its operations.
  for (const node of nodes) while ((await finalHeight(node)) < height) await pause(POLL_MS);
}

type Sizes = Required<Pick<BenchSizes, 'transactions' | 'validators' | 'rounds'>>;

/** Returns the seconds that each round has taken. Round 0 warms the nodes up, and is left out. */
async function runRounds(
  { genesis, nodes, senders }: BenchNetwork,
  { transactions: count, rounds }: Sizes,
  progress: BenchProgress,
): Promise<Record<Kind, number[]>> {
  const seconds: Record<Kind, number[]> = { builtIn: [], installed: [] };
  for (let round = 0; round <= rounds; round++)
    // The state grows, so neither may always come second.
    for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) {
      const plan = { count, valueBytes: VALUE_BYTES, prefix: `${round}-` };
      const transactions = packPuts(genesis.chainId, senders, plan, OPERATIONS[kind]);
      const step = `${round === 0 ? 'Warming up' : `Round ${round}`}, ${kind === 'builtIn' ? 'built in' : kind}`;
      const load = await runLoad(nodes, transactions, done => progress(step, done, count));
      if (round > 0) seconds[kind].push(load.seconds);
    }
  return seconds;
}

/** The limit is the throughput of the built-in operation. */
export async function benchModule(sizes: Sizes, progress: BenchProgress): Promise<BenchResult> {
  const module = packCopy();
  const { validators } = sizes;
  const voters = createVoters(validators);
  await using network = await startBenchNetwork({ validators, senders: SENDERS, moreAccounts: voters.moreAccounts });
  await activate(network, voters, module);
  const seconds = await runRounds(network, sizes, progress);
  const payload = { key: keyOf('', 0), value: Buffer.alloc(VALUE_BYTES, 'v'), ttlMs: null, condition: null };
  const operations = KINDS.map(kind => OPERATIONS[kind](payload));
  const [builtInMicroseconds, installedMicroseconds] = timeAlone(network, module, operations).map(each =>
    rounded(each),
  );
  const rateOf = (times: readonly number[]): number => Math.round((sizes.transactions * times.length) / sum(times));
  const installed = rateOf(seconds.installed);
  const builtIn = rateOf(seconds.builtIn);
  return {
    name: 'module',
    value: installed,
    unit: 'transactions/s',
    ratio: rounded(installed / builtIn, 3),
    limit: builtIn,
    figures: {
      ...sizes,
      valueBytes: VALUE_BYTES,
      builtInPerSecond: builtIn,
      installedPerSecond: installed,
      builtInMicroseconds,
      installedMicroseconds,
      eachRound: seconds.builtIn.map((time, i) => ({
        builtInPerSecond: rateOf([time]),
        installedPerSecond: rateOf([seconds.installed[i]!]),
      })),
    },
  };
}
