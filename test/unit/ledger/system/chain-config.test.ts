/** Votes on the parameters and on the engine. */

import { describe, expect, it } from 'vitest';
import { configAfter } from '../../../../ledger/chain-config.ts';
import { activeSet } from '../../../../ledger/system/validators/active-set.ts';
import { sectionsOf } from '../../../../ledger/system/validators/parameter-change.ts';
import { PARAMETER_RANGES, parameterValue } from '../../../../ledger/system/validators/parameter-ranges.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { proposeEngine } from '../../../../ledger/system/validators/propose-engine.ts';
import { proposeParameters } from '../../../../ledger/system/validators/propose-parameters.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { EPOCHS_MAX, mergeValues, SCHEDULED_MAX, schedule } from '../../../../ledger/system/validators/voted.ts';
import type { VotableEngine } from '../../../../ledger/types/epoch.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { applyAndDeclare } from '../declaring.ts';
import {
  alice,
  bob,
  clerk,
  createTestLedger,
  type GenesisJson,
  key,
  manager,
  op,
  type TestAccount,
  transaction,
  verdict,
} from '../fixtures.ts';

type Values = Readonly<Record<string, number>>;

const listOf = (values: Values) => Object.entries(values).map(([name, value]) => ({ name, value }));
const setting = (values: Values, from = 0) => op(proposeParameters, { values: mergeValues([], listOf(values)), from });
const moving = (engine: VotableEngine) => op(proposeEngine, { engine });
const voting = (proposal: TransactionId) => op(vote, { proposal });

/** `manager` has half of the power, and `alice` and `bob` have a quarter each. */
function network(change?: (json: GenesisJson) => void, rulesVersion?: number) {
  const { rules, start } = createTestLedger(change, rulesVersion);
  const net = {
    state: start,
    block(...sent: [TestAccount, Operation][]) {
      const transactions = sent.map(([sender, operation]) => transaction(sender, [operation]));
      const { state, receipts } = applyAndDeclare(rules, net.state, transactions, net.state.header.time + 100);
      net.state = state;
      return receipts;
    },
    send: (sender: TestAccount, operation: Operation) => net.block([sender, operation])[0]!,
    open: (operation: Operation) => net.send(manager, operation).transaction,
    /** Returns the receipt of the proposal if that is refused, and otherwise that of a second vote. */
    decide(operation: Operation) {
      const proposed = net.send(manager, operation);
      return proposed.succeeded ? net.send(alice, voting(proposed.transaction)) : proposed;
    },
    engine: () => configAfter(rules, net.state).engine,
    value: (name: string) => parameterValue(sectionsOf(net.state.tree, configAfter(rules, net.state)), name),
    scheduled: () => schedule.get(net.state.tree) ?? [],
  };
  return net;
}

const under = (engine: string) => (json: GenesisJson) => {
  json.consensus.engine = engine;
};

