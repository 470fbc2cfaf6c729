/** A bundle is a text: the files of a module without their types, each after those that it imports. */
import { sha256Hex } from '#crypto';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';

/** Somebody at each member has to read it. */
const BUNDLE_BYTES_MAX = 512 * 1024;
export const CONTRACT = 'quorate/module';

export interface SourceFile {
  /** Below the folder of the module, with `/`. */
  readonly path: string;
  readonly source: string;
}

const HEAD = '// Quorate module bundle, format 1\n';
const FILE_HEAD = /^\/\/ ==== (.*) ====\n/m;
const PATH = /^(\w[\w.-]*\/)*\w[\w.-]*\.[jt]s$/;
/** Controls, and what changes the direction of text: with them, code can look like other code. */
const MISLEADING = /[^\t\n -~\u00a0-\u061b\u061d-\u200a\u2010-\u2027\u202f-\u205f\u2070-\ufefe\uff00-\ufffc]/;

export const invalidModule = (
  message: string,
  hint = 'change that, and pack the module again; modules/installed/README.md says what a module can do',
): FaultError => new FaultError({ code: 'MODULE_INVALID', message, hint });

/** Throws MODULE_INVALID with a line for each problem, if there are any. */
export function refuseAll(problems: readonly string[]): void {
  if (problems.length > 0) throw invalidModule(problems.join(';\n'));
}

/** Editors and git change the line ends of a file, and that must not change its hash. */
export const withUnixLines = (text: string): string => text.replaceAll('\r\n', '\n');

export const isBundleOrEmpty = (text: string): boolean => text === '' || text.startsWith(HEAD.trim());

/** What `sha256sum` prints for its file. */
export const hashOf = (bundle: string): Hash => sha256Hex(utf8(bundle));

/** So that an edited or incomplete copy is noticed before anybody compares hashes. */
const tailOf = (content: string): string => `// End of the bundle, checksum ${hashOf(content).slice(0, 8)}\n`;

/** The path of the file that `from` names in an import. */
export function resolveImport(importer: string, from: string): string | null {
  if (!/^\.\.?\//.test(from)) return null;
  const parts = importer.split('/').slice(0, -1);
  for (const part of from.split('/')) {
    if (part === '..' && parts.pop() === undefined) return null;
    if (part !== '..' && part !== '.') parts.push(part);
  }
  return parts.join('/');
}

function checkFile({ path, source }: SourceFile): void {
  if (!PATH.test(path))
    throw invalidModule(`the name ${JSON.stringify(path)} must have only letters, digits, - and _, and end in .ts`);
  const found = MISLEADING.exec(source) ?? FILE_HEAD.exec(source);
  if (found === null) return;
  const line = source.slice(0, found.index).split('\n').length;
  if (found[0] === '\ufffd') throw invalidModule(`${path}:${line}: a character is not UTF-8`, 'save the file in UTF-8');
  const what =
    found.length > 1
      ? 'a line that begins a file'
      : `the character U+${found[0].charCodeAt(0).toString(16).padStart(4, '0')}`;
  throw invalidModule(`${path}:${line}: a bundle cannot have ${what}, which could mislead its readers`);
}

export function writeBundle(files: readonly SourceFile[]): string {
  files.forEach(checkFile);
  const content = HEAD + files.map(({ path, source }) => `// ==== ${path} ====\n${source.trimEnd()}\n\n`).join('');
  return content + tailOf(content);
}

/** Throws NOT_A_BUNDLE, MODULE_CHANGED and MODULE_INVALID. */
export function readBundle(bundle: string): readonly SourceFile[] {
  if (!bundle.startsWith(HEAD))
    throw new FaultError({
      code: 'NOT_A_BUNDLE',
      message: `the file does not begin with "${HEAD.trim()}"`,
      hint: 'give a file that quorate module pack has written; one of a later format needs a newer release',
    });
  if (utf8(bundle).length > BUNDLE_BYTES_MAX) throw invalidModule('the bundle has more than 512 KiB');
  const content = bundle.slice(0, -tailOf('').length);
  if (content + tailOf(content) !== bundle)
    throw new FaultError({
      code: 'MODULE_CHANGED',
      message: `the bundle was changed or cut off after it was packed: its hash is now ${hashOf(bundle)}`,
      hint: 'get the file again; to change the module, edit its sources and run quorate module pack',
    });
  const [head, ...parts] = content.split(FILE_HEAD);
  if (head !== HEAD) throw invalidModule('the bundle has text before its first file');
  const files = parts.flatMap((path, i) => (i % 2 === 0 ? { path, source: parts[i + 1]! } : []));
  files.forEach(checkFile);
  return files;
}
