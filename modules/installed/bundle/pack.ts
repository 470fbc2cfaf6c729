/** Makes a bundle of the sources of a module. The same sources give the same bytes, on any machine. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'sucrase';
import { decodeText } from '../../../client/text/decode-text.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { type LoadedModule, loadBundle } from '../realm/load.ts';
import { type Parsed, parseFile } from '../realm/parse.ts';
import { childrenOf, lineOf } from '../realm/syntax.ts';
import { invalidModule, refuseAll, resolveImport, withUnixLines, writeBundle } from './format.ts';
import { problemsOf } from './problems.ts';

const ENTRY = 'module.ts';

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** Comments and lines stay, so that a reader can compare the bundle with its sources. */
function withoutTypes(path: string, source: string): string {
  try {
    return transform(source, { transforms: ['typescript'], disableESTransforms: true, keepUnusedImports: true }).code;
  } catch (error) {
    throw invalidModule(`${path}: ${(error as Error).message}`);
  }
}

/** Throws NO_MODULE and MODULE_INVALID. */
export function packFolder(folder: string): LoadedModule {
  if (!isFile(join(folder, ENTRY)))
    throw new FaultError({
      code: 'NO_MODULE',
      message: `there is no ${join(folder, ENTRY)}`,
      hint: 'give the folder of a module, such as one that quorate module new has made',
    });
  const files: Parsed[] = [];
  const begun = new Set<string>();
  function add(path: string): void {
    if (begun.has(path)) return;
    begun.add(path);
    const source = withoutTypes(path, withUnixLines(decodeText(readFileSync(join(folder, path)))));
    const file = parseFile({ path, source });
    for (const statement of childrenOf(file.program)) {
      if (!('source' in statement && statement.source?.type === 'Literal')) continue;
      const from = String(statement.source.value);
      const line = lineOf(source, statement.source);
      // Loading refuses whatever is not below the folder.
      const imported = resolveImport(path, from);
      if (imported === null) continue;
      if (!isFile(join(folder, imported)))
        throw invalidModule(`${path}:${line}: there is no file ${from}`, 'import a file by its whole name, with .ts');
      add(imported);
    }
    files.push(file);
  }
  add(ENTRY);
  const bundle = writeBundle(files);
  refuseAll(problemsOf(files));
  return loadBundle(bundle);
}
