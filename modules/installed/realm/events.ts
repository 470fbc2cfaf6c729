/** The events of a bundle. Each has exactly its declared attributes, so that exports and subscribers can rely on them. */
import type { EventAttributes } from '../../../ledger/module/module.ts';
import { isTokenId } from '../../../ledger/system/tokens/token.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isHash, isMemberId } from '../../../ledger/types/ids.ts';
import { signedKind } from '../rules/signers.ts';
import { expose, type Untyped } from './intrinsics.ts';
import { charge, compared } from './meter.ts';
import { running, runningOperation } from './run.ts';

/** For each attribute: it is hashed, stored and indexed. */
const ATTRIBUTE_STEPS = 64;
/** The end of the year 9999. */
const TIME_MAX = 253_402_300_799_999;

const isUpTo =
  (max: number) =>
  (text: string): boolean =>
    /^(0|[1-9]\d*)$/.test(text) && Number(text) <= max;

/** By the type of an attribute, whether a text is of it. An empty text stands for no value, whatever the type. */
export const ATTRIBUTE_FORMS: Readonly<Partial<Record<EventAttributes[string], (text: string) => boolean>>> = {
  text: text => text.isWellFormed(),
  number: isUpTo(Number.MAX_SAFE_INTEGER),
  height: isUpTo(Number.MAX_SAFE_INTEGER),
  time: isUpTo(TIME_MAX),
  amount: text => /^(0|[1-9]\d{0,38})$/.test(text),
  hash: isHash,
  address: isAddress,
  member: isMemberId,
  token: isTokenId,
};

export const emit: object = expose((kind: unknown, given: Untyped) => {
  const { name, events } = running().declarations;
  const isDeclared = typeof kind === 'string' && Object.hasOwn(events, kind) && kind !== signedKind(name);
  if (!isDeclared) throw new Error(`the module does not declare the event ${typeof kind === 'string' ? kind : ''}`);
  const declared = events[kind]!;
  const attributes: Record<string, string> = {};
  charge(ATTRIBUTE_STEPS);
  for (const attribute in declared) {
    const type = declared[attribute]!;
    const value = compared(given[attribute]);
    charge(ATTRIBUTE_STEPS);
    if (typeof value !== 'string' || (value !== '' && !ATTRIBUTE_FORMS[type]!(value)))
      throw new Error(`the attribute ${attribute} of ${kind} must be a string of the type ${type}`);
    attributes[attribute] = value;
  }
  const unknown = Object.keys(given).find(attribute => !Object.hasOwn(declared, attribute));
  if (unknown !== undefined) throw new Error(`${kind} has no attribute ${unknown}`);
  runningOperation().emit(kind, attributes);
});
