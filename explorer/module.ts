/**
 * The explorer's interface for modules: the only file of `explorer/` that their pages may import. A module begins with
 * its {@link ModulePages}.
 */

export { balanceTable } from './balance-table.ts';
export { chart, charts } from './chart.ts';
export {
  type Column,
  ENTRIES_MAX,
  earlier,
  type Fact,
  facts,
  faultText,
  folded,
  foldedList,
  listSection,
  live,
  more,
  nothing,
  PAGE_SIZE,
  pagination,
  paragraph,
  prunedRemark,
  type Row,
  renderResult,
  rows,
  section,
  table,
  type UrlWith,
  validatorTable,
  warning,
} from './components.ts';
export { fillPlaceholders, Html, html, joined, type Part, placeholder, placeholdersIn } from './html.ts';
export { fetchTransactions } from './latest-transactions.ts';
export {
  accountLink,
  accountUrl,
  amount,
  amountText,
  blockLink,
  detailsLink,
  encode,
  link,
  memberLink,
  memberLinks,
  memberUrl,
  pageUrl,
  parseShortened,
  short,
  shortId,
  timeElement,
  tokenLink,
  tokenUrl,
  transactionLink,
  transactionUrl,
  utcText,
  validatorLink,
} from './links.ts';
export {
  aliveCount,
  fetchLiveness,
  isAlive,
  type Liveness,
  nodeState,
  validatorName,
  validatorState,
} from './liveness.ts';
export {
  type Addition,
  type ComposedHandler,
  described,
  fetchAdditions,
  type KeylessAccount,
  type ListAddition,
  type ModulePages,
  type Modules,
  type Operation,
  type OperationContext,
  type OperationDescriptions,
  type ViewedAccount,
} from './module-pages.ts';
export { byName, fetchNames, type Names, powerOf, type Validator, validatorKey } from './names.ts';
export {
  type Cell,
  everyPage,
  fileName,
  isEmptyList,
  itemsOf,
  type PageAnswer,
  type PageHandler,
  type PageResponse,
  page,
  parseNumber,
  type Query,
  type RpcCall,
  valuesOf,
  withinRateLimit,
} from './page-handler.ts';
export { isProvable, proofFile, proofLink, proofName, proofPart } from './proof.ts';
export { findMatches, search } from './search.ts';
export {
  type Found,
  fetchAccounts,
  type ModuleSearch,
  NAMED_MAX,
  nameSearcher,
  notFound,
  redirect,
  type Search,
  type Searcher,
  type SearchMatch,
} from './searcher.ts';
export { capitalize, exactDuration, indented, signersText } from './text.ts';
export { listedTransactionRow, transactionWords } from './transaction-words.ts';
export { fetchWholeList } from './whole-list.ts';
