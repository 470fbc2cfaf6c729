/** The compiled contracts that the program uses, which must work without solc. */
import { join } from 'node:path';
import { compile } from '../../modules/evm/cli/compile.ts';
import { SOLIDITY } from '../../modules/evm/cli/imports.ts';
import type { GeneratedFiles } from '../main.ts';

export const files = (): GeneratedFiles =>
  Object.fromEntries(
    ['ILedger', 'PayOnDelivery'].map(name => {
      const { abi, bytecode } = compile(join(SOLIDITY, `${name}.sol`)).get(name)!;
      return [`modules/evm/solidity/${name}.json`, `${JSON.stringify({ abi, bytecode }, null, 2)}\n`];
    }),
  );
