import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import { type Bytes, compareText } from '../../types/bytes.ts';
import { ascending, type Codec, encode, mapped, struct, uint } from '../../types/codec.ts';
import { type Height, height, type MemberId, memberId, type NodeId, publicKey } from '../../types/ids.ts';
import { TOTAL_POWER_MAX, VALIDATORS_MAX, type Validator, type ValidatorSet } from '../../types/validator.ts';
import { name } from '../names.ts';

/** A validator, and the organisation that is responsible for it and votes with its power. */
export interface RegisteredValidator extends Validator {
  readonly member: MemberId;
  readonly name: string;
}

/** The validator set that decides the next height. */
export interface ActiveSet {
  /** Height of the block that created this set. */
  readonly since: Height;
  /** In ascending order of key. */
  readonly validators: readonly RegisteredValidator[];
}

export const power: Codec<number> = mapped(
  uint(TOTAL_POWER_MAX),
  (value, reader) => (value > 0 ? value : reader.fail('validator without power')),
  value => value,
);

export const registeredValidator = struct<RegisteredValidator>({ key: publicKey, power, member: memberId, name });

/** Each bond writes the whole set twice, but changes only one validator. Checking the names takes the longest. */
const encodings = new WeakMap<RegisteredValidator, Bytes>();
const encodedOnce: Codec<RegisteredValidator> = {
  ...registeredValidator,
  write(writer, value) {
    if (!encodings.has(value)) encodings.set(value, encode(registeredValidator, value));
    writer.raw(encodings.get(value)!);
  },
};

const activeSetCodec = struct<ActiveSet>({
  since: height,
  validators: ascending(encodedOnce, VALIDATORS_MAX, (a, b) => compareText(a.key, b.key)),
});

export const activeSet = entry(activeSetCodec, () => 'validators/set');

/** Every set that ever existed is stored under this prefix, in order of height. Proofs need them. */
export const SET_HISTORY_PREFIX = 'validators/since/';
const HEIGHT_DIGITS = 16;

export const setHistory = entry(
  activeSetCodec,
  (since: Height) => `${SET_HISTORY_PREFIX}${String(since).padStart(HEIGHT_DIGITS, '0')}`,
);

/** Returns the height in the key of a former set. */
export const formerSetHeight = (key: string): Height => Number(key.slice(SET_HISTORY_PREFIX.length));

/** Writes the set that decides from the next height on. */
export function putActiveSet(state: ModuleState, value: ActiveSet): void {
  activeSet.set(state, value);
  setHistory.set(state, value, value.since);
}

/** Returns the validators without their members and names. */
export const toValidatorSet = (validators: readonly Validator[]): ValidatorSet =>
  validators.map(({ key, power }) => ({ key, power }));

export const powerOf = (
  validators: readonly RegisteredValidator[],
  matches: (each: RegisteredValidator) => boolean,
): number => validators.reduce((sum, each) => (matches(each) ? sum + each.power : sum), 0);

export const findValidator = (validators: readonly RegisteredValidator[], key: NodeId): RegisteredValidator | null =>
  validators.find(validator => validator.key === key) ?? null;
