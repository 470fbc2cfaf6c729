/** What the shared parts of the client library need from a module. modules/client.ts lists these declarations. */

import type { Receipt } from '../ledger/types/receipt.ts';
import type { Meaning } from '../ledger/types/shape.ts';
import type { MethodName } from './api.ts';
import type { Check } from './rpc/checks.ts';

export interface ModuleClient {
  /** Checks of what a node returns, as far as the library relies on it. */
  readonly resultChecks?: Partial<Record<MethodName, Check>>;
  /** Methods whose simultaneous calls share a request. They must be quick, and their answers small. */
  readonly sharedReads?: readonly MethodName[];
  /** By kind, how its events change what accounts have. */
  readonly holdingChanges?: Readonly<Record<string, readonly HoldingChange[]>>;
  /** By `module.field`, what fields stand for that its rules do not describe, as their codec is written by hand. */
  readonly meanings?: Readonly<Record<string, Meaning>>;
  /** Why a transaction had no effect, if the module knows more than the receipt's `code` says; otherwise null. */
  readonly failureIn?: (receipt: RecordedOutcome) => Failure | null;
}

export type RecordedOutcome = Pick<Receipt, 'succeeded' | 'code' | 'concerns' | 'events'>;

export interface Failure extends Pick<Receipt, 'code' | 'concerns'> {
  /** The words of whatever has failed, such as a contract. They can be any text. */
  readonly reason?: string;
}

/** The `amount` of an event is added to (1) or taken from (-1) one part of what an account has. */
export type HoldingChange = readonly [accountAttribute: string, part: HoldingPart, sign: 1 | -1];

/** What is set aside or staked is not part of the balance. */
export type HoldingPart = 'balance' | 'setAside' | 'staked';
