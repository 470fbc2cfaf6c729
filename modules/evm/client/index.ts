/** What applications import as `quorate/evm`. Ethereum's libraries encode the data of a call. */
export { evmAddressOf } from '../../../ledger/system/members/alias.ts';
export { keylessAccountOf, LEDGER_ADDRESS, numericChainId, tokenAddressOf } from '../rules/addresses.ts';
export { allow, revoke } from '../rules/allow.ts';
export { call, callWithValue } from '../rules/call.ts';
export { type RecordedLog, type RecordedRun, runIn } from '../rules/events.ts';
export { link } from '../rules/link.ts';
