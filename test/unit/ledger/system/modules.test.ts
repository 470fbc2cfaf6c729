/** Votes on installed modules under version 7 of the rules. readiness.test.ts has what later ones add. */

import { expect, it } from 'vitest';
import { BlockExecution } from '../../../../ledger/execute.ts';
import { MODULES_INSTALLED } from '../../../../ledger/rules-version.ts';
import { moduleVersions, scheduledModules } from '../../../../ledger/system/validators/module-change.ts';
import { proposeModule } from '../../../../ledger/system/validators/propose-module.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { alice, applyTransactions, bob, createTestLedger, manager, op, transaction, verdict } from '../fixtures.ts';

const FIRST = 'a1'.repeat(32);
const SECOND = 'b2'.repeat(32);
const proposing = (hash, from = 0, name = 'counter') => op(proposeModule, { name, hash, from });

/** `manager` has half of the power, and `alice` and `bob` have a quarter each. */
function network({ rules, start } = createTestLedger(undefined, MODULES_INSTALLED)) {
  const net = {
    state: start,
    block(...transactions) {
      const { state, receipts } = applyTransactions(rules, net.state, transactions, net.state.header.time + 100);
      net.state = state;
      return receipts;
    },
    /** In one block. Returns the receipt of the proposal if that is refused, and otherwise that of a second vote. */
    decide(operation) {
      const proposal = transaction(manager, [operation]);
      const receipts = net.block(proposal, transaction(alice, [op(vote, { proposal: proposal.id })]));
      return receipts.find(({ succeeded }) => !succeeded) ?? receipts[1];
    },
    running: () => net.state.voted.modules.map(({ hash, from }) => `${hash.slice(0, 2)} from ${from}`),
    scheduled: () => (scheduledModules.get(net.state.tree) ?? []).map(({ hash }) => hash.slice(0, 2)),
  };
  return net;
}

/** A ledger whose node has every bundle. */
function installed() {
  const ledger = createTestLedger(undefined, MODULES_INSTALLED);
  return { ...ledger, rules: Object.assign(ledger.rules, { host: () => ({}) }) };
}

it('a module runs from the block after the vote, which a node without its bundle does not execute', () => {
  const ledger = createTestLedger(undefined, MODULES_INSTALLED);
  const net = network(ledger);
  expect(net.decide(proposing(FIRST)).events.at(-1).attributes).toMatchObject({
    change: 'module',
    concerns: `counter ${FIRST}`,
  });
  expect(net.running()).toEqual(['a1 from 2']);
  expect(() => new BlockExecution(ledger.rules, net.state, net.state.header.time + 1)).toThrow(
    expect.objectContaining({ code: 'MODULE_NOT_INSTALLED', data: { name: 'counter', hash: FIRST, from: 2 } }),
  );
});

it('a module waits for its height, and a later vote replaces what is scheduled', () => {
  const net = network();
  net.decide(proposing(FIRST, 100));
  expect(verdict(net.decide(proposing(FIRST, 100)))).toBe('NOTHING_TO_CHANGE');
  net.decide(proposing(SECOND, 5));
  expect([net.running(), net.scheduled()]).toEqual([[], ['b2']]);
  net.block();
  expect([net.running(), net.scheduled()]).toEqual([['b2 from 5'], []]);
});

it('an upgrade keeps the earlier versions, and proposing the one that runs calls it off', () => {
  const net = network(installed());
  net.decide(proposing(FIRST));
  expect(verdict(net.decide(proposing(FIRST)))).toBe('NOTHING_TO_CHANGE');
  net.decide(proposing(SECOND, 100));
  expect(verdict(net.decide(proposing(FIRST)))).toBe('ok');
  expect([net.running(), net.scheduled()]).toEqual([['a1 from 2'], []]);
  net.decide(proposing(SECOND));
  expect(net.running()).toEqual(['b2 from 6']);
  expect(moduleVersions.get(net.state.tree, 'counter').map(({ hash }) => hash)).toEqual([FIRST, SECOND]);
});

it('a decision closes the other proposals for its module, which were made for another predecessor', () => {
  const net = network();
  const [{ transaction: proposal }] = net.block(transaction(bob, [proposing(SECOND)]));
  net.decide(proposing(FIRST, 100));
  expect(verdict(net.block(transaction(manager, [op(vote, { proposal })]))[0])).toBe('UNKNOWN_PROPOSAL');
});

it('a network has at most 64 installed modules', () => {
  const net = network();
  const proposals = Array.from({ length: 65 }, (_, i) =>
    transaction(manager, [proposing(FIRST, 100, `m${'x'.repeat(i % 13)}${'y'.repeat(i / 13)}`)]),
  );
  const receipts = net.block(
    ...proposals.flatMap(each => [each, transaction(alice, [op(vote, { proposal: each.id })])]),
  );
  expect(receipts.slice(-3, -1).map(verdict)).toEqual(['ok', 'TOO_MANY_MODULES']);
});

it('no vote can name a built-in module', () => {
  const bytes = encode(proposeModule.schema, { name: 'tokenx', hash: FIRST, from: 0 });
  expect(decode(proposeModule.schema, bytes.with(6, 's'.charCodeAt(0))).ok).toBe(false);
});
