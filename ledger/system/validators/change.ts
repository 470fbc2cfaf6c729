import { moduleVersionFields } from '../../module/installed.ts';
import { type Outcome, refuse } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { address } from '../../types/address.ts';
import { compareText } from '../../types/bytes.ts';
import { bool, struct, type TypeOf, union } from '../../types/codec.ts';
import { votableEngine } from '../../types/epoch.ts';
import { height, publicKey } from '../../types/ids.ts';
import { TOTAL_POWER_MAX, totalPower, VALIDATORS_MAX, type ValidatorSet } from '../../types/validator.ts';
import { canVote, lacksNode, memberExists } from '../members/member.ts';
import { tokenId } from '../tokens/token.ts';
import { type ActiveSet, findValidator, power, type RegisteredValidator, registeredValidator } from './active-set.ts';
import { ENGINE_REFUSALS } from './engine-change.ts';
import { MODULE_REFUSALS } from './module-change.ts';
import { PARAMETER_REFUSALS } from './parameter-change.ts';
import { rulesVersionNumber } from './rules.ts';
import { parameterValues } from './voted.ts';

const firstChanges = {
  add: [0, registeredValidator],
  power: [1, struct({ key: publicKey, power })],
  remove: [2, struct({ key: publicKey })],
  administrator: [3, struct({ account: address, administers: bool })],
  rules: [4, struct({ version: rulesVersionNumber })],
} as const;
/** What `validators.propose` accepts. The payload of an operation never changes, so later changes have their own. */
export const firstChange = union(firstChanges);
export type FirstChange = TypeOf<typeof firstChange>;

export const replacementFields = { key: publicKey, newKey: publicKey };
export const etherFields = { token: tokenId };
export const parameterFields = { values: parameterValues, from: height };
export const engineFields = { engine: votableEngine };

/** A change that validators vote on. */
export const change = union({
  ...firstChanges,
  replace: [5, struct(replacementFields)],
  ether: [6, struct(etherFields)],
  parameters: [7, struct(parameterFields)],
  engine: [8, struct(engineFields)],
  module: [9, struct(moduleVersionFields)],
});
export type Change = TypeOf<typeof change>;
export type AdministratorChange = Extract<Change, { readonly type: 'administrator' }>;
export type SetChange = Extract<Change, { readonly key: unknown }>;

/** Why a change can be impossible. Which of these apply, and in which order, depends on its type. */
export const CHANGE_REFUSALS: readonly string[] = [
  'NOT_NEXT_VERSION',
  'ETHER_CHOSEN',
  'UNKNOWN_TOKEN',
  'UNKNOWN_ACCOUNT',
  'UNKNOWN_VALIDATOR',
  'NOTHING_TO_CHANGE',
  'VALIDATOR_EXISTS',
  'UNKNOWN_MEMBER',
  'MEMBER_LACKS_ROLE',
  'TOO_MANY_VALIDATORS',
  'NODE_NEEDED',
  'LAST_VALIDATOR',
  'TOO_MUCH_POWER',
  'MOVES_TOO_MUCH_POWER',
  ...PARAMETER_REFUSALS,
  ...ENGINE_REFUSALS,
  ...MODULE_REFUSALS,
];

/**
 * Returns the validator's key, the address of the account, the version of the rules, `ether` and the token,
 * `module` and its name, or `network` and what it changes of that.
 */
export function changeTargets(change: Change): readonly string[] {
  if (change.type === 'administrator') return [change.account];
  if (change.type === 'ether') return [`ether/${change.token}`];
  if (change.type === 'module') return [`module/${change.name}`];
  if (change.type === 'engine') return ['network/engine'];
  if (change.type === 'parameters') return change.values.map(({ name }) => `network/${name}`);
  return [change.type === 'rules' ? String(change.version) : change.key];
}

/** What the events of a proposal say about it, besides its type. */
export function changeConcerns(change: Change): string {
  if (change.type === 'engine') return change.engine;
  if (change.type === 'module') return `${change.name} ${change.hash}`;
  if (change.type === 'parameters') return change.values.map(({ name, value }) => `${name}=${value}`).join(' ');
  return changeTargets(change)[0]!;
}

