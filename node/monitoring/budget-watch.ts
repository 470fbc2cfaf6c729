/** Reads the members' use of their budgets for a scrape. */
import { withTimeout } from '../../client/rpc/timer.ts';
import { type Standing, standingOf } from '../../ledger/budget/standing.ts';
import { MEMBER_USE_PREFIX } from '../../ledger/budget/use.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import type { MeasuredParts } from './metric-definitions.ts';

const PAGE_ENTRIES = 1_000;
/**
 * A disk that hangs or fails must not take the other metrics with it: the scrape then has the last use that was read.
 */
const READ_MS_MAX = 1_000;

/** There is an entry for each member that has sent anything, and only administrators add members. */
async function listUses({ state }: MeasuredParts): Promise<ReadonlyMap<string, Bytes>> {
  const uses = new Map<string, Bytes>();
  const { newest } = state.range();
  for (let after: string | null = null; ;) {
    const page = await state.list(MEMBER_USE_PREFIX, after, PAGE_ENTRIES, newest);
    for (const [key, value] of page) uses.set(key, value);
    if (page.length < PAGE_ENTRIES) return uses;
    after = page.at(-1)![0];
  }
}

export function createBudgetWatch(): (parts: MeasuredParts) => Promise<ReadonlyMap<MemberId, Standing>> {
  let uses: ReadonlyMap<string, Bytes> = new Map();
  let reading: Promise<void> | null = null;

  async function read(parts: MeasuredParts): Promise<void> {
    uses = await listUses(parts).catch(() => uses);
    reading = null;
  }

  return async parts => {
    reading ??= read(parts);
    await withTimeout(reading, READ_MS_MAX);
    const { chain, clock } = parts;
    const config = configAfter(chain.rules, chain.final);
    const time = Math.max(clock.now(), chain.final.header.time);
    const state = { get: (key: string) => uses.get(key) ?? null };
    const members = [...uses.keys()].map(key => key.slice(MEMBER_USE_PREFIX.length) as MemberId);
    return new Map(members.map(member => [member, standingOf(state, config, member, time)]));
  };
}
