/** Checks whether a stopped validator will vote when it starts. */
import { engines } from '../../consensus/registry.ts';
import type { Home } from '../../node/home/home.ts';
import { readKeyHistory } from '../../node/home/key-use.ts';
import { type Finding, warning } from './finding.ts';

export const WAITS =
  'votes only once a quorum of validators with records has made further blocks, or with --votes-lost ' +
  '(see "Lost votes" in docs/recovery.md)';

/** `hasRecord`: whether its log has a record of votes. Returns null if there is nothing to say. */
export function examineVotes(
  { path, dataDirectory, genesis, config, validator }: Home,
  hasRecord: boolean,
): Finding | null {
  // A miner casts no votes, and a standby gets them from its signer.
  const hasVotes = engines.get(genesis.consensus.engine)!.spec.certificate !== null && !config.validator.standby;
  if (validator === null || !hasVotes) return null;
  const { isRecordOutdated, useOf } = readKeyHistory(path, dataDirectory);
  const use = useOf(validator.self);
  // A signer may know that the key is new.
  const mayBeNew = use === 'unused' || (use === 'unknown' && !('secret' in validator.key));
  if (!isRecordOutdated && (hasRecord || mayBeNew)) return null;
  const record = hasRecord
    ? 'an outdated record of the votes of this validator'
    : 'no record of the votes of this validator';
  return warning('data', {
    code: 'VOTES_LOST',
    message: `${dataDirectory} has ${record}, and ${use === 'voted' ? 'its key has voted' : 'nothing shows that its key is new'}`,
    hint: `if the right data is only away, as on a disk that is not mounted, put it back; otherwise the node ${WAITS}`,
  });
}
