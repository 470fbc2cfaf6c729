/** What applications import as `quorate/validators`. */

export { NO_BUDGET } from '../../../ledger/system/validators/parameter-ranges.ts';
export { propose } from '../../../ledger/system/validators/propose.ts';
export { proposeEngine } from '../../../ledger/system/validators/propose-engine.ts';
export { proposeEther } from '../../../ledger/system/validators/propose-ether.ts';
export { proposeModule } from '../../../ledger/system/validators/propose-module.ts';
export { proposeParameters } from '../../../ledger/system/validators/propose-parameters.ts';
export { proposeReplacement } from '../../../ledger/system/validators/propose-replacement.ts';
export { proposeUnchecked } from '../../../ledger/system/validators/propose-unchecked.ts';
export { succeed } from '../../../ledger/system/validators/succeed.ts';
export { vote } from '../../../ledger/system/validators/vote.ts';
export { withdraw } from '../../../ledger/system/validators/withdraw.ts';
