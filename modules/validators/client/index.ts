/** What applications import as `quorate/validators`. */
export { propose } from '../../../ledger/system/validators/propose.ts';
export { proposeEther } from '../../../ledger/system/validators/propose-ether.ts';
export { proposeReplacement } from '../../../ledger/system/validators/propose-replacement.ts';
export { succeed } from '../../../ledger/system/validators/succeed.ts';
export { vote } from '../../../ledger/system/validators/vote.ts';
export { withdraw } from '../../../ledger/system/validators/withdraw.ts';
