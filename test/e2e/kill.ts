/** Kills nodes with SIGKILL under load, and checks what must hold afterwards. */
import { expect, type TestContext } from 'vitest';
import type { Block } from '../../client/api.ts';
import { sized } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { runCli } from '../unit/cli/run.ts';
import { expectApplied, startLoad } from './load.ts';
import {
  callNode,
  expectNoEvidence,
  finalHeight,
  kill,
  type NetworkOptions,
  start,
  startTestNetwork,
  stopAll,
  type TestNode,
  waitPastHeight,
} from './network.ts';

const SENDERS = 6;
/** Interval between transfers. */
const EVERY_MS = sized(120, 40);

/**
 * In each round, kills and restarts the leader, then another node. Afterwards checks that no transfer was lost or
 * repeated, that all nodes have the same chain, and that their stores are intact.
 */
export async function killRounds(
  context: TestContext,
  rounds: number,
  options: Omit<NetworkOptions, 'senders'> = {},
): Promise<void> {
  const network = await startTestNetwork(context, { senders: SENDERS, ...options });
  const { nodes } = network;
  const load = startLoad(network, EVERY_MS);

  async function killAndRestart(victim: TestNode): Promise<void> {
    const witness = nodes.find(each => each !== victim)!;
    await kill(victim);
    const height = await finalHeight(witness);
    // The next block may have been decided before the kill, so wait for the one after it.
    await waitPastHeight(witness, height + 1);
    // Wait for this before the restart: on a fast machine, the restart takes less time than an election.
    const { acknowledged } = load;
    await eventually('transactions are acknowledged without it', async () => load.acknowledged > acknowledged);
    await start(victim);
    await waitPastHeight(victim, height + 1);
  }

  await waitPastHeight(nodes[0]!, 3);
  for (let round = 0; round < rounds; round++) {
    const leader = await leaderOf(nodes);
    await killAndRestart(leader);
    const others = nodes.filter(each => each !== leader);
    await killAndRestart(others[round % others.length]!);
  }
  const sent = await load.finish();

  const chain = await expectApplied(network, sent);
  await expectNoEvidence(nodes);
  await stopAll(network);
  for (const { home } of nodes) await expectVerified(home, chain);
}

/** Returns the current leader, or the first node if the leader is unknown. */
async function leaderOf(nodes: readonly TestNode[]): Promise<TestNode> {
  const { consensus } = await callNode(nodes[0]!, 'node_getInfo', {});
  return nodes.find(each => each.validatorKey === consensus.leader) ?? nodes[0]!;
}

/** Runs `quorate node verify` on a stopped node. Its store must be intact and contain `chain`. */
export async function expectVerified(home: string, chain: readonly Block[]): Promise<void> {
  const { findings, height, transactions } = (await runCli(['node', 'verify', '--home', home, '--json'])).json();
  expect(findings, home).toEqual([]);
  expect(height).toBeGreaterThanOrEqual(chain.length);
  expect(transactions).toBe(chain.reduce((sum, block) => sum + block.transactions.length, 0));
}
