import { expect, test } from 'vitest';
import { laterEpochFrom, recordsFor, writesIn } from '../../../../consensus/handover/records.ts';
import { engines } from '../../../../consensus/registry.ts';
import type { Epoch } from '../../../../ledger/types/epoch.ts';
import { emptyRecords } from '../../../simulation/records.ts';

const RAFT: Epoch = { engine: 'raft', after: 10 };
const PAXOS: Epoch = { engine: 'paxos', after: 20 };
const moduleOf = (epoch: Epoch | null) => engines.get(epoch?.engine ?? 'pbft')!;

/** What a validator has stored that votes from `height` on in `epoch`. */
function storedIn(epoch: Epoch | null, height: number) {
  const writes = [...emptyRecords(epoch?.engine ?? 'pbft', height)].map(([key, value]) => ({ key, value }));
  return new Map(writesIn(epoch, writes, new Map()).map(({ key, value }) => [key, value!]));
}

test('an engine gets its own records back', () => {
  expect(recordsFor([], storedIn(null, 3), moduleOf)).toEqual(emptyRecords('pbft', 3));
  expect(recordsFor([RAFT, PAXOS], storedIn(PAXOS, 25), moduleOf)).toEqual(emptyRecords('paxos', 25));
});

test('a validator that could vote on the last block of an engine votes at once under a later one', () => {
  expect(recordsFor([RAFT], storedIn(null, 10), moduleOf)).toEqual(emptyRecords('raft', 11));
  expect(recordsFor([RAFT, PAXOS], storedIn(null, 10), moduleOf)).toEqual(emptyRecords('paxos', 21));
});

test('a validator that has lost votes beyond the last block of an engine has to recover again', () => {
  expect(recordsFor([RAFT], storedIn(null, 11), moduleOf).size).toBe(0);
  expect(recordsFor([RAFT], new Map(), moduleOf).size).toBe(0);
});

test('records of an epoch that the chain does not have are not used', () => {
  expect(recordsFor([RAFT], storedIn({ engine: 'raft', after: 9 }, 10), moduleOf).size).toBe(0);
});

test('the first write of an engine deletes the records of the one before, and later writes do not', () => {
  const stored = storedIn(null, 3);
  const write = { key: 'record', value: Uint8Array.of(1) };
  const prefixed = { ...write, key: 'raft@10/record' };
  expect(writesIn(RAFT, [write], stored)).toEqual([...[...stored.keys()].map(key => ({ key, value: null })), prefixed]);
  expect(writesIn(RAFT, [write], storedIn(RAFT, 11))).toEqual([prefixed]);
});

test('records tell that the ledger has lost the last block of an engine', () => {
  expect([9, 10].map(final => laterEpochFrom(storedIn(RAFT, 11), final))).toEqual([11, null]);
});
