/**
 * The `concerns` of a refusal is part of the receipt and therefore hashed. These tests compare what the ledger writes
 * with what the modules declare, and with the specification.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { check } from '../../../ledger/system/kv/check.ts';
import { ABSENT } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { addPrefix } from '../../../ledger/system/members/add-prefix.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { updateMember } from '../../../ledger/system/members/update-member.ts';
import { bond } from '../../../ledger/system/staking/bond.ts';
import { burn } from '../../../ledger/system/tokens/burn.ts';
import { propose } from '../../../ledger/system/validators/propose.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { open } from '../../../modules/deals/rules/open.ts';
import { setAside } from '../../../modules/deals/rules/set-aside.ts';
import { trust } from '../../../modules/deals/rules/trust.ts';
import { capture } from '../../../modules/supply/rules/capture.ts';
import { event, type Fields, GS1_CONTEXT } from '../../modules/supply/rules/harness.ts';
import { findRefusal } from '../../support/modules.ts';
import {
  alice,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  type GenesisJson,
  member,
  op,
  runTransactions,
  type TestAccount,
  type TestLedger,
  transaction,
} from './fixtures.ts';
import { declaring, stakingLedger, validator } from './system/staking-fixtures.ts';

/** A JSON-LD context that defines `count` terms. */
const terms = (count: number) => [
  GS1_CONTEXT,
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`t${i}`, 'https://ns.example.com/'])),
];

const NOWHERE = 'ab'.repeat(32) as Hash;
const putting = (at: string) => op(put, { key: at, value: utf8('x'), ttlMs: null, condition: null });
const checking = op(check, { key: 'dock', condition: ABSENT });
const registering = (digits: string, id = 'org0') => op(addPrefix, { member: member(id), digits });
const voting = (power: number) => op(propose, { change: { type: 'power', key: validator(0), power } });
const administering = op(propose, { change: { type: 'administrator', account: bob.address, administers: true } });
const bonding = (amount: bigint) => op(bond, { validator: validator(0), amount });
const demoting = op(updateMember, { member: member('org1'), name: 'One', roles: ['submit', 'validate'] });
const promoting = op(updateAccount, {
  account: bob.address,
  roles: ['submit', 'manage', 'administer'],
  suspended: false,
});
const leaving = op(updateAccount, { account: bob.address, roles: ['submit'], suspended: false });
const appointing = op(updateAccount, { account: clerk.address, roles: ['administer'], suspended: false });
const ofBob = (json: GenesisJson) => {
  json.members[0]!.roles = ['submit', 'validate'];
};
const paid = { ledger: CHAIN_ID, from: alice.address, to: bob.address, token: 'QRT', amount: 1n };
const opening = (until: number) => op(open, { payments: [paid], until });
const aside = (payment: number) => op(setAside, { which: { type: 'here', deal: null }, payment });

/** The last operation is refused. `words` must appear in the description of its `concerns`. */
const REFUSED: readonly [string, concerns: string, words: string, TestLedger, TestAccount, ...Operation[]][] = [
  ['STAKING_OFF', '', 'nothing', createTestLedger(), alice, bonding(1n)],
  ['NOT_AUTHORISED', clerk.address, "sender's address", createTestLedger(), clerk, registering('9521')],
  [
    'UNKNOWN_MEMBER',
    'nobody',
    'member that the payload names',
    createTestLedger(),
    alice,
    registering('9521', 'nobody'),
  ],
  ['PREFIX_OVERLAP', '4012345', 'registered prefix', createTestLedger(), alice, registering('401234567')],
  ['PREFIX_OVERLAP', '4012', 'else the digits', createTestLedger(), alice, registering('4012')],
  ['LAST_ADMINISTRATOR', bob.address, 'address in `members.updateAccount`', createTestLedger(ofBob), bob, leaving],
  ['MEMBER_HAS_VALIDATOR', 'org1', 'member that has a validator', createTestLedger(), alice, demoting],
  ['VOTE_NEEDED', 'org2', 'member of the account', createTestLedger(), alice, appointing],
  ['MEMBER_LACKS_ROLE', 'manage administer', 'roles in the payload', createTestLedger(), bob, demoting, promoting],
  ['KEY_RESERVED', 'org1', 'owns the key', createTestLedger(), clerk, putting('org1/dock')],
  ['CONDITION_FAILED', '2', 'revision', createTestLedger(), clerk, putting('a'), putting('dock'), checking],
  ['INSUFFICIENT_BALANCE', '500', 'balance', createTestLedger(), clerk, op(burn, { token: 'QRT', amount: 501n })],
  ['UNKNOWN_PROPOSAL', NOWHERE, 'id of the proposal', createTestLedger(), alice, op(vote, { proposal: NOWHERE })],
  ['NOTHING_TO_CHANGE', validator(0), "the validator's key", createTestLedger(), alice, voting(10)],
  ['NOTHING_TO_CHANGE', bob.address, 'address of the account', createTestLedger(), alice, administering],
  ['MOVES_TOO_MUCH_POWER', '90', 'power that comes or goes', createTestLedger(), alice, voting(100)],
  ['MOVES_TOO_MUCH_POWER', '60', 'the validator would have', stakingLedger(), alice, bonding(500n)],
  ['VALIDATOR_EXISTS', validator(0), "validator's key", stakingLedger(), alice, declaring(0)],
  ['DEAL_OVER', '7', 'in `deals.open` its until', createTestLedger(), alice, opening(7)],
  ['UNKNOWN_PAYMENT', '3', "payment's number", createTestLedger(), alice, opening(GENESIS_TIME + 60_000), aside(3)],
  ['WRONG_LEDGER', CHAIN_ID, 'chain id', createTestLedger(), alice, op(trust, { ledger: CHAIN_ID, genesis: null })],
];

