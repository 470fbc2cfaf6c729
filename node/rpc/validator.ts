import * as v from 'valibot';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import {
  activeSet,
  formerSetHeight,
  type RegisteredValidator,
  SET_HISTORY_PREFIX,
  setHistory,
} from '../../ledger/modules/validators/active-set.ts';
import type { Change } from '../../ledger/modules/validators/change.ts';
import { findOpenProposal } from '../../ledger/modules/validators/proposal.ts';
import { tallyOf } from '../../ledger/modules/validators/tally.ts';
import { quorumForEngine } from '../../ledger/types/certificate.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import type { Height, TransactionId } from '../../ledger/types/ids.ts';
import { cancelled } from './errors.ts';
import { type Method, method } from './method.ts';
import { entriesPage, listSemaphore, memoryPage, pageObject, pageParams } from './pagination.ts';
import type { ChainReader, StateReader, StateVersion } from './ports.ts';
import { formatTimestamp, presentValue } from './presentation.ts';
import { addressText, countNumber, hashText, heightNumber, keyText, timeText, type ValueOf } from './schemas.ts';
import { notFinalYet } from './state.ts';

const validatorObject = v.object({
  key: keyText,
  power: countNumber,
  member: v.string(),
  name: v.string(),
});

const present = ({ key, power, member, name }: RegisteredValidator) => ({
  key: publicKeyText(key),
  power,
  member,
  name,
});

const changeObject = v.union([
  v.object({ type: v.literal('add'), ...validatorObject.entries }),
  v.object({ type: v.literal('power'), key: keyText, power: countNumber }),
  v.object({ type: v.literal('remove'), key: keyText }),
  v.object({ type: v.literal('administrator'), account: addressText, administers: v.boolean() }),
  v.object({ type: v.literal('rules'), version: countNumber }),
  v.object({ type: v.literal('replace'), key: keyText, newKey: keyText }),
]);

const presentChange = (change: Change) => presentValue(change) as ValueOf<typeof changeObject>;

/** The validators in the state after a block, which decide the next block. */
export function validatorsAt(state: StateVersion): readonly RegisteredValidator[] {
  return activeSet.get(state)?.validators ?? [];
}

/** Heights that are searched at first for a former validator set, and keys that are read at a time. */
const SEARCH_SPAN = 1_000;

/**
 * The validators that decided the block after `height`. The newest state contains every validator set that ever
 * existed, by the height of the block that created it. Searches backwards in growing steps.
 */
export async function formerValidators(
  state: Pick<StateReader, 'list' | 'newest'>,
  height: Height,
): Promise<readonly RegisteredValidator[]> {
  for (let [end, span] = [height, SEARCH_SPAN]; end >= 0; [end, span] = [end - span, 2 * span]) {
    let last: Height | null = null;
    for (let after = Math.max(-1, end - span); ; after = last) {
      const sets = await state.list(SET_HISTORY_PREFIX, after < 0 ? null : setHistory.path(after), SEARCH_SPAN, height);
      const found = sets.map(([key]) => formerSetHeight(key)).filter(since => since <= end);
      last = found.at(-1) ?? last;
      if (found.length < SEARCH_SPAN || last === null) break;
    }
    if (last !== null) return setHistory.get(state.newest(), last)!.validators;
  }
  return [];
}

export function validatorMethods(state: StateReader, chain: ChainReader): Method[] {
  return [list(state), listProposals(state, chain)];
}

function list(state: StateReader): Method {
  return method({
    name: 'validator_list',
    summary: 'Lists the validators that decide the block after a height, in the order of their keys.',
    params: { height: v.optional(heightNumber), ...pageParams },
    result: pageObject(validatorObject, { height: heightNumber, totalPower: countNumber }),
    errors: ['NOT_FINAL_YET'],
    async handler({ height, ...request }, context) {
      const { newest } = state.range();
      const at = height ?? newest;
      if (at > newest) return err(notFinalYet(at, newest));
      const all =
        at === newest ? validatorsAt(state.newest()) : await listSemaphore(context, () => formerValidators(state, at));
      if (all === null) return err(cancelled());
      const { items, next } = memoryPage(all, each => each.key, request);
      const totalPower = all.reduce((sum, each) => sum + each.power, 0);
      return ok({ items: items.map(present), next, height: at, totalPower });
    },
  });
}

function listProposals(state: StateReader, chain: ChainReader): Method {
  return method({
    name: 'validator_listProposals',
    summary:
      'Lists the proposed changes of validators and administrators, with the members in favour and the voting power that they have and need. Votes refer to the id of a proposal.',
    params: pageParams,
    result: pageObject(
      v.object({
        id: hashText,
        change: changeObject,
        proposer: v.string(),
        until: timeText,
        votes: v.array(v.string()),
        inFavour: countNumber,
        needed: countNumber,
      }),
    ),
    handler(request, context) {
      return entriesPage(state, 'validators/proposal/', request, context, view => {
        const { engine, now } = chain.status();
        const quorum = quorumForEngine(engine);
        return id => {
          const proposal = findOpenProposal(view, id as TransactionId, now);
          if (proposal === null) return null;
          const { change, proposer, expires } = proposal;
          const { votes, inFavour, needed } = tallyOf(view, quorum, proposal.votes);
          return {
            ...{ id, change: presentChange(change), proposer, until: formatTimestamp(expires) },
            ...{ votes, inFavour, needed },
          };
        };
      });
    },
  });
}
