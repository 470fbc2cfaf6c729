import { setTimeout as sleep } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import { startLoad } from '../../../e2e/load.ts';
import { finalHeight, kill, start, startTestNetwork, type TestNetwork, waitForSameHead } from '../../../e2e/network.ts';
import { startExporter } from './exporter.ts';

export const ROUNDS = 4;

export interface Plan {
  /** For each export, what follows `export`, without `--rpc`. */
  commands(network: TestNetwork): string[][];
  readonly env?: Record<string, string>;
  /** The pause between payments. */
  readonly everyMs: number;
  /** Kills the target, and starts it again. */
  crash(): Promise<void>;
}

/** Kills exports, their target and their nodes in turn under load. Returns once the exports have every block. */
export async function campaign(context: TestContext, plan: Plan) {
  // The exports read from the observers, so the ledger goes on while they or their nodes are down.
  const network = await startTestNetwork(context, {
    validators: 1,
    observers: [1, 1],
    senders: 20,
    params: { heartbeatMs: 3_600_000 },
  });
  const [validator, ...observers] = network.nodes;
  const source = ['--rpc', observers.map(({ url }) => url).join()];
  const commands = plan.commands(network).map(args => ['export', ...args, ...source]);
  const begin = () => commands.map(command => startExporter(command, plan.env));
  let exporters = begin();
  const reach = (height: number) => Promise.all(exporters.map(each => each.reach(height)));
  const load = startLoad({ ...network, nodes: [validator!] }, plan.everyMs);

  /** Lets them export more, and returns at a random moment of their work. */
  async function advance(): Promise<void> {
    await reach((await finalHeight(validator!)) + 3);
    await sleep(Math.random() * 300);
  }

  for (let round = 0; round < ROUNDS; round++) {
    for (let kills = 0; kills < 3; kills++) {
      await advance();
      await Promise.all(exporters.map(each => each.kill()));
      exporters = begin();
    }
    await advance();
    await plan.crash();
    for (const node of observers) {
      await advance();
      await kill(node);
      await advance();
      await start(node);
    }
    await Promise.all(observers.map(kill));
    await Promise.all(observers.map(node => start(node)));
  }

  const sent = await load.finish();
  const height = await waitForSameHead(network.nodes);
  await reach(height);
  return {
    network,
    rpc: validator!.rpc,
    source,
    height,
    sentIds: sent.map(({ transaction }) => transaction.id).sort(),
  };
}
