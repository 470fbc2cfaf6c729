/** What applications import as `quorate/members`. */
export { addAccount } from '../../../ledger/system/members/add-account.ts';
export { addMember } from '../../../ledger/system/members/add-member.ts';
export { addNode } from '../../../ledger/system/members/add-node.ts';
export { addPrefix } from '../../../ledger/system/members/add-prefix.ts';
export { delegate } from '../../../ledger/system/members/delegate.ts';
export { moveAccount } from '../../../ledger/system/members/move-account.ts';
export { removeNode } from '../../../ledger/system/members/remove-node.ts';
export { removePrefix } from '../../../ledger/system/members/remove-prefix.ts';
export { rotateKeys } from '../../../ledger/system/members/rotate-keys.ts';
export { updateAccount } from '../../../ledger/system/members/update-account.ts';
export { updateMember } from '../../../ledger/system/members/update-member.ts';
