/**
 * Imports certified blocks that block sync has downloaded. The certificate proves that a quorum executed the block and
 * got the state roots in its header. If this node gets another result, either it has a bug or more validators are
 * faulty than the engine tolerates. In both cases the node stops.
 */

import type { Chain } from '../../ledger/chain.ts';
import { epochOf } from '../../ledger/chain-config.ts';
import type { Crypto } from '../../ledger/crypto/port.ts';
import { verifyFinality } from '../../ledger/proof/succession.ts';
import { identifyBlock } from '../../ledger/transactions-root.ts';
import type { Certificate, CertificateRule } from '../../ledger/types/certificate.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { runInSlices, type Scheduler } from '../../server/scheduling/scheduler.ts';
import type { CertifiedBlock } from './messages.ts';
import type { ApplyVerdict } from './state.ts';

export type ImportResult =
  /** The block is valid and was executed. It can be appended to the ledger. */
  | { readonly verdict: 'ok'; readonly id: BlockId; readonly certificate: Certificate }
  /** The ledger already has a final block at this height. */
  | { readonly verdict: 'outdated' }
  /**
   * The block is invalid or does not follow this node's final block. `succession`: the block's id, if it comes with the
   * certificate of a succession block but genesis.json does not name it.
   */
  | { readonly verdict: 'bad'; readonly succession?: BlockId }
  /** A quorum certified the block, but this node got another result when it executed it. */
  | { readonly verdict: 'differs'; readonly fault: FaultError };

/**
 * Verifies and executes the block that follows the final block. Yields regularly. The chain may change between two
 * steps, because consensus continues. `rule` is that of the engine in genesis. `verifyEach` defaults
 * to the crypto port's.
 */
export function* validateCertifiedBlock(
  chain: Chain,
  rule: CertificateRule | null,
  { block: plain, certificate }: CertifiedBlock,
  verifyEach?: Crypto['verifyEach'],
): Coroutine<ImportResult> {
  const { header } = plain;
  if (header.height <= chain.final.header.height) return { verdict: 'outdated' };
  if (header.parent !== chain.final.id || certificate === null || rule === null) return { verdict: 'bad' };
  const block = identifyBlock(plain);
  if (!block.ok) return { verdict: 'bad' };
  const { id } = block.value;
  const { validators } = chain.final;
  const { successions } = chain.rules;
  const epoch = epochOf(chain.final);
  const certified = verifyFinality(header, id, certificate, { validators, rule, epoch, successions }, verifyEach);
  if (!certified.ok)
    return certified.error.code === 'UNKNOWN_SUCCESSION' ? { verdict: 'bad', succession: id } : { verdict: 'bad' };
  const executed = yield* chain.validateInSteps(block.value);
  // Consensus may have decided this height in the meantime.
  if (header.height <= chain.final.header.height) return { verdict: 'outdated' };
  if (executed.ok) return { verdict: 'ok', id, certificate };
  const { code, concerns } = executed.error;
  const fault = new FaultError({
    code: 'EXECUTION_DIFFERS',
    message: `a quorum certified block ${header.height}, which is ${code} (${concerns}) here`,
    hint:
      'compare the versions of the nodes, keep the data directory as evidence, ' +
      'and do not restart before you know which side is wrong',
    data: { height: header.height, block: id, ...executed.error },
  });
  return { verdict: 'differs', fault };
}

export interface BlockImportPorts {
  readonly chain: Chain;
  readonly rule: CertificateRule | null;
  /** Makes a block final. Resolves when the store can take more. */
  adopt(block: BlockId, height: Height, certificate: Certificate | null): Promise<void>;
  readonly scheduler: Scheduler;
  /** The peer has sent a succession block that genesis.json does not name. */
  unknownSuccession(peer: PublicKey, height: Height, block: BlockId): void;
  /** Called before the block becomes final. */
  executed(id: BlockId, durationMs: Millis): void;
  /** Whether the node is stopping. No block is executed then, because the state may be closed. */
  isStopped(): boolean;
  fatal(error: unknown): void;
}

/** Validates a block from a peer, and appends it to the ledger if it is valid. Call it for one block at a time. */
type ImportBlock = (certified: CertifiedBlock, from: PublicKey) => Promise<ApplyVerdict>;

export function createBlockImport(ports: BlockImportPorts): ImportBlock {
  const { chain, rule, adopt } = ports;

  async function finish(result: ImportResult, height: Height, from: PublicKey): Promise<ApplyVerdict> {
    if (result.verdict === 'differs') {
      ports.fatal(result.fault);
      return 'outdated';
    }
    if (result.verdict === 'bad' && result.succession) ports.unknownSuccession(from, height, result.succession);
    if (result.verdict === 'ok') await adopt(result.id, height, result.certificate);
    return result.verdict;
  }

  const slices = ports.scheduler.slicesOf('blockImport');
  return async (certified, from) => {
    // Small blocks arrive by the hundred, and each takes less than a time slice.
    if (slices.shouldYield()) await slices.nextSlice();
    let verdict: Promise<ApplyVerdict> | ApplyVerdict = 'outdated';
    await runInSlices({
      steps: validateCertifiedBlock(chain, rule, certified),
      isWanted: () => !ports.isStopped(),
      onDone(result, durationMs) {
        if (result.verdict === 'ok') ports.executed(result.id, durationMs);
        verdict = finish(result, certified.block.header.height, from);
      },
    });
    return verdict;
  };
}
