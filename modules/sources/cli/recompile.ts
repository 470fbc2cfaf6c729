/**
 * Compiles a published source again, and judges the result. It calls a source false only if nothing else explains it.
 */
import { isDeepStrictEqual } from 'node:util';
import { FaultError } from '../../../ledger/types/errors.ts';
import { runSolc, type Solc, type SolcContract, type SolcInput } from '../../evm/cli/compile.ts';
import { isSameCode } from './same-code.ts';

export interface Published {
  readonly name: string;
  readonly main: string;
  readonly compiler: string;
  readonly abi: readonly unknown[];
  readonly metadata: { readonly language?: string; readonly settings: Settings };
  readonly sources: SolcInput['sources'];
}

interface Settings {
  readonly viaIR?: boolean;
  readonly metadata?: { readonly appendCBOR?: boolean };
  readonly optimizer?: { readonly details?: { readonly yul?: boolean } };
}

export type Verdict =
  /** With the addresses of the libraries that the code calls, by name. */
  | { readonly type: 'same'; readonly libraries: Readonly<Record<string, string>> }
  | { readonly type: 'false' | 'open'; readonly why: string; readonly mayNeedOtherFiles?: true };

/** By Solidity's changelog, earlier ones depend on unrelated files, or on settings that their metadata lacks. */
const REPEATABLE_SINCE = '0.8.29';
const STANDARD_JSON_SINCE = '0.4.11';
const SOURCE_ERRORS = /^(Parser|Syntax|Declaration|Type|DocstringParsing)Error$/;

const releaseOf = (version: string): string => version.split('+')[0]!;
const commitOf = (version: string): string | undefined => /commit\.(\w+)/.exec(version)?.[1];
const isBefore = (version: string, other: string): boolean =>
  releaseOf(version).localeCompare(other, 'en', { numeric: true }) < 0;

/** Why no compiler here can repeat the compilation; null if one can. */
export function whyNotCompiled({ compiler, metadata: { language = 'Solidity' } }: Published): string | null {
  if (language !== 'Solidity') return 'it is not in Solidity';
  if (!/^\d+\.\d+\.\d+/.test(compiler)) return 'the version of its compiler is not published';
  return isBefore(compiler, STANDARD_JSON_SINCE) ? `compilers before ${STANDARD_JSON_SINCE} are not supported` : null;
}

/** The metadata has settings that the compiler does not take as input. The addresses of libraries are left open. */
function inputSettings({ compiler, metadata: { settings } }: Published): object {
  const { metadata, optimizer } = settings;
  const details = optimizer?.details && {
    ...optimizer.details,
    ...(optimizer.details.yul === false && { yulDetails: undefined }),
    ...(/^0\.8\.[2-4]\b/.test(compiler) && { inliner: undefined }),
  };
  return {
    ...settings,
    ...(metadata?.appendCBOR === false && { metadata: { ...metadata, bytecodeHash: undefined } }),
    ...(details && { optimizer: { ...optimizer, details } }),
    compilationTarget: undefined,
    libraries: undefined,
  };
}

const hasAll = (items: readonly unknown[], others: readonly unknown[]): boolean =>
  others.every(other => items.some(item => isDeepStrictEqual(item, other)));

const codeOf = (contract?: SolcContract): string => contract?.evm?.deployedBytecode?.object ?? '';

function librariesOf({ evm }: SolcContract, code: string): Record<string, string> {
  const linked = Object.values(evm?.deployedBytecode?.linkReferences ?? {}).flatMap(Object.entries);
  return Object.fromEntries(linked.map(([name, [{ start }]]) => [name, `0x${code.slice(2 * start, 2 * start + 40)}`]));
}

function verdictOnError(error: unknown): Verdict {
  const { type } = Object(error instanceof FaultError && error.data);
  const { message = String(error) } = Object(error);
  return SOURCE_ERRORS.test(type) && !/Source ".*" not found/.test(message)
    ? { type: 'false', why: `it does not compile: ${message}` }
    : { type: 'open', why: `the compiler fails: ${message}` };
}

/** `code` is hex without `0x`. `others` are the other files of the original run, which need not be trusted. */
export function recompile(solc: Solc, published: Published, code: string, others: SolcInput['sources'] = {}): Verdict {
  const { name, main, compiler, abi, metadata, sources } = published;
  const compile = (given: SolcInput['sources']): SolcContract | undefined =>
    runSolc(solc, { language: 'Solidity', settings: inputSettings(published), sources: given }, main).get(name);
  let contract: SolcContract | undefined;
  try {
    // This shows that the published files are all that it imports.
    contract = compile(sources);
  } catch (error) {
    return verdictOnError(error);
  }
  if (contract === undefined) return { type: 'false', why: `it defines no contract ${name}` };
  if (!hasAll(abi, contract.abi) || !hasAll(contract.abi, abi))
    return { type: 'false', why: 'it has another ABI than the published one' };

  function fits(given: SolcInput['sources'], compiled: string): boolean {
    // A comment changes the hashes of metadata, and nothing else.
    const commented = Object.entries(given).map(([path, { content }]) => [path, { content: `${content}\n//` }]);
    let other: string | undefined;
    return isSameCode(compiled, code, at => {
      other ??= codeOf(compile(Object.fromEntries(commented)));
      return !other.startsWith(compiled.slice(at, at + 8), at);
    });
  }

  if (fits(sources, codeOf(contract))) return { type: 'same', libraries: librariesOf(contract, code) };
  if (Object.keys(others).length > 0) {
    const all = { ...others, ...sources };
    const amongAll = compile(all)!;
    if (fits(all, codeOf(amongAll))) return { type: 'same', libraries: librariesOf(amongAll, code) };
  }
  if ((commitOf(compiler) ?? commitOf(solc.version())) !== commitOf(solc.version()))
    return { type: 'open', why: `it compiles to other code, but with another build of the compiler than ${compiler}` };
  if (!metadata.settings.viaIR && !isBefore(compiler, REPEATABLE_SINCE))
    return { type: 'false', why: 'it compiles to other code' };
  const which = metadata.settings.viaIR ? 'with viaIR, the compiler' : `the compiler ${releaseOf(compiler)}`;
  const why = `it compiles to other code, but ${which} can make code that depends on the other files of a project`;
  return { type: 'open', why, mayNeedOtherFiles: true };
}
