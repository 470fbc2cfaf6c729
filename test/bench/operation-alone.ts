/** Times blocks that have a single operation: their execution, without signatures or the hashes of the state tree. */
import { createTransactionBody, signTransaction } from '../../client/transactions/transaction.ts';
import { BlockExecution } from '../../ledger/execute.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { rulesOf } from '../../ledger/genesis/genesis.ts';
import { kv } from '../../ledger/system/kv/module.ts';
import { members } from '../../ledger/system/members/module.ts';
import { tokens } from '../../ledger/system/tokens/module.ts';
import { validators } from '../../ledger/system/validators/module.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { LoadedModule } from '../../modules/installed/realm/load.ts';
import type { BenchNetwork } from './bench-network.ts';
import { assertSucceeded, VALID_MS } from './load.ts';
import { percentile } from './result.ts';

/** As many come before them, until the code is compiled. */
const SAMPLES = 5_000;

/** Returns the median for each operation in microseconds. They take turns, each on the state of the genesis. */
export function timeAlone(
  { genesis, senders }: Pick<BenchNetwork, 'genesis' | 'senders'>,
  module: LoadedModule,
  operations: readonly Operation[],
): number[] {
  const rules = { ...rulesOf(genesis, [members, validators, tokens, kv]), host: () => module };
  const { state } = genesisBlock(genesis);
  const modules = [{ name: module.declarations.name, hash: module.hash, from: 1 }];
  const parent = { ...state, voted: { ...state.voted, modules } };
  const time = state.header.time + 1;
  const { key, address: sender } = senders[0]!;
  const draft = { chainId: genesis.chainId, sender, validUntil: time + VALID_MS };
  const transactions = operations.map(operation =>
    signTransaction(createTransactionBody({ ...draft, operations: [operation] }), [key]),
  );
  const samples = operations.map((): number[] => []);
  for (let run = 0; run < 2 * SAMPLES; run++)
    for (const [i, transaction] of transactions.entries()) {
      const start = performance.now();
      const execution = new BlockExecution(rules, parent, time);
      const receipt = execution.applyTransaction(transaction);
      execution.finish();
      samples[i]!.push(1_000 * (performance.now() - start));
      assertSucceeded(receipt.ok ? receipt.value : { succeeded: false, code: receipt.error.code });
    }
  return samples.map(times => percentile(times.slice(SAMPLES), 0.5));
}
