/** What the rest of the node sees of consensus. `composition/agreement.ts` puts it together. */
import type { Status } from '../../consensus/core.ts';
import type { Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { UplinkCapacity } from '../intake/pacer.ts';
import type { Membership } from '../membership/membership.ts';
import type { Network } from '../network/network.ts';
import type { QuorumGuard } from '../proposer/quorum-guard.ts';
import type { Pauses } from '../read-index/pause-watch.ts';
import type { ReadIndex } from '../read-index/read-index.ts';
import type { Signer } from '../signer/signer.ts';
import type { Standby } from '../standby/standby.ts';

export interface Agreement {
  readonly network: Network;
  readonly membership: Pick<Membership, 'members' | 'reachedValidators' | 'knownValidators' | 'abstainingValidators'>;
  /** null if the engine makes no certificates. */
  readonly readIndex: ReadIndex | null;
  readonly pauses: Pauses;
  readonly quorumGuard: QuorumGuard;
  /** null unless this node is one of a standby pair. */
  readonly standby: Standby | null;
  /** The status of the consensus engine. A validator whose signer does not sign is not `voting`. */
  status(): Status;
  /** The engine's clock, which never decreases. */
  now(): Millis;
  /** The number of blocks that are known to be final on other nodes but are not final here. */
  blocksBehind(): number;
  /** The height that a connected peer has claimed last; null if the peer is not connected. */
  heightOf(peer: PublicKey): Height | null;
  /** How often this node has asked a peer for its height, because it may have missed blocks. */
  polls(): number;
  /**
   * A description of the fork if other nodes seem to have continued on another chain; null if there is no sign of that.
   */
  forkReason(): string | null;
  /** null for an observer. */
  readonly signer: Signer | null;
  /** Why the signer of this validator does not sign; null if it does, or if the key is here. */
  signerFault(): string | null;
  /** See `capacityOfValidators` in validator-capacity.ts. */
  capacity(): UplinkCapacity;
  /** Starts the network, then the engine. */
  start(): Promise<void>;
  /**
   * New transactions are in the pool or being verified. Completes the blocks that lacked them and informs the engine of
   * pending work.
   */
  transactionsArrived(transactions: readonly IdentifiedTransaction[]): void;
  /** May be called during {@link start}. The engine then never runs. */
  stop(): Promise<void>;
}
