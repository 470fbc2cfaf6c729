import { expect, test } from 'vitest';
import { CLI_MODULES } from '../../../app/cli.ts';
import { MODULE_PAGES } from '../../../app/pages.ts';
import { MODULES } from '../../../app/rules.ts';
import { refusalHint } from '../../../cli/ledger/refusal.ts';
import type { Receipt, TransactionJson } from '../../../client/api.ts';
import { once } from '../../../client/idempotency/idempotency.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { fetchNames } from '../../../explorer/names.ts';
import { operationWords, transactionWords } from '../../../explorer/transaction-words.ts';
import { COMMON_REFUSALS } from '../../../ledger/module/module.ts';
import { type Codec, decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import { presentValue } from '../../../node/rpc/presentation.ts';
import { findOperation } from '../../support/modules.ts';
import { addressOf, TIME } from '../node/rpc/ledger.ts';
import { absent, WORDS } from './operation-words.ts';
import { createTestLedger } from './test-ledger.ts';
import { detailFor, textOf } from './visit.ts';

const { call } = createTestLedger();

test.each(WORDS)('describes %s %o', async (kind, payload, words) => {
  encode(findOperation(kind)!.schema as Codec<unknown>, payload);
  const operation = { kind, payload: presentValue(findOperation(kind)!.schema, payload) };
  expect(JSON.stringify(operation), 'the schema marks all times').not.toContain(String(TIME));
  expect(textOf(operationWords(operation, await fetchNames(call, operation), MODULE_PAGES))).toMatch(words);
  await expect(detailFor(call, operation)).resolves.toBeDefined();
});

test('describes a transaction by its effects, not by its conditions', async () => {
  const check = { kind: 'kv.check', payload: { key: 'dock', condition: absent } };
  const burn = { kind: 'tokens.burn', payload: { token: 'QRT', amount: '5' } };
  const names = await fetchNames(call, burn);
  const wordsOf = (...operations: readonly object[]) =>
    textOf(transactionWords({ operations } as unknown as TransactionJson, names, MODULE_PAGES));
  expect(wordsOf(check, burn, check)).toBe('Destruction of 0.05 QRT');
  expect(wordsOf(check, burn, burn, check, burn)).toBe('Destruction of 0.05 QRT and 2 more');
  expect(wordsOf(check)).toBe('Condition on the key dock: it has no value');
  const { kind, payload } = once('org', 'rent');
  const accented = presentValue(
    findOperation(kind)!.schema,
    decodeTrusted(findOperation(kind)!.schema, once('org', 'Miete März').payload),
  );
  expect(wordsOf({ kind, payload: accented }, burn)).toBe('Destruction of 0.05 QRT for Miete März');
  const name = {
    kind,
    payload: presentValue(findOperation(kind)!.schema, decodeTrusted(findOperation(kind)!.schema, payload)),
  };
  expect(wordsOf(name, burn)).toBe('Destruction of 0.05 QRT for rent');
  expect(wordsOf(check, name)).toBe('Reference that prevents duplicates: org/once/rent');
});

test('describes a payroll by the payment to the account whose page shows it', async () => {
  const [payer, first, second] = ['alice', 'bob', 'carol'].map(addressOf);
  const named = (each: string) => {
    const { kind, payload } = once('org', each);
    return {
      kind,
      payload: presentValue(findOperation(kind)!.schema, decodeTrusted(findOperation(kind)!.schema, payload)),
    };
  };
  const paying = (to: string | undefined, amount: string) => ({
    kind: 'tokens.transfer',
    payload: { token: 'QRT', to, amount },
  });
  const operations = [named('may'), paying(first, '500'), paying(payer, '1'), named('june'), paying(second, '700')];
  const names = await fetchNames(call, operations);
  const seenBy = (of: string | undefined) =>
    textOf(
      transactionWords({ sender: payer, operations } as unknown as TransactionJson, names, MODULE_PAGES, {
        viewedAccount: of,
      }),
    );
  expect(seenBy(undefined)).toMatch(/^Transfer of 5\.00 QRT to The org .* for may and 2 more$/);
  expect(seenBy(payer)).toBe(seenBy(undefined));
  expect(seenBy(second)).toMatch(/^Transfer of 7\.00 QRT to The shop .* for june$/);
  // An account may be concerned by an operation that does not name it, such as the end of a deal.
  expect(seenBy(addressOf('nobody'))).toBe(seenBy(undefined));
});

test('describes a transaction by its forced transfer, whatever comes before it', async () => {
  const [admin, holder] = ['alice', 'bob'].map(addressOf);
  const operations = [
    { kind: 'tokens.transfer', payload: { token: 'QRT', to: holder, amount: '1' } },
    {
      kind: 'tokens.forceTransfer',
      payload: { token: 'QRT', from: holder, to: admin, amount: '900', reason: 'lost key' },
    },
  ];
  const transaction = { sender: admin, operations } as unknown as TransactionJson;
  const names = await fetchNames(call, operations);
  for (const viewed of [null, holder])
    expect(textOf(transactionWords(transaction, names, MODULE_PAGES, { viewedAccount: viewed }))).toMatch(
      /^Forced transfer of 9\.00 QRT .* and 1 more$/,
    );
});

test('every operation has a description, and an example in the table', () => {
  const described = MODULE_PAGES.flatMap(({ operations = {} }) => Object.keys(operations));
  expect(new Set(WORDS.map(([kind]) => kind))).toEqual(new Set(described));
  expect(new Set(described)).toEqual(new Set(MODULES.flatMap(({ operations }) => operations.map(({ kind }) => kind))));
});

test('describes an operation of an unknown module by its kind', async () => {
  expect(textOf(operationWords({ kind: 'x.y', payload: null }, await fetchNames(call, []), MODULE_PAGES))).toBe('x.y');
});

test('has an explanation for every refusal', () => {
  const codes = [COMMON_REFUSALS, ...MODULES.map(module => module.refusals)].flatMap(Object.keys);
  expect(codes.length).toBeGreaterThan(50);
  expect(codes.filter(each => refusalText(each) === refusalText('NO_SUCH_CODE'))).toEqual([]);
  // The command line explains each of them itself instead of referring to a document.
  expect(codes.filter(each => refusalHint(each, CLI_MODULES).includes('docs/'))).toEqual([]);
});

test('says that a vote has decided a distributed transaction, also against its voter', async () => {
  const vote = { kind: 'commit.vote', payload: { terms: { name: 'order-1' }, yes: true } };
  const names = await fetchNames(call, []);
  const after = (...events: object[]) =>
    textOf(operationWords(vote, names, MODULE_PAGES, { events } as unknown as Receipt));
  const voted = { kind: 'commit.voted', attributes: { id: 'a' } };
  const decided = (id: string) => ({ kind: 'commit.decided', attributes: { id, outcome: 'aborted' } });
  expect(after(voted, decided('b'))).toBe('Vote to commit order-1');
  expect(after(voted, decided('a'))).toBe('Vote to commit order-1, with which it was aborted');
});
