import { utf8 } from '../../../ledger/types/bytes.ts';
import { commission, inspect, pack, transform, unpack } from '../../modules/supply/rules/event-builders.ts';
import { event } from '../../modules/supply/rules/harness.ts';
import { amount, LOT, PALLET, SERIAL } from '../../modules/supply/rules/ids.ts';
import { addressOf, PROPOSAL_ID, TIME, validators } from '../node/rpc/ledger.ts';

const TERMS = {
  ledger: 'test',
  protocol: '2pc',
  name: 'order-1',
  participants: [],
  payments: [],
  until: TIME,
  salt: '5a'.repeat(16),
};

/** The fields of all its operations. */
const COORDINATION = {
  ...Object.fromEntries(['writers', 'readers', 'session', 'secret', 'revision'].map(name => [name, null])),
  ...Object.fromEntries(['compare', 'success', 'failure', 'nested', 'identities', 'steps'].map(name => [name, []])),
  namespace: 'apps',
  id: '5a'.repeat(8),
  keeper: '5a'.repeat(8),
  ttlMs: 1,
  lockDelayMs: 0,
  lock: utf8('l/'),
  sequencer: 1,
};
const EVM = `0x${'5a'.repeat(20)}`;
const alice = addressOf('alice');
const { key, name } = validators[0]!;
const holders = { threshold: 2, keys: validators.slice(0, 3).map(each => each.key) };
const signed = { block: '11'.repeat(32), signature: new Uint8Array(64) };
export const captured = (bytes: Uint8Array) => ({ type: 'event' as const, event: bytes, ignoreFields: [] });

export const absent = { type: 'absent' };
const created = { type: 'created', revision: 3 };
const changed = { type: 'changed', revision: 7 };
const put = (ttlMs: number | null, condition: object | null) => ({
  key: 'org/dock',
  value: utf8('7'),
  ttlMs,
  condition,
});

