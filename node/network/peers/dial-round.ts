/**
 * Chooses among the addresses that peers name for missing nodes in one discovery. Honest peers all name the same one.
 * Dishonest ones may answer first with others, so the order of arrival must not decide which are tried.
 */
import type { PublicKey } from '../../../ledger/types/ids.ts';
import type { Endpoint } from '../../../server/endpoint.ts';
import { DIAL_ADDRESSES_MAX } from '../../limits.ts';
import { isSameEndpoint } from '../multiaddr.ts';

export interface PeerLocation extends Endpoint {
  readonly node: PublicKey;
}

export interface DialRound {
  /** Adds the locations from one source, of which one per node counts. The first that is known is dialled at once. */
  add(locations: readonly PeerLocation[]): void;
  /** Dials further locations, drawn in proportion to the sources that name them. Resolves when all dials have ended. */
  finish(): Promise<void>;
}

/** `dial` must not reject, and must do nothing for a connected node. Different nodes are dialled in parallel. */
export function createDialRound(dial: (location: PeerLocation) => Promise<void>): DialRound {
  const targets = new Map<PublicKey, { readonly named: PeerLocation[]; readonly firstDial: Promise<void> }>();

  async function dialOthers(named: readonly PeerLocation[]): Promise<void> {
    let untried = named;
    let last = named[0]!;
    for (let dials = 1; dials < DIAL_ADDRESSES_MAX; dials++) {
      untried = untried.filter(other => !isSameEndpoint(other, last));
      if (untried.length === 0) return;
      last = untried[Math.floor(Math.random() * untried.length)]!;
      await dial(last);
    }
  }

  return {
    add(locations) {
      for (const [node, location] of new Map(locations.map(entry => [entry.node, entry]))) {
        const target = targets.get(node);
        if (target) target.named.push(location);
        else targets.set(node, { named: [location], firstDial: dial(location) });
      }
    },
    async finish() {
      await Promise.all(targets.values().map(({ named, firstDial }) => firstDial.then(() => dialOthers(named))));
    },
  };
}
