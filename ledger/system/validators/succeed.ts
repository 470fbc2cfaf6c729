import { done, operation, refuse } from '../../module/operation.ts';
import { compareText } from '../../types/bytes.ts';
import { quorumForEngine } from '../../types/certificate.ts';
import { ascending, struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { isSuccessorSet } from '../../types/succession.ts';
import { totalPower, VALIDATORS_MAX } from '../../types/validator.ts';
import { excludeValidator } from '../staking/stake.ts';
import { activeSet, findValidator, putActiveSet } from './active-set.ts';

/**
 * Leaves the network to the validators in `keep` after the others are permanently lost and the rest has no quorum to
 * remove them by vote. Only valid in the block that genesis.json names as a succession to exactly these validators. If
 * the network stakes, the removed validators can never have power again.
 */
export const succeed = operation({
  kind: 'validators.succeed',
  usesReserve: true,
  schema: struct({ keep: ascending(publicKey, VALIDATORS_MAX, compareText) }),
  refusals: [
    'NO_SUCCESSION', // this block is not a succession to these validators
    'NOT_AUTHORISED', // no `validate` role
    'UNKNOWN_VALIDATOR', // by key and name
    'QUORUM_LEFT', // the remaining validators have a quorum, so they can vote
  ],
  apply({ state, sender, time, height, config, successors, emit }, { keep }) {
    if (!isSuccessorSet(successors, keep)) return refuse('NO_SUCCESSION', String(height));
    if (!sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', sender.address);
    const { validators } = activeSet.get(state)!;
    const stranger = successors.find(({ key, name }) => findValidator(validators, key)?.name !== name);
    if (stranger !== undefined) return refuse('UNKNOWN_VALIDATOR', stranger.key);
    const staying = validators.filter(validator => keep.includes(validator.key));
    const quorum = quorumForEngine(config.engine)(totalPower(validators));
    if (totalPower(staying) >= quorum) return refuse('QUORUM_LEFT', String(staying.length));
    putActiveSet(state, { since: height, validators: staying });
    for (const { key, name } of validators) {
      if (keep.includes(key)) continue;
      excludeValidator(state, key, time);
      emit('validators.leftOut', { validator: key, name });
    }
    return done;
  },
});
