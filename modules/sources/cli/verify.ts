/** Does what nodes cannot: compiles a published source, and compares the result with the contract. */
import type { Command } from 'commander';
import { contextOf, paragraph } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { fromUtf8, toHex } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { readAddress } from '../../evm/cli/addresses.ts';
import { loadSolc, type SolcInput } from '../../evm/cli/compile.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { readBuildSources } from './candidates.ts';
import { fetchCode } from './deployed-code.ts';
import { type Published, recompile, type Verdict, whyNotCompiled } from './recompile.ts';

const HELP = paragraph('It needs the package solc, in the version that has compiled the contract.');

export function registerVerify(contract: Command): void {
  contract
    .command('verify <address>')
    .description('compile its published source, and compare the result with its code and ABI')
    .option('--build-info <file>', 'also compile the other files of that run of Hardhat or Foundry')
    .addHelpText('after', HELP)
    .addHelpText('after', `\nExample:\n  quorate contract verify 0x${'5a'.repeat(20)}`)
    .action(async (text: string, options: { readonly buildInfo?: string }, command: Command) => {
      const context = contextOf(command);
      const [address] = await readAddress(context, text);
      const others = options.buildInfo === undefined ? {} : readBuildSources(options.buildInfo);
      const verified = await verify(context.rpc, address, others);
      context.output.answer({ address, ...verified }, () => {
        const libraries = Object.entries(verified.libraries).map(
          ([name, at]) => `\nverify its library ${name} too: ${at}`,
        );
        return `the source of ${verified.name} compiles to its code and ABI${libraries.join('')}`;
      });
    });
}

/** Without a path, it is the metadata. */
async function fetchText(rpc: Rpc, address: Hex, which: { readonly path?: string }): Promise<string | null> {
  const { content } = unwrap(await rpc.call('sources_getFile', { address, ...which }));
  return fromUtf8(decodeResponseBase64(content));
}

function judge(published: Published, code: string, others: SolcInput['sources']): Verdict {
  const isText = Object.values(published.sources).every(({ content }) => content !== undefined);
  const why = isText ? whyNotCompiled(published) : 'a file is not in UTF-8, which the package solc needs';
  return why === null ? recompile(loadSolc('any', published.compiler), published, code, others) : { type: 'open', why };
}

interface Verified {
  readonly name: string;
  readonly compiler: string;
  readonly libraries: Readonly<Record<string, string>>;
}

async function verify(rpc: Rpc, address: Hex, others: SolcInput['sources']): Promise<Verified> {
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
  const metadata = JSON.parse((await fetchText(rpc, address, {}))!);
  const texts: [string, SolcInput['sources'][string]][] = [];
  for (const { path } of files) {
    const content = await fetchText(rpc, address, { path });
    texts.push([path, content === null ? {} : { content }]);
  }
  const sources = Object.fromEntries(texts);
  const verdict = judge({ name, main, compiler, abi: JSON.parse(abi), metadata, sources }, toHex(code), others);
  if (verdict.type === 'same') return { name, compiler, libraries: verdict.libraries };
  const { member } = published!;
  if (verdict.type === 'false')
    throw new FaultError({
      code: 'CODE_MISMATCH',
      message: `the published source of ${name} is not that of the contract: ${verdict.why}`,
      hint: `do not rely on it, and ask ${member}, which has published it`,
    });
  throw new FaultError({
    code: 'NOT_VERIFIABLE',
    message: `the published source of ${name} is neither confirmed nor refuted: ${verdict.why}`,
    hint: verdict.mayNeedOtherFiles
      ? `ask ${member} for the build-info of the deployment, and give it with --build-info`
      : `ask ${member} how it was compiled, and repeat that before you rely on it`,
  });
}
