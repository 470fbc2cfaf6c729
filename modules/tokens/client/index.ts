/** What applications import as `quorate/tokens`. */
export { burn } from '../../../ledger/system/tokens/burn.ts';
export { create } from '../../../ledger/system/tokens/create.ts';
export { createWithTerms } from '../../../ledger/system/tokens/create-with-terms.ts';
export { forceTransfer } from '../../../ledger/system/tokens/force-transfer.ts';
export { freeze } from '../../../ledger/system/tokens/freeze.ts';
export { mint } from '../../../ledger/system/tokens/mint.ts';
export { setAdmins } from '../../../ledger/system/tokens/set-admins.ts';
export { setMembers } from '../../../ledger/system/tokens/set-members.ts';
export { transfer } from '../../../ledger/system/tokens/transfer.ts';
export { unfreeze } from '../../../ledger/system/tokens/unfreeze.ts';
