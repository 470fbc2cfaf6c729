/** What the shared parts of the client library need from a module. app/client.ts lists these declarations. */

import type { Height } from '../ledger/types/ids.ts';
import type { Receipt } from '../ledger/types/receipt.ts';
import type { Meaning } from '../ledger/types/shape.ts';
import type { MethodName } from './api.ts';
import type { Check } from './rpc/checks.ts';

export interface ModuleClient {
  /** Checks of what a node returns, as far as the library relies on it. */
  readonly resultChecks?: Partial<Record<MethodName, Check>>;
  readonly methodFamily?: MethodFamily;
  /** By kind, how its events change what accounts have. `npm run generate` copies this and `meanings` to declared.ts. */
  readonly holdingChanges?: Readonly<Record<string, readonly HoldingChange[]>>;
  /** By `module.field`, what fields stand for that its rules do not describe, as their codec is written by hand. */
  readonly meanings?: Readonly<Record<string, Meaning>>;
  /** Why a transaction had no effect, if the module knows more than the receipt's `code` says; otherwise null. */
  readonly failureIn?: (receipt: RecordedOutcome) => Failure | null;
}

export type ModuleClients = readonly ModuleClient[];

/**
 * What a call asks about: the `present`; the ledger up to a height; a `record`, which never changes once it exists; or
 * `nothing` that later blocks would make untrue.
 */
export type Subject = 'present' | Height | 'record' | 'nothing';

export type NamedParams = Readonly<Record<string, unknown>>;

/** Methods with rules of their own in place of the parameter `consistency`. Nodes and clients both follow these. */
export interface MethodFamily {
  readonly names: RegExp;
  subjectOf(method: string, params: NamedParams): Subject;
  /** Whether a record that one of them has returned is not final yet. */
  isPending?(answer: unknown): boolean;
  /** Set if their parameters or results are secret, and must not travel over plain HTTP. */
  readonly arePrivate?: true;
  /** Reads the `data` of an error that has not the usual form; null for any other error. */
  errorDataOf?(error: { readonly code: number; readonly data: unknown }): NamedParams | null;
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
