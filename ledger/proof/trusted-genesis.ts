import { genesisBlock } from '../genesis/block.ts';
import { type Genesis, genesisId } from '../genesis/genesis.ts';
import { toValidatorSet } from '../system/validators/active-set.ts';
import type { Header } from '../types/header.ts';
import type { ChainId, Hash } from '../types/ids.ts';
import type { SuccessionSummary } from '../types/succession.ts';
import type { ValidatorSet } from '../types/validator.ts';
import { readWorkParams, WORK_ENGINE, type WorkParams } from '../types/work/params.ts';

/** What a verifier must know from a trusted source. */
export interface TrustedGenesis {
  readonly genesisId: Hash;
  readonly chainId: ChainId;
  readonly engine: string;
  readonly validators: ValidatorSet;
  /** In ascending order of height. */
  readonly successions: readonly SuccessionSummary[];
  /**
   * What proof of work is verified with. Null for other engines, and if genesis has parameters that this version does
   * not know.
   */
  readonly work: WorkTerms | null;
}

export interface WorkTerms {
  /** The header of block 0. */
  readonly origin: Header;
  readonly params: WorkParams;
}

export function trustedGenesis(genesis: Genesis): TrustedGenesis {
  const { chainId, consensus, validators, successions } = genesis;
  return {
    genesisId: genesisId(genesis),
    chainId,
    engine: consensus.engine,
    validators: toValidatorSet(validators),
    successions,
    work: consensus.engine === WORK_ENGINE ? workTerms(genesis) : null,
  };
}

function workTerms(genesis: Genesis): WorkTerms | null {
  const { params: times, own } = genesis.consensus;
  const params = readWorkParams(times.viewTimeoutMs, own);
  return params && { origin: genesisBlock(genesis).state.header, params };
}
