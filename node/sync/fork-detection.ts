/**
 * Detects that other nodes have continued on another chain. After a lost quorum the members distribute a new
 * genesis.json that names a succession block, and some nodes may be started with an old copy. All nodes are then
 * connected and vote, but the network makes no progress. A validator that is a quorum by itself even continues, on a
 * chain that no other node has.
 */
import type { Chain } from '../../ledger/chain.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { PeerIdentity, WeakQuorumMax } from './weak-quorum.ts';

/**
 * What a peer claims: it has another final block than this node at some height, or its chain continues with a
 * succession block that this node's genesis.json does not name.
 */
type Claim = 'another block' | 'a succession';

interface PeerClaim {
  readonly claim: Claim;
  /** The lowest height at which the peer has another block. */
  readonly height: Height;
  /** This node's final block when the peer last repeated the claim. */
  readonly final: BlockId;
  /** When the peer made the claim first. */
  readonly since: Millis;
  /** When the peer repeated it last. */
  readonly last: Millis;
}

export interface ForkDetectorPorts {
  readonly chain: Pick<Chain, 'final'>;
  /** This node's final block at a height; null if there is none or it is not stored. */
  finalAt(height: Height): BlockId | null;
  /**
   * A node without a new block for this long believes the claims of its peers immediately. While it still gets blocks,
   * validators must repeat a claim for this long, because any peer can claim anything.
   */
  readonly stalledMs: Millis;
  now(): Millis;
  readonly weakQuorumMax: WeakQuorumMax;
  /** Readable names of these peers. */
  namesOf(peers: ReadonlySet<PublicKey>): string;
  /** Enough peers claim a succession. Called at most once per final block. */
  warn(block: { readonly height: Height; readonly block: BlockId }, reason: string): void;
}

export interface ForkDetector {
  /** The peer has sent a block that it proposes or that is final on its chain. */
  observe(peer: PublicKey, header: Pick<Header, 'height' | 'parent'>): void;
  /** The peer has sent a succession block that genesis.json does not name. */
  unknownSuccession(peer: PublicKey, height: Height, block: BlockId): void;
  /** The peer has disconnected. It may come back with another genesis.json. */
  peerDown(peer: PublicKey): void;
  /**
   * The peer's claim, if the peer has made or repeated it since this node's last final block; null otherwise. Such a
   * peer is not necessarily dishonest: the chain may have forked.
   */
  claimOf(peer: PublicKey): Claim | null;
  /** A sentence for operators that describes the fork; null if too few peers claim one. */
  reason(): string | null;
}

export function createForkDetector(ports: ForkDetectorPorts): ForkDetector {
  const { chain, finalAt, now, weakQuorumMax, namesOf, warn } = ports;
  /**
   * The claim of each peer. It is removed when the peer sends a block whose parent is this node's block at the disputed
   * height or above it.
   */
  const claims = new Map<PublicKey, PeerClaim>();
  /** The final block for which `warn` was called. */
  let warnedAt: BlockId | null = null;

  function addClaim(peer: PublicKey, claim: Claim, height: Height): void {
    const before = claims.get(peer);
    const last = now();
    const lowest = Math.min(before?.height ?? height, height);
    claims.set(peer, { claim, height: lowest, final: chain.final.id, since: before?.since ?? last, last });
  }

  /**
   * Whether the peer is a validator that has repeated its claim for `stalledMs` without a break. Observers do not
   * count: anyone can run them, and a node that still gets blocks does not need them.
   */
  const isPersistent = ({ since, last }: PeerClaim, { hello }: PeerIdentity): boolean =>
    last - since >= ports.stalledMs && chain.final.validators.some(validator => validator.key === hello.validator?.key);

  /**
   * Describes a claim if enough peers make it; null otherwise. `isStalled`: this node has not had a new block for
   * `stalledMs`.
   */
  function describe(claim: Claim, isStalled: boolean): string | null {
    const claimants = new Map<PublicKey, PeerClaim>();
    const isEnough = weakQuorumMax(peer => {
      const made = claims.get(peer.key);
      if (made?.claim !== claim || !((isStalled && made.final === chain.final.id) || isPersistent(made, peer))) return;
      claimants.set(peer.key, made);
      return 1;
    });
    if (isEnough === null) return null;
    const names = namesOf(new Set(claimants.keys()));
    const height = Math.min(...[...claimants.values()].map(claimant => claimant.height));
    return claim === 'a succession'
      ? `${names} claim that the network went on by a succession that genesis.json does not name: ` +
          `ask several members which block they have at height ${height}, as "A lost quorum" in docs/recovery.md says`
      : `${names} claim another block ${height} than this node has, ` +
          'as after a succession that its genesis.json does not name: ' +
          'compare it with several members and agree on one for all, see "A lost quorum" in docs/recovery.md';
  }

  return {
    observe(peer, { height, parent }) {
      const id = height > 0 ? finalAt(height - 1) : null;
      if (id === null) return;
      if (id !== parent) addClaim(peer, 'another block', height - 1);
      else if (height > (claims.get(peer)?.height ?? height)) claims.delete(peer);
    },
    unknownSuccession(peer, height, block) {
      addClaim(peer, 'a succession', height);
      if (warnedAt === chain.final.id) return;
      const reason = describe('a succession', true);
      if (reason === null) return;
      warnedAt = chain.final.id;
      warn({ height, block }, reason);
    },
    peerDown(peer) {
      const made = claims.get(peer);
      // The peer must repeat its claim without a break, so the time before it disconnected does not count.
      if (made) claims.set(peer, { ...made, since: made.last });
    },
    claimOf(peer) {
      const made = claims.get(peer);
      return made?.final === chain.final.id ? made.claim : null;
    },
    reason() {
      if (claims.size === 0) return null;
      const isStalled = now() - chain.final.header.time >= ports.stalledMs;
      return describe('a succession', isStalled) ?? describe('another block', isStalled);
    },
  };
}
