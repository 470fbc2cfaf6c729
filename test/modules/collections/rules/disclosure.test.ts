import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { AccessLimitError } from '../../../../ledger/state/meter.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { concatBytes, EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { anchorOf, type Disclosure, disclosed } from '../../../../modules/collections/rules/disclosure.ts';
import { createWithFolders } from '../../../../modules/collections/rules/membership.ts';
import { isKey } from '../../../../modules/collections/rules/version.ts';
import {
  alice,
  applyTransactions,
  bob,
  CHAIN_ID,
  createTestLedger,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';
import { anchoring, bidOf, creating } from './versions.ts';

function start() {
  const { rules, start } = createTestLedger();
  let state = start;
  function send(sender: TestAccount, ...operations: Operation[]): void {
    const applied = applyTransactions(rules, state, [transaction(sender, operations)]);
    expect(verdict(applied.receipts[0]!)).toBe('ok');
    state = applied.state;
  }
  const view = () => new Overlay(state.tree);
  const open = ({ version, body }: Disclosure, on = view(), chainId = CHAIN_ID) =>
    disclosed({ state: on, chainId }, version, body);
  send(alice, creating(), creating('other'));
  return { send, view, open, time: () => state.header.time };
}

it('shows a value with its anchor, once its author has anchored it', () => {
  const { send, view, open, time } = start();
  const bid = bidOf(bob, '1.85');
  send(alice, anchoring(bid));
  expect([open(bid), anchorOf(view(), bob.address, bid.id)]).toEqual([null, null]);
  send(bob, anchoring(bid));
  const anchor = { collection: 'bids', account: bob.address, member: 'org1', time: time() };
  expect(anchorOf(view(), bob.address, bid.id)).toEqual(anchor);
  expect(open(bid)).toEqual({ ...anchor, key: 'Äpfel', value: utf8('1.85'), versionId: bid.id });
  expect(open(bid, view(), 'another' as ChainId)).toBeNull();
});

it('shows nothing that is anchored in another collection, or is no value', () => {
  const { send, open } = start();
  const misplaced = bidOf(bob, '1.85');
  const others = [bidOf(bob, '{}', { kind: 'state' }), bidOf(bob, '', { kind: 'changes' })];
  send(bob, anchoring(misplaced, 'other'), ...others.map(each => anchoring(each)));
  expect([misplaced, ...others].map(each => open(each))).toEqual([null, null, null]);
});

it('shows a value in a folder only if its member has anchored it', () => {
  const { send, open } = start();
  const planted = testAccount(1, 20);
  const holders = { threshold: 1, keys: planted.keys };
  send(
    alice,
    creating('offers', createWithFolders),
    op(addAccount, { member: member('org1'), holders, roles: ['submit'] }),
  );
  function isShown(author: TestAccount, key: string, collection = 'offers'): boolean {
    const bid = bidOf(author, '1.85', { collection, key });
    send(author, anchoring(bid, collection));
    return open(bid) !== null;
  }
  expect(['org1/a', 'a', 'org0/a', '/a'].map(key => isShown(bob, key))).toEqual([true, true, false, false]);
  expect([isShown(planted, 'org1/a'), isShown(bob, 'org0/a', 'bids')]).toEqual([false, true]);
});

it('shows nothing else for changed bytes, and never throws', async () => {
  const { send, open } = start();
  const bid = bidOf(bob, '1.85');
  const { version, body } = bid;
  send(bob, anchoring(bid));
  const shown = open(bid);
  const headerLength = version.length - 33 - 64;
  for (const [at, byte] of version.entries()) {
    expect(open({ version: version.subarray(0, at), body })).toBeNull();
    for (const bits of [1, 2, 0x80, 0xff])
      expect(at < headerLength ? [null] : [null, shown]).toContainEqual(
        open({ version: version.with(at, byte ^ bits), body }),
      );
  }
  const bodies = [EMPTY, body.subarray(32), concatBytes(body, utf8('0')), body.with(0, 0), body.with(-1, 0)];
  for (const other of bodies) expect(open({ version, body: other })).toBeNull();
  expect(open({ version: concatBytes(version, utf8('0')), body })).toBeNull();
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 400 }), bytes => open({ version: bytes, body }) === null));
});

it('weighs the body before it is hashed', () => {
  const { send, view, open } = start();
  const [short, long] = [bidOf(bob, ''), bidOf(bob, 'x'.repeat(128_000))];
  send(bob, anchoring(short), anchoring(long));
  function weightOf(bid: Disclosure, weightMax: number): number {
    const state = view();
    state.meter.startOperations(null, weightMax);
    open(bid, state);
    return state.meter.weight;
  }
  expect(weightOf(long, 2_000) - weightOf(short, 2_000)).toBe(1_000);
  expect(() => weightOf(long, 1_000)).toThrow(AccessLimitError);
});

it('takes each character in a key but controls and surrogates', () => {
  const differing: number[] = [];
  for (let code = 0; code <= 0x10ffff; code++) {
    const character = String.fromCodePoint(code);
    if (isKey(character) === /[\p{Cc}\p{Cs}]/u.test(character)) differing.push(code);
  }
  expect(differing).toEqual([]);
});
