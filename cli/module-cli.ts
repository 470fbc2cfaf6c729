/**
 * What a module gives the command line: its commands, and what the shared commands need to know about it.
 * app/cli.ts lists these declarations, and commands find them in their context.
 */

import type { Command, Option, OptionValues } from 'commander';
import type { KnownTransaction, ReceiptEvent } from '../client/api.ts';
import type { ModuleClients } from '../client/module.ts';
import type { Rpc } from '../client/rpc/rpc.ts';
import type { Entry } from '../ledger/module/entry.ts';
import { moduleNameOf } from '../ledger/module/installed.ts';
import type { LedgerModule } from '../ledger/module/module.ts';
import type { VerifiedProof } from '../ledger/proof/verdict.ts';
import type { Bytes } from '../ledger/types/bytes.ts';
import type { Fault } from '../ledger/types/errors.ts';
import type { Millis, TransactionId } from '../ledger/types/ids.ts';
import type { Operation } from '../ledger/types/transaction.ts';
import type { NodeModules } from '../node/rpc/module-api.ts';
import type { Examination, ExaminedHome } from './doctor/finding.ts';
import type { Output } from './output/output.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** All that the modules of a program give its commands. */
export interface Modules {
  readonly clis: readonly ModuleCli[];
  readonly rules: readonly LedgerModule[];
  readonly clients: ModuleClients;
  /** For the commands that run a node or open its database. The others start sooner without it. */
  loadNode(): Promise<NodeModules>;
}

export interface ModuleCli {
  /** The prefix of its operations, events and state keys. Only the module of that name is asked about them. */
  readonly name: string;
  readonly commands: readonly CommandPlace[];

  /** What to do about a refusal, by its code, or by the kind of an operation, a space and the code. */
  readonly hints?: Readonly<Record<string, string>>;
  /** Sentences for refusals whose `concerns` says little by itself, by code. `refused` has that and the operation. */
  readonly reasons?: Readonly<Record<string, (refused: Fields, rpc: Rpc) => Promise<string | null>>>;
  /** The token of a refused operation whose payload names none. `operations` are those of its transaction. */
  tokenOf?(rpc: Rpc, refused: Operation, operations: readonly Operation[]): Promise<string | null>;

  /** What whoever signs an operation must see, but its payload has only in an encoded form. */
  encodedFields?(operation: Operation): object | null;
  /** What an operation refers to only by an id, for whoever signs it. `rpc` is null if no node may be asked. */
  referredFields?(operation: Fields, rpc: Rpc | null, modules: Modules): Promise<Fields | null>;
  /** Shows a text in an operation, event or state entry; null to show it as any other. */
  showField?(kindOrKey: string, name: string, text: string): unknown;
  /** Describes an event that increased (`sign` 1) or decreased (-1) the balance of an account, or neither (0). */
  eventText?(event: ReceiptEvent, sign: number): string | undefined;

  /** Fields that `tx get` adds to a transaction, such as what its data means; null if there are none. */
  explain?(rpc: Rpc, known: KnownTransaction, isJson: boolean): Promise<Fields | null>;

  /** The id of the transaction that a text names in the module's own way; null if it is no such text. */
  transactionOf?(rpc: Rpc, text: string): Promise<TransactionId | null>;
  /** Says what to give instead, if a text is an address of the module's own kind where an account is expected. */
  addressFault?(text: string): Pick<Fault, 'message' | 'hint'> | null;
  /** What the module sets parts of balances aside for, such as `deals`. */
  readonly setsAsideFor?: string;

  readonly provable?: readonly ProvableEntry[];
  /** Adds options to `verify`, and returns the fields that it shows with them. `proved` replaces the usual sentence. */
  readonly verify?: Extension<
    (verified: VerifiedProof, options: OptionValues, file: string) => Fields | Promise<Fields>
  >;
  /** For a proof file of its own: returns the bundle in it, in base64, or null. `verify` then checks the rest. */
  bundleIn?(text: string): string | null;
  /** Adds options to `wallet statement`, and returns the references of those events that it knows better. */
  readonly statement?: Extension<
    (events: readonly ReceiptEvent[], query: StatementQuery) => Promise<ReadonlyMap<ReceiptEvent, string>>
  >;
  /** Adds options to `network create`, and returns what they make it do to the new genesis; null if nothing. */
  readonly genesis?: Extension<(options: OptionValues, output: Output) => AmendGenesis | null>;
  /** Adds an option to `simulate`, with which `run` replaces the test of an engine. It returns false if stopped early. */
  readonly simulation?: { option(): Option; run(simulation: Simulation): Promise<boolean> };
  /** For a gateway: the kinds that its scopes can name besides the operations of the rules. */
  loadKinds?(): Promise<readonly string[]>;
  /** Begins its checks for `doctor`. */
  examine?(home: ExaminedHome): Promise<Examination>;
}

/** Changes the genesis.json at a path, and may write its state file. Returns the fields to show. */
export type AmendGenesis = (path: string) => Promise<Fields>;

export interface CommandPlace {
  /** The first word of the commands. They are loaded only for a command line that needs them. */
  readonly word: string;
  /** The command that these follow in --help, such as `wallet proof`. They are added to its group. */
  readonly after?: string;
  load(): Promise<(group: Command) => void>;
}

interface Extension<Run> {
  options(): readonly Option[];
  readonly run: Run;
}

export interface StatementQuery {
  readonly rpc: Rpc;
  readonly options: OptionValues;
}

export interface Simulation {
  /** What test/simulation/simulator.ts exports. */
  readonly simulator: object;
  readonly options: OptionValues;
  /** Those of the faults that --faults chooses; null for all. */
  chooseFaults(names: readonly string[]): ReadonlySet<string> | null;
  readonly output: Output;
  readonly signal: AbortSignal;
}

/** Reads a part of a state key; null if no entry can have such a part. */
export type ReadPart = (part: string) => string | null;

/**
 * State entries of which a missing one proves that the thing does not exist. For any other key it may prove nothing: an
 * index has many entries for one thing, and not every text can be a key.
 */
export interface ProvableEntry {
  readonly entry: Entry<unknown, readonly string[]>;
  /** The parts of its keys, by name and in order. */
  readonly parts: Readonly<Record<string, ReadPart>>;
  /** The command that writes proofs of it. */
  readonly command?: string;
  /** What was stored at `time`, if the parts of the key and the fields of the value would not tell it. */
  describe?(value: Bytes | null, time: Millis, key: string): Fields;
}

export const matching =
  (isValid: (part: string) => boolean): ReadPart =>
  part =>
    isValid(part) ? part : null;

export const moduleOf = (modules: Modules, kindOrKey: string): ModuleCli | undefined =>
  modules.clis.find(({ name }) => name === moduleNameOf(kindOrKey));

/** The label of the part of a holding that modules have set aside. */
export const setAsideLabel = (modules: Modules): string =>
  `set aside for ${modules.clis.flatMap(({ setsAsideFor }) => setsAsideFor ?? []).join(' or ')}`;
