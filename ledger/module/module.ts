/** What a module of the ledger declares. docs/modules.md explains the contract. */

import { assert } from '../types/assert.ts';
import type { Codec } from '../types/codec.ts';
import type { IdentifiedHeader } from '../types/header.ts';
import type { Receipt } from '../types/receipt.ts';
import type { Meaning } from '../types/shape.ts';
import type { StateEntry } from './entry.ts';
import { installedSchemaOf, type ModuleHost, moduleNameOf } from './installed.ts';
import type { Context, OperationDefinition } from './operation.ts';

export interface LedgerModule {
  /** The prefix of its operations, events and state keys. */
  readonly name: string;
  /** The modules whose state it reads or writes, and whose events and refusals it may pass on. */
  readonly uses: readonly string[];
  readonly operations: readonly OperationDefinition[];
  /** Is called before the transactions of each block. Nothing limits its work, so that must be small. */
  openBlock?(context: BlockContext): OpenBlock | null;
  /** Runs the modules that operators install. At most one module has it. */
  readonly host?: ModuleHost;
  /** By the form of their keys, with a `<placeholder>` for each part that varies. */
  readonly state: Readonly<Record<string, StateDefinition>>;
  /** By kind, such as `kv.changed`. */
  readonly events: Readonly<Record<string, EventAttributes>>;
  /** By code. */
  readonly refusals: Readonly<Record<string, RefusalDefinition>>;
  /** Sentences for the codes that its events carry and that are no refusals. */
  readonly reasons?: Readonly<Record<string, string>>;
}

export interface BlockContext extends Pick<Context, 'state' | 'height' | 'time' | 'rulesVersion' | 'config'> {
  readonly parent: IdentifiedHeader;
}

/** Follows a block while it is executed. */
export interface OpenBlock {
  /** Is called after each transaction. */
  add(receipt: Receipt): void;
  close(): void;
}

export interface StateDefinition {
  readonly entry: Pick<StateEntry<unknown, []>, 'codec'>;
  /** What is stored. The codec gives the layout. */
  readonly text: string;
}

/** The attributes of an event in the order in which they are emitted. In a receipt all of them are text. */
export type EventAttributes = Readonly<Record<string, Meaning | 'number' | 'text'>>;

export interface RefusalDefinition {
  /** Explains the refusal to people. */
  readonly text: string;
  /** What `concerns` of the receipt holds. It is hashed, so it is part of the rules. */
  readonly concerns: string;
  /** Set if `concerns` is not shown as it is. It may still be another text. */
  readonly meaning?: Meaning;
}

export function ledgerModule(module: LedgerModule): LedgerModule {
  const kinds = [...module.operations.map(({ kind }) => kind), ...Object.keys(module.events)];
  for (const kind of kinds) assert(kind.startsWith(`${module.name}.`), `${kind} is not of the module ${module.name}`);
  return module;
}

/** The operations of all modules by their kind. */
export function operationsByKind(modules: readonly LedgerModule[]): ReadonlyMap<string, OperationDefinition> {
  const operations = modules.flatMap(module => module.operations);
  const byKind = new Map(operations.map(operation => [operation.kind, operation]));
  assert(byKind.size === operations.length, 'two operations have the same kind');
  return byKind;
}

/** The refusals that any operation can have. All but the first come from the execution of a block. */
export const COMMON_REFUSALS: LedgerModule['refusals'] = {
  NOT_AUTHORISED: { text: 'the account was not authorised to do this', concerns: "the sender's address" },
  MODULE_FAILED: { text: 'the operation could not be carried out', concerns: "the operation's kind" },
  RECEIPT_TOO_LARGE: { text: 'the result of the transaction was too large for a receipt', concerns: 'nothing' },
  TOO_MANY_CHANGES: {
    text: 'the transaction made more changes than allowed',
    concerns: '`⟨n⟩ entries`, the count of all operations up to this one, or `⟨n⟩ bytes`, which this one would write',
  },
  TOO_MUCH_WORK: { text: 'the transaction needs more work than allowed, and has to be divided', concerns: 'nothing' },
};

/** The refusals that any operation of an installed module can have besides. */
export const INSTALLED_REFUSALS: LedgerModule['refusals'] = {
  NO_SUCH_OPERATION: { text: 'the version of the module that runs has no such operation', concerns: 'its kind' },
  BAD_PAYLOAD: {
    text: 'a field of the payload is missing, unknown, or not as the version of the module that runs declares it',
    concerns: 'that field, as a JSON pointer',
  },
  NOT_A_SIGNER: {
    text: 'the operation needs the signatures of other members, or of an account that the member has confirmed',
    concerns: "the sender's member",
  },
  ALREADY_SIGNED: { text: 'the member has signed this already, and others have to', concerns: "the sender's member" },
};

/** The codec of a payload, also of an installed module. */
export const findSchema = (modules: readonly LedgerModule[], kind: string): Codec<unknown> | undefined =>
  modules.find(({ name }) => name === moduleNameOf(kind))?.operations.find(operation => operation.kind === kind)
    ?.schema ?? installedSchemaOf(kind);
