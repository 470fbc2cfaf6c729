/** Connects the read index to the network and the engine. */
import type { Chain } from '../../ledger/chain.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { Height, PublicKey } from '../../ledger/types/ids.ts';
import type { Engine } from '../agreement/engine.ts';
import type { Network } from '../network/network.ts';
import { createReadIndex, progress, READ_TIMEOUT_MS, type ReadIndex } from '../read-index/read-index.ts';
import { askOnce } from '../sync/client.ts';

export interface ReadIndexParts {
  readonly chain: Pick<Chain, 'final'>;
  readonly engine: Pick<Engine, 'self' | 'progress'>;
  readonly network: Pick<Network, 'peerOf' | 'request'>;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
}

export const setUpReadIndex = (
  rule: CertificateRule,
  { chain, engine, network, claimHeight }: ReadIndexParts,
): ReadIndex =>
  createReadIndex({
    rule,
    final: () => ({ height: chain.final.header.height, validators: chain.final.validators }),
    async ask(validator) {
      if (validator === engine.self()) return engine.progress();
      const peer = network.peerOf(validator);
      const bytes = peer && (await askOnce(network.request, peer.key, { type: 'progress' }, READ_TIMEOUT_MS));
      const answer = bytes && decode(progress, bytes);
      return answer?.ok ? answer.value : null;
    },
    isAhead(validator, height) {
      const peer = network.peerOf(validator);
      if (peer) claimHeight(peer.key, height);
    },
  });
