/** Why a message or transaction cannot run, in the words that Ethereum's tools look for. */
import { parametersUnder } from '../../../ledger/system/validators/parameters.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import type { StateVersion } from '../../../node/module.ts';
import { ZERO_ADDRESS } from '../rules/addresses.ts';
import { ETHEREUM_GAS_MAX } from '../rules/gas.ts';
import { balanceAt } from '../rules/payments.ts';
import { type EthereumTransaction, type Hex, type Message, NO_NONCE_LEFT, NONCE_MAX } from '../rules/port.ts';
import { CREATE2_DEPLOYER } from '../rules/predeploys.ts';
import { mayDeploy, memberOf, nonceOf, senders } from '../rules/state.ts';
import { asksForTooMuchGas, hasTooMuchInitCode, isAllowed, transact } from '../rules/transact.ts';
import { evmFault } from './schemas.ts';

/** Most tools show only the message, so it has the hint too. */
const refusal = (what: string, hint: string): Fault => evmFault(`${what}; ${hint}`, hint);

const allowing = (from: Hex): string => `a manager of a member runs quorate evm allow ${from}`;

const mayNotDeploy = (state: StateVersion, from: Hex): Fault =>
  refusal(
    'the sender may not deploy contracts',
    `${allowing(from)} --member ${memberOf(state, from) ?? 'ID'} --deploy`,
  );

function fundsFault(state: StateVersion, rulesVersion: number, { from, value }: Message): Fault | null {
  const { ether } = parametersUnder(state, rulesVersion);
  if (ether === null)
    return refusal(
      'insufficient funds for transfer: this network has no ether',
      'validators can choose a token: quorate validators propose ether TOKEN',
    );
  const have = balanceAt(state, ether, from);
  const message = `insufficient funds for gas * price + value: address ${from} have ${have} want ${value}`;
  return have < value ? evmFault(message, `ether is the token ${ether}, and gas is free`) : null;
}

/** For calls and transactions alike. */
export function unfitFault(state: StateVersion, rulesVersion: number, message: Message, nonce: bigint): Fault | null {
  const { from, to, value } = message;
  if (nonce >= NONCE_MAX)
    return refusal(`${NO_NONCE_LEFT}: address ${from}, nonce: ${nonce}`, 'use a lower nonce, or another address');
  if (hasTooMuchInitCode(state, message, rulesVersion)) return evmFault('max initcode size exceeded');
  const isDeploying = to === CREATE2_DEPLOYER && from !== ZERO_ADDRESS;
  if (isDeploying && !mayDeploy(state, from)) return mayNotDeploy(state, from);
  return value === 0n ? null : fundsFault(state, rulesVersion, message);
}

/** Explains why the mempool has not taken a transaction. */
export function senderFault(state: StateVersion, rulesVersion: number, transaction: EthereumTransaction): Fault | null {
  const { from, nonce } = transaction;
  if (rulesVersion < transact.since!)
    return refusal(
      'contracts need version 6 of the rules',
      'validators vote for it: quorate validators propose rules 6',
    );
  if (asksForTooMuchGas(transaction, rulesVersion))
    return refusal(
      `transaction gas limit too high: at most ${ETHEREUM_GAS_MAX}`,
      'lower it, or vote for version 7 of the rules',
    );
  if (senders.get(state, from) === null)
    return refusal('the sender is not allowed', `${allowing(from)} --member MEMBER`);
  if (!isAllowed(state, transaction)) return mayNotDeploy(state, from);
  const next = nonceOf(state, from);
  return nonce < next ? evmFault(`nonce too low: next nonce ${next}, tx nonce ${nonce}`) : null;
}

export const underpriced = (): Fault =>
  refusal('replacement transaction underpriced', 'offer a higher fee than the waiting one: it is not charged');
