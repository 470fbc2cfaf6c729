/** What modules import as `quorate/module`. README.md in the folder above explains it. */

export { sha256Hex } from '#crypto';
export * from '../../../ledger/module/contract.ts';
export { anchorOf, type Disclosed, disclosed } from '../../collections/rules/disclosure.ts';
export { amountHeld, holderOf, isRecalled, wasDelivered } from '../../supply/rules/questions.ts';
export { accountOf, moduleAccount, type Payment, pay } from '../rules/calls.ts';
export type { Signers } from '../rules/signers.ts';
export {
  type ListedEntry,
  ledgerModule,
  listedEntry,
  type Module,
  migration,
  type Operation,
  operation,
  type Page,
  type PageRequest,
  type Query,
  query,
  type View,
} from './definitions.ts';
export { entryKey, runQuery, verifyEntry } from './proof.ts';