it.each(REFUSED)('%s concerns "%s": %s', (code, concerns, words, net, sender, ...operations) => {
  const { receipt } = runTransactions(net, transaction(sender, operations));
  expect(receipt).toMatchObject({ code, concerns, operation: operations.length - 1 });
  expect(findRefusal(code)!.concerns).toContain(words);
});

const ROOT = join(import.meta.dirname, '../../..');
const document = globSync(['modules/supply/{SPEC.md,spec/*.md}', 'docs/reference/modules/supply.md'], { cwd: ROOT })
  .map(page => readFileSync(join(ROOT, page), 'utf8').replaceAll('\n', ' '))
  .join();

const made = (fields: Fields) => event(1, { action: 'ADD', ...fields });
const LINK = 'https://id.gs1.org/01/04012345111118';

/** Refused events with the expected `concerns`, and words that the specification must contain for it. */
const FAULTS: readonly [string, concerns: string, words: string, event: Bytes][] = [
  [
    'EVENT_TOO_LARGE',
    'more than 704776 characters to sort',
    'characters to sort',
    made({ '@context': [GS1_CONTEXT, { p: `urn:${'x'.repeat(240)}` }], 'p:a': Array.from({ length: 3_000 }, () => 1) }),
  ],
  ['BAD_JSON', 'expected : at 6', 'expected ⟨character⟩', utf8('{"a"  1}')],
  ['BAD_JSON', 'expected a value at 4', 'expected a value', utf8('[1, ]')],
  ['BAD_JSON', 'text left over at 3', 'text left over', utf8('{} {}')],
  ['BAD_JSON', 'deeper than 32 at 34', 'deeper than 32', utf8(`${'['.repeat(33)} 1`)],
  ['BAD_JSON', 'name é stands twice at 10', 'stands twice', utf8('{"é":1,"é":2}')],
  ['BAD_JSON', 'string with a control character or without an end at 3', 'without an end', utf8('"a')],
  ['BAD_JSON', 'string with a control character or without an end at 3', 'control character', utf8('"a\n"')],
  ['BAD_JSON', 'unknown escape at 3', 'unknown escape', utf8('"\\x"')],
  ['BAD_JSON', 'bad \\u escape at 3', 'bad \\u escape', utf8('"\\u12"')],
  ['BAD_CONTEXT', 'more than 256 terms', "GS1's eight among them", made({ '@context': terms(249) })],
  ['UNKNOWN_EVENT_TYPE', '', 'nothing where it is no text', made({ type: 1 })],
  ['BAD_EVENT', 'ObjectEvent.eventTime is missing', '⟨at⟩ is missing', made({ eventTime: undefined })],
  ['BAD_EVENT', 'ObjectEvent.epcList[1] is not text', '⟨at⟩ is not text', made({ epcList: [LINK, 1] })],
  ['BAD_EVENT', 'colour is no field of this event', 'is no field of this event', made({ colour: 'red' })],
  ['BAD_EVENT', `ObjectEvent.action: ${'x'.repeat(179)}\ufffd`, 'U+FFFD', made({ action: `${'x'.repeat(179)}😀` })],
  ['BAD_EVENT', 'ObjectEvent names nothing', '⟨type⟩ names nothing', made({})],
  ['BAD_TIME', 'ObjectEvent.eventTime: now', '⟨at⟩: ⟨text⟩', made({ eventTime: 'now' })],
  ['BAD_ID', `epcList[0]: ${LINK} names a class`, 'names a class', made({ epcList: [`${LINK}?a`] })],
  ['BAD_QUANTITY', 'quantityList[0]', '`quantityList[0]`', made({ quantityList: [{ epcClass: LINK, quantity: -1 }] })],
  [
    'NOT_YOUR_PREFIX',
    'https://id.gs1.org/00/006141410000000104',
    'canonical form',
    made({ epcList: ['urn:epc:id:sscc:0614141.0000000010'] }),
  ],
];

it.each(FAULTS)('%s of an event concerns "%s"', (code, concerns, words, bytes) => {
  const capturing = op(capture, { type: 'event', event: bytes, ignoreFields: [] });
  expect(runTransactions(createTestLedger(), transaction(alice, [capturing])).receipt).toMatchObject({
    code,
    concerns,
  });
  expect(document).toContain(words);
});