describe('a vote on parameters', () => {
  it('needs version 7 of the rules, and the role validate', () => {
    const change = setting({ 'limits.operationsMax': 10 });
    expect(() => network(undefined, 6).send(manager, change)).toThrow('UNKNOWN_OPERATION');
    expect(verdict(network().send(clerk, change))).toBe('NOT_AUTHORISED');
  });

  it('applies from the block after the one that decides it', () => {
    const net = network();
    const proposal = net.open(setting({ 'limits.blockTransactionsMax': 10 }));
    const filling = Array.from({ length: 11 }, (): [TestAccount, Operation] => [clerk, voting(proposal)]);
    const [deciding] = net.block([alice, voting(proposal)], ...filling);
    expect(deciding!.events.slice(1)).toEqual([
      { kind: 'validators.scheduled', attributes: { from: '3' } },
      {
        kind: 'validators.changed',
        attributes: { proposal, change: 'parameters', concerns: 'limits.blockTransactionsMax=10' },
      },
    ]);
    expect(() => net.block(...filling)).toThrow('BLOCK_FULL');
    expect(net.scheduled()).toEqual([]);
  });

  it('waits for the height that it states, or follows a vote that comes later', () => {
    const net = network();
    net.decide(setting({ 'consensus.driftMs': 700, 'contracts.gasMax': 20_000_000 }, 5));
    const seen = [3, 4].map(() => {
      net.block();
      return [net.value('consensus.driftMs'), net.value('contracts.gasMax')];
    });
    expect(seen).toEqual([
      [500, 2 ** 24],
      [700, 20_000_000],
    ]);
    const late = net.decide(setting({ 'consensus.driftMs': 800 }, 2));
    expect(late.events).toContainEqual({ kind: 'validators.scheduled', attributes: { from: '7' } });
  });

  it.each([
    [{ 'limits.nothing': 1 }, 'UNKNOWN_PARAMETER', 'limits.nothing'],
    [{ 'contracts.firstBlockNumber': 1 }, 'UNKNOWN_PARAMETER', 'contracts.firstBlockNumber'],
    [{ 'limits.windowMs': 700_000 }, 'PARAMETER_FIXED', 'limits.windowMs'],
    [{ 'limits.operationsMax': 100 }, 'NOTHING_TO_CHANGE', ''],
    [{}, 'NOTHING_TO_CHANGE', ''],
    [{ 'limits.offlineWindowMs': 600_000 }, 'PARAMETER_OUT_OF_RANGE', 'limits.offlineWindowMs from 2592000000 on'],
    [
      { 'limits.transactionBytesMax': 16_384 },
      'PARAMETERS_CONFLICT',
      'limits.eventBytesMax needs limits.transactionBytesMax of at least 131072',
    ],
    [
      { 'consensus.blockIntervalMinMs': 10_001 },
      'PARAMETERS_CONFLICT',
      'consensus.blockIntervalMinMs needs consensus.heartbeatMs of at least 10001',
    ],
    [
      { 'contracts.gasMax': 2 ** 24 + 1, 'consensus.viewTimeoutMsMax': 5_999 },
      'PARAMETERS_CONFLICT',
      'contracts.gasMax needs consensus.viewTimeoutMsMax of at least 6000',
    ],
  ])('refuses %o when it is proposed', (values, code, concerns) => {
    expect(network().send(manager, setting(values))).toMatchObject({ code, concerns });
  });

  it('refuses the values next to each range', () => {
    const net = network();
    for (const [name, { min, max }] of PARAMETER_RANGES)
      for (const value of [min - 1, max + 1].filter(Number.isSafeInteger))
        expect(net.send(manager, setting({ [name]: value }))).toMatchObject({
          code: 'PARAMETER_OUT_OF_RANGE',
          concerns: `${name} from ${min} to ${max}`,
        });
  });

  it.each(['min', 'max'] as const)('can undo the %s of all parameters at once', end => {
    const net = network();
    const ranges = [...PARAMETER_RANGES].filter(([name]) => name !== 'limits.offlineWindowMs');
    const before = Object.fromEntries(ranges.map(([name]) => [name, net.value(name)]));
    for (const values of [Object.fromEntries(ranges.map(([name, range]) => [name, range[end]])), before]) {
      expect(verdict(net.decide(setting(values)))).toBe('ok');
      for (const { name, value } of listOf(values)) expect(net.value(name)).toBe(value);
    }
  });

  it('keeps the times of pow, but changes its limits', () => {
    const net = network(under('pow'));
    expect(verdict(net.decide(setting({ 'consensus.driftMs': 700 })))).toBe('PARAMETER_FIXED');
    expect(verdict(net.decide(setting({ 'limits.operationsMax': 10 })))).toBe('ok');
  });

  it.each([
    [{ 'limits.transactionBytesMax': 262_144 }, { 'limits.blockBytesMax': 200_000 }],
    [{ 'contracts.gasMax': 30_000_000 }, { 'consensus.viewTimeoutMs': 500 }],
  ])('decides only one of %o and %o, also in one block', (first, second) => {
    const net = network();
    const [one, other] = [net.open(setting(first)), net.open(setting(second))];
    expect(net.block([alice, voting(one)], [alice, voting(other)]).map(verdict)).toEqual(['ok', 'PARAMETERS_CONFLICT']);
    expect(verdict(net.send(bob, voting(other)))).toBe('PARAMETERS_CONFLICT');
  });

  it('closes the other proposals for its parameters', () => {
    const net = network();
    const other = net.open(setting({ 'consensus.driftMs': 700, 'limits.operationsMax': 20 }));
    net.decide(setting({ 'limits.operationsMax': 10 }));
    expect(verdict(net.send(alice, voting(other)))).toBe('UNKNOWN_PROPOSAL');
  });

  it('must fit what is scheduled, and can call that off', () => {
    const net = network();
    net.decide(setting({ 'limits.blockBytesMax': 200_000 }, 1_000));
    const larger = { 'limits.transactionBytesMax': 262_144 };
    expect(verdict(net.decide(setting(larger)))).toBe('PARAMETERS_CONFLICT');
    net.decide(setting({ 'limits.blockBytesMax': net.value('limits.blockBytesMax') }, 1_000));
    expect(net.scheduled()).toEqual([]);
    expect(verdict(net.decide(setting(larger)))).toBe('ok');
  });

  it('is possible for the next block when the schedule is full', () => {
    const net = network();
    for (let i = 0; i < SCHEDULED_MAX; i++) net.decide(setting({ 'limits.operationsMax': 10 + i }, 1_000 + i));
    expect(verdict(net.decide(setting({ 'consensus.driftMs': 700 }, 2_000)))).toBe('SCHEDULE_FULL');
    expect(verdict(net.decide(setting({ 'consensus.driftMs': 700 }, 1_000)))).toBe('ok');
    net.decide(setting({ 'consensus.driftMs': 600 }));
    expect(net.value('consensus.driftMs')).toBe(600);
  });
});

