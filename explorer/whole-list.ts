import type { Page } from '../client/api.ts';
import { joinPages } from '../client/reading/pages.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';

/**
 * Fetches all of a list that the rules or the administrators keep short, such as that of members, nodes or tokens.
 * Unlike a download, it does not wait for the rate limit.
 */
export async function fetchWholeList<T>(
  fetchPage: Parameters<typeof joinPages<Page<T>>>[0],
): Promise<Result<readonly T[], Fault>> {
  const all = await joinPages(fetchPage);
  return all.ok ? ok(all.value.items) : all;
}
