/**
 * Pages of lists. A token is a random name and the position at which the next page begins, so the gateway keeps nothing
 * for it until a client gives it back.
 */
import { randomBytes } from 'node:crypto';
import { type Headers, Refusal } from './answer.ts';
import { type Call, type Route, writeParams } from './route.ts';

const PER_PAGE_DEFAULT = 30;
export const PER_PAGE_MAX = 500;
/** What clients are promised. A token works for as long as the nodes have the events. */
const TOKEN_VALID_MS = 24 * 60 * 60 * 1000;
/** The latest tokens that were given back, which would otherwise fill the memory. */
const INVALIDATED_MAX = 10_000;
const TOKEN = /^([\w-]{12})\.([\w-]+)$/;

export interface PageRequest {
  readonly perPage: number;
  /** Null on the first page. */
  readonly position: string | null;
}

export interface Pages {
  requestOf(call: Call, perPageDefault?: number): PageRequest;
  /** The headers that lead to the page at `position`; none for null. */
  linkTo(call: Call, position: string | null): Headers;
  /** A page of a list that is in ascending order of `keyOf`, unless `order` says otherwise. */
  of<T>(call: Call, all: readonly T[], keyOf: (item: T) => string, order?: Order): readonly [readonly T[], Headers];
  readonly route: Route;
}

interface Order {
  readonly isDescending?: boolean;
  readonly perPageDefault?: number;
}

export const badParameter = (title: string, hint: string): Refusal => new Refusal(400, 'QueryParameter', title, hint);

export function createPages(): Pages {
  const invalidated = new Set<string>();

  function requestOf({ params }: Call, perPageDefault = PER_PAGE_DEFAULT): PageRequest {
    const count = params.get('perPage');
    const token = params.get('nextPageToken');
    if (count !== null && !/^0*[1-9]\d{0,8}$/.test(count))
      throw badParameter('perPage must be a number of at least 1', 'write a whole number');
    const perPage = count === null ? perPageDefault : Math.min(Number(count), PER_PAGE_MAX);
    if (token === null) return { perPage, position: null };
    const [, name, position] = TOKEN.exec(token) ?? [];
    if (position === undefined || invalidated.has(name!))
      throw badParameter('nextPageToken is not valid', 'take it from the Link header of the previous page');
    return { perPage, position: Buffer.from(position, 'base64url').toString() };
  }

  function linkTo({ path, params }: Call, position: string | null): Headers {
    if (position === null) return {};
    const next = new URLSearchParams(params);
    next.set('nextPageToken', `${randomBytes(9).toString('base64url')}.${Buffer.from(position).toString('base64url')}`);
    return {
      link: `<${path.replace(/[<>"]/g, encodeURIComponent)}?${writeParams(next)}>; rel="next"`,
      'gs1-next-page-token-expires': new Date(Date.now() + TOKEN_VALID_MS).toISOString(),
    };
  }

  return {
    requestOf,
    linkTo,
    of(call, all, keyOf, { isDescending = false, perPageDefault } = {}) {
      const { perPage, position } = requestOf(call, perPageDefault);
      const left = all.filter(
        item => position === null || (isDescending ? keyOf(item) < position : keyOf(item) > position),
      );
      return [left.slice(0, perPage), linkTo(call, left.length > perPage ? keyOf(left[perPage - 1]!) : null)];
    },
    route: {
      path: '/nextPageToken/{token}',
      DELETE: {
        isBodiless: true,
        answer({ ids: [token] }) {
          const name = TOKEN.exec(token!)?.[1];
          if (name !== undefined) invalidated.add(name);
          if (invalidated.size > INVALIDATED_MAX) invalidated.delete(invalidated.values().next().value!);
          return { status: 204 };
        },
      },
    },
  };
}
