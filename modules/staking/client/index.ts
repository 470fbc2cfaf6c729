/** What applications import as `quorate/staking`. */
export { bond } from '../../../ledger/system/staking/bond.ts';
export { claim } from '../../../ledger/system/staking/claim.ts';
export { declare } from '../../../ledger/system/staking/declare.ts';
export { slash } from '../../../ledger/system/staking/slash.ts';
export { unbond } from '../../../ledger/system/staking/unbond.ts';
export { withdraw } from '../../../ledger/system/staking/withdraw.ts';
