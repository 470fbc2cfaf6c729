import * as v from 'valibot';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { rewardPool, stakingParams } from '../../ledger/system/staking/params.ts';
import {
  accruedBond,
  bonded,
  EARNED_UNIT,
  leaving,
  STATUSES,
  type Stake,
  stakes,
} from '../../ledger/system/staking/stake.ts';
import { isAddress } from '../../ledger/types/address.ts';
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import { isPublicKey, type PublicKey } from '../../ledger/types/ids.ts';
import {
  type CallContext,
  type ChainReader,
  entriesPage,
  type Method,
  type ModuleApi,
  memberText,
  method,
  type Page,
  type PageRequest,
  pageObject,
  pageParams,
  type StateReader,
  type StateVersion,
} from '../../node/module.ts';
import { badAddress } from '../../server/errors.ts';
import {
  addressText,
  amountText,
  countNumber,
  extended,
  keyText,
  named,
  note,
  oneOf,
  textLike,
  timeText,
} from '../../server/schemas.ts';
import { validatorsAt } from '../validators/api/sets.ts';

/** Validators of a page that count as one call: reading the stakes of a few takes as long as most calls. */
const STAKES_PER_CALL = 5;
const STAKES_COST = '1, and 1 for every five items of `limit`';

const validatorObject = named(
  'StakedValidator',
  'A validator that accounts can stake on.',
  v.object({
    key: keyText,
    member: memberText,
    name: textLike('node0'),
    status: note(
      '`open`, or why it never gets voting power again: `leftOut` if the other validators, or its own member, ' +
        'continue without it, or `slashed`. What is staked on it can still be withdrawn.',
      oneOf(...STATUSES),
    ),
  }),
);

const stakeObject = named(
  'StakeState',
  'A validator with the total that is staked on it, in base units of the staking token.',
  extended(validatorObject, {
    power: countNumber,
    bonded: amountText,
    unbonding: note('Unbonded, but not withdrawn yet.', amountText),
    accounts: note('The number of accounts that have staked on it.', countNumber),
  }),
);

const bondObject = named(
  'BondState',
  'What one account has staked on a validator.',
  extended(validatorObject, {
    bonded: amountText,
    unbonding: note(
      'Unbonded, but not withdrawn yet. Each part can be withdrawn in blocks after `until`.',
      v.array(v.object({ amount: amountText, until: timeText })),
    ),
    earned: note(
      'The rewards so far, limited to what is left in the pool from which all rewards are paid.',
      amountText,
    ),
  }),
);

const presentValidator = (key: PublicKey, { member, name, status }: Stake) => ({
  key: publicKeyText(key),
  member,
  name,
  status,
});

/** Returns a page of all declared validators. `present` can return null to leave one out. */
async function stakesPage<T>(
  state: StateReader,
  request: PageRequest,
  context: CallContext,
  presenterFor: (view: StateVersion) => (key: PublicKey, stake: Stake) => T | null,
): Promise<Result<Page<T>, Fault>> {
  const limited = context.charge(Math.floor(request.limit / STAKES_PER_CALL));
  if (limited) return err(limited);
  return entriesPage(state, 'staking/stake/', request, context, view => {
    const present = presenterFor(view);
    return key => {
      const stake = isPublicKey(key) ? stakes.get(view, key) : null;
      return stake && present(key as PublicKey, stake);
    };
  });
}

export const stakingApi: ModuleApi = {
  name: 'staking',
  methods: ({ state, chain }) => [list(state), listBonds(state, chain)],
};

function list(state: StateReader): Method {
  return method({
    name: 'staking_list',
    summary: 'Lists every declared validator with what is staked on it, including those without voting power.',
    cost: STAKES_COST,
    params: pageParams,
    result: pageObject(stakeObject),
    errors: ['RATE_LIMITED'],
    handler(request, context) {
      return stakesPage(state, request, context, view => {
        const powers = new Map(validatorsAt(view).map(validator => [validator.key, validator.power]));
        return (key, stake) => ({
          ...presentValidator(key, stake),
          power: powers.get(key) ?? 0,
          bonded: bonded(stake).toString(),
          unbonding: leaving(stake).toString(),
          accounts: stake.bonds.length,
        });
      });
    },
  });
}

function listBonds(state: StateReader, chain: ChainReader): Method {
  return method({
    name: 'staking_listBonds',
    summary:
      'Lists what an account has staked on each validator, and the rewards so far. A page can be short or empty ' +
      'without being the last.',
    cost: STAKES_COST,
    params: { address: addressText, ...pageParams },
    result: pageObject(bondObject),
    errors: ['RATE_LIMITED'],
    async handler({ address, ...request }, context) {
      if (!isAddress(address)) return err(badAddress('address'));
      return stakesPage(state, request, context, view => {
        const params = stakingParams.get(view);
        const rewards = rewardPool.get(view) ?? 0n;
        const { now } = chain.status();
        return (key, stake) => {
          const bond = params && accruedBond(params, stake, address, now);
          if (bond === null) return null;
          const earned = bond.earned / EARNED_UNIT;
          return {
            ...presentValidator(key, stake),
            bonded: bond.amount.toString(),
            unbonding: bond.leaving.map(({ amount, until }) => ({
              amount: amount.toString(),
              until: formatTimestamp(until),
            })),
            earned: (earned < rewards ? earned : rewards).toString(),
          };
        };
      });
    },
  });
}
