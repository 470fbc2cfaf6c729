/** Keeps the clients of a long-running program on one network. */
import type { Fault } from '../../ledger/types/errors.ts';
import { otherNetworkFault } from './node-faults.ts';

export interface PinOptions {
  /** By default, that of the first node that answers. */
  readonly genesisId?: string | undefined;
  /**
   * Stores the genesis id of the first node, before anything is sent to it. A fault keeps that node from being used.
   */
  remember?(genesisId: string): Fault | null;
}

export class NetworkPin {
  readonly #hint: string;
  readonly #remember: PinOptions['remember'];
  #genesisId: string | undefined;

  /** `hint` says what to do about a node of another network. */
  constructor(hint: string, { genesisId, remember }: PinOptions = {}) {
    this.#hint = hint;
    this.#genesisId = genesisId;
    this.#remember = remember;
  }

  get genesisId(): string | undefined {
    return this.#genesisId;
  }

  /** Returns OTHER_NETWORK unless this is the genesis of the pin. Null stands for one that is not known. */
  check(url: string, genesisId: string | null): Fault | null {
    if (genesisId === null || genesisId === this.#genesisId) return null;
    if (this.#genesisId !== undefined)
      return { ...otherNetworkFault(url, this.#genesisId, genesisId), hint: this.#hint };
    const fault = this.#remember?.(genesisId) ?? null;
    if (fault === null) this.#genesisId = genesisId;
    return fault;
  }
}