/** An operation of every kind, as its module defines the payload, with its description. */
export const WORDS: readonly (readonly [kind: string, payload: object, words: RegExp])[] = [
  [
    'tokens.transfer',
    { token: 'QRT', to: alice, amount: 123_456n },
    /^Transfer of 1.234\.56 QRT to The org qr1\w+…\w+$/,
  ],
  ['tokens.transfer', { token: 'NIX', to: alice, amount: 12n }, /^Transfer of 12 base units of NIX to The org/],
  ['tokens.create', { token: 'EUR', name: 'Euro', decimals: 2, admins: [alice] }, /^Creation of the token EUR, Euro$/],
  [
    'tokens.createWithTerms',
    { token: 'EUR', name: 'Euro', decimals: 2, admins: [alice], terms: ['forcedTransfers'] },
    /^Creation of the token EUR, Euro, with forced transfers$/,
  ],
  [
    'tokens.forceTransfer',
    { token: 'QRT', from: alice, to: alice, amount: 5n, reason: 'lost key' },
    /^Forced transfer of 0\.05 QRT from The org .+ to The org .+: lost key$/,
  ],
  ['tokens.mint', { token: 'QRT', to: alice, amount: 5n }, /^Issue of 0\.05 QRT to The org/],
  ['tokens.burn', { token: 'QRT', amount: 5n }, /^Destruction of 0\.05 QRT$/],
  ['tokens.setAdmins', { token: 'QRT', admins: [alice] }, /^New admins of QRT: The org .*$/],
  ['tokens.setAdmins', { token: 'QRT', admins: [] }, /^QRT has no admins any more$/],
  ['tokens.setMembers', { token: 'QRT', members: ['org'] }, /^Members that can receive QRT: The org$/],
  ['tokens.setMembers', { token: 'QRT', members: [] }, /^No member can receive QRT any more$/],
  ['tokens.freeze', { token: 'QRT', account: alice }, /^Freeze of The org .* for QRT$/],
  ['tokens.unfreeze', { token: 'QRT', account: alice }, /^End of the freeze of The org .* for QRT$/],
  ['kv.put', put(null, null), /^Value for the key org\/dock$/],
  ['kv.put', put(null, changed), /^Value for the key org\/dock, if it has not changed since revision 7$/],
  ['kv.put', put(90_000, absent), /^Lock on the key org\/dock for 90 s, if it is free$/],
  ['kv.put', put(86_400_000, created), /^Lease of the key org\/dock for 24 hours, if it was created at revision 3$/],
  ['kv.delete', { key: 'dock', condition: created }, /^Deletion of the key dock, if it was created at revision 3$/],
  ['kv.delete', { key: 'dock', condition: null }, /^Deletion of the key dock$/],
  ['kv.check', { key: 'dock', condition: absent }, /^Condition on the key dock: it has no value$/],
  ['deals.trust', { ledger: 'other', genesis: null }, /^End of trust in the proofs of the ledger other$/],
  [
    'deals.trust',
    {
      ledger: 'other',
      genesis: { encoding: utf8('…'), successions: [{ height: 7, block: PROPOSAL_ID, validators: [{ key }] }] },
    },
    /^Trust in the proofs of the ledger other$/,
  ],
  [
    'deals.open',
    { payments: [{ ledger: 'a', from: alice, to: alice, token: 'QRT', amount: 1n }], until: TIME },
    /^Offer of a deal with 1 payment, deadline 2026-01-02 03:04:05 UTC$/,
  ],
  [
    'deals.setAside',
    { which: { type: 'here', deal: PROPOSAL_ID }, payment: 0 },
    /^Setting aside of payment 1 of the deal 5a5a5a5a…$/,
  ],
  ['deals.setAside', { which: { type: 'here', deal: null }, payment: 1 }, /^Setting aside of payment 2 of this deal$/],
  [
    'deals.setAside',
    { which: { type: 'elsewhere', ledger: 'other', proof: utf8('') }, payment: 1 },
    /^Setting aside of payment 2 of a deal on other$/,
  ],
  [
    'deals.report',
    { ledger: 'other', deal: PROPOSAL_ID, proof: utf8(''), payment: 1 },
    /^Proof that payment 2 of the deal 5a5a5a5a… is set aside on other$/,
  ],
  ['deals.callOff', { deal: PROPOSAL_ID }, /^Cancellation of the deal 5a5a5a5a…$/],
  [
    'deals.settle',
    { ledger: 'other', deal: PROPOSAL_ID, proof: utf8('') },
    /^Proof of how the deal 5a5a5a5a… ended on other$/,
  ],
  [
    'evm.allow',
    { address: EVM, member: 'nobody', mayDeploy: true },
    /^Permission for 0x5a5a5a…5a5a5a to send and deploy/,
  ],
  [
    'collections.create',
    { name: 'prices', members: ['org0'], writeQuorum: 'one', readQuorum: 'one' },
    /^Private collection prices of /,
  ],
  [
    'collections.createWithFolders',
    { name: 'prices', members: ['org0'], writeQuorum: 'one', readQuorum: 'one' },
    /^Private collection prices of .*, with member folders$/,
  ],
  ['collections.consent', { name: 'prices', member: 'org1', joins: true }, /joins the private collection prices$/],
  ['collections.anchor', { name: 'prices', version: '5a'.repeat(32) }, /^Anchor of the version 5a/],
  [
    'coordination.create',
    { namespace: 'apps', protocol: 'etcd', writers: null, readers: null },
    /^Namespace apps for clients of etcd$/,
  ],
  ...['setAccess', 'txn', 'multi', 'grant', 'adopt', 'renew', 'revoke', 'expire', 'compact', 'check'].map(
    (name): [string, object, RegExp] => [`coordination.${name}`, COORDINATION, / in the namespace apps$/],
  ),
  ['commit.vote', { terms: TERMS, yes: true }, /^Vote to commit order-1$/],
  ['commit.expire', { id: '5a'.repeat(32) }, /^Abort of a distributed transaction/],
  ['commit.report', { terms: TERMS, outcome: 'aborted' }, /^Report that order-1 was aborted$/],
  ['evm.revoke', { address: EVM }, /^End of the permission for 0x5a/],
  ['evm.link', { account: alice }, /^Link of .* to its address in contracts$/],
  ['evm.call', { to: EVM, data: utf8('') }, /^Call of the contract 0x5a/],
  ['evm.call', { to: null, data: utf8('') }, /^Deployment of a contract$/],
  ['evm.callWithValue', { to: EVM, data: utf8(''), value: 5n }, /^Transfer of 5 base units of ether to 0x5a/],
  ['evm.indexSupply', { keys: [], isLast: true }, /^Index of earlier goods for contracts$/],
  ['sources.store', { part: utf8('') }, /^Upload of a part of a contract’s source$/],
  [
    'sources.publish',
    { contract: EVM, metadata: [], sources: [], creation: null },
    /^Publication of the source of 0x5a/,
  ],
  ['evm.transact', { raw: utf8('') }, /^Ethereum transaction$/],
  ['deals.checkpoint', { ledger: 'other', proof: utf8('') }, /^Proof of how the validators of other have changed$/],
  [
    'members.addMember',
    { member: 'new', name: 'New', roles: ['submit'] },
    /^Admission of the member new, New: submit$/,
  ],
  [
    'members.updateMember',
    { member: 'shop', name: 'S', roles: [] },
    /^Departure of the member The shop, S: no role any more$/,
  ],
  [
    'members.addAccount',
    { member: 'org', holders, roles: ['submit'] },
    /^Admission of an account of The org, 2 of 3 keys must sign: submit$/,
  ],
  [
    'members.updateAccount',
    { account: alice, roles: ['submit'], suspended: true },
    /^Change of The org .*: suspended$/,
  ],
  [
    'members.moveAccount',
    {
      account: alice,
      member: 'shop',
      roles: ['submit'],
      consents: [{ key, until: TIME, signature: signed.signature }],
    },
    /^Move of The org .* to The shop: submit$/,
  ],
  ['members.rotateKeys', { holders }, /^Change of the sender’s keys, 2 of 3 keys must sign$/],
  [
    'members.addNode',
    { key, name: 'n9', member: 'org', role: 'observer' },
    /^Admission of the node n9 of The org, observer$/,
  ],
  ['members.removeNode', { key }, new RegExp(`^Removal of the node ${name}$`)],
  ['members.addPrefix', { member: 'org', digits: '9521001' }, /^Registration of the GS1 prefix 9521001 for The org$/],
  ['members.removePrefix', { digits: '9521001' }, /^Removal of the GS1 prefix 9521001$/],
  [
    'members.delegate',
    { digits: '9521001', to: 'shop', until: TIME },
    /^Delegation of .* to The shop until 2026-01-02 03:04:05 UTC$/,
  ],
  [
    'validators.propose',
    { change: { type: 'add', key, power: 3, member: 'org', name: 'v9' } },
    new RegExp(`^Proposal that ${name} of The org becomes a validator with a voting power of 3$`),
  ],
  [
    'validators.propose',
    { change: { type: 'power', key, power: 3 } },
    new RegExp(`^Proposal that ${name} has a voting power of 3$`),
  ],
  [
    'validators.propose',
    { change: { type: 'remove', key } },
    new RegExp(`^Proposal that ${name} is no longer a validator$`),
  ],
  [
    'validators.propose',
    { change: { type: 'administrator', account: alice, administers: true } },
    /^Proposal that The org qr1\w+…\w+ becomes an administrator of the network$/,
  ],
  [
    'validators.propose',
    { change: { type: 'administrator', account: alice, administers: false } },
    /^Proposal that The org qr1\w+…\w+ is no longer an administrator of the network$/,
  ],
  [
    'validators.propose',
    { change: { type: 'rules', version: 2 } },
    /^Proposal that the network follows version 2 of the rules$/,
  ],
  [
    'validators.proposeReplacement',
    { key, newKey: key },
    new RegExp(`^Proposal that ${name} gets the key ed25519:\\w+$`),
  ],
  ['validators.proposeEther', { token: 'QRT' }, /^Proposal that QRT becomes the ether of contracts$/],
  [
    'validators.proposeParameters',
    { values: [{ name: 'limits.operationsMax', value: 50 }], from: 9 },
    /^Proposal that the network sets limits.operationsMax=50 from height 9$/,
  ],
  ['validators.proposeEngine', { engine: 'pbft' }, /^Proposal that the network moves to the engine pbft$/],
  [
    'validators.proposeModule',
    { name: 'counter', hash: PROPOSAL_ID, from: 0 },
    /^Proposal that the network runs the bundle (5a)+ as the module counter$/,
  ],
  [
    'validators.proposeUnchecked',
    { change: { type: 'module', name: 'counter', hash: PROPOSAL_ID, from: 0 } },
    /^Proposal that the network runs .+, without a trial on the stored values$/,
  ],
  [
    'validators.declareReady',
    { validator: validators[0]!.key, subject: PROPOSAL_ID, height: 1 },
    /^Declaration that .+ is ready for the proposal 5a5a5a5a…$/,
  ],
  ['validators.vote', { proposal: PROPOSAL_ID }, /^Vote for the proposal 5a5a5a5a…$/],
  ['validators.withdraw', { proposal: PROPOSAL_ID }, /^Withdrawal of support for the proposal 5a5a5a5a…$/],
  [
    'validators.succeed',
    { keep: [key] },
    new RegExp(`^Succession: the other validators are lost, and the network continues with ${name}$`),
  ],
  [
    'staking.declare',
    { validator: key, name: 'mine', signature: signed.signature },
    new RegExp(`^Declaration of the validator mine, ${name}$`),
  ],
  ['staking.bond', { validator: key, amount: 5n }, new RegExp(`^Stake of 0\\.05 QRT on ${name}$`)],
  ['staking.unbond', { validator: key, amount: 5n }, new RegExp(`^Release of 0\\.05 QRT staked on ${name}$`)],
  ['staking.withdraw', { validator: key }, new RegExp(`^Withdrawal of released stake on ${name}$`)],
  ['staking.claim', { validator: key }, new RegExp(`^Claim of rewards for stake on ${name}$`)],
  [
    'staking.slash',
    { offender: key, height: 7, view: 0, phase: 'commit', first: signed, second: signed },
    new RegExp(`^Evidence that ${name} signed two blocks at height 7$`),
  ],
  [
    'supply.admit',
    { heldSince: TIME, ids: [SERIAL(1)], amounts: [{ lot: LOT('A'), quantity: '12.5', unit: 'KGM' }] },
    /^Opening stock: Item 1 GTIN 04012345111118 and 1 more$/,
  ],
  [
    'supply.admitMore',
    { heldSince: TIME, ids: [SERIAL(1)], amounts: [] },
    /^Further opening stock: Item 1 GTIN 04012345111118$/,
  ],
  ['supply.captureOrFlag', captured(unpack(1, PALLET(1), [])), /^Unpacking of SSCC \d{18}$/],
  [
    'supply.describe',
    {
      elements: [SERIAL(1), SERIAL(2)].map(id => ({ id, vocabularies: [], attributes: [], children: [] })),
      replace: false,
    },
    /^Master data of Item 1 GTIN \d+ and 1 more$/,
  ],
  ['supply.retract', { admission: 'ab'.repeat(32) }, /^Retraction of the opening stock admitted by abababab…$/],
  ['supply.capture', captured(commission(1, [SERIAL(1), SERIAL(2)])), /^Commissioning of Item 1 GTIN \d+ and 1 more$/],
  ['supply.capture', captured(pack(1, PALLET(1), [SERIAL(1)])), /^Packing of Item 1 GTIN \d+ into SSCC \d{18}$/],
  ['supply.capture', captured(unpack(1, PALLET(1), [])), /^Unpacking of SSCC \d{18}$/],
  [
    'supply.capture',
    captured(transform(1, [SERIAL(1)], [SERIAL(2)])),
    /^Transformation of Item 1 GTIN \d+ into Item 2 GTIN \d+$/,
  ],
  [
    'supply.capture',
    captured(event(1, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 5, 'KGM')] })),
    /^Shipping of 5 kg of Lot A GTIN \d+$/,
  ],
  [
    'supply.capture',
    captured(event(1, { bizStep: 'receiving', disposition: 'in_progress', epcList: [SERIAL(1)] })),
    /^Receiving of Item 1 GTIN \d+$/,
  ],
  [
    'supply.capture',
    captured(
      event(1, {
        bizStep: 'holding',
        disposition: 'recalled',
        persistentDisposition: { set: ['non_conformant'] },
        quantityList: [amount(LOT('A'))],
      }),
    ),
    /^Holding of Lot A GTIN \d+, recalled, non conformant$/,
  ],
  [
    'supply.capture',
    captured(inspect(1, [SERIAL(1)], { persistentDisposition: { set: 'conformant', unset: ['recalled'] } })),
    /^Inspecting of Item 1 GTIN \d+, conformant, no longer recalled by this member$/,
  ],
  ['supply.capture', captured(utf8('{"type":')), /^Record of an event$/],
  [
    'supply.capture',
    captured(utf8('{"type":{},"epcList":[7,null],"quantityList":[[]],"readPoint":3}')),
    /^Observation of nothing$/,
  ],
];
