import { expect, test } from 'vitest';
import { joinPages } from '../../../../client/reading/pages.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { createWalkPager, createWalkPorts, WALKS } from '../../../../modules/supply/api/walk-pager.ts';
import { type Findings, pagedWalk } from '../../../../modules/supply/queries/paged-walk.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { encodeCursor, type PageRequest } from '../../../../node/rpc/pagination.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import { SERIAL } from '../rules/ids.ts';

test.each([
  ['continue from page to page while others are read', 500, 3],
  ['are dropped if they are too large together', 900_000, 6],
])('unfinished walks %s', async (_, thingsFound, expected) => {
  let begun = 0;
  const begin = () => {
    begun += 1;
    return {
      *page() {
        yield;
        return { items: [], next: String(thingsFound), checksumBefore: 0, checksumAfter: 0 };
      },
    };
  };
  const pages = createWalkPager(createWalkPorts({} as Reader, parseId as never), WALKS.wide, begin, step => step);
  const requests = new Map([1, 2, 3].map(serial => [serial, { limit: 50 } as PageRequest]));
  for (let page = 0; page < 2; page++)
    for (const [serial, request] of requests) {
      const { next } = unwrap(await pages({ epc: SERIAL(serial), ...request }, unlimited));
      requests.set(serial, { limit: 50, cursor: Buffer.from(next!, 'base64url').toString() });
    }
  expect(begun).toBe(expected);
});

test('a page ends in time, and the next one goes on from there', async () => {
  let begun = 0;
  function* steps(): Findings<{ id: string }> {
    begun += 1;
    for (const id of [undefined, 'a', undefined, undefined, 'b', 'c', undefined]) yield id === undefined ? id : { id };
  }
  const begin = () => pagedWalk(steps(), ({ id }) => id);
  const ports = createWalkPorts({} as Reader, parseId as never);
  const always = createWalkPager(ports, WALKS.wide, begin, step => step, -1);
  const read: (readonly string[])[] = [];
  for (let cursor: string | undefined, isLast = false; !isLast;) {
    const { items, next } = unwrap(await always({ epc: SERIAL(1), limit: 50, cursor }, unlimited));
    read.push(items);
    isLast = next === null;
    expect(next).not.toBe(encodeCursor(cursor ?? ''));
    cursor = Buffer.from(next ?? '', 'base64url').toString();
  }
  expect(read).toEqual([[], ['a'], [], ['b', 'c'], []]);
  expect(begun).toBe(1);
});

test('a walk goes on however often others begin the same one', async () => {
  function* steps(): Findings<{ id: string }> {
    for (const id of [...new Array<undefined>(20), 'a']) yield id === undefined ? id : { id };
  }
  const ports = createWalkPorts({} as Reader, parseId as never);
  const begin = () => pagedWalk(steps(), ({ id }) => id);
  const always = createWalkPager(ports, WALKS.wide, begin, step => step, -1);
  const found: string[] = [];
  let cursor: string | undefined;
  for (let i = 0; i < 21; i++) {
    const { items, next } = unwrap(await always({ epc: SERIAL(1), limit: 50, cursor }, unlimited));
    found.push(...items);
    cursor = Buffer.from(next ?? '', 'base64url').toString();
    await always({ epc: SERIAL(1), limit: 50 }, unlimited);
  }
  expect(found).toEqual(['a']);
});

/** A node whose walk finds these letters; capitals are void. A page ends at each space. */
function nodeFinding(letters: string) {
  function* steps(): Findings<{ id: string; void: boolean }> {
    for (const id of letters) yield id === ' ' ? undefined : { id: id.toLowerCase(), void: id < 'a' };
  }
  const begin = () => pagedWalk(steps(), ({ id }) => id);
  const pages = createWalkPager(createWalkPorts({} as Reader, parseId as never), WALKS.wide, begin, id => id, -1);
  return (cursor?: string) =>
    pages({ epc: SERIAL(1), limit: 2, cursor: cursor && Buffer.from(cursor, 'base64url').toString() }, unlimited);
}

test.each([
  ['abcd', 'cd'],
  ['baxcd', 'xcd'],
  [' a b cd', 'cd'],
  ['acd', 'LIST_CHANGED'],
  ['axbcd', 'LIST_CHANGED'],
  [' a c d', 'LIST_CHANGED'],
  ['aBcd', 'LIST_CHANGED'],
  ['d', 'LIST_CHANGED'],
])('after a and b were read elsewhere, a walk that finds "%s" goes on with %s', async (letters, expected) => {
  const { next } = unwrap(await nodeFinding('abcd')());
  const other = nodeFinding(letters);
  const rest = await joinPages(({ cursor = next! }) => other(cursor));
  expect(rest.ok ? rest.value.items.join('') : rest.error.code).toBe(expected);
});

test('a client reads a list again that has changed', async () => {
  const [first, second] = [nodeFinding('abcd'), nodeFinding('acd')];
  let calls = 0;
  const { items } = unwrap(await joinPages(({ cursor }) => (calls++ === 0 ? first : second)(cursor)));
  expect(items.join('')).toBe('acd');
});

test('readers that take turns each continue their own walk', async () => {
  let begun = 0;
  function* steps(walk: number): Findings<{ id: string; walk: number }> {
    for (;;) yield { id: '', walk };
  }
  const begin = () => pagedWalk(steps(++begun), ({ walk }) => walk);
  const pages = createWalkPager(createWalkPorts({} as Reader, parseId as never), WALKS.wide, begin, step => step);
  const cursors = new Map<number, string>();
  for (const reader of [1, 2, 1, 2, 2, 1]) {
    const { items, next } = unwrap(await pages({ epc: SERIAL(1), limit: 1, cursor: cursors.get(reader) }, unlimited));
    expect(items).toEqual([reader]);
    cursors.set(reader, Buffer.from(next!, 'base64url').toString());
  }
});

test('a page is found once while the records stay as they are', async () => {
  const reader = { revision: 0 };
  let begun = 0;
  let changesMeanwhile = false;
  const begin = () => ({
    *page() {
      yield;
      if (changesMeanwhile) reader.revision++;
      return { items: [++begun], next: null, checksumBefore: 0, checksumAfter: 0 };
    },
  });
  const pages = createWalkPager(createWalkPorts(reader as Reader, parseId as never), WALKS.wide, begin, step => step);
  const read = async (serial = 1, limit = 50) =>
    unwrap(await pages({ epc: SERIAL(serial), limit }, unlimited)).items[0];
  expect([await read(), await read(), await read(2), await read(1, 5)]).toEqual([1, 1, 2, 3]);
  reader.revision++;
  changesMeanwhile = true;
  expect([await read(), await read()]).toEqual([4, 5]);
});
