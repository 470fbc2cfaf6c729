/** Keeps the clients of a long-running program on one network. */
import type { Fault } from '../../ledger/types/errors.ts';
import { otherNetworkFault } from './node-faults.ts';

export class NetworkPin {
  readonly #hint: string;
  #genesisId: string | null = null;

  /** `hint` says what to do about a node of another network. */
  constructor(hint: string) {
    this.#hint = hint;
  }

  /** Returns OTHER_NETWORK unless this is the first genesis that was checked. Null stands for one that is not known. */
  check(url: string, genesisId: string | null): Fault | null {
    this.#genesisId ??= genesisId;
    if (genesisId === null || genesisId === this.#genesisId) return null;
    return { ...otherNetworkFault(url, this.#genesisId!, genesisId), hint: this.#hint };
  }
}
