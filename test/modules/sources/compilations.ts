/** Compiles as a project would, and judges the result as `contract verify` does. */
import { runSolc, type Solc } from '../../../modules/evm/cli/compile.ts';
import { type Published, recompile, whyNotCompiled } from '../../../modules/sources/cli/recompile.ts';

export const LIBRARY = `0x${'1b'.repeat(20)}`;

/** It calls a library and creates a contract. From 0.6.5 on, `immutable` can be given. */
export const shopSource = (immutable = '', price = 7) => `
  library Fees { function due(uint sum) public returns (uint) { return sum / 100; } }
  contract Till { uint public cash; }
  contract Shop {
    address public ${immutable} owner = msg.sender;
    function fee(uint count) public returns (uint) { return Fees.due(count * ${price}); }
    function open() public returns (address) { return address(new Till()); }
  }`;

export const sourcesOf = (texts: Record<string, string>) =>
  Object.fromEntries(Object.entries(texts).map(([path, content]) => [path, { content }]));

/** Returns what is published of `Shop` in `Shop.sol`, and its code after a deployment. */
export function build(solc: Solc, texts: Record<string, string>, settings: object = {}) {
  const input = { language: 'Solidity', sources: sourcesOf(texts), settings };
  const { metadata: text, evm } = runSolc(solc, input, 'Shop.sol').get('Shop')!;
  const metadata = JSON.parse(text!);
  const sources = sourcesOf({ 'Shop.sol': texts['Shop.sol']! });
  const { compiler, output } = metadata;
  const published: Published = {
    name: 'Shop',
    main: 'Shop.sol',
    compiler: compiler.version,
    abi: output.abi,
    metadata,
    sources,
  };
  const linked = evm!.deployedBytecode!.object.replace(/__.{38}/g, LIBRARY.slice(2));
  return { published, code: linked.replaceAll(`7f${'00'.repeat(32)}`, `7f${'5e'.repeat(32)}`) };
}

export const verdictOn = (solc: Solc, { published, code }: ReturnType<typeof build>, others = {}) =>
  whyNotCompiled(published) ?? recompile(solc, published, code, others);
