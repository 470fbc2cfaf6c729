/** Checks that clients of a simulated network see a linearizable history, for every engine and under faults. */
import { describe, expect, it } from 'vitest';
import { engineNames } from '../simulation/campaign.ts';
import { type Clients, kvHistory, type Reads, startClients } from '../simulation/clients.ts';
import { profileOf } from '../simulation/engine-profiles.ts';
import { runTrial } from '../simulation/trial.ts';
import { newWorld, run, startAll, type World } from '../simulation/world.ts';
import { LONG, sized } from '../support/long.ts';
import { checkLinearizable } from './check.ts';
import type { History } from './history.ts';
import { checkKvHistory } from './kv-model.ts';
import { registers, tokens } from './models.ts';

const SEEDS = Array.from({ length: sized(4, 20) }, (_, i) => i + 1);
const FAULT_MS = 10_000;
/** Longer under proof of work, because a transaction is final only after many more blocks. */
const FAULT_MS_OF_POW = 240_000;

/** Run with an isolated node for this many times the usual duration, so that clients read stale data from it. */
const ISOLATION_FACTOR = 4;

const durationOf = (engine: string): number => (engine === 'pow' ? FAULT_MS_OF_POW : FAULT_MS);

function runUnderFaults(engine: string, seed: number): { readonly world: World; readonly clients: Clients } {
  const results: { readonly world: World; readonly clients: Clients }[] = [];
  const watch = (world: World): void => {
    results.push({ world, clients: startClients(world, 'linearizable') });
  };
  runTrial(engine, seed, { faultMs: durationOf(engine), losesDisks: false, watch });
  return results[0]!;
}

/** Runs clients without faults, except for one node that is isolated from the others and still serves clients. */
function runWithIsolatedNode(engine: string, reads: Reads): Clients {
  const world = newWorld({ engine, seed: 1, powers: profileOf(engine).shapes[0]!, observers: 1 });
  const clients = startClients(world, reads);
  startAll(world);
  world.network.partition = world.replicas.map(each => (each.key === null ? 1 : 0));
  run(world, ISOLATION_FACTOR * durationOf(engine));
  return clients;
}

const isLinearizable = (clients: Clients): boolean =>
  checkLinearizable(tokens, clients.tokens.history()).linearizable &&
  checkLinearizable(registers, clients.registers.history()).linearizable;

/** Counts the operations by type and result. */
function count(counts: Map<string, number>, history: History<{ readonly type: string }, unknown>): void {
  for (const { input, done } of history) {
    add(counts, done === null ? 'unknown' : done.output === false ? `${input.type} refused` : input.type);
  }
}

const add = (counts: Map<string, number>, name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1);

const REQUIRED_OPERATIONS = [
  'balance',
  'transfer',
  'transfer refused',
  'mint',
  'read',
  'write',
  'cas',
  'cas refused',
  'unknown',
];
const REQUIRED_KEY_RESULTS = ['kv.changed', 'kv.deleted', 'CONDITION_FAILED', 'UNKNOWN_KEY', 'read of a key'];
/** What happens even with few seeds. */
const FREQUENT = ['balance', 'transfer', 'read', 'write', 'kv.changed', 'read of a key'];

describe.each(engineNames)('clients of %s', engine => {
  it(`see linearizable tokens, registers and keys under faults, with ${SEEDS.length} seeds`, () => {
    const counts = new Map<string, number>();
    for (const seed of SEEDS) {
      const { world, clients } = runUnderFaults(engine, seed);
      const histories = [clients.tokens.history(), clients.registers.history()] as const;
      expect(checkLinearizable(tokens, histories[0]), `seed ${seed}`).toMatchObject({ linearizable: true });
      expect(checkLinearizable(registers, histories[1]), `seed ${seed}`).toMatchObject({ linearizable: true });
      for (const each of histories) count(counts, each);
      const keyHistory = kvHistory(world, clients);
      expect(checkKvHistory(keyHistory), `seed ${seed}`).toMatchObject({ linearizable: true });
      for (const { input, done } of keyHistory)
        add(counts, input.type === 'read' ? 'read of a key' : done!.output.result.split(' ')[0]!);
    }
    for (const name of sized(FREQUENT, [...REQUIRED_OPERATIONS, ...REQUIRED_KEY_RESULTS]))
      expect(counts.get(name) ?? 0, `never happened: ${name}`).toBeGreaterThan(0);
  });

  const pace = engine === 'pow' ? LONG : {};
  it('see stale data if they read the local state of an isolated node, but not with linearizable reads', pace, () => {
    expect(isLinearizable(runWithIsolatedNode(engine, 'local'))).toBe(false);
    expect(isLinearizable(runWithIsolatedNode(engine, 'linearizable'))).toBe(true);
  });
});
