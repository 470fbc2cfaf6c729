/** Mutants of proof of stake beyond what it shares with PBFT: leader selection, bonds, slashing and rewards. */
import { ledger, type Mutant, unit } from './mutant.ts';

const STAKING = 'ledger/system/staking';

export const POS_MUTANTS: readonly Mutant[] = [
  {
    engine: 'pos',
    name: 'selects leaders without regard to their stake',
    file: 'consensus/pos/leader.ts',
    find: 'if (left < power) return key;\n    left -= power;',
    replace: 'if (left < 1 && power > 0) return key;\n    left -= 1;',
    killedBy: unit('pos/leader', 'leads in proportion to its power in every range of heights'),
  },
  {
    engine: 'pos',
    name: 'selects the same leader for every view',
    file: 'consensus/pos/leader.ts',
    find: ' + BigInt(view) * VIEW_STEP',
    replace: ' + BigInt(view) * 0n * VIEW_STEP',
    killedBy: unit('pos/leader', 'changes with the next view, unless it has more than 41 % of the power'),
  },
  {
    engine: 'pos',
    name: 'pays out a bond that can still be slashed',
    file: `${STAKING}/unbond.ts`,
    find: 'const until = time + params.unbondingMs;',
    replace: 'const until = time;',
    killedBy: ledger('system/staking', 'can be withdrawn exactly after the unbonding period'),
  },
  {
    engine: 'pos',
    name: 'allows any change of power in one block',
    file: `${STAKING}/power.ts`,
    find: 'return isSafePowerChange(start.size, sizeOf(next), moved);',
    replace: 'return moved >= 0;',
    killedBy: ledger(
      'system/staking',
      'to change a third of the power in one block by several transactions, but allows the rest in the next block',
    ),
  },
  {
    engine: 'pos',
    name: 'gives power for a fraction of a unit',
    file: `${STAKING}/power.ts`,
    find: 'bonded(stake) / unit :',
    replace: '(bonded(stake) + unit - 1n) / unit :',
    killedBy: ledger('system/staking', 'gives power for each whole unit of the total bonded on the validator'),
  },
  {
    engine: 'pos',
    name: 'slashes without verifying the signatures',
    file: `${STAKING}/evidence.ts`,
    find: 'verify(offender, votePayload(EVIDENCE_TAGS[phase], chainId, height, view, block), signature),',
    replace: 'verify(offender, votePayload(EVIDENCE_TAGS[phase], chainId, height, view, block), signature) || true,',
    killedBy: ledger('system/staking-slash', 'is refused with BAD_EVIDENCE of two chains'),
  },
  {
    engine: 'pos',
    name: 'slashes a validator more than once',
    file: `${STAKING}/slash.ts`,
    find: "if (before.status === 'slashed') return refuse('ALREADY_SLASHED', offender);",
    replace: '',
    killedBy: ledger('system/staking-slash', 'can slash a validator only once, whatever else it has signed'),
  },
  {
    engine: 'pos',
    name: 'does not slash stake that is unbonding',
    file: `${STAKING}/slash.ts`,
    find: 'unbonding.until < time ?',
    replace: 'unbonding.until > 0 ?',
    killedBy: ledger('system/staking-slash', 'includes what is still unbonding, but not what could be withdrawn'),
  },
  {
    engine: 'pos',
    name: 'gives a slashed validator power again when it bonds',
    file: `${STAKING}/power.ts`,
    find: "stake.status === 'open' ? bonded(stake) / unit : 0n",
    replace: 'bonded(stake) / unit',
    killedBy: ledger(
      'system/staking-slash',
      'is permanent: the key cannot be declared again, but the remaining stake can be unbonded',
    ),
  },
  {
    engine: 'pos',
    name: 'pays more rewards than the pool contains',
    file: `${STAKING}/earnings.ts`,
    find: 'const paid = earned < pool ? earned : pool;',
    replace: 'const paid = earned;',
    killedBy: ledger('system/staking', 'earns exact rewards until the pool is exhausted'),
  },
  {
    engine: 'pos',
    name: 'lets anyone declare a validator whose public key they know',
    file: `${STAKING}/declare.ts`,
    find: 'if (!verify(validator, declarationPayload(chainId, sender.address), signature))',
    replace:
      'if (!verify(validator, declarationPayload(chainId, sender.address), signature) && signature.length === 0)',
    killedBy: ledger('system/staking', 'NOT_YOUR_KEY'),
  },
  {
    engine: 'pos',
    name: 'does not slash a validator that was removed before the evidence arrived',
    file: `${STAKING}/slash.ts`,
    find: "if (before.status === 'slashed')",
    replace: "if (before.status !== 'open')",
    killedBy: ledger(
      'system/staking-slash',
      'applies once to a validator that was removed by a succession since the offence',
    ),
  },
  {
    engine: 'pos',
    name: 'lets a validator keep its power after it was voted out',
    file: 'ledger/system/validators/decision.ts',
    find: "'leftOut', time)",
    replace: "'open', time)",
    killedBy: ledger(
      'system/staking',
      'permanently removes the power, and burns stake only if the validator is slashed',
    ),
  },
  {
    engine: 'all',
    name: 'counts the vote of a member that has no validator any more',
    file: 'ledger/system/validators/tally.ts',
    find: 'voted.filter(member => hasValidator(state, member))',
    replace: 'voted.filter(member => hasValidator(state, member) || true)',
    killedBy: ledger('system/validators', 'does not count members that have lost their validators since they voted'),
  },
  {
    engine: 'all',
    name: 'removes the node of a validator that is still in the set',
    file: 'ledger/system/members/remove-node.ts',
    find: 'if (validatorNodes < validators.length)',
    replace: 'if (validatorNodes < 0)',
    killedBy: ledger(
      'system/members',
      'a member can remove its last validator node as soon as its validator is voted out',
    ),
  },
];