function setAfterChange(
  state: StateReader,
  set: readonly RegisteredValidator[],
  change: SetChange,
): Outcome<Pick<ActiveSet, 'validators'>> {
  const currentValidator = findValidator(set, change.key);
  const others = set.filter(validator => validator !== currentValidator);
  if (change.type === 'add') {
    if (currentValidator !== null) return refuse('VALIDATOR_EXISTS', change.key);
    if (!memberExists(state, change.member)) return refuse('UNKNOWN_MEMBER', change.member);
    if (!canVote(state, change.member)) return refuse('MEMBER_LACKS_ROLE', 'validate');
    if (set.length >= VALIDATORS_MAX) return refuse('TOO_MANY_VALIDATORS', String(VALIDATORS_MAX));
    if (lacksNode(state, change.member, set)) return refuse('NODE_NEEDED', change.key);
    const { key, power, member, name } = change;
    return { ok: true, validators: [...set, { key, power, member, name }].sort((a, b) => compareText(a.key, b.key)) };
  }
  if (currentValidator === null) return refuse('UNKNOWN_VALIDATOR', change.key);
  if (change.type === 'replace')
    return change.newKey === change.key
      ? refuse('NOTHING_TO_CHANGE', change.key)
      : setAfterChange(state, others, { ...currentValidator, type: 'add', key: change.newKey });
  if (change.type === 'power') {
    if (change.power === currentValidator.power) return refuse('NOTHING_TO_CHANGE', change.key);
    return {
      ok: true,
      validators: set.map(validator =>
        validator === currentValidator ? { ...currentValidator, power: change.power } : validator,
      ),
    };
  }
  return others.length === 0 ? refuse('LAST_VALIDATOR', change.key) : { ok: true, validators: others };
}

/** Total power and number of validators of a set. */
export interface Size {
  readonly total: number;
  readonly validators: number;
}

export const sizeOf = (set: ValidatorSet): Size => ({ total: totalPower(set), validators: set.length });

/**
 * Returns whether this much power may be added or removed at once. If three or more validators stay, it must be less
 * than a third of the larger total. Then the validators that are in both sets have more than two thirds of the power.
 * So the network does not stop if a new validator is not running yet, or if some nodes still count on a removed one.
 * With fewer validators there is nothing to protect, as any failure stops them.
 */
export const isSafePowerChange = (before: Size, after: Size, moved: number): boolean =>
  Math.min(before.validators, after.validators) < 3 || 3 * moved < Math.max(before.total, after.total);

/**
 * Returns the validator set after a change. Refuses, in this order:
 *
 * - to add a validator: VALIDATOR_EXISTS, UNKNOWN_MEMBER, MEMBER_LACKS_ROLE (its power would count in every vote but
 *   could never be in favour), TOO_MANY_VALIDATORS, NODE_NEEDED (its member has no node for it)
 * - to change or remove a validator: UNKNOWN_VALIDATOR, NOTHING_TO_CHANGE (it has that power or key already),
 *   LAST_VALIDATOR; to replace its key also what is refused for a validator that is added
 * - TOO_MUCH_POWER (a total above 2^48), MOVES_TOO_MUCH_POWER (more than {@link isSafePowerChange} allows)
 */
export function validatorsAfter(
  state: StateReader,
  set: readonly RegisteredValidator[],
  change: SetChange,
): Outcome<Pick<ActiveSet, 'validators'>> {
  const next = setAfterChange(state, set, change);
  if (!next.ok) return next;
  const before = sizeOf(set);
  const after = sizeOf(next.validators);
  if (after.total > TOTAL_POWER_MAX) return refuse('TOO_MUCH_POWER', String(after.total));
  // The power of a key that is replaced moves, too: the new key may not be in use yet.
  const replaced = change.type === 'replace' ? findValidator(set, change.key)!.power : 0;
  const moved = replaced + Math.abs(after.total - before.total);
  return isSafePowerChange(before, after, moved) ? next : refuse('MOVES_TOO_MUCH_POWER', String(moved));
}
