/** Answers the engine's `validate` effects: verifies the signatures of a proposed block, and executes it in slices. */

import type { Config } from '../../consensus/core.ts';
import { isEnvelope } from '../../ledger/admission.ts';
import type { BlockState } from '../../ledger/block-state.ts';
import type { Chain } from '../../ledger/chain.ts';
import { epochOf } from '../../ledger/chain-config.ts';
import { SIGNATURES_COFACTORED } from '../../ledger/rules-version.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { ruleIn } from '../../ledger/types/epoch.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import { runInSlices } from '../../server/scheduling/scheduler.ts';
import { VERDICT_RETRY_MS } from '../limits.ts';
import { createLogThrottle, PEER_LINES_MAX } from '../log/log-throttle.ts';
import { canTrustMembers, verifyTransactions } from '../signatures/client-signatures.ts';
import type { BlockTimer } from './block-times.ts';
import type { Engine } from './engine.ts';
import type { HeldBlocks } from './held-blocks.ts';
import type { AgreementPorts } from './ports.ts';
import { configOf } from './registered-validators.ts';

export interface BlockValidator {
  validate(id: BlockId): void;
  /** The ledger has moved: validates the blocks again whose parent was unknown. */
  retryOrphans(): void;
}

export function createBlockValidator(
  { module, chain, verifier, intake, log, fatal }: AgreementPorts,
  { post, isStopped }: Pick<Engine<never>, 'post' | 'isStopped'>,
  held: HeldBlocks,
  timer: Pick<BlockTimer, 'executed'>,
): BlockValidator {
  const validating = new Set<BlockId>();
  const shouldLog = createLogThrottle(PEER_LINES_MAX);
  const orphans = new Set<BlockId>();

  /**
   * Verifies the signatures of a block's transactions. null: no verdict, because the verifier is overloaded or the
   * height has become final meanwhile.
   */
  async function verifySignatures(block: IdentifiedBlock, parent: BlockState | null): Promise<boolean | null> {
    const { rulesVersion } = parent ?? chain.final;
    // A parent that is not known may be the last block of an engine with trust.
    const trustsMembers = parent !== null && canTrustMembers(ruleIn(epochOf(parent), module.spec.certificate));
    // The signature of an envelope is in no proof's checks, so every validator verifies it under every engine.
    const untrusted = trustsMembers ? block.transactions.filter(isEnvelope) : block.transactions;
    const unknown = untrusted.filter(transaction => !intake.peerSignatures.isVerified(transaction));
    if (unknown.length === 0) return true;
    const isDecided = () => block.header.height <= chain.final.header.height;
    // Each block has its own share of the queue, which a single block of a dishonest leader can fill.
    const verdicts = await verifyTransactions(verifier, chain.rules, unknown, {
      priority: 'proposal',
      caller: block.id,
      rulesVersion,
      isStale: isDecided,
    });
    if (verdicts?.includes(false)) return false;
    if (verdicts === null || verdicts.includes(null)) return null;
    // Another branch may still follow the earlier rules.
    if (rulesVersion <= chain.final.rulesVersion) intake.peerSignatures.markVerified(unknown);
    return true;
  }

  /** Answers a `validate` effect. `next` is null if the block is invalid, for the given `reason`. */
  function answer(id: BlockId, next: Config | null, reason?: object): void {
    if (next === null && shouldLog('invalid')) log.warn({ block: id, ...reason }, 'a proposed block is invalid');
    post({ type: 'validated', block: id, next });
  }

  async function validateBlock(id: BlockId): Promise<void> {
    const known = chain.stateOf(id);
    if (known) return answer(id, configOf(chain.rules, known));
    const block = held.get(id);
    if (!block || validating.has(id) || isStopped()) return;
    const parent = chain.stateOf(block.header.parent);
    // The parent may change the rule for signatures.
    if (parent === null && chain.final.rulesVersion < SIGNATURES_COFACTORED) return void orphans.add(id);
    validating.add(id);
    const areValid = await verifySignatures(block, parent);
    if (isStopped()) return;
    if (areValid)
      return runInSlices({
        steps: chain.validateInSteps(block),
        isWanted: () => !isStopped(),
        onDone(verdict, durationMs) {
          timer.executed(id, durationMs);
          handleVerdict(id, verdict);
        },
      });
    validating.delete(id);
    if (areValid === null) setTimeout(() => validate(id), VERDICT_RETRY_MS).unref();
    else answer(id, null, { code: 'BAD_SIGNATURE' });
  }

  /**
   * Must run synchronously after the execution. If the parent were applied in between, `retryOrphans` would miss the
   * block, and it would wait for ever.
   */
  function handleVerdict(id: BlockId, verdict: ReturnType<Chain['validate']>): void {
    validating.delete(id);
    if (verdict.ok) answer(id, configOf(chain.rules, verdict.value));
    else if (verdict.error.code === 'UNKNOWN_PARENT') orphans.add(id);
    else answer(id, null, verdict.error);
  }

  const validate = (id: BlockId): void => {
    validateBlock(id).catch(fatal);
  };

  return {
    validate,
    retryOrphans() {
      for (const id of [...orphans]) {
        orphans.delete(id);
        validate(id);
      }
    },
  };
}
