/** Reads state values of megabytes, like the journals of large supply events, from a real database. */

import { expect, it, onTestFinished } from 'vitest';
import type { Page } from '../../../../client/api.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { MIB } from '../../../../node/limits.ts';
import { stateMethods } from '../../../../node/rpc/methods/state.ts';
import type { StateReader } from '../../../../node/rpc/ports.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock } from '../storage/chain.ts';
import { open } from '../storage/fixtures.ts';
import { unlimited } from './context.ts';

const journal = new Uint8Array(4 * MIB);

/** Calls a method for a caller that may reserve three journals. */
function callerOf(state: Partial<StateReader>, name: string) {
  let reserved = 0;
  const tryReserve = (bytes: number) => {
    reserved += bytes;
    return reserved <= 3 * journal.length;
  };
  const context = { ...unlimited, caller: 'a', tryReserve };
  const methods = stateMethods({ range: () => ({ oldest: 0, newest: 0 }), ...state } as StateReader, null as never);
  return (params: Record<string, unknown>) => methods.find(each => each.name === name)!.call(params, context);
}

it('state_list returns all keys, and keeps only two journals in memory for a page', async () => {
  const store = await open(temporaryDirectory());
  onTestFinished(store.close);
  const values = new Map([...'abcdefghi'].map(key => [key, 'cdegh'.includes(key) ? journal : Uint8Array.of(1)]));
  await store.commit(finalize(makeBlock(0, GENESIS), new Map(), values));
  await store.flush();
  const list: StateReader['list'] = async (...range) => {
    const entries = await store.listState(...range);
    expect(entries.filter(([, value]) => value.length > 1).length).toBeLessThanOrEqual(2);
    return entries;
  };
  const call = callerOf({ list }, 'state_list');
  const keys: string[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = unwrap(await call({ cursor })) as Page<{ key: string }>;
    keys.push(...page.items.map(each => each.key));
    cursor = page.next;
  }
  expect(keys).toEqual([...values.keys()]);
});

it('simultaneous calls of state_get are refused once their caller has used up its memory', async () => {
  const call = callerOf({ at: () => ({ get: () => journal }) }, 'state_get');
  const results = await Promise.all(Array.from({ length: 5 }, () => call({ key: 'a' })));
  expect(results.flatMap(each => (each.ok ? [] : [each.error.code]))).toEqual(['BUSY', 'BUSY']);
});
