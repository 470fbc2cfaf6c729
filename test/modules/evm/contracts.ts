import { join } from 'node:path';
import type { Abi } from 'viem';
import { compile } from '../../../modules/evm/cli/compile.ts';

export const sourcePath = (file: string): string => join(import.meta.dirname, 'contracts', `${file}.sol`);

export interface Artifact {
  readonly abi: Abi;
  readonly bytecode: `0x${string}`;
}

const compiled = new Map<string, ReturnType<typeof compile>>();

export function artifactOf(
  file: 'Auction' | 'Bank' | 'Computing' | 'Edges' | 'Probe' | 'Standard',
  name: string = file,
): Artifact {
  if (!compiled.has(file)) compiled.set(file, compile(sourcePath(file)));
  return compiled.get(file)!.get(name) as Artifact;
}
