import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { PublicKey } from '../../../ledger/types/ids.ts';
import type { ServicePorts } from '../../../node/module.ts';

const ANSWER_TIMEOUT_MS = 3_000;
export const ANSWER_BYTES_MAX = 65_536;

/** Resolves to null if the peer does not answer, as one of an earlier release does not. */
export async function askPeer({ request }: ServicePorts, peer: PublicKey, question: Bytes): Promise<Bytes | null> {
  for await (const frame of request(peer, question, AbortSignal.timeout(ANSWER_TIMEOUT_MS), ANSWER_BYTES_MAX))
    return frame.ok ? frame.value : null;
  return null;
}
