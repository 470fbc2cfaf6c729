/** The interface between pages and the server: what a page handler receives and returns. */
import type { Page as Listed, MethodName, Methods } from '../client/api.ts';
import { pause } from '../client/rpc/timer.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';
import type { Html } from './html.ts';

/** Calls an RPC method of the node that serves the page, with the rights of any other client. */
export type RpcCall = <M extends MethodName>(
  method: M,
  params: Methods[M]['params'],
) => Promise<Result<Methods[M]['result'], Fault>>;

/** The parameters in the address of a page, each once. */
export type Query = Readonly<Record<string, string | undefined>>;

export type Cell = string | number | null;

export interface Sheet {
  readonly title: string;
  readonly columns: readonly string[];
  /** They are made while the file is written, because together they could fill the node's memory. Throws FaultError. */
  readonly rows: AsyncIterable<readonly Cell[]>;
}

export type PageResponse =
  /** `body` goes between the header and footer that all pages share. A live page refreshes itself. */
  | { readonly type: 'page'; readonly title: string; readonly body: Html; readonly isLive: boolean }
  | { readonly type: 'file'; readonly name: string; readonly bytes: Uint8Array }
  | { readonly type: 'spreadsheet'; readonly name: string; readonly sheet: Sheet }
  | { readonly type: 'redirect'; readonly to: string };

export type HtmlPage = Extract<PageResponse, { type: 'page' }>;

/** Handles requests for a page. */
export type PageHandler = (call: RpcCall, query: Query) => Promise<Result<PageResponse, Fault>>;

export interface PageAnswer {
  readonly ok: true;
  readonly value: HtmlPage;
}

export const page = (title: string, body: Html, isLive = false): PageAnswer =>
  ok({ type: 'page', title, body, isLive });

/** A file name without characters that are special in a shell, and which cannot be taken for an option. */
export const fileName = (kind: string, subject: string): string => `${kind}-${subject.replace(/[^A-Za-z0-9]+/g, '-')}`;

/** Reads a height, or the index of an entry; null if the text is neither. */
export const parseNumber = (text = ''): number | null => (/^\d{1,15}$/.test(text) ? Number(text) : null);

/** The values of those answers that are not faults. */
export const valuesOf = <T>(answers: readonly Result<T, Fault>[]): readonly T[] =>
  answers.flatMap(answer => (answer.ok ? [answer.value] : []));

/** The entries of a list; none if the node refused it. */
export const itemsOf = <T>(list: Result<{ readonly items: readonly T[] }, Fault>): readonly T[] =>
  list.ok ? list.value.items : [];

/** Judges a list by its first page. That can be empty although items follow, as when its keys have expired. */
export const isEmptyList = (first: { readonly items: readonly unknown[]; readonly next: string | null }): boolean =>
  first.items.length === 0 && first.next === null;

/**
 * Makes a call, and repeats it while the node is busy or the rate limit is exceeded: a long list can take more calls
 * than a client has in a second. Returns the refusal once `isDue` returns true.
 */
export async function withinRateLimit<T>(
  call: () => Promise<Result<T, Fault>>,
  isDue = () => false,
): Promise<Result<T, Fault>> {
  for (;;) {
    const answer = await call();
    const retryAfterMs = answer.ok ? undefined : answer.error.data?.retryAfterMs;
    if (typeof retryAfterMs !== 'number' || isDue()) return answer;
    await pause(retryAfterMs);
  }
}

/** Fetches all pages of a list. */
export async function* everyPage<T>(
  fetchPage: (cursor: string | undefined) => Promise<Result<Listed<T>, Fault>>,
): AsyncGenerator<Result<readonly T[], Fault>, void> {
  for (let cursor: string | null | undefined; cursor !== null;) {
    const after = cursor;
    const page = await withinRateLimit(() => fetchPage(after));
    if (!page.ok) return yield page;
    yield ok(page.value.items);
    cursor = page.value.next;
  }
}
