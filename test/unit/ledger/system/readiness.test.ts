/** Changes that wait until enough validators have declared that they are ready, and proposals that meet or end. */

import { describe, expect, it } from 'vitest';
import { checkAgainstState, createAdmissionContext } from '../../../../ledger/admission.ts';
import { buildBlock, sourceOf } from '../../../../ledger/build.ts';
import { configAfter } from '../../../../ledger/chain-config.ts';
import { identify } from '../../../../ledger/crypto/ids.ts';
import { binaryPayload } from '../../../../ledger/module/installed.ts';
import { type Context, done } from '../../../../ledger/module/operation.ts';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import { removeNode } from '../../../../ledger/system/members/remove-node.ts';
import type { FirstChange } from '../../../../ledger/system/validators/change.ts';
import { declareReady } from '../../../../ledger/system/validators/declare-ready.ts';
import { proposalsOfValidators } from '../../../../ledger/system/validators/proposal.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { proposeEngine } from '../../../../ledger/system/validators/propose-engine.ts';
import { proposeModule } from '../../../../ledger/system/validators/propose-module.ts';
import { proposeParameters } from '../../../../ledger/system/validators/propose-parameters.ts';
import { proposeReplacement } from '../../../../ledger/system/validators/propose-replacement.ts';
import { proposeUnchecked } from '../../../../ledger/system/validators/propose-unchecked.ts';
import { AWAITED_MAX, lacksDeclaration, roundMsOf } from '../../../../ledger/system/validators/readiness.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../../ledger/system/validators/withdraw.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Receipt } from '../../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../../../ledger/types/transaction.ts';
import { awaitedAfter, declaration } from '../declaring.ts';
import {
  account,
  addSpareNodes,
  alice,
  applyTransactions,
  bob,
  createTestLedger,
  type GenesisJson,
  key,
  manager,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../fixtures.ts';

const [FIRST, SECOND] = ['a1'.repeat(32), 'b2'.repeat(32)] as [Hash, Hash];
const NEW = 10;

const changing = (change: FirstChange) => op(propose, { change });
const adding = (power = 10) =>
  changing({ type: 'add', key: key(100 + NEW), power, member: member('org0'), name: 'new' });
const removing = (i: number) => changing({ type: 'remove', key: key(100 + i) });
const running = (hash: Hash, from = 0, name = 'counter') => op(proposeModule, { name, hash, from });
const writing = { kind: 'counter.add', payload: encode(binaryPayload, {}) };
const kindsOf = (receipt: Receipt | undefined) => receipt!.events.map(({ kind }) => kind.replace('validators.', ''));

/** Validators 0 to 3 have a power of 10 each. `alice` has the first, `bob` the second, and `manager` the other two. */
function network(change?: (json: GenesisJson) => void) {
  const ledger = createTestLedger(json => {
    addSpareNodes(json);
    change?.(json);
  });
  function apply({ state, height }: Context) {
    state.set('counter/total', Uint8Array.of(0, 3, height));
    return done;
  }
  // The blocks of a copy would not be recorded.
  const rules = Object.assign(ledger.rules, { host: () => ({ apply }) });
  const sent = (sender: TestAccount, operation: Operation) =>
    transaction(sender, [operation], { validUntil: net.state.header.time + 600_000 });
  const net = {
    rules,
    sent,
    state: ledger.start,
    block(transactions: readonly IdentifiedTransaction[] = [], laterMs = 100) {
      const { state, receipts } = applyTransactions(rules, net.state, transactions, net.state.header.time + laterMs);
      net.state = state;
      return receipts;
    },
    send: (sender: TestAccount, operation: Operation) => net.block([sent(sender, operation)])[0]!,
    /** In one block, with the votes of all. Returns the id of the proposal. */
    pass(operation: Operation) {
      const proposal = sent(alice, operation);
      const votes = [bob, manager].map(each => sent(each, op(vote, { proposal: proposal.id })));
      expect(net.block([proposal, ...votes]).map(verdict)).toEqual(['ok', 'ok', 'ok']);
      return proposal.id;
    },
    declarations: (subject: string, ...validators: number[]) =>
      validators.map(i => declaration(net.state, key(100 + i), subject)),
    declare: (subject: string, ...validators: number[]) => net.block(net.declarations(subject, ...validators)),
    awaited: () => awaitedAfter(rules, net.state),
    engine: () => configAfter(rules, net.state).engine,
    modules: () => net.state.voted.modules.map(({ name, hash, from }) => `${name} ${hash.slice(0, 2)} from ${from}`),
    /** Lets the first version run. */
    install() {
      net.pass(running(FIRST));
      net.declare(`counter ${FIRST}`, 0, 1, 2);
    },
  };
  return net;
}

const under = (engine: string) => (json: GenesisJson) => {
  json.consensus.engine = engine;
};

describe('a change that has passed', () => {
  it('is made only by the declarations of a quorum of the set after it', () => {
    const net = network();
    const id = net.pass(adding());
    expect(net.declare(id, 0, 1, 2).map(kindsOf)).toEqual([['ready'], ['ready'], ['ready']]);
    expect(net.state.validators).toHaveLength(4);
    expect(kindsOf(net.declare(id, NEW)[0])).toEqual(['ready', 'changed']);
    expect([net.state.validators.length, net.awaited()]).toEqual([5, []]);
    expect(net.declare(id, 3).map(kindsOf)).toEqual([[]]);
  });

  it('does not count the validator that it removes', () => {
    const net = network();
    const id = net.pass(removing(3));
    net.declare(id, 0, 1, 3);
    expect(net.state.validators).toHaveLength(4);
    net.declare(id, 2);
    expect(net.state.validators).toHaveLength(3);
  });

  it.each([
    ['from raft to pbft', 'raft', 'pbft'],
    ['from pbft to raft', 'pbft', 'raft'],
  ] as const)('%s needs a quorum of both engines', (_, from, engine) => {
    const net = network(json => {
      under(from)(json);
      json.validators[0]!.power = 11;
    });
    const id = net.pass(op(proposeEngine, { engine }));
    net.declare(id, 0, 1);
    expect(net.engine()).toBe(from);
    net.declare(id, 2);
    expect(net.engine()).toBe(engine);
  });

  it('waits for releases that have the next rules', () => {
    const net = network();
    const id = net.pass(changing({ type: 'rules', version: RULES_VERSION_MAX + 1 }));
    net.declare(id, 0, 1);
    expect(net.state.rulesVersion).toBe(RULES_VERSION_MAX);
    net.declare(id, 3);
    expect(net.state.rulesVersion).toBe(RULES_VERSION_MAX + 1);
  });

  it('needs no declarations for the validators of pow', () => {
    const net = network(json => {
      under('pow')(json);
      for (const each of json.validators) each.member = 'org0';
    });
    expect(kindsOf(net.send(alice, removing(3)))).toEqual(['proposed', 'voted', 'changed']);
  });

  it('waits for the new key of a validator that is needed, unless it is proposed unchecked', () => {
    const alone = (json: GenesisJson) => void json.validators.splice(1);
    const change = { type: 'replace', key: key(100), newKey: key(100 + NEW) } as const;
    const [checked, unchecked] = [network(alone), network(alone)];
    checked.declare(checked.send(alice, op(proposeReplacement, change)).transaction, 0);
    unchecked.declare(unchecked.send(alice, op(proposeUnchecked, { change })).transaction, 0);
    expect([checked, unchecked].map(net => net.state.validators[0]!.key)).toEqual([change.key, change.newKey]);
  });

  it('does not count a declaration of an earlier round, whose validator may have failed since', () => {
    const net = network();
    const id = net.pass(removing(3));
    net.declare(id, 0, 1);
    const lacking = () =>
      [0, 1, 2].filter(i => lacksDeclaration(net.awaited()[0]!, key(100 + i), net.state.header.height));
    net.block([], roundMsOf(net.rules));
    expect(lacking()).toEqual([2]);
    net.declare(id, 2);
    expect([net.state.validators.length, lacking()]).toEqual([4, [0, 1]]);
    net.declare(id, 0, 1);
    expect(net.state.validators).toHaveLength(3);
  });

  it('needs new declarations after another change, which may have stopped a validator', () => {
    const net = network();
    const removal = net.pass(removing(0));
    net.pass(running(FIRST));
    net.declare(removal, 2, 3);
    // Validator 3 stops at the module, so the three that stay would be no quorum.
    net.declare(`counter ${FIRST}`, 0, 1, 2);
    net.declare(removal, 1, 2);
    expect([net.modules().length, net.state.validators.length]).toEqual([1, 4]);
    net.declare(removal, 3);
    expect(net.state.validators).toHaveLength(3);
  });

  it('shares no block with another one', () => {
    const net = network();
    const [removal, rules] = [
      net.pass(removing(0)),
      net.pass(changing({ type: 'rules', version: RULES_VERSION_MAX + 1 })),
    ];
    net.block([...net.declarations(removal, 1, 2, 3), ...net.declarations(rules, 1, 2, 3)]);
    expect([net.state.validators.length, net.state.rulesVersion]).toEqual([3, RULES_VERSION_MAX]);
  });

  it('waits no longer while a vote for it is withdrawn', () => {
    const net = network();
    const proposal = net.pass(removing(3));
    expect(verdict(net.send(bob, op(vote, { proposal })))).toBe('ALREADY_VOTED');
    net.send(manager, op(withdraw, { proposal }));
    net.declare(proposal, 0, 1, 2);
    expect([net.state.validators.length, net.awaited()]).toEqual([4, []]);
    expect(kindsOf(net.send(manager, op(vote, { proposal })))).toEqual(['voted', 'passed']);
  });

  it('lapses if it has become impossible', () => {
    const net = network();
    const id = net.pass(adding());
    for (const seed of [5_000, 5_003, 5_006, 5_009]) net.send(alice, op(removeNode, { key: key(seed) }));
    const { events } = net.declare(id, 0, 1, 2, 3).at(-1)!;
    expect(events.at(-1)).toMatchObject({
      kind: 'validators.lapsed',
      attributes: { proposal: id, code: 'NODE_NEEDED' },
    });
    expect([net.state.validators.length, net.awaited()]).toEqual([4, []]);
  });

  it('is refused while too many others wait', () => {
    const others = [testAccount(1, 60), testAccount(1, 61)];
    const net = network(json => {
      json.validators[0]!.power = 1_000;
      for (const [i, each] of others.entries()) {
        const id = `org${3 + i}`;
        json.members.push({ ...json.members[2]!, id, accounts: [account(each, 'submit', 'validate')] });
        json.validators.push({
          ...json.validators[1]!,
          name: id,
          member: id,
          publicKey: account(testAccount(1, 70 + i)).keys[0]!,
        });
      }
    });
    const verdicts = [bob, manager, ...others, alice].flatMap((sender, i) =>
      [0, 1, 2, 3].map(j => {
        const proposed = net.send(sender, adding(1 + 4 * i + j));
        return verdict(sender === alice ? proposed : net.send(alice, op(vote, { proposal: proposed.transaction })));
      }),
    );
    expect(verdicts.slice(AWAITED_MAX - 1, AWAITED_MAX + 1)).toEqual(['ok', 'TOO_MANY_AWAITED']);
  });
});

describe('a declaration', () => {
  it('is valid only with the key of a validator, or of one that a waiting change adds', () => {
    const net = network();
    const codeOf = (sent: IdentifiedTransaction) => {
      const checked = checkAgainstState(net.rules, createAdmissionContext(net.state, net.state.header.time + 1), sent);
      return checked.ok ? checked.value.member : checked.error.code;
    };
    const [own, other, newcomer] = net.declarations('', 1, 2, NEW) as [
      IdentifiedTransaction,
      ...IdentifiedTransaction[],
    ];
    const { body, signatures } = own;
    expect([own, newcomer!].map(codeOf)).toEqual(['org1', 'UNKNOWN_SENDER']);
    expect(codeOf(identify({ body, signatures: other!.signatures }))).toBe('UNKNOWN_SENDER');
    expect(codeOf(identify({ body: { ...body, operations: [...body.operations, removing(0)] }, signatures }))).toBe(
      'UNKNOWN_SENDER',
    );
    expect(codeOf(identify({ body: { ...body, validUntil: body.validUntil + 3_600_000 }, signatures }))).toBe(
      'BEYOND_WINDOW',
    );
    net.pass(adding());
    expect(codeOf(newcomer!)).toBe('org0');
  });

  it('cannot be sent by an account', () => {
    const net = network();
    const subject = net.pass(removing(3));
    expect(verdict(net.send(alice, op(declareReady, { validator: key(100), subject, height: 1 })))).toBe(
      'NOT_AUTHORISED',
    );
  });
});

describe('a module', () => {
  it('runs only once a quorum has declared, however late that is', () => {
    const net = network();
    net.pass(running(FIRST));
    net.declare(`counter ${FIRST}`, 0, 1);
    net.declare(`counter ${SECOND}`, 2, 3);
    expect([net.modules(), verdict(net.send(bob, running(FIRST)))]).toEqual([[], 'NOTHING_TO_CHANGE']);
    net.declare(`counter ${FIRST}`, 3);
    expect(net.modules()).toEqual(['counter a1 from 6']);
  });

  it('keeps its height, and counts only the declarations of the last blocks before it', () => {
    const net = network();
    net.pass(running(FIRST, 10));
    expect(net.declare(`counter ${FIRST}`, 0, 1, 2).flatMap(kindsOf)).toEqual([]);
    while (net.state.header.height < 5) net.block();
    net.declare(`counter ${FIRST}`, 0, 1, 2);
    while (net.modules().length === 0) net.block();
    expect(net.modules()).toEqual(['counter a1 from 10']);
  });

  it('does not come into force with another one, unless one quorum is ready for both', () => {
    const net = network();
    net.pass(running(FIRST));
    net.pass(running(SECOND, 0, 'other'));
    net.block([...net.declarations(`counter ${FIRST}`, 0, 1, 2), ...net.declarations(`other ${SECOND}`, 1, 2, 3)]);
    net.block();
    expect(net.modules()).toEqual(['counter a1 from 4']);
  });

  it('is upgraded only once the validators have tried all that it has written, for which proposers hold it back', () => {
    const net = network();
    const subject = `counter ${SECOND}`;
    const takes = () => {
      const { id: parent, header } = net.state;
      const request = { parent, time: header.time + 100, proposer: key(100), seal: EMPTY };
      const source = sourceOf([net.sent(bob, writing), net.sent(alice, removing(9))]);
      return runToCompletion(buildBlock(net.rules, net.state, source, request)).block.transactions.length;
    };
    net.install();
    net.pass(running(SECOND));
    expect(takes()).toBe(2);
    net.block([...net.declarations(subject, 0, 1, 2), net.sent(bob, writing)]);
    net.block();
    expect([net.modules(), takes()]).toEqual([['counter a1 from 3'], 1]);
    net.block([], roundMsOf(net.rules));
    expect(takes()).toBe(2);
    net.declare(subject, 0, 1, 2);
    expect(net.modules()).toEqual(['counter b2 from 8']);
  });
});

describe('a proposal', () => {
  it.each([
    ['an earlier block', 1],
    ['the last block before the upgrade', 0],
  ])('to call off an upgrade ends when that comes into force, if it is of %s', (_, blocks) => {
    const net = network();
    net.install();
    net.pass(running(SECOND));
    const callOff = net.sent(alice, running(FIRST));
    if (blocks > 0) net.block([callOff]);
    net.block([...(blocks > 0 ? [] : [callOff]), ...net.declarations(`counter ${SECOND}`, 0, 1, 2)]);
    expect(verdict(net.send(manager, op(vote, { proposal: callOff.id })))).toBe('UNKNOWN_PROPOSAL');
  });

  it('to call off a value ends when that comes into force', () => {
    const net = network();
    const setting = (value: number) =>
      op(proposeParameters, { values: [{ name: 'limits.operationsMax', value }], from: 4 });
    const scheduling = net.send(manager, setting(50)).transaction;
    net.send(alice, op(vote, { proposal: scheduling }));
    const proposal = net.send(alice, setting(100)).transaction;
    expect(verdict(net.send(manager, op(vote, { proposal })))).toBe('UNKNOWN_PROPOSAL');
  });

  it('ends when a later transaction of its own block decides the same module', () => {
    const net = network();
    const [first, second] = [net.sent(bob, running(FIRST)), net.sent(alice, running(SECOND))];
    net.block([first, second, net.sent(manager, op(vote, { proposal: second.id }))]);
    expect(verdict(net.send(manager, op(vote, { proposal: first.id })))).toBe('UNKNOWN_PROPOSAL');
  });

  it.each([
    ['a validator', adding()],
    ['a new key', op(proposeReplacement, { key: key(100), newKey: key(100 + NEW) })],
    ['an engine', op(proposeEngine, { engine: 'raft' })],
  ])('of %s is one, if three members send it in one block', (_, operation) => {
    const net = network();
    const receipts = net.block([alice, bob, bob, manager].map(each => net.sent(each, operation)));
    expect(receipts.map(verdict)).toEqual(['ok', 'ok', 'ALREADY_VOTED', 'ok']);
    expect(kindsOf(receipts[3])).toEqual(['voted', 'passed']);
    const open = proposalsOfValidators(net.state.tree, net.state.header.time);
    expect([...open]).toMatchObject([[receipts[0]!.transaction, { votes: ['org0', 'org1', 'org2'] }]]);
  });

  it('is no vote for the same change without its check', () => {
    const net = network();
    net.send(alice, op(proposeUnchecked, { change: { type: 'module', name: 'counter', hash: FIRST, from: 0 } }));
    expect(kindsOf(net.send(manager, running(FIRST)))).toEqual(['proposed', 'voted']);
  });
});
