/** What a bundle gets when it imports `quorate/module`. app/index.ts has the same names, with their types. */
import { sha256Hex } from '#crypto';
import { isModuleName } from '../../../ledger/module/installed.ts';
import { OPERATIONS_NUMBERED } from '../../../ledger/rules-version.ts';
import { memberExists } from '../../../ledger/system/members/member.ts';
import { tokens } from '../../../ledger/system/tokens/module.ts';
import { AMOUNT_MAX, balanceOf } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { type Bytes, fromHex, fromUtf8, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { HASH_LENGTH } from '../../../ledger/types/ids.ts';
import { anchorOf, disclosed } from '../../collections/rules/disclosure.ts';
import { amountHeld, holderOf, isRecalled, QUESTION_REFUSALS, wasDelivered } from '../../supply/rules/questions.ts';
import { accountOf, moduleAccount, type Payment, pay } from '../rules/calls.ts';
import { constant, expose, newRecord, type Untyped } from './context.ts';
import { ENTRIES } from './entries.ts';
import { charge, compared, follows } from './meter.ts';
import { declare, demandOwnName, running, runningOperation } from './run.ts';
import { TYPES } from './types.ts';
import { copyIn, copyOut } from './values.ts';

const HASH_STEPS = 128;
/** For parsing an id of goods. */
const QUESTION_STEPS = 256;

type Kind = 'string' | 'number' | 'bytes' | 'string?';

const isOfKind = (value: unknown, kind: Kind): boolean =>
  kind === 'bytes'
    ? value instanceof Uint8Array
    : kind === 'string?'
      ? value === null || typeof value === 'string'
      : typeof value === kind;

/** Returns copies of the arguments of a call, which TypeScript may not have checked. */
function copies(args: readonly unknown[], kinds: readonly Kind[]): Untyped[] {
  return kinds.map((kind, i) => {
    const value = copyOut(args[i] ?? null);
    assert(isOfKind(value, kind), `an argument is not of the type ${kind}`);
    return value;
  });
}

function calling(fn: (...args: Untyped[]) => unknown, kinds: readonly Kind[], steps = 0): object {
  return expose((...args) => {
    charge(steps);
    return copyIn(fn(...copies(args, kinds)));
  });
}

/** For a function whose first argument is the state. */
function reading(fn: (state: Untyped, ...args: Untyped[]) => unknown, kinds: readonly Kind[], steps = 0): object {
  return expose((_state, ...args) => {
    charge(steps);
    return copyIn(fn(running().view.state, ...copies(args, kinds)));
  });
}

const DONE = constant({ ok: true });
const ownAccounts = new Map<string, string>();

function payAsModule(_context: unknown, given: unknown): unknown {
  const context = runningOperation();
  const run = running();
  const { from, to, token, amount }: Payment = copyOut(given);
  const own = ownAccounts.getOrInsertComputed(run.declarations.name, moduleAccount);
  assert(from === context.sender.address || from === own, "a module moves only the sender's tokens and its own");
  assert(
    typeof to === 'string' && isAddress(to) && typeof token === 'string',
    'a payment needs an address and a token',
  );
  assert(
    typeof amount === 'bigint' && amount >= 0n && amount <= AMOUNT_MAX,
    'an amount is a bigint from 0 to 2^128 - 1',
  );
  const outcome = pay(context, { from, to, token, amount });
  if (!outcome.ok) run.refusal ??= outcome;
  return outcome.ok ? DONE : copyIn(outcome);
}

function accountOfModule(name: string): string {
  assert(isModuleName(name), 'not the name of a module');
  demandOwnName(name);
  return moduleAccount(name);
}

function disclosedToModule(_state: unknown, version: Bytes, body: Bytes): object | null {
  const found = disclosed(running().view, version, body);
  if (found === null || follows(OPERATIONS_NUMBERED)) return found;
  const { versionId: _, ...shown } = found;
  return shown;
}

const same = expose(declaration => declaration);

export const CONTRACT_EXPORTS: object = constant({
  ...TYPES,
  ...ENTRIES,
  ledgerModule: expose(declare),
  operation: same,
  query: same,
  migration: expose((from, convert) => Object.assign(newRecord(), { from, convert })),
  done: DONE,
  refuse: expose((code, concerns = '') => Object.assign(newRecord(), { ok: false, code, concerns })),

  HASH_LENGTH,
  isAddress: expose(text => typeof text === 'string' && isAddress(compared(text))),
  utf8: calling(utf8, ['string']),
  fromUtf8: calling(fromUtf8, ['bytes']),
  toHex: calling(toHex, ['bytes']),
  fromHex: calling(fromHex, ['string']),
  sha256Hex: calling(sha256Hex, ['bytes'], HASH_STEPS),

  memberExists: reading(memberExists, ['string']),
  accountOf: reading(accountOf, ['string']),
  balanceOf: reading(balanceOf, ['string', 'string']),
  moduleAccount: calling(accountOfModule, ['string'], HASH_STEPS),
  pay: expose(payAsModule),

  holderOf: reading(holderOf, ['string'], QUESTION_STEPS),
  amountHeld: reading(amountHeld, ['string', 'string', 'string'], QUESTION_STEPS),
  wasDelivered: reading(wasDelivered, ['string', 'string', 'number'], QUESTION_STEPS),
  isRecalled: reading(isRecalled, ['string', 'string?'], QUESTION_STEPS),

  anchorOf: reading(anchorOf, ['string', 'string']),
  disclosed: reading(disclosedToModule, ['bytes', 'bytes']),
});

const PAYMENT_REFUSALS = Object.fromEntries(transfer.refusals!.map(code => [code, tokens.refusals[code]!.text]));

/** By the name of a function, the refusals that a module which imports it may pass on. */
export const CALL_REFUSALS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  pay: PAYMENT_REFUSALS,
  holderOf: QUESTION_REFUSALS,
  amountHeld: QUESTION_REFUSALS,
  wasDelivered: QUESTION_REFUSALS,
  isRecalled: QUESTION_REFUSALS,
};
