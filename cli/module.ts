/**
 * The command line's interface for modules: what their commands and gateways may import of `cli/` and `node/`. A module
 * begins with a {@link ModuleCli}. Every command loads this file, so what only servers need is in module-server.ts.
 */

export { stateFileOf } from '../node/home/imported-state.ts';
export { checkDirectoryOwner } from '../node/home/owner.ts';
export { installFile, replaceFile, replaceLargeFile } from '../node/home/replace-file.ts';
export { isForThisHost, type ListenOptions, withListenOptions } from './auth/listen-options.ts';
export { type Context, contextOf, redactedUrls, rpcOptionText } from './context.ts';
export type { Examination, ExaminedHome } from './doctor/finding.ts';
export { atFault, type Finding, fine, unknown, warning } from './doctor/finding.ts';
export { EXIT_FAILED, exitCodeOf, faultLine, faultOf, isSystemError, usageError } from './fault.ts';
export { tryLockFile } from './file-lock.ts';
export { GENESIS_OPTION, type GenesisOptions } from './gateway/genesis-option.ts';
export { type Card, cardId, rolesOf } from './genesis/card.ts';
export { readCard } from './genesis/card-file.ts';
export { confirm } from './input/confirm.ts';
export { badCsv, csvOf, halfWidth, isShortenedNumber, numberReader, readTable, type TableFormat } from './input/csv.ts';
export { listDirectory, readAtMost, readBytes, readLossyText, readText, readTextBytes } from './input/input-files.ts';
export {
  accept,
  integer,
  type Period,
  parseAddress,
  parseDisplayName,
  parseDuration,
  parseGs1Prefix,
  parseHash,
  parseKey,
  parseMemberId,
  parseMemberSet,
  parseReason,
  parseRoles,
  parseTimeOption,
  parseTokenSymbol,
  repeatable,
  withPeriodOptions,
} from './input/parse.ts';
export { AMOUNT_OPTION, type ChainInfo, chainInfoFromNode, parseBaseUnits, readGenesis } from './ledger/chain-info.ts';
export { parseOnceName, withNames } from './ledger/idempotency.ts';
export { keepTrying } from './ledger/keep-trying.ts';
export { fetchNewestItems } from './ledger/newest-items.ts';
export { type Nodes, nodesAt, roundRobinClients, selectSynced, unlessDown } from './ledger/nodes.ts';
export { writeProof, writeStateProof } from './ledger/proof.ts';
export { refusalHint, refusalOf, senderRefusal } from './ledger/refusal.ts';
export {
  buildSigned,
  isChecked,
  isWithoutNode,
  OFFLINE_OPTION,
  onceOption,
  type Prepared,
  prepareSend,
  type SendOptions,
  type SigningContext,
  saveSigned,
  send,
  sendAction,
  sendPrepared,
  timeoutOption,
  validForOption,
  withSendOptions,
  writeSigned,
  writtenText,
} from './ledger/send.ts';
export { explainFault, sendRequest } from './ledger/submit.ts';
export {
  type Fields,
  type ModuleCli,
  type Modules,
  matching,
  type ProvableEntry,
  type ReadPart,
  type Simulation,
  type StatementQuery,
} from './module-cli.ts';
export { CODE_BYTES_OPTION } from './network/contract-options.ts';
export { hideFromGit, homeWithData } from './network/directory.ts';
export { createDirectory } from './network/new-directory.ts';
export { checkNotRunning } from './network/process.ts';
export {
  type Display,
  displayOf,
  eventDescription,
  fieldsOf,
  NOT_ASKED,
  NOT_KNOWN,
  toDisplayValue,
  toJsonValue,
  type UnitOf,
  unitsOfNode,
} from './output/display-values.ts';
export { paragraph } from './output/help.ts';
export { indentedText } from './output/indented-text.ts';
export { fieldTable, printable, printableLines, table } from './output/layout.ts';
export type { Output } from './output/output.ts';
export { syncToDisk, writeOutputFile } from './output/output-file.ts';
export { quoted } from './output/shell.ts';
export { moduleFolder } from './package-paths.ts';
export {
  abortOnTerminationSignal,
  onTerminationSignal,
  TERMINATION_SIGNALS,
  terminationSignal,
} from './termination-signals.ts';
export { PASSPHRASE_OPTION, type PassphraseOptions } from './wallet/passphrase.ts';
export {
  openSignatory,
  openWallet,
  readAccountNames,
  readWallet,
  readWallets,
  resolveAddress,
  vaultReports,
} from './wallet/store.ts';

/** Loads what reads the database of a stopped node. */
export const loadSuccession = (): Promise<typeof import('../node/audit/succession.ts')> =>
  import('../node/audit/succession.ts');
