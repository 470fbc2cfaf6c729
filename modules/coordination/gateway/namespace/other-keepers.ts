/** Finds the leases of gateways that have failed. Renewals are not in the log, so they are looked up when one is due. */
import { fetchEntry } from '../../../../client/reading/state-reader.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { Lease } from '../../rules/records.ts';
import { guaranteedUntil, keepers } from '../../rules/state.ts';
import type { Namespace } from './namespace.ts';

const KNOWN_MAX = 10_000;

interface Known {
  renewed: Millis;
  /** When that was looked up. */
  asOf: Millis;
  isFetching: boolean;
}

export class OtherKeepers {
  readonly #namespace: Namespace;
  readonly #known = new Map<string, Known>();

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  /** False while the answer is being fetched: ask again. */
  hasAbandoned(lease: Lease, time: Millis): boolean {
    const name = lease.keeper + lease.member;
    const known = this.#known.get(name) ?? { renewed: 0, asOf: 0, isFetching: false };
    const until = guaranteedUntil(lease, known.renewed);
    if (time <= until) return false;
    if (!known.isFetching) {
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      this.#known.set(name, known);
      void this.#fetch(lease, known, time);
    }
    return known.asOf > until;
  }

  async #fetch({ member, keeper }: Lease, known: Known, time: Millis): Promise<void> {
    const { rpc, name } = this.#namespace;
    known.isFetching = true;
    // The follower reports a node that does not answer.
    const found = await fetchEntry(rpc, keepers, name, member, keeper).catch(() => null);
    Object.assign(known, { isFetching: false }, found && { renewed: found.renewed, asOf: time });
  }
}
