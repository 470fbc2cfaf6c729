/** The compiled contracts that the program uses, which must work without solc. */
import { join } from 'node:path';
import { compileFile } from '../../modules/evm/cli/compile.ts';
import { SOLIDITY } from '../../modules/evm/cli/imports.ts';
import type { GeneratedFiles } from '../main.ts';

/** Nodes show the source of an interface, and the demo publishes the metadata of a contract. */
function artifactOf(name: string): object {
  const { main, contracts, sources } = compileFile(join(SOLIDITY, `${name}.sol`), 'ipfs');
  const { abi, evm, metadata } = contracts.get(name)!;
  const bytecode = `0x${evm!.bytecode!.object}`;
  if (bytecode === '0x') return { abi, bytecode, source: sources[main]!.content };
  return { abi, bytecode, deployedBytecode: `0x${evm!.deployedBytecode!.object}`, metadata };
}

export const files = (): GeneratedFiles =>
  Object.fromEntries(
    ['ILedger', 'PayOnDelivery'].map(name => [
      `modules/evm/solidity/${name}.json`,
      `${JSON.stringify(artifactOf(name), null, 2)}\n`,
    ]),
  );
