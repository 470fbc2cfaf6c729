/**
 * Formats the fields of operations, events and refusals for text output: amounts with the decimals of their token, keys
 * with their type, times in UTC. Output with --json keeps the values of the ledger.
 */

import type { ReceiptEvent } from '../../client/api.ts';
import { fetchEntry } from '../../client/reading/state-reader.ts';
import { type Rpc, readingLocally } from '../../client/rpc/rpc.ts';
import { formatAmount } from '../../client/text/amount.ts';
import { concernsMeaning, meaningOf } from '../../client/text/meanings.ts';
import { decodePrintable } from '../../client/text/printable-text.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { isOfInstalledModule } from '../../ledger/module/installed.ts';
import { findSchema } from '../../ledger/module/module.ts';
import { stakingParams } from '../../ledger/system/staking/params.ts';
import { decode } from '../../ledger/types/codec.ts';
import { isPublicKey } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { Context } from '../context.ts';
import { type Fields, type Modules, moduleOf } from '../module-cli.ts';
import { pairsText } from './layout.ts';

/** What is needed to show values. */
export interface Display {
  readonly modules: Modules;
  readonly unitOf: UnitOf;
  /** Whether the refusal in the value is an installed module's own. Its code then says nothing about `concerns`. */
  readonly isOwnRefusal?: boolean;
}

export const displayOf = ({ rpc, modules }: Pick<Context, 'rpc' | 'modules'>): Display => ({
  modules,
  unitOf: unitsOfNode(rpc),
});

/** In place of what an operation refers to. Without the message of the node, which could make up terms in it. */
export const NOT_KNOWN = 'not known: no node has told; try again, or ask another with --rpc';
export const NOT_ASKED = 'not known: with --genesis, no node is asked';

/**
 * Decodes an operation into its kind and the fields of its payload. A payload that cannot be decoded into fields is
 * returned as base64.
 */
export function fieldsOf({ kind, payload }: Operation, modules: Modules): Fields {
  const schema = findSchema(modules.rules, kind);
  const decoded = schema === undefined ? null : decode(schema, payload);
  if (!decoded?.ok || !isFields(decoded.value)) return { kind, payload: toBase64(payload) };
  const encoded = moduleOf(modules, kind)?.encodedFields?.({ kind, payload });
  return toJsonValue({ kind, ...encoded, ...decoded.value }) as Fields;
}

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/**
 * Converts any decoded value to a JSON value: bigints to decimal digits, bytes to text if printable and otherwise to
 * base64.
 */
export function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Uint8Array) return decodePrintable(value) ?? toBase64(value);
  if (Array.isArray(value)) return value.map(toJsonValue);
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, toJsonValue(field)]));
}

/**
 * Formats `value` and everything in it for people. `owner` is the kind of the operation or event that contains it, or
 * the key of the state entry, and decides what the fields mean.
 */
export async function toDisplayValue(value: unknown, display: Display, owner = ''): Promise<unknown> {
  if (typeof value === 'string') return isPublicKey(value) ? publicKeyText(value) : value;
  if (Array.isArray(value)) return Promise.all(value.map(item => toDisplayValue(item, display, owner)));
  if (!isFields(value)) return value;
  // An installed module can give its own fields any names.
  const kind = typeof value.kind === 'string' && !isInstalled(owner) ? value.kind : owner;
  const shown = Object.keys(value).map(async name => [name, await showField(name, value, kind, display)]);
  return Object.fromEntries(await Promise.all(shown));
}

const isInstalled = (owner: string): boolean => /[./]/.test(owner) && isOfInstalledModule(owner);

async function showField(name: string, fields: Fields, owner: string, display: Display): Promise<unknown> {
  const { modules, unitOf } = display;
  const value = fields[name];
  const text = String(value);
  if (/^\d+$/.test(text)) {
    const isOfRefusal = name === 'concerns' && !display.isOwnRefusal;
    const meaning = isOfRefusal ? concernsMeaning(String(fields.code), text) : meaningOf(name, owner);
    if (meaning === 'amount') return amountText(text, fields, owner, unitOf);
    if (meaning === 'time') return formatTimestamp(Number(text));
  }
  const own = typeof value === 'string' ? moduleOf(modules, owner)?.showField?.(owner, name, value) : null;
  return own ?? toDisplayValue(value, display, owner);
}

async function amountText(units: string, fields: Fields, kind: string, unitOf: UnitOf): Promise<string> {
  const { token, ledger, decimals } = fields;
  if (typeof decimals === 'number') return `${formatAmount(BigInt(units), decimals)} ${token}`;
  const isKnown = typeof token === 'string' || kind.startsWith('staking.');
  const unit = isKnown ? await unitOf(typeof token === 'string' ? token : null, ledger) : null;
  return unit === null ? `${units} base units` : `${formatAmount(BigInt(units), unit.decimals)} ${unit.symbol}`;
}

/**
 * Describes an event: briefly if it increased (`sign` 1) or decreased (`sign` -1) the account's balance, and in full
 * otherwise (`sign` 0).
 */
export function eventDescription(event: ReceiptEvent, sign: number, modules: Modules): string {
  const { kind, attributes } = event;
  const { amount, ...others } = attributes;
  return moduleOf(modules, kind)?.eventText?.(event, sign) ?? `${kind} ${pairsText(sign === 0 ? attributes : others)}`;
}

/** The unit in which amounts of a token are shown. */
interface Unit {
  readonly symbol: string;
  readonly decimals: number;
}

/**
 * Returns the unit of a token; `token` null means the staking token. Returns null if the unit is unknown, or if
 * `ledger` is another ledger, whose tokens may have the same symbols as those of this one.
 */
export type UnitOf = (token: string | null, ledger?: unknown) => Promise<Unit | null>;

/**
 * Finds units through a node, and remembers them. If the node does not answer, amounts appear in base units: a command
 * never fails because of this.
 */
export function unitsOfNode(given: Rpc): UnitOf {
  // Units never change.
  const rpc = readingLocally(given);
  const unitOf = remembered(async (token: string | null): Promise<Unit | null> => {
    const symbol = token ?? (await fetchEntry(rpc, stakingParams).catch(() => null))?.token;
    const known = symbol === undefined ? null : await rpc.call('token_get', { token: symbol });
    return known?.ok ? { symbol: known.value.token, decimals: known.value.decimals } : null;
  });
  const ownLedger = remembered(async (_: null) => {
    const status = await rpc.call('chain_getStatus', {});
    return status.ok ? status.value.chainId : null;
  });
  return async (token, ledger) => (ledger === undefined || ledger === (await ownLedger(null)) ? unitOf(token) : null);
}

/** Calls `fetch` once for each key. Forgets a failed call, which returns null: the node may answer the next time. */
function remembered<K, V>(fetch: (key: K) => Promise<V | null>): (key: K) => Promise<V | null> {
  const answers = new Map<K, Promise<V | null>>();
  return key => {
    const answer = answers.getOrInsertComputed(key, fetch);
    void answer.then(known => {
      if (known === null) answers.delete(key);
    });
    return answer;
  };
}

export const unitsOfGenesis =
  ({ chainId, tokens, staking }: Genesis): UnitOf =>
  async (token, ledger = chainId) =>
    (ledger === chainId && tokens.find(({ symbol }) => symbol === (token ?? staking?.token))) || null;
