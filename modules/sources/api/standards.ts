/**
 * What the numbers of ERC-20 and ERC-4626 count, also in `permit` of ERC-2612 and the errors of ERC-6093. An ABI does
 * not say that, and the names of parameters are no proof of it.
 */

/** `own` is an amount of the contract itself, and `asset` one of the token that its `asset()` returns. */
export type Meaning = 'own' | 'asset' | 'time';

export type Place = 'call' | 'result' | 'log' | 'revert';

export interface Standard {
  /** A contract follows it if it has all of these functions. */
  readonly required: readonly string[];
  /** By place and signature, one for each `uint256`. */
  readonly meanings: Readonly<Partial<Record<`${Place} ${string}`, readonly Meaning[]>>>;
}

export const ERC_20: Standard = {
  required: [
    'decimals()',
    'totalSupply()',
    'balanceOf(address)',
    'allowance(address,address)',
    'transfer(address,uint256)',
    'approve(address,uint256)',
    'transferFrom(address,address,uint256)',
  ],
  meanings: {
    'result totalSupply()': ['own'],
    'result balanceOf(address)': ['own'],
    'result allowance(address,address)': ['own'],
    'call transfer(address,uint256)': ['own'],
    'call approve(address,uint256)': ['own'],
    'call transferFrom(address,address,uint256)': ['own'],
    'call permit(address,address,uint256,uint256,uint8,bytes32,bytes32)': ['own', 'time'],
    'log Transfer(address,address,uint256)': ['own'],
    'log Approval(address,address,uint256)': ['own'],
    'revert ERC20InsufficientBalance(address,uint256,uint256)': ['own', 'own'],
    'revert ERC20InsufficientAllowance(address,uint256,uint256)': ['own', 'own'],
  },
};

export const ERC_4626: Standard = {
  required: [
    'asset()',
    'totalAssets()',
    'convertToShares(uint256)',
    'convertToAssets(uint256)',
    'deposit(uint256,address)',
    'mint(uint256,address)',
    'withdraw(uint256,address,address)',
    'redeem(uint256,address,address)',
  ],
  meanings: {
    'result totalAssets()': ['asset'],
    'result convertToShares(uint256)': ['own'],
    'result convertToAssets(uint256)': ['asset'],
    'call deposit(uint256,address)': ['asset'],
    'call mint(uint256,address)': ['own'],
    'call withdraw(uint256,address,address)': ['asset'],
    'call redeem(uint256,address,address)': ['own'],
    'log Deposit(address,address,uint256,uint256)': ['asset', 'own'],
    'log Withdraw(address,address,address,uint256,uint256)': ['asset', 'own'],
  },
};
