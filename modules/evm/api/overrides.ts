/** Changes the state that a call runs on, as a client asks. */

import * as v from 'valibot';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { AMOUNT_MAX, holdingOf, holdings, tokens } from '../../../ledger/system/tokens/token.ts';
import { CODE_BYTES_LIMIT, parameters, parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { StateVersion } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { note } from '../../../server/schemas.ts';
import { isPrecompile } from '../queries/addresses.ts';
import { bytesOf, hexOf, LEDGER_ADDRESS } from '../rules/addresses.ts';
import { wordOf } from '../rules/native/abi.ts';
import { accountsOf } from '../rules/payments.ts';
import { type Hex, NO_ACCOUNT } from '../rules/port.ts';
import { codes, evmAccounts, slots } from '../rules/state.ts';
import { symbolAt } from '../rules/world.ts';
import { address, data, hash, lower, maybe, quantity } from './schemas.ts';

/** They are applied in one step. */
const ACCOUNTS_MAX = 100;
const SLOTS_MAX = 1_000;

const storage = maybe(v.pipe(v.record(hash, hash), v.maxEntries(SLOTS_MAX)));

const accountOverride = v.pipe(
  v.strictObject({
    balance: maybe(quantity),
    nonce: maybe(v.pipe(quantity, v.maxLength(2 + 16))),
    code: maybe(v.pipe(data, v.maxLength(2 + 2 * CODE_BYTES_LIMIT))),
    state: storage,
    stateDiff: storage,
  }),
  v.check(({ state, stateDiff }) => !state || !stateDiff),
);

export const overridesObject = v.pipe(
  note(
    'What a call finds at some addresses. `state` replaces all slots, and `stateDiff` those that it names. A balance of 2^128 or more counts as 2^127 − 1. The code and slots of precompiles and of the ledger’s tokens cannot be overridden.',
    v.pipe(v.record(address, accountOverride), v.maxEntries(ACCOUNTS_MAX)),
  ),
  v.description(
    `an object with balance, nonce, code, and state or stateDiff (${SLOTS_MAX} slots), for up to ${ACCOUNTS_MAX} addresses`,
  ),
);

export type Overrides = v.InferOutput<typeof overridesObject>;

const TRIAL_ETHER = 'trial.ether';

/** On a network without ether, the call gets one. */
function etherOf(state: Overlay): string {
  const chosen = parametersOf(state);
  if (chosen.ether !== null) return chosen.ether;
  const token = { name: 'Ether', decimals: 18, supply: 0n, admins: [], creator: null, terms: [], members: [] };
  tokens.set(state, token, TRIAL_ETHER);
  parameters.set(state, { ...chosen, ether: TRIAL_ETHER });
  return TRIAL_ETHER;
}

/** Tools give the largest number for "enough". Half of what a balance can be leaves room for payments to it. */
function setBalance(state: Overlay, at: Hex, balance: bigint): void {
  const ether = etherOf(state);
  for (const [position, account] of accountsOf(state, at).entries()) {
    const amount = position > 0 ? 0n : balance > AMOUNT_MAX ? AMOUNT_MAX / 2n : balance;
    holdings.set(state, { ...holdingOf(state, ether, account), amount }, ether, account);
  }
}

const isNative = (state: Overlay, at: Hex): boolean =>
  isPrecompile(at) || at === LEDGER_ADDRESS || symbolAt(state, rulesVersionOf(state), at) !== null;

const nativeFault = (at: Hex): Fault =>
  fault('INVALID_PARAMS', `${at} is a precompile or a contract of the ledger, and has no code or slots to override`, {
    hint: 'leave that override out, and call from an address that has the balance or the allowance',
  });

export function overridden(version: StateVersion, overrides: Overrides): Result<StateVersion, Fault> {
  const accounts = Object.entries(overrides).map(([at, override]) => [lower(at), override] as const);
  const emptied = accounts.filter(([, { state }]) => state).map(([at]) => slots.path(at, '0x'));
  const changed = new Overlay({
    get: key => (emptied.some(prefix => key.startsWith(prefix)) ? null : version.get(key)),
  });
  for (const [at, { balance, nonce, code, state, stateDiff }] of accounts) {
    if ((code || state || stateDiff) && isNative(changed, at)) return err(nativeFault(at));
    const account = { ...(evmAccounts.get(changed, at) ?? NO_ACCOUNT) };
    if (nonce) account.nonce = BigInt(nonce);
    if (code) account.codeHash = code === '0x' ? null : hexOf(keccak256(bytesOf(lower(code))));
    if (code && account.codeHash) codes.set(changed, bytesOf(lower(code)), account.codeHash);
    evmAccounts.set(changed, account, at);
    if (balance) setBalance(changed, at, BigInt(balance));
    for (const [slot, value] of Object.entries(state ?? stateDiff ?? {}))
      slots.set(changed, BigInt(value), at, wordOf(lower(slot)));
  }
  return ok({ get: key => changed.get(key) });
}
