/** What the ledger knows of the modules that operators install. modules/installed/SPEC.md has their rules. */

import { type Codec, mapped, struct, text, uint } from '../types/codec.ts';
import { FaultError } from '../types/errors.ts';
import { type Hash, type Height, hash, height } from '../types/ids.ts';
import { isJsonRecord, type JsonRecord, type JsonValue, jsonValue, plainJson } from '../types/json-value.ts';
import type { Context, Outcome } from './operation.ts';

/** The built-in modules, and what else names state or scopes. Part of the rules: a new name needs a new version. */
const RESERVED_NAMES: ReadonlySet<string> = new Set([
  ...['members', 'validators', 'tokens', 'staking', 'supply', 'kv', 'deals', 'evm', 'collections', 'coordination'],
  ...['commit', 'sources', 'installed', 'transactions', 'ledger', 'quorate'],
]);

export const MODULE_NAME_FORM = '1 to 24 lower-case letters, and not the name of a built-in module';
export const isModuleName = (name: string): boolean => /^[a-z]{1,24}$/.test(name) && !RESERVED_NAMES.has(name);
const moduleName: Codec<string> = text(24, isModuleName, MODULE_NAME_FORM);

export const QUERY_NAME_FORM = 'the name of a query, such as counter.total';
export const QUERY_NAME: RegExp = /^[a-z]{1,24}\.[a-zA-Z]{1,46}$/;

/** The module that an operation, an event or a state key belongs to. */
export const moduleNameOf = (kindOrKey: string): string => /^[^./]*/.exec(kindOrKey)![0];

/** Whether only an installed module can have this operation, event or state key. */
export const isOfInstalledModule = (kindOrKey: string): boolean => isModuleName(moduleNameOf(kindOrKey));

/** A bundle that a vote has admitted. */
export interface ModuleVersion {
  readonly name: string;
  /** SHA-256 of the bundle. */
  readonly hash: Hash;
  /** The first height that runs it. */
  readonly from: Height;
}

export const moduleVersionFields = { name: moduleName, hash, from: height };

/** Displays put its fields beside the operation's `kind`. */
const payloadOf = (json: Codec<JsonValue>): Codec<JsonRecord> =>
  mapped(
    json,
    (value, reader) =>
      isJsonRecord(value) && !Object.hasOwn(value, 'kind')
        ? value
        : reader.fail('no object, or one with a field "kind"'),
    value => value,
  );

export interface StoredValue {
  /** How many migrations its entry had when it was written. */
  readonly migrations: number;
  readonly value: JsonValue;
}

const storedOf = (json: Codec<JsonValue>): Codec<StoredValue> =>
  struct<StoredValue>({ migrations: uint(), value: json });

/** The payload of each operation of such a module, and each value below its name, as the API shows them. */
export const installedPayload: Codec<JsonRecord> = payloadOf(plainJson);
export const storedValue: Codec<StoredValue> = storedOf(plainJson);

/** For a kind that no built-in module has. */
export const installedSchemaOf = (kind: string): Codec<unknown> | undefined =>
  isOfInstalledModule(kind) ? installedPayload : undefined;

/** Like `installedPayload` and `storedValue`, for rules, which need no base64. */
export const binaryPayload: Codec<JsonRecord> = payloadOf(jsonValue);
export const binaryStoredValue: Codec<StoredValue> = storedOf(jsonValue);

export interface InstalledModule {
  /** Under an earlier version of the rules, a field that it names would be `undefined`. */
  readonly rulesVersionMin: number;
  apply(context: Context, kind: string, payload: JsonRecord): Outcome;
}

/** Returns the code of a version. Throws a {@link FaultError} if this node cannot run it, which must stop the node. */
export type ModuleHost = (version: ModuleVersion) => InstalledModule;

export const CODE_FOLDER = 'modules';

/** Where a node has a bundle, below its home. */
export const codeFileOf = (hash: Hash): string => `${CODE_FOLDER}/${hash}.js`;

/** Whether a node has stopped because it lacks a bundle, or cannot use it. */
export const isModuleFault = ({ code }: { readonly code: string }): boolean => code.startsWith('MODULE_');

export const installHint = (name: string, hash: Hash, home: string): string =>
  `get the bundle from another member, or with quorate module get ${hash} --out ${name}.js --rpc OTHER-NODE; ` +
  `read it, and run quorate module install ${name}.js --home ${home}`;

export const notInstalled = ({ name, hash, from }: ModuleVersion): FaultError =>
  new FaultError({
    code: 'MODULE_NOT_INSTALLED',
    message: `from height ${from} on, the network runs the module ${name} with the hash ${hash}, which this node lacks`,
    hint: `${installHint(name, hash, 'NODE')}; then start the node, which continues where it stopped`,
    data: { name, hash, from },
  });

export const NO_HOST: ModuleHost = version => {
  throw notInstalled(version);
};
