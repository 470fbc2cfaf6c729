import { join } from 'node:path';
import { publicKeyOf, sha256Hex, sign } from '#crypto';
import { utf8 } from '../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, votePayload } from '../../ledger/types/certificate.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { loadKey } from '../../server/key-file.ts';

/**
 * Creates evidence of equivocation: two commit votes for different blocks in one view, signed with the validator's key.
 */
export function equivocationOf(chainId: ChainId, home: string, height: number) {
  const secret = loadKey(join(home, 'keys', 'validator.key'));
  const view = 1_000;
  const commit = (name: string) => {
    const block = sha256Hex(utf8(name));
    return { block, signature: sign(secret, votePayload(BYZANTINE_COMMIT.tag, chainId, height, view, block)) };
  };
  return {
    offender: publicKeyOf(secret),
    height,
    view,
    phase: 'commit',
    first: commit('x'),
    second: commit('y'),
  } as const;
}
