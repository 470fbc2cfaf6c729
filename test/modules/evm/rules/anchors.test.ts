/** Contracts read the anchors of private collections, and check values that are disclosed to them. */
import { decodeEventLog, getAddress, stringToHex } from 'viem';
import { expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import type { Disclosure } from '../../../../modules/collections/rules/disclosure.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import { bytesOf, hexOf } from '../../../../modules/evm/rules/addresses.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import { alice, bob } from '../../../unit/ledger/fixtures.ts';
import { anchoring, bidOf, creating } from '../../collections/rules/versions.ts';
import { artifactOf } from '../contracts.ts';
import { calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const { abi, bytecode } = artifactOf('Auction');
const BOB = evmAddressOf(bob.address);
const argumentsOf = ({ version, body }: Disclosure): Hex[] => [hexOf(version), hexOf(body)];

function start(value: string, rulesVersion?: number) {
  const ledger = createEvmLedger(rulesVersion);
  const bid = bidOf(bob, value);
  ledger.send(alice, creating());
  ledger.send(bob, anchoring(bid));
  const time = BigInt(Math.floor(ledger.state.header.time / 1_000));
  const auction = ledger.deploy(bytecode);
  const ask = (name: string, ...args: unknown[]) => ledger.read(auction, abi, name, ...args);
  function refusalOf(name: string, ...args: unknown[]): string | null {
    const { verdict, receipt } = ledger.send(alice, calling(auction, dataOf(abi, name, ...args)));
    expect(verdict).toBe('REVERTED');
    return revertReasonOf(bytesOf(receipt.concerns as Hex));
  }
  function open(disclosure: Disclosure): unknown {
    const { run } = ledger.send(alice, calling(auction, dataOf(abi, 'open', ...argumentsOf(disclosure))));
    const { topics, data } = run.logs[0]!;
    return decodeEventLog({ abi, topics: [topics[0]!], data }).args;
  }
  return { bid, time, ask, open, refusalOf };
}

it.each(['', '1.85', 'x'.repeat(32), 'x'.repeat(33)])('opens the anchored value "%s" once', value => {
  const { bid, time, ask, open } = start(value);
  expect(open(bid)).toHaveProperty('bid', {
    id: `0x${bid.id}`,
    collection: 'bids',
    key: 'Äpfel',
    author: getAddress(BOB),
    member: 'org1',
    time,
    value: stringToHex(value),
  });
  expect(ask('open', ...argumentsOf({ ...bid, version: bid.version.with(-1, 1) }))).toBe('REVERTED');
});

it('reverts for a value that is not the anchored one', () => {
  const { bid, refusalOf } = start('1.85');
  const other = bidOf(bob, '1.95');
  for (const wrong of [other, { ...bid, body: other.body }, { ...bid, version: bid.body }])
    expect(refusalOf('open', ...argumentsOf(wrong))).toBe('NOT_AN_ANCHORED_VALUE');
});

it('reads an anchor without its value', () => {
  const { bid, time, ask, refusalOf } = start('1.85');
  const id = `0x${bid.id}`;
  expect(ask('anchorOf', BOB, id)).toEqual({ collection: 'bids', member: 'org1', time });
  expect(ask('anchorOf', evmAddressOf(alice.address), id)).toEqual({ collection: '', member: '', time: 0n });
  expect(refusalOf('anchorOf', SIGNER, id)).toBe('NOT_LINKED');
});

it('takes gas for the weight of a check once the free weight of version 7 is used up', () => {
  const { bid, ask } = start('x'.repeat(12_800), 7);
  const [first, late] = [1, 45].map(times => ask('gasOf', ...argumentsOf(bid), times) as bigint);
  const inputBytes = bytesOf(dataOf(abi, 'open', ...argumentsOf(bid))).length;
  const weight = 40 + Math.floor(inputBytes / 4) + 50 + 100;
  expect(first).toBeGreaterThan(3_000n);
  expect(first).toBeLessThan(6_000n);
  expect(late).toBeGreaterThan(3_000 + 200 * weight);
});

it('has neither function under version 6', () => {
  const { bid, refusalOf } = start('1.85', 6);
  expect([refusalOf('open', ...argumentsOf(bid)), refusalOf('anchorOf', BOB, `0x${bid.id}`)]).toEqual([null, null]);
});
