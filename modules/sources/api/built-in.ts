/** The ABIs that nobody has to publish. */
import ledger from '../../evm/solidity/ILedger.json' with { type: 'json' };

export const LEDGER_ABI: readonly unknown[] = ledger.abi;
export const LEDGER_SOURCE = { path: 'quorate/solidity/ILedger.sol', text: ledger.source };

function parameters(list: string): object[] {
  return (list.match(/[^,]+/g) ?? []).map(parameter => {
    const words = parameter.trim().split(' ');
    return { type: words[0], name: words.length > 1 ? words.at(-1) : '', indexed: words[1] === 'indexed' };
  });
}

const declared = (type: string, name: string, inputs: string) => ({ type, name, inputs: parameters(inputs) });

const view = (name: string, inputs: string, output: string) => ({
  ...declared('function', name, inputs),
  outputs: parameters(output),
  stateMutability: 'view',
});

const change = (name: string, inputs: string) => ({ ...view(name, inputs, 'bool'), stateMutability: 'nonpayable' });

export const TOKEN_ABI: readonly unknown[] = [
  view('name', '', 'string'),
  view('symbol', '', 'string'),
  view('decimals', '', 'uint8'),
  view('totalSupply', '', 'uint256'),
  view('balanceOf', 'address owner', 'uint256'),
  view('allowance', 'address owner, address spender', 'uint256'),
  change('transfer', 'address to, uint256 amount'),
  change('approve', 'address spender, uint256 amount'),
  change('transferFrom', 'address from, address to, uint256 amount'),
  declared('event', 'Transfer', 'address indexed from, address indexed to, uint256 value'),
  declared('event', 'Approval', 'address indexed owner, address indexed spender, uint256 value'),
];

/** Of EIP-1967. Proxies are mostly made by tools, and nobody publishes them. */
export const PROXY_EVENTS: readonly unknown[] = [
  declared('event', 'Upgraded', 'address indexed implementation'),
  declared('event', 'BeaconUpgraded', 'address indexed beacon'),
  declared('event', 'AdminChanged', 'address previousAdmin, address newAdmin'),
];

/** Any contract can revert with these. */
export const SOLIDITY_ERRORS: readonly unknown[] = [
  declared('error', 'Error', 'string reason'),
  declared('error', 'Panic', 'uint256 code'),
];