describe('a vote on the engine', () => {
  it('ends the old engine with the block that decides it', () => {
    const net = network(under('raft'));
    const before = net.state.header.nextValidatorsHash;
    expect(net.decide(moving('pbft')).events.at(-1)!.attributes).toMatchObject({ change: 'engine', concerns: 'pbft' });
    expect(net.state.voted.epochs).toEqual([{ engine: 'pbft', after: 3 }]);
    expect(activeSet.get(net.state.tree)!.since).toBe(3);
    expect(net.state.header.nextValidatorsHash).not.toBe(before);
  });

  it('needs a quorum of the new engine, too', () => {
    const net = network(json => {
      json.consensus.engine = 'raft';
      json.validators[0]!.power = 1;
    });
    const proposed = net.send(manager, moving('pbft'));
    expect(proposed.events.at(-1)!.attributes).toMatchObject({ inFavour: '20', needed: '21' });
    net.send(manager, moving('paxos'));
    expect(net.engine()).toBe('paxos');
  });

  it('needs every validator if the new one tolerates less', () => {
    const net = network();
    const proposal = net.open(moving('raft'));
    net.send(alice, voting(proposal));
    expect(net.engine()).toBe('pbft');
    net.send(bob, voting(proposal));
    expect(net.engine()).toBe('raft');
  });

  it('refuses the engine in force, and networks under pos and pow', () => {
    expect(verdict(network().decide(moving('pbft')))).toBe('NOTHING_TO_CHANGE');
    for (const engine of ['pos', 'pow'])
      expect(network(under(engine)).decide(moving('raft'))).toMatchObject({ code: 'ENGINE_FIXED', concerns: engine });
  });

  it('shares no block with a change of the validators', () => {
    for (const isEngineFirst of [true, false]) {
      const net = network(under('raft'), 7);
      const engine = net.open(moving('pbft'));
      const power = net.open(op(propose, { change: { type: 'power', key: key(100), power: 11 } }));
      const [first, second] = isEngineFirst ? [engine, power] : [power, engine];
      const receipts = net.block([alice, voting(first)], [alice, voting(second)]);
      expect(receipts.map(verdict)).toEqual(['ok', 'ALREADY_CHANGED']);
    }
  });

  it('is possible a limited number of times', () => {
    const net = network(json => {
      json.consensus.engine = 'raft';
      json.validators[3]!.power = 11;
    });
    for (let i = 0; i < EPOCHS_MAX; i++) net.send(manager, moving(i % 2 === 0 ? 'paxos' : 'raft'));
    expect(verdict(net.send(manager, moving('pbft')))).toBe('TOO_MANY_EPOCHS');
  });
});
