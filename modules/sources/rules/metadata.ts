/** Reads what the ledger needs of Solidity's metadata. */
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { err, ok, type Result } from '../../../ledger/types/errors.ts';
import { isJsonArray, isJsonObject, type Json, parseJson, writeJson } from '../../../ledger/types/json.ts';
import { ABI_BYTES_MAX, FILE_BYTES_MAX, FILES_MAX, NAME_BYTES_MAX, PATH_BYTES_MAX } from './state.ts';

export interface Metadata {
  /** Of the contract. */
  readonly name: string;
  /** The path of the source that defines it. */
  readonly main: string;
  readonly compiler: string;
  /** As JSON. */
  readonly abi: Bytes;
  readonly sources: readonly { readonly path: string; readonly keccak256: string }[];
}

/** Pages show such a name without quotes, so it must not look like their own words. */
export const isIdentifier = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= NAME_BYTES_MAX && /^[A-Za-z_$][\w$]*$/.test(name);

const at = (json: Json | undefined, ...names: readonly string[]): Json | undefined =>
  names.reduce((inner, name) => (isJsonObject(inner) ? inner.get(name) : undefined), json);

const fits = (text: Json | undefined, bytesMax: number): text is string =>
  typeof text === 'string' && utf8(text).length <= bytesMax;

/** The error names the part that is wrong. */
export function parseMetadata(bytes: Bytes): Result<Metadata, string> {
  const json = parseJson(bytes, FILE_BYTES_MAX);
  if (!json.ok) return err('JSON');
  const target = at(json.value, 'settings', 'compilationTarget');
  const [main, name] = isJsonObject(target) && target.size === 1 ? [...target][0]! : [];
  if (!fits(main, PATH_BYTES_MAX) || !isIdentifier(name)) return err('settings.compilationTarget');
  const compiler = at(json.value, 'compiler', 'version');
  if (!fits(compiler, NAME_BYTES_MAX)) return err('compiler.version');
  const items = at(json.value, 'output', 'abi');
  const abi = isJsonArray(items) ? utf8(writeJson(items)) : null;
  if (abi === null || abi.length > ABI_BYTES_MAX) return err('output.abi');
  const listed = at(json.value, 'sources');
  if (!isJsonObject(listed) || listed.size > FILES_MAX) return err('sources');
  const sources: { path: string; keccak256: string }[] = [];
  for (const [path, source] of listed) {
    const keccak256 = at(source, 'keccak256');
    if (!fits(path, PATH_BYTES_MAX) || typeof keccak256 !== 'string') return err('sources');
    sources.push({ path, keccak256 });
  }
  return ok({ name, main, compiler, abi, sources });
}
