/** What the agreement needs from the rest of the node. */

import type { CoreModule, Evidence } from '../../consensus/core.ts';
import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Hash, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import type { NetworkClock } from '../clock.ts';
import type { Home } from '../home/home.ts';
import type { FinalityWaiters } from '../intake/finality-waiters.ts';
import type { Intake } from '../intake/intake.ts';
import type { Log } from '../log/log.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { SignerPorts } from '../signer/signer.ts';
import type { InForce } from '../state/in-force.ts';
import type { StateCache } from '../state/state-cache.ts';
import type { StateVersions } from '../state/state-versions.ts';
import type { Store } from '../storage/store.ts';

export interface BlockTimes {
  /**
   * From the first message or pending transaction of its height to the decision; null if there was neither, as is usual
   * during block sync.
   */
  readonly decisionMs: number | null;
  readonly executionMs: number;
  /** A readable name of the validator that proposed the block. */
  readonly proposer: string;
  /** How long the validators had to wait because the proposer set the block's time in the future. */
  readonly waitedMs: Millis;
}

export interface AgreementPorts extends Pick<SignerPorts, 'signerAnswered'> {
  readonly home: Home;
  readonly networkId: Hash;
  /** Its `spec` is that of the engine in genesis. */
  readonly module: CoreModule<unknown>;
  readonly inForce: InForce;
  readonly store: Store;
  readonly chain: Chain;
  readonly cache: StateCache;
  readonly versions: StateVersions;
  readonly pool: Mempool;
  readonly verifier: Verifier;
  readonly scheduler: Scheduler;
  readonly finalityWaiters: FinalityWaiters;
  readonly log: Log;
  readonly seed: bigint;
  readonly votesLost: boolean;
  readonly clock: NetworkClock;
  readonly intake: Pick<Intake, 'takeBatch' | 'peerSignatures'>;
  /** Answers a request that is for a module; null for any other. */
  answerForService?(question: Bytes, from: PublicKey): AsyncIterable<Bytes> | null;
  /** For how long the next block has been due. */
  overdueMs(): Millis;
  /** Sends the current batch of client transactions to the other nodes now. */
  flushTransactions(): void;
  finalised(block: FinalBlock, times: BlockTimes): void;
  /** The engine has found evidence of equivocation. */
  report(evidence: Evidence): void;
  /**
   * The node must restart from its disk, because the state there is a different one now: a snapshot was installed, or
   * the record of this validator's votes was deleted.
   */
  restart(): void;
  /** A fault of this node has failed the request of a peer. */
  recordError(what: string, error: unknown): void;
  /** An invariant is broken or the disk has failed: the node must stop. */
  fatal(error: unknown): void;
}
