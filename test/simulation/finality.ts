/** Applies final blocks in a simulated node, whether the engine decided them or block sync delivered them. */

import { sameValidators } from '../../consensus/heights.ts';
import { createAdmissionContext } from '../../ledger/admission.ts';
import type { Candidate } from '../../ledger/chain.ts';
import { epochOf } from '../../ledger/chain-config.ts';
import { recordedNames } from '../../ledger/mempool/mempool.ts';
import { reinjectTransactions } from '../../ledger/mempool/reorg.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import { ruleIn } from '../../ledger/types/epoch.ts';
import type { BlockId, Height } from '../../ledger/types/ids.ts';
import { configOf } from '../../node/agreement/registered-validators.ts';
import { onFinal, recordCoverage } from './checks.ts';
import { blockAt } from './partitions.ts';
import { validate } from './perform.ts';
import { localTime, notifyWork, post, type Replica, scheduleOn } from './replica.ts';
import { commit, writeBehind } from './store.ts';
import { assertInvariant } from './violation.ts';
import type { World } from './world.ts';

/**
 * How far a final block may be dated ahead. Honest validators vote for one that is `driftMs` ahead of their clocks,
 * which are inaccurate themselves.
 */
const AHEAD_MS_MAX = 2_000;

/** Moves the ledger to `head`, with the blocks up to height `final` final. The engine is notified in a later event. */
export function finalise(
  world: World,
  replica: Replica,
  head: BlockId,
  final: Height,
  certificate: Certificate | null,
): void {
  const { chain, pool, store } = replica.runtime!;
  const hasFinality = world.profile.module.spec.certificate !== null;
  if (hasFinality && final <= chain.final.header.height) return;
  const abandoned = chain.blocksAboveFinal();
  let previous = chain.final;
  for (const block of chain.adopt(head, final)) {
    const certified = { ...block, certificate: certificate?.block === block.block.id ? certificate : null };
    const isLast = block.block.id === chain.final.id;
    if (!replica.byzantine) {
      const { height, time } = block.block.header;
      if (!world.checks.decided.has(height)) world.checks.finalityMs += world.now - time;
      assertInvariant(
        time <= world.now + AHEAD_MS_MAX,
        () => `block ${height} is final, and dated ${time - world.now} ms ahead of the true time`,
      );
      const epoch = epochOf(chain.final);
      if (epoch?.after === height) {
        if (!world.checks.decided.has(height)) recordCoverage(world.checks, `to ${epoch.engine}`);
        world.onEngineChange(replica);
      }
      if (!world.checks.decided.has(height)) {
        const changesValidators = !sameValidators(previous.validators, chain.final.validators);
        if (changesValidators) recordCoverage(world.checks, 'validators changed');
        world.onDecided(replica, height, changesValidators);
      }
      onFinal(world.checks, world.model, ruleIn(epochOf(previous), world.profile.module.spec.certificate), {
        parent: { id: previous.id, height: previous.header.height },
        validators: previous.validators,
        final: certified,
        state: isLast ? chain.final.tree : null,
      });
    }
    previous = isLast ? chain.final : { ...previous, id: block.block.id, header: block.block.header };
    commit(replica.disk, store, certified);
    const admission = createAdmissionContext(chain.final, block.block.header.time + 1);
    pool.onBlockFinal(localTime(world, replica), admission, recordedNames(chain.rules, block.block.transactions));
    replica.runtime!.inLastBlock = block.block.transactions.length;
  }
  if (abandoned.length > 0) reinject(world, replica, abandoned);
  writeBehind(world, replica);
  scheduleOn(world, replica, 0, () => notifyApplied(world, replica));
}

/**
 * Returns the transactions of an abandoned branch to the mempool, unless they have expired or are recorded on the new
 * branch.
 */
function reinject(world: World, replica: Replica, abandoned: readonly Candidate[]): void {
  const { chain, pool } = replica.runtime!;
  const reinjected = reinjectTransactions(chain, pool, localTime(world, replica), abandoned);
  const { id, header } = abandoned.at(-1)!.block;
  if (blockAt(replica, header.height) === id) return;
  recordCoverage(world.checks, 'reorganisation');
  if (reinjected.length > 0) recordCoverage(world.checks, 'transactions returned to the mempool');
}

function notifyApplied(world: World, replica: Replica): void {
  const { chain, held, orphans, core } = replica.runtime!;
  const { id, header } = chain.head;
  notifyWork(replica);
  if (replica.runtime === null) return;
  held.prune(chain.final.header.height);
  post(replica, { type: 'applied', head: id, header, config: configOf(chain.rules, chain.head) });
  if (replica.runtime === null) return;
  if (replica.wiped && core.status().voting) {
    replica.wiped = false;
    recordCoverage(world.checks, 'votes again after a wipe');
  }
  for (const orphan of [...orphans]) {
    orphans.delete(orphan);
    validate(world, replica, orphan);
    if (replica.runtime === null) return;
  }
}
