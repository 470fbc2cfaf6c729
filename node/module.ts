/**
 * The node's interface for modules: the only file of `node/` that the `api` and `indexes` of a module may import. A
 * module begins with a {@link ModuleApi}. Schemas and errors are in `server/`.
 * docs/modules.md explains the parts.
 */

// What a module declares, and the ports that it gets.

export type { Polling } from './changes/poll.ts';
export type { ReceiptGuard } from './intake/receipt-guard.ts';
export type {
  BlockIndex,
  BlockIndexReader,
  ModuleApi,
  ModuleMethodPorts,
  ModulePorts,
  PayloadMention,
  RoutePorts,
  StateIndex,
  Subjects,
  Topic,
} from './rpc/module-api.ts';
export type {
  BlockSummary,
  ChainReader,
  LazyList,
  RecordedTransaction,
  StateEntry,
  StateReader,
  StateVersion,
} from './rpc/ports.ts';
export type { OpenStore, Service, ServicePorts, ServiceStore } from './rpc/services.ts';

// Methods: their parameters, results, pages and histories.

export { createPageLimiter } from './json.ts';
export {
  accountRecordObject,
  accountRecordOf,
  findMember,
  memberIdText,
  memberText,
  rolesList,
} from './rpc/accounts.ts';
export { consistencyParam } from './rpc/consistency.ts';
export {
  HISTORY_COST,
  HISTORY_ERRORS,
  HISTORY_NOTE,
  historyObject,
  historyPage,
  historyParams,
  type Period,
  parsePeriod,
  readVersion,
  recentHeight,
} from './rpc/history.ts';
export {
  type CallContext,
  createReservation,
  type Method,
  method,
  type Reserve,
} from './rpc/method.ts';
export {
  encodeCursor,
  entriesPage,
  listPage,
  memoryPage,
  numericCursor,
  PAGE_ITEMS_MAX,
  type Page,
  type PageRequest,
  pageObject,
  pageParams,
  presentPage,
} from './rpc/pagination.ts';
export { presentValue } from './rpc/presentation.ts';

// Subscriptions of another protocol.

export { transactionsWithText } from './rpc/subscriptions/event-texts.ts';
export type { Frame } from './rpc/subscriptions/subscriber.ts';
export { needsWebSocket, tooManySubscriptions } from './rpc/subscriptions/subscription.ts';

// Sharing the node's time and memory among callers.

export { MIB } from './limits.ts';
export { resumeCall, runInTurn, runSteps, runWork } from './rpc/work.ts';

// Reading the state and the blocks.

export { PageTooLarge } from './storage/level/checked-page.ts';
export type { PastIndex } from './storage/past/past-state.ts';
export { recentValues } from './storage/recent-blocks.ts';
