/** Compiles the files of a bundle in the realm, and connects their imports. */
import { compileFunction } from 'node:vm';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { CONTRACT, invalidModule, resolveImport, type SourceFile } from '../bundle/format.ts';
import { CONTRACT_EXPORTS } from './contract.ts';
import { instrument, PARAMETERS } from './instrument.ts';
import { context, GLOBALS, patternOf } from './intrinsics.ts';
import { probes } from './meter.ts';
import { FILE_SCHEME } from './run.ts';

export interface Linked {
  /** Runs the files in their order. */
  evaluate(): void;
  /** The names of the contract that they can reach. */
  readonly imported: ReadonlySet<string>;
}

interface Compiled {
  readonly path: string;
  readonly exports: readonly string[];
  /** For each import, the place of its file. */
  readonly imports: readonly number[];
  run(imported: readonly unknown[]): object;
}

const contract: Compiled = {
  path: CONTRACT,
  exports: Object.keys(CONTRACT_EXPORTS),
  imports: [],
  run: () => CONTRACT_EXPORTS,
};

function compile(path: string, body: string): Compiled['run'] {
  try {
    const create = compileFunction(body, [...PARAMETERS], { parsingContext: context, filename: FILE_SCHEME + path });
    return create(probes, patternOf, GLOBALS);
  } catch (error) {
    throw invalidModule(`${path}: ${(error as Error).message}`);
  }
}

/** Throws MODULE_INVALID. */
export function link(files: readonly SourceFile[]): Linked {
  const compiled = [contract];
  const imported = new Set<string>();
  for (const { path, source } of files) {
    if (compiled.some(file => file.path === path)) throw invalidModule(`the bundle has ${path} twice`);
    const { body, exports, imports } = instrument(path, source);
    const places = imports.map(({ from, names, isWhole, line }) => {
      const wanted = from === CONTRACT ? from : resolveImport(path, from);
      const file = compiled.find(each => each.path === wanted);
      if (file === undefined)
        throw invalidModule(
          `${path}:${line}: a module cannot import ${from}: only ${CONTRACT}, and its own files without a cycle`,
        );
      const missing = names.find(name => !file.exports.includes(name));
      if (missing !== undefined)
        throw invalidModule(
          `${path}:${line}: ${from} has no ${missing} that rules can use`,
          didYouMean(missing, file.exports, `if it is a type, import it as { type ${missing} }`),
        );
      if (file === contract) for (const name of isWhole ? file.exports : names) imported.add(name);
      return compiled.indexOf(file);
    });
    compiled.push({ path, exports, imports: places, run: compile(path, body) });
  }
  function evaluate(): void {
    const exported: object[] = [];
    for (const { imports, run } of compiled) exported.push(run(imports.map(at => exported[at])));
  }
  return { evaluate, imported };
}
