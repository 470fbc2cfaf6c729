/** Shows anchored versions to others: as proofs for `quorate verify`, and as disclosures for contracts and modules. */
import { type Command, Option } from 'commander';
import { sha256Hex } from '#crypto';
import { contextOf, fieldTable, type ModuleCli, paragraph, readBytes, writeOutputFile } from '../../../cli/module.ts';
import { normaliseUtf8 } from '../../../client/text/decode-text.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { type Bytes, fromUtf8, toHex } from '../../../ledger/types/bytes.ts';
import { err, type Fault, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { CollectionClient } from '../client/collection.ts';
import { parseProofFile, provedVersion } from '../client/proof.ts';
import { isOfDocument } from '../client/versions.ts';
import { chooseVersion, openCollection, type PrivateOptions, parseKey, VERSION_OPTION, withWallet } from './options.ts';

const SHOWN_BYTES_MAX = 4_096;

const withAnchorHint = <T>(result: Result<T, Fault>): Result<T, Fault> =>
  result.ok || result.error.code !== 'NOT_ANCHORED'
    ? result
    : err({ ...result.error, hint: 'its author runs quorate collection anchor; or choose another with --id' });

type ProofOptions = PrivateOptions & { readonly id?: string; readonly out: string };

/** Of a document, the last state that is anchored. */
async function proofOf(collection: CollectionClient, key: string, id?: string): Promise<Result<string, Fault>> {
  if (id === undefined && unwrap(await collection.peek(key)).versions.some(isOfDocument)) {
    for await (const version of collection.history(key)) {
      const proof = version.kind === 'state' && !version.isErased ? await collection.proof(version) : null;
      if (proof !== null && (proof.ok || proof.error.code !== 'NOT_ANCHORED')) return proof;
    }
    return err({
      code: 'NOT_ANCHORED',
      message: `${key} has no anchored state`,
      hint: 'run quorate doc sync --anchor',
    });
  }
  return withAnchorHint(await collection.proof(await chooseVersion(collection, key, id)));
}

async function writeProofFile(name: string, key: string, options: ProofOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const collection = await openCollection(context, name, options);
  const file = options.out;
  const text = unwrap(await proofOf(collection, parseKey(key), options.id));
  writeOutputFile(file, text, 0o600);
  const bytes = text.length;
  context.output.answer({ file, bytes }, () => `${file}, ${bytes} bytes; check it with quorate verify`);
}

export function registerProof(group: Command): void {
  withWallet(
    group.command('proof <name> <key>').description('write a proof of an anchored version, for quorate verify'),
  )
    .option(...VERSION_OPTION)
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', paragraph('The file contains the value. Of a document, it proves the last anchored state.'))
    .addHelpText('after', '\nExample:\n  quorate collection proof prices juice --out price.proof --wallet org0')
    .action(writeProofFile);
  registerDisclosure(group);
}

export const verifyVersion: NonNullable<ModuleCli['verify']> = {
  options: () => [new Option('--save-value <file>', 'for a proof of a collection: write its value to a file')],
  run(verified, { saveValue }, path) {
    const file = parseProofFile(fromUtf8(normaliseUtf8(readBytes(path))) ?? '');
    if (file === null) return {};
    const { value, time, anchoredAt, ...proved } = unwrap(provedVersion(file, verified));
    if (saveValue !== undefined) writeOutputFile(saveValue, value, 0o600);
    const text = value.length <= SHOWN_BYTES_MAX ? decodePrintable(value) : null;
    const content = { ...(text !== null && { text }), bytes: value.length, sha256: sha256Hex(value) };
    return {
      proved: `that this version existed at ${formatTimestamp(anchoredAt)}; its key may have had others`,
      version: { ...proved, ...content, statedTime: formatTimestamp(time), anchored: formatTimestamp(anchoredAt) },
    };
  },
};

interface DisclosureOptions extends PrivateOptions {
  readonly id?: string;
  readonly base64?: true;
}

async function printDisclosure(name: string, key: string, options: DisclosureOptions, command: Command): Promise<void> {
  const context = contextOf(command);
  const collection = await openCollection(context, name, options);
  const chosen = await chooseVersion(collection, parseKey(key), options.id);
  const { version, body } = unwrap(withAnchorHint(await collection.disclosure(chosen)));
  const textOf = (bytes: Bytes): string => (options.base64 ? toBase64(bytes) : `0x${toHex(bytes)}`);
  const fields = { id: chosen.id, version: textOf(version), body: textOf(body) };
  context.output.answer(fields, () => fieldTable(Object.entries(fields)));
}

function registerDisclosure(group: Command): void {
  withWallet(
    group.command('disclosure <name> <key>').description('print an anchored value so that a contract can check it'),
  )
    .option(...VERSION_OPTION)
    .option('--base64', 'print base64, for the payload of an operation (default: hex, for a contract)')
    .addHelpText(
      'after',
      paragraph('This sends nothing. Once the body is in a transaction, every member can read the value for good.'),
    )
    .addHelpText('after', '\nExample:\n  quorate collection disclosure prices juice --wallet org0')
    .action(printDisclosure);
}
