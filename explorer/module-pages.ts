/** What a module adds to the explorer. app/pages.ts lists the declarations. Every part is optional. */

import type { AccountState, Balance, KnownTransaction, Receipt, TransactionJson } from '../client/api.ts';
import type { ChainId } from '../ledger/types/ids.ts';
import type { Fact, UrlWith } from './components.ts';
import { type Html, html, type Part } from './html.ts';
import type { Names } from './names.ts';
import type { PageHandler, Query, RpcCall } from './page-handler.ts';
import type { ModuleSearch, Ranked } from './searcher.ts';

export interface ModulePages {
  /** Its pages by their address. Parameters in the path begin with a colon, and are passed with those of the query. */
  readonly routes?: Readonly<Record<string, ComposedHandler>>;
  /** Links at the top of every page. */
  readonly navigation?: readonly NavigationLink[];
  readonly search?: ModuleSearch;
  /** By kind. An operation without a description is shown with its kind and its fields. */
  readonly operations?: OperationDescriptions;
  /** For kinds that are not known in advance; null if the kind is not of this module. */
  readonly describe?: (kind: string) => OperationDescription<never> | null;
  /** What a refusal concerns, as a link or an amount; null if this module does not know. */
  readonly concern?: (receipt: Receipt, transaction: TransactionJson, names: Names) => Part;
  /** The word for a transaction that succeeded, if `Done` would say too much; otherwise null. */
  readonly outcome?: (receipt: Receipt) => string | null;
  /** What lists must say about a recorded transaction, beside its words; otherwise null. */
  readonly remark?: (receipt: Receipt, transaction: TransactionJson) => Part;
  /** Fills the placeholders that the module has put into a page, whichever page that is. */
  readonly complete?: (call: RpcCall, body: Html) => Promise<Html>;
  /** Columns for the balances of an account. Each is shown only if it has an amount. */
  readonly balances?: readonly { readonly name: string; readonly amountOf: (balance: Balance) => string }[];
  /** Null unless the account is used by other means than keys of its own. */
  readonly keylessAccount?: (call: RpcCall, account: AccountState) => Promise<KeylessAccount | null>;
  readonly additions?: Additions;
}

export interface KeylessAccount {
  /** For the heading, unless it has a member, such as `a contract`. */
  readonly owner: string;
  /** Whose tokens it has, and what moves them. */
  readonly about: Html;
  /** In place of its keys; null if nobody signs for it. */
  readonly signer: Html | null;
}

export type Modules = readonly ModulePages[];

/** Handles requests for a page to which modules contribute. Any `PageHandler` is one, too. */
export type ComposedHandler = (call: RpcCall, query: Query, modules: Modules) => ReturnType<PageHandler>;

export interface NavigationLink extends Ranked {
  readonly name: string;
  readonly to: string;
}

export type Operation = TransactionJson['operations'][number];

/** How pages show an operation. `P` is its payload as the API returns it. */
export interface OperationDescription<P> {
  /**
   * One line. Use nouns, and take what happened only from the events of `receipt`, which are those of all operations
   * of the transaction. It is null while the transaction waits, and has no events if it was refused.
   */
  readonly words: (payload: P, names: Names, receipt: Receipt | null) => Html;
  /** What that line leaves out. */
  readonly facts?: (payload: P, context: OperationContext) => readonly Fact[] | Promise<readonly Fact[]>;
  /** The text to show as what was sent, in place of the payload; null for the payload. */
  readonly sent?: (payload: P) => string | null;
  /** Whether it only serves other operations, as a condition does. The line of a transaction names those. */
  readonly isAuxiliary?: (payload: P) => boolean;
  /** Whether the line of a transaction names it before all other operations, which could otherwise hide it. */
  readonly isProminent?: boolean;
  /** The name that it gives to the operations after it, such as an invoice number; null if it gives none. */
  readonly reference?: (payload: P) => Html | null;
  /** The code with which it is refused if its reference was used before. */
  readonly duplicateCode?: string;
}

export type OperationDescriptions = Readonly<Record<string, OperationDescription<never>>>;

export interface OperationContext {
  readonly call: RpcCall;
  readonly names: Names;
  readonly sender: string;
  /** Of its block; null while it waits. */
  readonly height?: number | null;
  /** What the operation is for; null if no operation before it says so. */
  readonly reference: Html | null;
  /** That of the whole transaction; null while it waits. */
  readonly receipt: Receipt | null;
}

/** Declares the description of an operation. */
export const described = <P>(
  words: OperationDescription<P>['words'],
  more: Omit<OperationDescription<P>, 'words'> = {},
): OperationDescription<P> => ({ words, ...more });

/** Fetches what a module adds to each of the pages that all modules share. */
interface Additions {
  readonly front?: (call: RpcCall) => Promise<Pick<Addition, 'facts' | 'body'>>;
  readonly transaction?: (call: RpcCall, known: KnownTransaction) => Promise<Pick<Addition, 'body'>>;
  readonly account?: (call: RpcCall, account: ViewedAccount, query: Query) => Promise<ListAddition>;
  readonly member?: (call: RpcCall, member: string, query: Query) => Promise<Omit<Addition, 'mentions'>>;
  readonly members?: (call: RpcCall, query: Query) => Promise<ListAddition>;
}

export interface ViewedAccount {
  readonly address: string;
  readonly chainId: ChainId;
}

export interface Addition {
  /** Answers of the node whose accounts, tokens and validators need names. */
  readonly mentions?: unknown;
  readonly facts?: readonly Fact[];
  /** Parameters of the address that the links to more of the page's lists must keep. */
  readonly keeps?: Query;
  readonly body?: (names: Names, urlWith: UrlWith) => Part;
}

export type ListAddition = Pick<Addition, 'mentions' | 'body'>;

/** What all modules add to one page, in the order of their list. */
export async function fetchAdditions(
  modules: Modules,
  fetchOne: (additions: Additions) => Promise<Addition> | undefined,
): Promise<Required<Addition>> {
  const all = await Promise.all(modules.flatMap(({ additions = {} }) => fetchOne(additions) ?? []));
  return {
    mentions: all.map(({ mentions }) => mentions),
    facts: all.flatMap(({ facts = [] }) => facts),
    keeps: Object.assign({}, ...all.map(({ keeps }) => keeps)),
    body: (names, urlWith) => all.map(({ body }) => (body ? html`${body(names, urlWith)}\n` : null)),
  };
}

/** The answer of the first module that has one; null if none does. */
export async function firstAnswer<T>(
  modules: Modules,
  ask: (module: ModulePages) => T | null | undefined | Promise<T | null>,
): Promise<T | null> {
  for (const module of modules) {
    const answer = (await ask(module)) ?? null;
    if (answer !== null) return answer;
  }
  return null;
}
