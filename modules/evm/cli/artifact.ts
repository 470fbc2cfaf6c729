/** Reads the ABI and the code of a contract from a source, an artifact of Hardhat, Foundry or solc, or a bare ABI. */
import { join } from 'node:path';
import { readText, usageError } from '../../../cli/module.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { type Compiled, compile } from './compile.ts';
import { SOLIDITY } from './imports.ts';

export const artifactFault = (file: string, what: string): FaultError =>
  new FaultError({
    code: 'BAD_ARTIFACT',
    message: `${file} ${what}`,
    hint: 'give a .sol file, or the JSON file that Hardhat or Foundry has written for the contract',
  });

function fromSource(file: string, name: string | undefined): Compiled {
  const all = compile(file, 'ipfs');
  const deployable = [...all.keys()].filter(each => all.get(each)!.bytecode !== '0x');
  const choices = deployable.length > 0 ? deployable : [...all.keys()];
  const found = all.get(name ?? (choices.length === 1 ? choices[0]! : ''));
  if (found) return found;
  if (all.size === 0) throw artifactFault(file, 'defines no contract');
  const what = name === undefined ? 'has several contracts' : `has no contract ${name}`;
  throw usageError(`${file} ${what}`, `choose one with --contract: ${choices.join(', ')}`);
}

export function readJson(file: string): unknown {
  const text = readText(file);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw artifactFault(file, `is not valid JSON: ${(error as SyntaxError).message}`);
  }
}

interface Artifact {
  readonly abi?: unknown;
  readonly bytecode?: string | { readonly object?: string };
  readonly evm?: { readonly bytecode?: { readonly object?: string } };
}

/** `content` is the JSON of the file. */
export function artifactIn(file: string, content: unknown): Compiled {
  const json = content as Artifact | null;
  const abi = Array.isArray(json) ? json : json?.abi;
  if (!Array.isArray(abi) || abi.some(item => typeof item?.type !== 'string')) throw artifactFault(file, 'has no ABI');
  const given = json!.bytecode ?? json!.evm?.bytecode;
  const code = String((typeof given === 'string' ? given : given?.object) ?? '');
  return { abi, bytecode: code.startsWith('0x') ? code : `0x${code}` };
}

const fromJson = (file: string): Compiled => artifactIn(file, readJson(file));

/** `name` chooses among the contracts of a source. */
export const readArtifact = (file: string, name?: string): Compiled =>
  /\.sol$/i.test(file) ? fromSource(file, name) : fromJson(file);

export const ownArtifact = (name: 'ILedger' | 'PayOnDelivery'): Compiled => fromJson(join(SOLIDITY, `${name}.json`));
