/** Operators who keep voting on the engine and its timeouts, and faults at the moment of each change. */
import { powerOf } from '../../consensus/quorum.ts';
import { below, rng } from '../../consensus/rng.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { proposeEngine } from '../../ledger/system/validators/propose-engine.ts';
import { proposeParameters } from '../../ledger/system/validators/propose-parameters.ts';
import { VOTABLE_ENGINES } from '../../ledger/types/epoch.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { operationOf } from './ledger-model.ts';
import { injectAtChange } from './nemesis.ts';
import { putToVote } from './operators.ts';
import { schedule, type World } from './world.ts';

/** The longest pause between two proposals. Some follow each other at once, so that an epoch has hardly any blocks. */
const PAUSE_MS_MAX = 12_000;
const LOOK_AGAIN_MS = 500;

export function changeEngines(world: World, forMs: number): void {
  const draw = rng(BigInt(world.seed), 10);
  const end = world.now + forMs;
  const voters = new Set<NodeId | null>();

  function nextProposal(): Operation {
    if (below(draw, 5) === 0) {
      const values = [{ name: 'consensus.viewTimeoutMs', value: 500 + below(draw, 1000) }];
      return operationOf(proposeParameters, { values, from: 0 });
    }
    const chain = world.replicas.find(each => each.runtime !== null)?.runtime?.chain;
    const others = VOTABLE_ENGINES.filter(each => each !== (chain && configAfter(chain.rules, chain.final).engine));
    return operationOf(proposeEngine, { engine: others[below(draw, others.length)]! });
  }

  /** A validator that was down at genesis has to recover. Too many of those are more faults than PBFT tolerates. */
  function hasQuorumVoted(): boolean {
    for (const { key, runtime } of world.replicas) if (runtime?.core.status().voting) voters.add(key);
    const { validators } = world.genesis.state;
    return powerOf(validators, key => voters.has(key)) >= world.profile.strictestRule!.quorum(totalPower(validators));
  }

  function propose(): void {
    if (world.now >= end) return;
    if (!hasQuorumVoted()) {
      schedule(world, LOOK_AGAIN_MS, propose);
      return;
    }
    putToVote(world, below(draw, world.model.accounts.length), nextProposal());
    schedule(world, below(draw, PAUSE_MS_MAX), propose);
  }

  world.onEngineChange = replica => injectAtChange(world, replica);
  schedule(world, below(draw, PAUSE_MS_MAX), propose);
}
