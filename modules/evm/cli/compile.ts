/** Compiles Solidity with the package `solc`, which is not part of Quorate. */
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { readText } from '../../../cli/module.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { importsOf, sourceName } from './imports.ts';

export interface Compiled {
  readonly abi: readonly unknown[];
  /** `0x` for an interface or an abstract contract. */
  readonly bytecode: string;
}

interface Solc {
  compile(input: string, callbacks: { import(path: string): { contents: string } | { error: string } }): string;
}

interface SolcOutput {
  readonly errors?: readonly { readonly severity: string; readonly formattedMessage: string }[];
  readonly contracts?: Record<string, Record<string, { abi: unknown[]; evm: { bytecode: { object: string } } }>>;
}

/** The version of the file's own project comes first. */
function loadSolc(file: string): Solc {
  for (const from of [file, join(process.cwd(), 'any'), import.meta.filename])
    try {
      return createRequire(from)('solc');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    }
  throw new FaultError({
    code: 'SOLC_MISSING',
    message: 'the Solidity compiler is not installed',
    hint: 'run npm install solc here, or give an artifact of Hardhat or Foundry instead of the source',
  });
}

/** Returns the contracts that a file defines, by name. Throws COMPILE_FAILED or SOLC_MISSING. */
export function compile(file: string): ReadonlyMap<string, Compiled> {
  const path = sourceName(file);
  const content = readText(file);
  const { remappings, locate } = importsOf(file);
  const input = {
    language: 'Solidity',
    sources: { [path]: { content } },
    settings: {
      remappings,
      optimizer: { enabled: true },
      // The hash of the metadata would make the code depend on the path.
      metadata: { bytecodeHash: 'none' },
      outputSelection: { [path]: { '*': ['abi', 'evm.bytecode.object'] } },
    },
  };
  // An exception must not pass through the compiler.
  const thrown: unknown[] = [];
  const read = (imported: string) => {
    const found = locate(imported);
    try {
      return 'path' in found ? { contents: readText(found.path) } : found;
    } catch (error) {
      thrown.push(error);
      return { error: String(error) };
    }
  };
  const { errors = [], contracts }: SolcOutput = JSON.parse(
    loadSolc(path).compile(JSON.stringify(input), { import: read }),
  );
  if (thrown.length > 0) throw thrown[0];
  const failures = errors.filter(({ severity }) => severity === 'error').map(error => error.formattedMessage);
  if (failures.length > 0)
    throw new FaultError({
      code: 'COMPILE_FAILED',
      message: failures[0]!.split('\n').slice(0, 2).join(' '),
      hint: `correct ${basename(file)}${failures.length > 1 ? `; --json lists all ${failures.length} errors` : ''}`,
      data: { errors: failures },
    });
  return new Map(
    Object.entries(contracts?.[path] ?? {}).map(([name, { abi, evm }]) => [
      name,
      { abi, bytecode: `0x${evm.bytecode.object}` },
    ]),
  );
}
