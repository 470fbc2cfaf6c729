import type { PendingBlocks } from '../../../../node/agreement/block-fetcher.ts';
import { createPerformer, type Performer, type PerformParts } from '../../../../node/agreement/perform.ts';
import type { AgreementPorts } from '../../../../node/agreement/ports.ts';
import { type BuilderPorts, createBuilder } from '../../../../node/proposer/builder.ts';

export type PerformerPorts = Partial<BuilderPorts & PendingBlocks & Pick<AgreementPorts, 'intake' | 'module'>>;

/** A performer without peers, from just the parts that a test needs. */
export function performerOf(ports: PerformerPorts): Performer<unknown> {
  const quorumGuard = { firstStopping: () => -1 };
  const builder = createBuilder({ rule: ports.module?.spec.certificate, quorumGuard, ...ports } as BuilderPorts);
  const parts = { engine: ports, blocks: ports, timer: ports, peers: {}, sync: {}, builder };
  return createPerformer(ports as AgreementPorts, parts as PerformParts<unknown>);
}
