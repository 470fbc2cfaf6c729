import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { RegisteredValidator } from '../../../ledger/system/validators/active-set.ts';
import { type Change, change } from '../../../ledger/system/validators/change.ts';
import { VOTABLE_ENGINES } from '../../../ledger/types/epoch.ts';
import { memberText, presentValue } from '../../../node/module.ts';
import {
  addressText,
  annotated,
  countNumber,
  extended,
  hashText,
  heightNumber,
  keyText,
  named,
  note,
  textLike,
  type ValueOf,
} from '../../../server/schemas.ts';
import { valueObject } from './parameters.ts';

export const validatorObject = named(
  'ValidatorState',
  'A validator with its voting power, and the member that runs it.',
  v.object({ key: keyText, power: countNumber, member: memberText, name: textLike('node0') }),
);

export const presentValidator = ({ key, power, member, name }: RegisteredValidator) => ({
  key: publicKeyText(key),
  power,
  member,
  name,
});

export const changeObject = v.union([
  extended(validatorObject, { type: v.literal('add') }),
  v.object({ type: v.literal('power'), key: keyText, power: countNumber }),
  v.object({ type: v.literal('remove'), key: keyText }),
  v.object({
    type: v.literal('administrator'),
    account: annotated(addressText, { brand: null }),
    administers: v.boolean(),
  }),
  v.object({ type: v.literal('rules'), version: countNumber }),
  v.object({ type: v.literal('ether'), token: textLike('QRT') }),
  v.object({ type: v.literal('replace'), key: keyText, newKey: keyText }),
  v.object({
    type: v.literal('parameters'),
    values: v.array(valueObject),
    from: note('The first height with the values; 0 for the one after the deciding vote.', heightNumber),
  }),
  v.object({ type: v.literal('engine'), engine: v.picklist(VOTABLE_ENGINES) }),
  v.object({
    type: v.literal('module'),
    name: textLike('counter'),
    hash: note('SHA-256 of its bundle.', hashText),
    from: note('The first height that runs it; 0 for the one after the deciding vote.', heightNumber),
  }),
]);

export const presentChange = (value: Change): ValueOf<typeof changeObject> =>
  presentValue(change, value) as ValueOf<typeof changeObject>;

export const uncheckedFlag = note(
  'Whether the validators leave out a check, as after `validators.proposeUnchecked`.',
  v.boolean(),
);
