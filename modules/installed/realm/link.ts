/** Compiles the files of a bundle in the realm, and connects their imports. */
import { compileFunction } from 'node:vm';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { CONTRACT, invalidModule, refuseAll, resolveImport, type SourceFile } from '../bundle/format.ts';
import { has } from './absent.ts';
import { context } from './context.ts';
import { CONTRACT_EXPORTS } from './contract.ts';
import { instrument, PARAMETERS } from './instrument.ts';
import { GLOBALS } from './intrinsics.ts';
import { probes } from './meter.ts';
import { patternOf } from './patterns.ts';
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

const PROBES = { ...probes, has, patternOf };

function compile(path: string, body: string): Compiled['run'] {
  try {
    const create = compileFunction(body, [...PARAMETERS], { parsingContext: context, filename: FILE_SCHEME + path });
    return create(PROBES, GLOBALS);
  } catch (error) {
    throw invalidModule(`${path}: ${(error as Error).message}`);
  }
}

/** Throws MODULE_INVALID. */
export function link(files: readonly SourceFile[]): Linked {
  const compiled = [contract];
  const imported = new Set<string>();
  const problems: string[] = [];
  for (const { path, source } of files) {
    if (compiled.some(file => file.path === path)) throw invalidModule(`the bundle has ${path} twice`);
    const { body, exports, imports } = instrument({ path, source });
    const places = imports.map(({ from, names, isWhole, line }) => {
      const wanted = from === CONTRACT ? from : resolveImport(path, from);
      const file = compiled.find(each => each.path === wanted);
      if (file === undefined)
        throw invalidModule(
          `${path}:${line}: a module cannot import ${from}: only ${CONTRACT}, and its own files without a cycle`,
        );
      for (const missing of names.filter(name => !file.exports.includes(name)))
        problems.push(
          `${path}:${line}: ${from} has no ${missing} that rules can use: ${didYouMean(missing, file.exports, `if it is a type, import it as { type ${missing} }`)}`,
        );
      if (file === contract) for (const name of isWhole ? file.exports : names) imported.add(name);
      return compiled.indexOf(file);
    });
    compiled.push({ path, exports, imports: places, run: compile(path, body) });
  }
  refuseAll(problems);
  function evaluate(): void {
    const exported: object[] = [];
    for (const { imports, run } of compiled) exported.push(run(imports.map(at => exported[at])));
  }
  return { evaluate, imported };
}
