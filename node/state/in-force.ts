import type { CoreSpec, Params } from '../../consensus/core.ts';
import { engines } from '../../consensus/registry.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { ChainConfig, Limits } from '../../ledger/module/operation.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { BlockId } from '../../ledger/types/ids.ts';

/**
 * What applies to the block above the head. Votes change it while the node runs, and these objects follow. So keep an
 * object, never one of its fields.
 */
export interface InForce {
  spec(): CoreSpec;
  /** No vote changes whether this is null. */
  readonly rule: CertificateRule | null;
  readonly params: Params;
  readonly limits: Limits;
  /**
   * Returns the limits for a child of any block; null if its state is not known. Under `pow` and `raft`, a node needs
   * blocks whose parent is not its head.
   */
  limitsAbove(parent: BlockId): Limits | null;
}

/** Returns an object whose fields are always those of `current()`. */
function following<T extends object>(current: () => T): T {
  const keys = Object.keys(current()) as (keyof T)[];
  const getters = keys.map(key => [key, { enumerable: true, get: () => current()[key] }]);
  return Object.defineProperties({} as T, Object.fromEntries(getters));
}

export function inForceOn(chain: Pick<Chain, 'rules' | 'head' | 'stateOf'>): InForce {
  const config = (): ChainConfig => configAfter(chain.rules, chain.head);
  const spec = (): CoreSpec => engines.get(config().engine)!.spec;
  return {
    spec,
    rule: spec().certificate && following(() => spec().certificate!),
    params: following(() => config().consensus),
    limits: following(() => config().limits),
    limitsAbove(parent) {
      const state = chain.stateOf(parent);
      return state && configAfter(chain.rules, state).limits;
    },
  };
}
