/** The types that the attributes of a module's events can have. */
import type { EventAttributes } from '../../../ledger/module/module.ts';
import { isTokenId } from '../../../ledger/system/tokens/token.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isHash, isMemberId } from '../../../ledger/types/ids.ts';
import { TIME_MAX } from '../../../ledger/types/timestamp.ts';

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
