import { CERTIFICATE_RULES, type CertificateRule } from './certificate.ts';
import { type Codec, oneOf, struct } from './codec.ts';
import { type Height, height } from './ids.ts';

/** The engines among which a network can move by vote. Their order is part of the encoding. */
export const VOTABLE_ENGINES = ['raft', 'paxos', 'pbft'] as const;
export type VotableEngine = (typeof VOTABLE_ENGINES)[number];

export const isVotableEngine = (engine: string): engine is VotableEngine =>
  VOTABLE_ENGINES.some(votable => votable === engine);

/** The heights that an engine decides after a vote has chosen it. Null stands for those of the engine in genesis. */
export interface Epoch {
  readonly engine: VotableEngine;
  /** The height of the previous engine's last block. No two epochs of a chain have the same. */
  readonly after: Height;
}

export const votableEngine: Codec<VotableEngine> = oneOf(VOTABLE_ENGINES);

export const epoch: Codec<Epoch> = struct({ engine: votableEngine, after: height });

export const isSameEpoch = (a: Epoch | null, b: Epoch | null): boolean =>
  a?.after === b?.after && a?.engine === b?.engine;

/** Returns the rule for the certificates of an epoch. `first` is that of the engine in genesis. */
export const ruleIn = <R>(epoch: Epoch | null, first: R): CertificateRule | R =>
  epoch === null ? first : CERTIFICATE_RULES.get(epoch.engine)!;

/** Returns the epoch of the height above `height`. `epochs` are in ascending order. */
export const epochAbove = (epochs: readonly Epoch[], height: Height): Epoch | null =>
  epochs.findLast(({ after }) => after <= height) ?? null;
