/** What a network has chosen for its contracts, at genesis or by vote. */

import { entry } from '../../module/entry.ts';
import { type Context, done, type Outcome, refuse } from '../../module/operation.ts';
import { PARAMETERS_SINCE } from '../../rules-version.ts';
import type { StateReader } from '../../state/overlay.ts';
import { option, struct, uint } from '../../types/codec.ts';
import { tokenId, tokens } from '../tokens/token.ts';

export interface Parameters {
  /** The token that contracts know as ether. One wei is one of its base units. */
  readonly ether: string | null;
  /** The size of a contract's code. Init code may have twice as many bytes. */
  readonly codeBytesMax: number;
  /** The number of block 0 for contracts and in Ethereum's API, so that an imported chain counts on. */
  readonly firstBlockNumber: number;
  /** The gas of a transaction. Only a vote changes it. */
  readonly gasMax: number;
}

export type GenesisParameters = Omit<Parameters, 'gasMax'>;

/** The size is that of EIP-170 and the gas that of EIP-7825. They are the least that a network can choose. */
export const PARAMETERS_DEFAULT: Parameters = {
  ether: null,
  codeBytesMax: 24_576,
  firstBlockNumber: 0,
  gasMax: 2 ** 24,
};
/** The most that a network can choose, as in GoQuorum. */
export const CODE_BYTES_LIMIT = 128 * 1024;
/** It deploys the largest code. Much more could pay for more logs than a receipt holds. */
export const GAS_LIMIT = 30_000_000;
export const FIRST_BLOCK_NUMBER_MAX = 2 ** 40;

/** Absent while the network has the defaults. */
export const parameters = entry(
  struct<Parameters>({
    ether: option(tokenId),
    codeBytesMax: uint(CODE_BYTES_LIMIT),
    firstBlockNumber: uint(FIRST_BLOCK_NUMBER_MAX),
    gasMax: uint(GAS_LIMIT),
  }),
  () => 'validators/parameters',
);

export const parametersOf = (state: StateReader): Parameters => parameters.get(state) ?? PARAMETERS_DEFAULT;

export interface EtherChange {
  readonly type: 'ether';
  readonly token: string;
}

/** The ether is chosen once: contracts count on the balances that they have. */
export function checkEtherChange(state: StateReader, { token }: EtherChange): Outcome {
  const { ether } = parametersOf(state);
  if (ether !== null) return refuse('ETHER_CHOSEN', ether);
  return tokens.get(state, token) === null ? refuse('UNKNOWN_TOKEN', token) : done;
}

export function changeEther({ state }: Context, change: EtherChange): Outcome {
  const outcome = checkEtherChange(state, change);
  if (outcome.ok) parameters.set(state, { ...parametersOf(state), ether: change.token });
  return outcome;
}

/** Earlier versions of the rules must not read them, because accesses are weighed. */
export const parametersUnder = (state: StateReader, rulesVersion: number): Parameters =>
  rulesVersion < PARAMETERS_SINCE ? PARAMETERS_DEFAULT : parametersOf(state);
