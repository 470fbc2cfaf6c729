/** Writes proofs to files, verifies them against a genesis without any network access, and explains what they prove. */

import { proofFault } from '../../client/proofs/proof.ts';
import { normaliseUtf8 } from '../../client/text/decode-text.ts';
import { meaningOf } from '../../client/text/meanings.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { decodeResponseBase64, fromWrappedBase64, toBase64 } from '../../client/transactions/transaction-file.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { isOfInstalledModule, storedValue } from '../../ledger/module/installed.ts';
import { bundle, isWorkBundle, PROOF_BYTES_MAX, workBundle } from '../../ledger/proof/bundle.ts';
import { type ProofOptions, verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import { InvariantError } from '../../ledger/types/assert.ts';
import { type Bytes, fromUtf8 } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Context } from '../context.ts';
import { readAtMost } from '../input/input-files.ts';
import type { Fields, Modules, ProvableEntry } from '../module-cli.ts';
import { toJsonValue } from '../output/display-values.ts';
import type { Output } from '../output/output.ts';
import { writeOutputFile } from '../output/output-file.ts';

/** Writes a proof of the value of a state key at the latest block, or of its absence. */
export async function writeStateProof({ rpc, output }: Pick<Context, 'rpc' | 'output'>, file: string, key: string) {
  writeProof(output, file, unwrap(await rpc.call('state_getProof', { key })));
}

export function writeProof(output: Output, file: string, { bundle }: { readonly bundle: string }): void {
  const bytes = decodeResponseBase64(bundle);
  writeOutputFile(file, bytes);
  output.answer({ file, bytes: bytes.length }, () => `${file}, ${bytes.length} bytes; check it with quorate verify`);
}

/** Returns the command that writes proofs like this one. Names all of them if that cannot be read from the proof. */
function proofCommand(bytes: Bytes | null, modules: Modules): string {
  const read = bytes && (isWorkBundle(bytes) ? decode(workBundle, bytes) : decode(bundle, bytes));
  const claim = read?.ok ? read.value.claim : null;
  if (claim?.type === 'transaction') return 'quorate tx proof';
  const families = modules.clis.flatMap(({ provable = [] }) => provable).filter(({ command }) => command !== undefined);
  const own = families.find(family => claim?.key.startsWith(keyPattern(family).split('*')[0]!));
  return own?.command ?? ['quorate tx proof', ...new Set(families.map(({ command }) => command))].join(' or ');
}

/** Verifies a proof file and returns what it proves. Throws the code of what is wrong with it. */
export function verifyProofFile(
  file: string,
  genesis: Genesis,
  modules: Modules,
  options: ProofOptions = {},
): VerifiedProof {
  const bytes = readProof(file, modules);
  if (bytes === null) throw new FaultError(proofFault(file, { code: 'PROOF_TOO_LARGE' }, proofCommand(null, modules)));
  const verdict = verifyProof(bytes, trustedGenesis(genesis), options);
  if (verdict.ok) return verdict.value;
  const fault = proofFault(file, verdict.error, proofCommand(bytes, modules));
  throw new FaultError(
    fault.code === 'PROOF_MALFORMED' ? { ...fault, message: `${file} is not a proof file, or it is damaged` } : fault,
  );
}

/**
 * The maximum size of a proof file: base64 has four characters for three bytes and line breaks, and UTF-16 takes two
 * bytes for each.
 */
const FILE_BYTES_MAX = 3 * PROOF_BYTES_MAX;

/**
 * Reads a proof, either binary or as base64; text never begins with the first byte of a binary proof. Returns null if
 * the file is longer than any proof.
 */
function readProof(file: string, modules: Modules): Bytes | null {
  const bytes = readAtMost(file, FILE_BYTES_MAX);
  if (bytes === null) return null;
  const text = fromUtf8(normaliseUtf8(bytes)) ?? '-';
  const wrapped = modules.clis.map(module => module.bundleIn?.(text)).find(Boolean);
  return fromWrappedBase64(wrapped ?? text) ?? bytes;
}

/** The form of the keys of a family, with `*` for each part. */
const keyPattern = ({ entry, parts }: ProvableEntry): string => entry.path(...Object.keys(parts).map(() => '*'));

/**
 * Splits a key of this family into its parts, by name; null if it is no key of the family, or not in canonical form.
 */
function partsOf(family: ProvableEntry, key: string): Readonly<Record<string, string>> | null {
  const readers = Object.entries(family.parts);
  const form = keyPattern(family).replaceAll('*', '(.+)');
  const parts = new RegExp(`^${form}$`).exec(key)?.slice(1) ?? [];
  const named = readers.flatMap(([name, read], i) => {
    const value = read(parts[i] ?? '');
    return value === null ? [] : [[name, value] as const];
  });
  const isWhole = named.length === readers.length && family.entry.path(...named.map(([, value]) => value)) === key;
  return isWhole ? Object.fromEntries(named) : null;
}

/**
 * Describes what was stored under `key` at `time`. Returns null if there was nothing and it is not known whether such a
 * key can exist.
 */
export function stateEntry(key: string, value: Bytes | null, time: Millis, modules: Modules): Fields | null {
  for (const family of modules.clis.flatMap(({ provable = [] }) => provable)) {
    const named = partsOf(family, key);
    if (named === null) continue;
    if (family.describe) return { key, ...family.describe(value, time, key) };
    return { key, present: value !== null, ...named, ...(value && valueFields(family, key, value)) };
  }
  const stored = value !== null && isOfInstalledModule(key) ? decode(storedValue, value) : null;
  if (stored?.ok) return { key: escapeNonAscii(key), present: true, ...stored.value };
  return value && { key: escapeNonAscii(key), present: true, value: toBase64(value) };
}

/** Shows the bytes of a value that was written under later rules, in a form that this release does not know. */
function valueFields({ entry }: ProvableEntry, key: string, value: Bytes): Fields {
  try {
    const fields = Object.entries(toJsonValue(entry.get({ get: () => value }, '')) as Fields).map(([name, field]) => {
      const isTime = typeof field === 'number' && meaningOf(name, key) === 'time';
      return [name, isTime ? formatTimestamp(field) : field];
    });
    return Object.fromEntries(fields);
  } catch (error) {
    if (error instanceof InvariantError) return { value: toBase64(value) };
    throw error;
  }
}

/** Escapes every character except printable ASCII, because others can look like those, or be invisible. */
export const escapeNonAscii = (key: string): string =>
  key.replace(/[^!-~]/gu, character => `\\u{${character.codePointAt(0)!.toString(16)}}`);
