// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { operationOf, payloadsOf } from '../../../client/transactions/transaction.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { addAccount } from '../../../ledger/system/members/add-account.ts';
import { decode, decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import { jsonValue } from '../../../ledger/types/json-value.ts';
import { DAY_MS } from '../../../ledger/types/timestamp.ts';
import { idOf, version as versionCodec } from '../../../modules/collections/rules/version.ts';
import * as contract from '../../../modules/installed/client/index.ts';
import { KeyIndex } from '../../../modules/installed/rules/key-index.ts';
import { sign } from '../../../modules/installed/rules/signers.ts';
import { checkConformance } from '../../../modules/installed/testing/conformance.ts';
import { MemoryLedger } from '../../../modules/installed/testing/ledger.ts';
import {
  alice,
  bob,
  createTestLedger,
  key,
  runTransactions,
  testAccount,
  transaction,
} from '../../unit/ledger/fixtures.ts';
import { anchoring, bidOf, creating } from '../collections/rules/versions.ts';
import { json, ledgerWith, load, probe, run, said } from './fixtures.ts';

const answer = (ledger, name, params = {}) => {
  const result = ledger.queryJson(name, params);
  return result.ok ? result.value : result.error.code;
};

describe('payloads', () => {
  const ECHO = `
    const all = struct({
      flag: bool, count: uint(9), big: bigUint(32), price: positiveAmount, name: text(5, value => value !== 'no'),
      data: bytes(3), to: address, member: memberId, token: tokenId, digest: hash, due: timestamp,
      items: list(option(oneOf(['a', 'b'])), 2), choice: union({ none: [0, struct({})], some: [1, struct({ n: height })] }),
    });
    const last = entry(all, () => 'echo/last');
    ledgerModule({
      name: 'echo',
      state: { 'echo/last': { entry: last } },
      operations: [operation({ kind: 'echo.set', schema: all, apply({ state }, value) { last.set(state, value); return done; } })],
      queries: [query({ name: 'echo.get', params: struct({}), result: option(all), answer: ({ state }) => last.get(state) })],
    });`;
  const valid = {
    flag: true,
    count: 9,
    big: String(2n ** 255n),
    price: '1',
    name: 'Köln',
    data: 'AQID',
    to: alice.address,
    member: 'org1',
    token: 'QRT',
    digest: 'ab'.repeat(32),
    due: '2030-01-02T03:04:05.006Z',
    items: ['b', null],
    choice: { type: 'some', n: 7 },
  };

  it('of every type reach the state and come back unchanged', () => {
    const ledger = ledgerWith(ECHO);
    expect(answer(ledger, 'echo.get')).toBeNull();
    expect(ledger.send('org0', json('echo.set', valid)).code).toBe('');
    expect(answer(ledger, 'echo.get')).toEqual(valid);
  });

  it.each([
    [{ count: 10 }, '/count'],
    [{ price: '0' }, '/price'],
    [{ price: 1 }, '/price'],
    [{ name: 'no' }, '/name'],
    [{ name: 'Kölns' }, '/name'],
    [{ member: 'Org' }, '/member'],
    [{ items: ['c'] }, '/items/0'],
    [{ choice: { type: 'some' } }, '/choice/n'],
    [{ extra: true }, '/extra'],
  ])('with %j are refused at %s', (change, concerns) => {
    expect(ledgerWith(ECHO).send('org0', json('echo.set', { ...valid, ...change }))).toMatchObject({
      code: 'BAD_PAYLOAD',
      concerns,
    });
  });

  it('need an operation of a module that runs, and an object that cannot pass for another operation', () => {
    const ledger = ledgerWith(ECHO);
    expect(ledger.send('org0', json('echo.other')).code).toBe('NO_SUCH_OPERATION');
    expect(() => ledger.send('org0', json('other.set'))).toThrow(
      expect.objectContaining({ code: 'UNKNOWN_OPERATION' }),
    );
    for (const payload of [[], { kind: 'tokens.transfer' }])
      expect(() => ledger.send('org0', { kind: 'echo.set', payload: encode(jsonValue, payload) })).toThrow(
        expect.objectContaining({ code: 'MALFORMED_PAYLOAD' }),
      );
  });

  it('have one encoding', async () => {
    const bytes = encode(jsonValue, valid);
    const changes = fc.tuple(fc.nat(bytes.length - 1), fc.nat(255));
    await fc.assert(
      fc.asyncProperty(changes, async ([at, byte]) => {
        const changed = bytes.with(at, byte);
        const decoded = decode(jsonValue, changed);
        if (decoded.ok) expect(encode(jsonValue, decoded.value)).toEqual(changed);
      }),
      { numRuns: 2_000 },
    );
  });

  it('are made and read by the client library with their types', () => {
    const { operation, struct, positiveAmount, timestamp, done } = contract;
    const set = operation({
      kind: 'echo.set',
      schema: struct({ price: positiveAmount, due: timestamp }),
      apply: () => done,
    });
    const made = operationOf(set, { price: 5n, due: 1 });
    expect(made).toEqual(json('echo.set', { price: '5', due: '1970-01-01T00:00:00.001Z' }));
    expect(payloadsOf(set, [made, json('echo.set')])).toEqual([{ price: 5n, due: 1 }]);
    expect(() => operationOf(set, { price: 0n, due: 1 })).toThrow(/price: an amount has to be above zero/);
  });
});

describe('tokens', () => {
  const own = contract.moduleAccount('probe');
  const paying = (from, to, amount) => `pay(context, { from: ${from}, to: ${to}, token: 'QRT', amount: ${amount}n })`;
  const OWN = "moduleAccount('probe')";

  it("move from the sender to the module's account, and on", () => {
    const ledger = ledgerWith(
      probe(
        `${paying('sender.address', OWN, 30)}; ${paying(OWN, `'${alice.address}'`, 10)}; say(balanceOf(state, 'QRT', ${OWN}));`,
      ),
    );
    const { events } = ledger.send('org1', json('probe.run'));
    expect(events.map(({ kind }) => kind)).toEqual(['tokens.transferred', 'tokens.transferred', 'probe.said']);
    expect([ledger.address('org1'), own, alice.address].map(each => ledger.balance(each))).toEqual([
      99_999_970n,
      20n,
      10n,
    ]);
  });

  it.each([`'${alice.address}'`, `'${contract.moduleAccount('other')}'`])('never move from %s', from => {
    expect(run(`${paying(from, 'sender.address', 1)};`).failure).toContain("only the sender's tokens and its own");
  });

  it("cannot be sent to a misnamed account of the module's", () => {
    expect(() => load(probe('', "const ESCROW = moduleAccount('escrow');"))).toThrow("the module's own name");
  });

  it('never move backwards', () => {
    expect(run(`${paying('sender.address', OWN, -1)};`).code).toBe('MODULE_FAILED');
  });

  it('refuse the transaction even if the module ignores that a payment has failed', () => {
    expect(run(`${paying(OWN, 'sender.address', 1)}; say('paid');`)).toMatchObject({
      code: 'INSUFFICIENT_BALANCE',
      events: [],
    });
  });
});

it('a module can ask about members, goods and anchors', () => {
  const receipt = run(`
    say(memberExists(state, 'org3')); say(accountOf(state, sender.address).member); say(accountOf(state, '${alice.address}'));
    say(holderOf(state, 'urn:epc:id:sgtin:9521001.000201.1').value); say(wasDelivered(state, '', 'org0', 0).code);
    say(anchorOf(state, sender.address, 'x')); say(disclosed(context, utf8('a'), utf8('b')));
    say(sha256Hex(fromHex(toHex(utf8('abc')))).slice(0, 8));`);
  expect(said(receipt)).toEqual(['true', 'org0', 'null', 'null', 'BAD_ID', 'null', 'null', 'ba7816bf']);
});

describe('what version 8 adds', () => {
  it('tells the operations of a transaction apart', () => {
    const indexesUnder = version =>
      said(
        ledgerWith(probe('say(context.operationIndex);'), version).send('org0', json('probe.run'), json('probe.run')),
      );
    expect([7, 8].map(indexesUnder)).toEqual([
      ['undefined', 'undefined'],
      ['0', '1'],
    ]);
  });

  it('is known to need that version', () => {
    const needed = ['', 'context.operationIndex;', 'disclosed().versionId;'].map(
      body => load(probe(body)).rulesVersionMin,
    );
    expect(needed).toEqual([7, 8, 8]);
  });

  function reveal(body: string, rulesVersion: number) {
    const before = `const kept = entry(struct({ id: text(9), collection: text(9), key: text(9), value: bytes(9), account: address,
      member: memberId, time: timestamp }), () => 'probe/kept');`;
    const { address } = new MemoryLedger();
    const { version, body: salted } = bidOf({ address: address('org1'), keys: bob.keys }, '1.85');
    const id = idOf('test', decodeTrusted(versionCodec, version).header);
    const shown = `const shown = disclosed(context, fromHex('${version.toHex()}'), fromHex('${salted.toHex()}'));`;
    const source = probe(`${shown} ${body}`, before).replace('state: {', "state: { 'probe/kept': { entry: kept },");
    const ledger = ledgerWith(source, rulesVersion);
    ledger.send('org1', creating(), anchoring({ id }));
    return { id, ...ledger.send('org1', json('probe.run')) };
  }

  it('gives a disclosure the id of its version', () => {
    const receipt = reveal('say(shown.versionId);', 8);
    expect(said(receipt)).toEqual([receipt.id]);
    expect(said(reveal('say(shown.versionId);', 7))).toEqual(['undefined']);
  });

  it.each([7, 8])('leaves alone a bundle that stores all that it is given, under version %i', version => {
    const body = `kept.set(state, { id: 'lot-1', ...shown }); say(kept.get(state).id);
      const { chainId, state: s, time, height, sender: by, transaction, emit: e, ...rest } = context;
      emit('probe.said', { ...rest, text: 'all' });`;
    expect(said(reveal(body, version))).toEqual(['lot-1', 'all']);
  });

  it('drops no field that a bundle names', () => {
    expect(reveal("kept.set(state, { id: 'a', ...shown, versionId: 'b' });", 8).failure).toContain(
      '/versionId is no known field',
    );
  });
});

describe('signers', () => {
  const BOARD = `ledgerModule({
    name: 'board',
    events: { 'board.decided': { sum: 'amount' } },
    operations: [operation({
      kind: 'board.decide',
      schema: struct({ sum: amount, note: option(text(9)) }),
      signers: () => ({ members: ['org1', 'org2', 'org3'], needed: 2 }),
      apply({ emit }, { sum }) { emit('board.decided', { sum: String(sum) }); return done; },
    })],
  });`;
  const outcomes =
    ledger =>
    (member, payload = { sum: '5' }) => {
      const { code, events } = ledger.send(member, json('board.decide', payload));
      return code || events.map(({ kind, attributes }) => attributes.missing ?? kind).join(' ') || 'late';
    };

  it('count each member once, for one payload however it is spelled, and for one decision', () => {
    const send = outcomes(ledgerWith(BOARD));
    expect(send('org0')).toBe('NOT_A_SIGNER');
    expect(send('org1')).toBe('1');
    expect(send('org1')).toBe('ALREADY_SIGNED');
    expect(send('org2', { sum: '6' })).toBe('1');
    expect(send('org2', { note: null, sum: '5' })).toBe('0 board.decided');
  });

  const FOUR = BOARD.replace("['org1',", "['org0', 'org1',");
  const DECIDED = '0 board.decided';

  it.each([
    ['all members sign', [0, 1, 2, 3], ['1', DECIDED, 'late', 'late']],
    ['one of the first signs twice', [0, 1, 0, 2, 3], ['1', DECIDED, '1', 'late', 'late']],
    ['two members each sign again', [0, 1, 2, 2, 0], ['1', DECIDED, 'late', '1', DECIDED]],
    ['all sign two equal decisions', [0, 1, 0, 1, 2, 3, 2, 3], ['1', DECIDED, '1', DECIDED, ...Array(4).fill('late')]],
  ])('run the operation once for each decision if %s', (_, members, expected) => {
    const send = outcomes(ledgerWith(FOUR));
    expect(members.map(n => send(`org${n}`))).toEqual(expected);
  });

  it('do not run it again for a signature that is a year late, or for a member that has joined', () => {
    const ledger = ledgerWith(BOARD.replace('needed: 2', 'needed: 1'));
    expect(outcomes(ledger)('org1')).toBe(DECIDED);
    ledger.wait(365 * DAY_MS);
    ledger.activate(load(FOUR.replace('needed: 2', 'needed: 1')));
    expect(['org2', 'org0'].map(member => outcomes(ledger)(member))).toEqual(['late', 'late']);
  });

  it('count at once if the same payload goes on to other members', () => {
    const ledger = ledgerWith(BOARD.replace("'org1', 'org2', 'org3'], needed: 2", "'org0', 'org1'], needed: 1"));
    expect(outcomes(ledger)('org0')).toBe(DECIDED);
    ledger.activate(load(BOARD.replace("'org1', 'org2', 'org3'], needed: 2", "'org2', 'org3'], needed: 1")));
    expect(outcomes(ledger)('org2')).toBe(DECIDED);
  });

  it('run it again under version 7, as they did', () => {
    const send = outcomes(ledgerWith(FOUR, 7));
    expect([0, 1, 2, 3].map(n => send(`org${n}`))).toEqual(['1', DECIDED, '1', DECIDED]);
  });

  it('cannot be lost to a misspelling', () => {
    expect(() => load(BOARD.replace('signers', 'signer'))).toThrow('unknown property signer: did you mean signers?');
    for (const [wrong, reason] of [
      ["roles: ['manage']", 'but not roles'],
      ["role: 'Admin'", 'must be one of submit'],
      ["members: 'org1'", 'must return { members'],
    ]) {
      const ledger = ledgerWith(BOARD.replace('needed: 2', wrong));
      expect(ledger.send('org1', json('board.decide', { sum: '5' })).failure).toContain(reason);
    }
  });

  it('forget a signature after a week', () => {
    const ledger = ledgerWith(BOARD);
    outcomes(ledger)('org1');
    ledger.wait(7 * DAY_MS);
    expect(outcomes(ledger)('org2')).toBe('1');
  });

  it("do not count an account that an administrator has registered in a member's name, or one without the role", () => {
    const planted = testAccount(1, 77);
    const adding = operationOf(addAccount, {
      member: 'org2',
      holders: { threshold: 1, keys: [key(77)] },
      roles: ['submit'],
    });
    const { state, verdict } = runTransactions(createTestLedger(), transaction(alice, [adding]));
    expect(verdict).toBe('ok');
    const signing = (address, member, role) =>
      sign(
        { state: new Overlay(state.tree), sender: { address, member, roles: ['submit'] }, time: 0, emit() {} },
        'board.decide',
        {},
        { members: ['org0', 'org2'], role },
      );
    expect(signing(planted.address, 'org2').code).toBe('NOT_A_SIGNER');
    expect(signing(alice.address, 'org0', 'manage').code).toBe('NOT_AUTHORISED');
    expect(signing(alice.address, 'org0')).toEqual({ ok: true, isDue: false });
  });
});

describe('a key with several parts', () => {
  const run = (key: string, body: string, version?: number) => {
    const before = `const owned = entry(uint(), (a, b) => \`probe/owned/${key}\`);`;
    const form = `probe/owned/<a>${key.includes(':') ? ':' : '/'}<b>`;
    const source = probe(body, before).replace('state: {', `state: { '${form}': { entry: owned },`);
    return ledgerWith(source, version).send('org0', json('probe.run'));
  };

  it.each(['/', ':'])('is not shared by two things that contain its separator %s', separator => {
    const key = `\${a}${separator}\${b}`;
    const first = `owned.set(state, 1, 'x${separator}y', 'z');`;
    const other = `'x', 'y${separator}z'`;
    for (const use of [`get(state, ${other})`, `set(state, 2, ${other})`, `set(state, null, ${other})`])
      expect(run(key, `${first} owned.${use};`).failure).toContain('other parts have written the key');
    expect(said(run(key, `${first} say(owned.get(state, ${other}));`, 7))).toEqual(['1']);
    const inTurn = `${first} ${first.replace('1', 'null')} owned.set(state, 2, ${other}); say(owned.get(state, ${other}));`;
    expect(said(run(key, inTurn))).toEqual(['2']);
  });

  it('can have several spellings on purpose', () => {
    const body =
      "owned.set(state, 1, 'x/y', 'z'); say(owned.get(state, 'z', 'x/y')); say(owned.get(state, 'x/Y', 'z'));";
    expect(said(run("${[a, b].sort().join('/').toLowerCase()}", body))).toEqual(['1', '1']);
  });
});

describe('lists', () => {
  const SHELF = `
    const books = listedEntry(uint(), id => \`shelf/book/\${id}\`);
    const ids = list(text(99), 1000);
    ledgerModule({
      name: 'shelf',
      state: { 'shelf/book/<id>': { entry: books } },
      operations: [operation({ kind: 'shelf.set', schema: struct({ ids, pages: option(uint()) }), apply({ state }, { ids, pages }) {
        for (const id of ids) books.set(state, pages, id);
        return done;
      } })],
      queries: [
        query({
          name: 'shelf.find',
          params: struct({ prefix: option(text(99)), cursor: option(text(99)), limit: option(uint()) }),
          result: struct({ ids, next: option(text(99)) }),
          answer({ state }, request) { const { items, next } = books.list(state, request); return { ids: items.map(({ key }) => key), next }; },
        }),
        query({ name: 'shelf.write', params: struct({}), result: bool, answer({ state }) { books.set(state, 1, 'x'); return true; } }),
        query({ name: 'shelf.spin', params: struct({}), result: bool, answer() { for (;;); } }),
      ],
    });`;

  it('go by prefix, in pages, with any text as a key', () => {
    const ledger = ledgerWith(SHELF);
    ledger.send(
      'org0',
      json('shelf.set', { ids: ['b/2', 'a', 'b/1', 'b/10', 'b/Müller & 100%', 'b/3', 'c'], pages: 1 }),
    );
    ledger.send(
      'org0',
      json('shelf.set', { ids: ['b/3', 'never'], pages: null }),
      json('shelf.set', { ids: ['b/2'], pages: 2 }),
    );
    expect(answer(ledger, 'shelf.find', { prefix: 'b/', limit: 2 })).toEqual({ ids: ['b/1', 'b/10'], next: 'b/10' });
    expect(answer(ledger, 'shelf.find', { prefix: 'b/', limit: 2, cursor: 'b/10' })).toEqual({
      ids: ['b/2', 'b/Müller & 100%'],
      next: null,
    });
    expect(answer(ledger, 'shelf.find', { prefix: 'b/Mü' }).ids).toEqual(['b/Müller & 100%']);
  });

  it('have pages of a thousand', () => {
    const ledger = ledgerWith(SHELF);
    const ids = Array.from({ length: 1_500 }, (_, i) => String(i).padStart(4, '0'));
    for (let at = 0; at < ids.length; at += 100)
      expect(ledger.send('org0', json('shelf.set', { ids: ids.slice(at, at + 100), pages: 1 })).code).toBe('');
    expect(answer(ledger, 'shelf.find', { limit: 1_000, cursor: '0099' }).ids).toEqual(ids.slice(100, 1_100));
  });

  it('are read by queries that cannot write, and that end', () => {
    const ledger = ledgerWith(SHELF);
    expect(['write', 'spin'].map(name => answer(ledger, `shelf.${name}`))).toEqual(['MODULE_FAILED', 'TOO_MUCH_WORK']);
    expect(answer(ledger, 'shelf.find', { limit: 'all' })).toBe('INVALID_PARAMS');
  });

  it('keep their keys in order through any additions and removals, and leave no page behind', async () => {
    const keys = fc.array(fc.tuple(fc.nat(400), fc.constantFrom(0, 0, 200)), { minLength: 300, maxLength: 1_500 });
    await fc.assert(
      fc.asyncProperty(keys, async toggled => {
        const state = new Overlay({ get: () => null });
        const index = new KeyIndex(state, 'shelf/book/');
        const model = new Set();
        for (const [number, length] of toggled) {
          const name = String(number).padEnd(length, 'x');
          if (model.delete(name)) index.remove(name);
          else index.add(model.add(name) && name);
        }
        for (const first of ['', '2', '250x'])
          expect([...index.from(first)]).toEqual([...model].filter(name => name >= first).sort());
        for (const name of model) index.remove(name);
        expect([...state.writes().keys()].filter(name => !name.endsWith('#last'))).toEqual([]);
      }),
      { numRuns: 25 },
    );
  });
});

describe('an upgrade', () => {
  const version = (type, initial, { migrations = '', make = 'entry', tables = '' } = {}) => `
    const type = ${type};
    const things = ${make}(type, id => \`shop/thing/\${id}\`);
    ledgerModule({
      name: 'shop',
      state: { 'shop/thing/<id>': { entry: things, migrations: [${migrations}] } },
      events: { 'shop.made': { id: 'text' } },
      tables: { ${tables} },
      operations: [operation({ kind: 'shop.make', schema: struct({ id: text(9) }), apply({ state }, { id }) {
        things.set(state, things.get(state, id) ?? ${initial}, id);
        return done;
      } })],
      queries: [query({ name: 'shop.get', params: struct({ id: text(9) }), result: option(type), answer: ({ state }, { id }) => things.get(state, id) })],
    });`;
  const EUROS = 'struct({ euros: uint() })';
  const CENTS = 'struct({ cents: amount })';
  const toCents = `migration(${EUROS}, ({ euros }) => ({ cents: BigInt(euros) * 100n }))`;
  const doubling = `migration(${CENTS}, ({ cents }) => ({ cents: cents * 2n }))`;

  it('migrates each value once, from whichever version has written it', () => {
    const ledger = ledgerWith(version(EUROS, '{ euros: 1 }'));
    ledger.send('org0', json('shop.make', { id: 'first' }), json('shop.make', { id: 'again' }));
    ledger.activate(load(version(CENTS, '{ cents: 7n }', { migrations: toCents })));
    ledger.send('org0', json('shop.make', { id: 'second' }), json('shop.make', { id: 'again' }));
    ledger.activate(load(version(CENTS, '{ cents: 9n }', { migrations: `${toCents}, ${doubling}` })));
    ledger.send('org0', json('shop.make', { id: 'third' }), json('shop.make', { id: 'again' }));
    const cents = ['first', 'again', 'second', 'third'].map(id => answer(ledger, 'shop.get', { id }).cents);
    expect(cents).toEqual(['200', '200', '14', '9']);
  });

  it('needs no migration for an optional field', () => {
    const ledger = ledgerWith(version(EUROS, '{ euros: 1 }'));
    ledger.send('org0', json('shop.make', { id: 'a' }));
    ledger.activate(load(version('struct({ note: option(text(5)), euros: option(uint()) })', 'null')));
    expect(answer(ledger, 'shop.get', { id: 'a' })).toEqual({ note: null, euros: 1 });
  });

  it('can rename the variables of its functions, and add an optional field to what a migration returns', () => {
    const ledger = ledgerWith(version(CENTS, 'null', { migrations: toCents }));
    const next = version('struct({ note: option(bool), cents: amount })', 'null', { migrations: toCents });
    const renamed = next.replace('id => `shop/thing/${id}`', "name => 'shop/thing/' + name");
    expect(() => ledger.activate(load(renamed))).not.toThrow();
  });

  it('is not packed with a migration that converts nothing', () => {
    const wrong = version(CENTS, '{ cents: 1n }', {
      migrations: toCents.replace('BigInt(euros) * 100n', 'euros * 100'),
    });
    expect(() => checkConformance(load(wrong))).toThrow(/migration 1 of shop.thing.<id> fails: .*must be a bigint/);
  });

  const TABLE = { tables: "made: { events: ['shop.made'] }" };
  it.each([
    ['a changed type', version(EUROS, 'null'), version(CENTS, 'null'), 'append migration'],
    [
      'an amount that can no longer be zero',
      version('amount', 'null'),
      version('positiveAmount', 'null'),
      'append migration',
    ],
    [
      'a text with a new condition',
      version('text(9)', 'null'),
      version("text(9, s => s !== 'a')", 'null'),
      'append migration',
    ],
    [
      'other keys',
      version(EUROS, 'null'),
      version(EUROS, 'null').replace('${id}', '${id.toLowerCase()}'),
      'would be lost',
    ],
    [
      'an edited migration',
      version(CENTS, 'null', { migrations: toCents }),
      version(CENTS, 'null', { migrations: toCents.replace('100n', '1000n') }),
      'no longer converts {"euros":1} to {"cents":"100"}',
    ],
    [
      'a migration that is put first',
      version(CENTS, 'null', { migrations: doubling }),
      version(CENTS, 'null', { migrations: `${doubling.replace('* 2n', '+ 1n')}, ${doubling}` }),
      'no longer converts',
    ],
    ['a lower limit', version('text(9)', 'null'), version('text(8)', 'null'), 'append migration'],
    [
      'a migration from another type',
      version(EUROS, 'null'),
      version(CENTS, 'null', { migrations: doubling }),
      'migration 1',
    ],
    ['a lost migration', version(CENTS, 'null', { migrations: toCents }), version(CENTS, 'null'), 'lacks migrations'],
    [
      'a list that would lack keys',
      version(EUROS, 'null'),
      version(EUROS, 'null', { make: 'listedEntry' }),
      'listedEntry',
    ],
    ['a lost entry', version(EUROS, 'null'), version(EUROS, 'null').replaceAll('thing/', 'item/'), 'does not declare'],
    ['a lost table', version(EUROS, 'null', TABLE), version(EUROS, 'null'), 'table made'],
    [
      'a changed column',
      version(EUROS, 'null', TABLE),
      version(EUROS, 'null', TABLE).replace("id: 'text'", "id: 'number'"),
      'table made',
    ],
  ])('is refused for %s', (_, before, after, reason) => {
    expect(() => ledgerWith(before).activate(load(after))).toThrow(reason);
  });
});
