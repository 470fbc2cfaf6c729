/** Parses arguments into types of the ledger. Invalid input throws a usage error. */
import { type Command, InvalidArgumentError } from 'commander';
import { durationMs } from '../../client/text/duration.ts';
import { toTimestamp } from '../../client/text/timestamp.ts';
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { isPrefix } from '../../ledger/system/members/prefixes.ts';
import { isName, NAME_BYTES_MAX } from '../../ledger/system/names.ts';
import type { RoleSet } from '../../ledger/system/roles.ts';
import { REASON_BYTES_MAX } from '../../ledger/system/tokens/force-transfer.ts';
import { isTokenId } from '../../ledger/system/tokens/token.ts';
import { type Address, isAddress } from '../../ledger/types/address.ts';
import { compareText, utf8 } from '../../ledger/types/bytes.ts';
import {
  isHash,
  isMemberId,
  type MemberId,
  type Millis,
  type PublicKey,
  type TransactionId,
} from '../../ledger/types/ids.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { parseTime } from '../../ledger/types/timestamp.ts';
import { usageError } from '../fault.ts';

/** Returns a parser that accepts a text only if it is valid. */
export const accept =
  <T extends string = string>(isValid: (text: string) => boolean, what: string, hint: string) =>
  (text: string): T => {
    if (!isValid(text)) throw usageError(`${JSON.stringify(text)} is not a valid ${what}`, hint);
    return text as T;
  };

/** Returns the parser of an option that can be given several times. */
export const repeatable =
  <T>(parse: (text: string) => T) =>
  (text: string, before: readonly T[] = []): readonly T[] => [...before, parse(text)];

export const parseHash = accept<TransactionId>(isHash, 'id', 'an id is 64 lower-case hex digits');
export const parseMemberId = accept<MemberId>(
  isMemberId,
  'member id',
  'use 1 to 32 of a-z 0-9 -, beginning with a letter',
);
export const parseTokenSymbol = accept(
  isTokenId,
  'token symbol',
  'use 1 to 16 letters, digits, . _ or -, beginning with a letter',
);
export const parseGs1Prefix = accept(isPrefix, 'GS1 prefix', 'use 4 to 12 digits, or a complete GS1 key');
const visibleText =
  (bytesMax: number, what: string) =>
  (text: string): string => {
    const composed = text.normalize('NFC');
    if (!isName(text) && isName(composed))
      throw usageError(
        `the ${what} ${JSON.stringify(text)} has decomposed accents (Unicode NFD): ` +
          'a letter and its accent are two characters',
        `type it again, or copy this composed form (NFC): ${composed}`,
      );
    const isValid = () => isName(text) && utf8(text).length <= bytesMax;
    return accept(isValid, what, `use 1 to ${bytesMax} bytes of visible characters`)(text);
  };
export const parseDisplayName = visibleText(NAME_BYTES_MAX, 'name');
export const parseReason = visibleText(REASON_BYTES_MAX, 'reason');

export function parseKey(text: string): PublicKey {
  const key = parsePublicKey(text);
  if (key === null)
    throw usageError(`${JSON.stringify(text)} is not a valid public key`, 'write it as ed25519: and 64 hex digits');
  return key;
}

/**
 * Parses an address; null if it is invalid. Ignores white space, which mail programs insert, and case, because QR codes
 * use capitals. The checksum detects any other change.
 */
export function normalizeAddress(text: string): Address | null {
  const compact = text.replace(/[\s\p{Cf}]+/gu, '').toLowerCase();
  return isAddress(compact) ? compact : null;
}

export function parseAddress(text: string): Address {
  const address = normalizeAddress(text);
  if (address === null)
    throw usageError(`${JSON.stringify(text)} is not a valid address`, 'it begins with qr1; check every character');
  return address;
}

/** Parses comma-separated roles; `none` stands for no roles. */
export function parseRoles(text: string): RoleSet {
  const given = text === 'none' ? [] : text.split(',').map(name => name.trim());
  for (const name of given) {
    if (ROLES.some(role => role === name)) continue;
    throw usageError(
      `${JSON.stringify(name)} is not a valid role`,
      didYouMean(name, ROLES, `roles: ${ROLES.join(', ')}`),
    );
  }
  return ROLES.filter(role => given.includes(role));
}

/** Parses whole numbers of the form name=value. The caller has to check their range. */
export function parseNamedNumbers(
  texts: readonly string[],
  names: readonly string[],
): Readonly<Record<string, number>> {
  const pairs = texts.map(text => {
    const [, name = '', value] = /^([A-Za-z.]*)=(\d{1,15})$/.exec(text) ?? [];
    if (value === undefined)
      throw usageError(
        `${JSON.stringify(text)} is not of the form name=number`,
        'give a whole number without a unit: milliseconds for times, and bytes for sizes',
      );
    if (!names.includes(name))
      throw usageError(
        `there is no parameter ${JSON.stringify(name)}`,
        didYouMean(name.split('.').at(-1)!, names, `one of ${names.join(', ')}`),
      );
    return [name, Number(value)];
  });
  return Object.fromEntries(pairs);
}

/** Returns a parser for an option that takes a whole number from `min` to `max`. */
export function integer(min: number, max: number): (text: string) => number {
  return text => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : -1;
    if (value < min || value > max) throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`);
    return value;
  };
}

/** Parses a length of time, in ms. */
export function parseDuration(text: string): number {
  const ms = durationMs(text);
  if (ms === null) throw usageError(`${text} is not a valid duration`, 'write it like 90s, 10m, 24h or 7d');
  return ms;
}

/** Parses a date, or a time in any time zone. */
export function parseTimeOption(option: string, text: string): Millis {
  const time = parseTime(toTimestamp(text));
  if (time === null)
    throw usageError(`${option} ${text} is not a valid time`, 'write it like 2027-12-31 or 2027-12-31T08:00:00+01:00');
  return time;
}

/** Parses comma-separated ids into a set, in the order in which payloads have it. */
export function parseMemberSet(text: string, countMax: number): MemberId[] {
  const members = [...new Set(text.split(',').map(id => parseMemberId(id.trim())))].sort(compareText);
  if (members.length > countMax) throw usageError('these are too many members', `give at most ${countMax}`);
  return members;
}

/** A period as nodes accept it: `since` is inclusive, `until` exclusive. */
export interface Period {
  readonly since?: string;
  readonly until?: string;
}

export const withPeriodOptions = (command: Command): Command =>
  command
    .option('--since <time>', 'start: a date, or a time such as 2026-03-01T08:00:00+01:00', toTimestamp)
    .option('--until <time>', 'end (exclusive)', toTimestamp);
