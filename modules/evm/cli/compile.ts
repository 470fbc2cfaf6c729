/** Compiles Solidity with the package `solc`, which is not part of Quorate. */
import { createRequire } from 'node:module';
import { basename, dirname, join, resolve } from 'node:path';
import { readText } from '../../../cli/module.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { importsOf, leavesBase, rootOf } from './imports.ts';

export interface Compiled {
  readonly abi: readonly unknown[];
  /** `0x` for an interface or an abstract contract. */
  readonly bytecode: string;
}

/** The compiler's standard JSON, as far as it is used here. */
export interface SolcInput {
  readonly language: string;
  readonly sources: Readonly<Record<string, { readonly content?: string }>>;
  readonly settings: object;
}

export interface SolcContract {
  readonly abi: readonly unknown[];
  readonly metadata?: string;
  readonly evm?: Partial<Record<'bytecode' | 'deployedBytecode', SolcCode>>;
}

export interface SolcCode {
  readonly object: string;
  /** By path and library, the places of its address, in bytes. */
  readonly linkReferences?: Readonly<Record<string, Readonly<Record<string, readonly { readonly start: number }[]>>>>;
}

export interface SolcOutput {
  readonly errors?: readonly { readonly severity: string; readonly type: string; readonly formattedMessage: string }[];
  /** By path and name. */
  readonly contracts?: Readonly<Record<string, Readonly<Record<string, SolcContract>>>>;
}

type ReadImport = (path: string) => { readonly contents: string } | { readonly error: string };

export interface Solc {
  version(): string;
  /** Before 0.6 it takes the place of `compile`. */
  compileStandardWrapper?(input: string, read?: ReadImport): string;
  compile(input: string, callbacks?: { import: ReadImport }): string;
}

/** The version of the file's own project comes first. `version` is such as `0.8.30+commit.73712a01`. */
export function loadSolc(file: string, version = ''): Solc {
  const release = version.split('+')[0]!;
  for (const from of [resolve(file), join(process.cwd(), 'any'), import.meta.filename])
    try {
      const solc: Solc = createRequire(from)('solc');
      if (release === '' || solc.version().startsWith(`${release}+`)) return solc;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    }
  if (release !== '')
    throw new FaultError({
      code: 'SOLC_MISSING',
      message: `version ${release} of the Solidity compiler is needed, and not installed`,
      // The version can be a stranger's text, and people paste such commands.
      hint: `run npm install solc@${/^\d+\.\d+\.\d+$/.test(release) ? release : 'VERSION'} here`,
    });
  throw new FaultError({
    code: 'SOLC_MISSING',
    message: 'the Solidity compiler is not installed',
    hint: 'run npm install solc here, or give an artifact of Hardhat or Foundry instead of the source',
  });
}

const OUTPUTS = [
  'abi',
  'metadata',
  'evm.bytecode.object',
  'evm.deployedBytecode.object',
  'evm.deployedBytecode.linkReferences',
];

/** Returns the contracts of the source `main`, by name. Throws COMPILE_FAILED. */
export function runSolc(solc: Solc, input: SolcInput, main: string, read?: ReadImport): Map<string, SolcContract> {
  const settings = { ...input.settings, outputSelection: { [main]: { '*': OUTPUTS } } };
  const json = JSON.stringify({ ...input, settings });
  const { errors = [], contracts }: SolcOutput = JSON.parse(
    solc.compileStandardWrapper?.(json, read) ?? solc.compile(json, read && { import: read }),
  );
  const failures = errors.filter(({ severity }) => severity === 'error').map(error => error.formattedMessage);
  if (failures.length === 0) return new Map(Object.entries(contracts?.[main] ?? {}));
  throw new FaultError({
    code: 'COMPILE_FAILED',
    message: failures[0]!.split('\n').slice(0, 2).join(' '),
    hint: `correct ${basename(main)}${failures.length > 1 ? `; --json lists all ${failures.length} errors` : ''}`,
    data: { errors: failures, type: errors.find(({ severity }) => severity === 'error')!.type },
  });
}

export interface Compilation {
  /** The name that the compiler has for the file. */
  readonly main: string;
  readonly contracts: ReadonlyMap<string, SolcContract>;
  /** With all that the file imports. */
  readonly sources: SolcInput['sources'];
}

/** With `ipfs`, the code ends with the hash of its metadata, by which nodes check its source. */
export type BytecodeHash = 'ipfs' | 'none';

/** The ends of lines depend on the checkout, and must not change the hash. */
const readSource = (path: string): string => readText(path).replaceAll('\r\n', '\n');

/** Sources get names from `base` down: they are published, and part of the hash. */
export function compileFile(file: string, bytecodeHash: BytecodeHash, base: string = rootOf(file)): Compilation {
  const { main, remappings, locate } = importsOf(file, base);
  const sources: Record<string, { content: string }> = { [main]: { content: readSource(file) } };
  const settings = { remappings, optimizer: { enabled: true }, metadata: { bytecodeHash } };
  const isBaseTooLow = (): boolean =>
    dirname(base) !== base && Object.entries(sources).some(([name, { content }]) => leavesBase(name, content));
  // An exception must not pass through the compiler.
  const thrown: unknown[] = [];
  const read: ReadImport = name => {
    const found = locate(name);
    try {
      if (!('path' in found)) return found;
      sources[name] = { content: readSource(found.path) };
      return { contents: sources[name].content };
    } catch (error) {
      thrown.push(error);
      return { error: String(error) };
    }
  };
  try {
    const contracts = runSolc(loadSolc(file), { language: 'Solidity', sources, settings }, main, read);
    if (!isBaseTooLow()) return { main, contracts, sources };
  } catch (error) {
    if (!isBaseTooLow()) throw thrown[0] ?? error;
  }
  return compileFile(file, bytecodeHash, dirname(base));
}

/** Returns the contracts that a file defines, by name. Throws COMPILE_FAILED or SOLC_MISSING. */
export function compile(file: string, bytecodeHash: BytecodeHash = 'none'): ReadonlyMap<string, Compiled> {
  const { contracts } = compileFile(file, bytecodeHash);
  return new Map(
    Array.from(contracts, ([name, { abi, evm }]) => [name, { abi, bytecode: `0x${evm!.bytecode!.object}` }]),
  );
}
