/** Does what nodes cannot: compiles a published source, and compares the result with the contract. */
import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { contextOf, paragraph } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { fromUtf8, toHex } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { readAddress } from '../../evm/cli/addresses.ts';
import { loadSolc, runSolc, type SolcInput } from '../../evm/cli/compile.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { fetchCode } from './deployed-code.ts';
import { isSameCode } from './same-code.ts';

const HELP = paragraph('It needs the package solc, in the version that has compiled the contract.');

export function registerVerify(contract: Command): void {
  contract
    .command('verify <address>')
    .description('compile its published source, and compare the result with its code and ABI')
    .addHelpText('after', HELP)
    .addHelpText('after', `\nExample:\n  quorate contract verify 0x${'5a'.repeat(20)}`)
    .action(async (text: string, _options: object, command: Command) => {
      const context = contextOf(command);
      const [address] = await readAddress(context, text);
      const { name, compiler } = await verify(context.rpc, address);
      context.output.answer({ address, name, compiler }, () => `the source of ${name} compiles to its code and ABI`);
    });
}

async function fetchInput(rpc: Rpc, address: Hex, paths: readonly string[]): Promise<SolcInput> {
  async function fetchText(which: { readonly path?: string }): Promise<string> {
    const { content } = unwrap(await rpc.call('sources_getFile', { address, ...which }));
    return fromUtf8(decodeResponseBase64(content)) ?? '';
  }
  const { language, settings } = JSON.parse(await fetchText({}));
  const sources: [string, { content: string }][] = [];
  for (const path of paths) sources.push([path, { content: await fetchText({ path }) }]);
  // The comparison leaves the addresses of libraries open.
  const usable = { ...settings, compilationTarget: undefined, libraries: undefined };
  return { language, settings: usable, sources: Object.fromEntries(sources) };
}

async function verify(rpc: Rpc, address: Hex): Promise<{ readonly name: string; readonly compiler: string }> {
  const code = await fetchCode(rpc, address);
  const source = unwrap(await rpc.call('sources_get', { address }));
  if (source === null || source.files.length === 0) {
    const [known] = unwrap(await rpc.call('sources_getNames', { addresses: [address] }));
    throw new FaultError({
      code: 'NOT_FOUND',
      message: `no source of ${address} is published`,
      hint: known?.implementation
        ? `it is a proxy: verify its implementation, ${known.implementation}`
        : 'whoever has it runs quorate contract publish',
    });
  }
  const { name, compiler, main, files, abi, published } = source;
  const solc = loadSolc('any', compiler);
  const paths = files.map(({ path }) => path);
  const input = await fetchInput(rpc, address, paths);
  const mismatch = (what: string): FaultError =>
    new FaultError({
      code: 'CODE_MISMATCH',
      message: `the published source of ${name} ${what}`,
      hint: `do not rely on it, and ask ${published!.member}, which has published it`,
    });
  let compiled: ReturnType<typeof runSolc>;
  try {
    compiled = runSolc(solc, input, main);
  } catch (error) {
    throw error instanceof FaultError ? mismatch(`does not compile: ${error.message}`) : error;
  }
  const contract = compiled.get(name);
  if (!isSameCode(contract?.evm?.deployedBytecode?.object ?? '', toHex(code))) throw mismatch('compiles to other code');
  if (!isDeepStrictEqual(contract!.abi, JSON.parse(abi))) throw mismatch('has another ABI than the published one');
  return { name, compiler };
}
