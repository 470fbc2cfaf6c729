import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import { BASE_PORT_OPTION } from '../../cli/commands/network.ts';
import { type Context, contextOf } from '../../cli/context.ts';
import { ignoreOwnAddresses } from '../../cli/network/directory.ts';
import { stopNetworkWithParent, stopNode } from '../../cli/network/process.ts';
import { TERMINATION_SIGNALS } from '../../cli/termination-signals.ts';
import { TIMER_MS_MAX } from '../../client/rpc/timer.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { ENGINE_NAMES } from '../../node/engines.ts';
import { createDemoNetwork, type DemoNetwork, STARTUP_STEPS, startDemoNetwork } from './network.ts';
import { VALIDATORS } from './participants.ts';
import { reportOf, startAgain } from './report.ts';
import { checkScenarioResult, runScenario, type ScenarioResult } from './scenario.ts';

interface DemoOptions {
  readonly engine: string;
  readonly exit?: boolean;
  readonly basePort: number;
}

export function registerDemo(program: Command): void {
  program
    .command('demo')
    .description('run a demo until Ctrl-C: a supply chain of five organisations on four validators')
    .option('--exit', 'stop after the scenario, with exit code 0 if it succeeded')
    .addOption(new Option('--engine <name>', 'the consensus engine').choices(ENGINE_NAMES).default('pbft'))
    .option(...BASE_PORT_OPTION)
    .addHelpText('after', '\nExample:\n  quorate demo')
    .hook('preAction', ignoreOwnAddresses)
    .action((options: DemoOptions, command: Command) => demo(options, contextOf(command)));
}

async function demo({ exit = false, engine, basePort }: DemoOptions, { home, output }: Context): Promise<void> {
  const stop = new AbortController();
  const interrupt = () => {
    if (stop.signal.aborted) return;
    output.note('stopping …');
    stop.abort(interrupted());
  };
  for (const signal of TERMINATION_SIGNALS) process.on(signal, interrupt);
  const began = Date.now();
  const network = await createDemoNetwork(home, { engine, basePort }, stop.signal);
  output.note(`${VALIDATORS} validators, files in ${network.home}\n`);
  const watchdog = stopNetworkWithParent(network.home);
  try {
    await startDemoNetwork(network, output.progress('Nodes and wallets', STARTUP_STEPS));
    output.note(line('Network', `${VALIDATORS} validators are ready`, '', Date.now() - began));
    const result = await runScenario(network, (...step) => output.note(line(...step)));
    checkScenarioResult(result);
    output.note(line('Demo', 'completed without errors', '', Date.now() - began));
    output.answer(resultJson(network, result), () => `\n${reportOf(network, result)}`);
    if (exit)
      return output.note(`\nThe nodes stop now. Start them again to try these commands: ${startAgain(network)}`);
    output.note(`\nRuns until Ctrl-C; the files stay in ${network.home} until the next demo.`);
    await untilAborted(stop.signal);
  } finally {
    await Promise.all(network.nodes.map(node => stopNode(node.home)));
    watchdog.cancel();
    output.note('All nodes have stopped.');
    for (const signal of TERMINATION_SIGNALS) process.off(signal, interrupt);
  }
}

function interrupted(): FaultError {
  return new FaultError({
    code: 'INTERRUPTED',
    message: 'the demo was stopped before it was complete',
    hint: 'run it again: it starts from the beginning',
  });
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) await sleep(TIMER_MS_MAX, undefined, { signal }).catch(() => {});
}

function line(who: string, what: string, result: string, durationMs?: number): string {
  const took = durationMs === undefined ? '' : `${(durationMs / 1000).toFixed(1)} s`;
  return `${who.padEnd(14)} ${what.padEnd(50)} ${result.padEnd(10)} ${took.padStart(6)}`.trimEnd();
}

const resultJson = (network: DemoNetwork, result: ScenarioResult) => ({
  directory: network.home,
  genesisId: network.genesisId,
  passphrase: network.passphrase,
  wallets: [...network.wallets].map(([name, { address }]) => ({ name, address })),
  nodes: network.nodes,
  ...result,
});
