import { ledgerModule } from '../../../ledger/module/module.ts';
import { callOff } from './call-off.ts';
import { checkpoint } from './checkpoint.ts';
import { dealIndex, deals as dealsEntries, endedDeals, escrowCounts, escrows, openDealCounts } from './deal.ts';
import { open } from './open.ts';
import { checkpoints, remoteLedgers } from './remote-ledgers.ts';
import { report } from './report.ts';
import { setAside } from './set-aside.ts';
import { settle } from './settle.ts';
import { trust } from './trust.ts';

/** Atomic payments on one or more ledgers: either all of them happen, or none. */
export const deals = ledgerModule({
  name: 'deals',
  uses: ['members', 'validators', 'tokens'],
  operations: [trust, open, setAside, report, callOff, settle, checkpoint],
  state: {
    'deals/open/<deal>': {
      entry: dealsEntries,
      text:
        "An open deal, by the id of the transaction that opened it. `member` was the opener's at that time. Bit i " +
        'of `setAside` is set once payment i is in escrow.',
    },
    'deals/escrow/<deal>/<i>': {
      entry: escrows,
      text:
        "Payment i in escrow on this ledger, with the ledger that decides, the deal's `until`, and the transaction " +
        'that put it there.',
    },
    'deals/of/<address>/<deal>': {
      entry: dealIndex,
      text:
        'Index of deals by account: the opener and the parties of an open deal, and the parties of a payment in ' +
        'escrow.',
    },
    'deals/ended/<deal>': {
      entry: endedDeals,
      text: "How a deal ended, and the transaction that decided it or brought another ledger's decision here.",
    },
    'deals/ledger/<chain id>': {
      entry: remoteLedgers,
      text:
        'A ledger that is or was trusted. Its engine is `pbft`, `pos`, `raft` or `paxos`. Successions are in order ' +
        'of height.',
    },
    'deals/opened/<member>': { entry: openDealCounts, text: 'How many open deals have this member. Absent if none.' },
    'deals/awaited/<chain id>': {
      entry: escrowCounts,
      text: 'How many payments are in escrow here for deals that this other ledger decides. Absent if none.',
    },
    'deals/checkpoint/<genesis id>/<start>/<block>': {
      entry: checkpoints,
      text:
        'The block is a checkpoint of the ledger with this genesis. The start is the id of the last trusted ' +
        'succession up to its height, or `genesis`.',
    },
  },
  events: {
    'deals.checkpointed': { ledger: 'chainId', height: 'height', block: 'hash' },
    'deals.decided': { deal: 'hash', outcome: 'text' },
    'deals.distrusted': { ledger: 'chainId' },
    'deals.opened': {
      deal: 'hash',
      until: 'time',
      payment: 'number',
      ledger: 'chainId',
      from: 'address',
      to: 'address',
      token: 'token',
      amount: 'amount',
    },
    'deals.paid': { deal: 'hash', payment: 'number', token: 'token', from: 'address', to: 'address', amount: 'amount' },
    'deals.returned': {
      deal: 'hash',
      payment: 'number',
      token: 'token',
      from: 'address',
      to: 'address',
      amount: 'amount',
    },
    'deals.setAside': {
      deal: 'hash',
      payment: 'number',
      decider: 'chainId',
      token: 'token',
      from: 'address',
      to: 'address',
      amount: 'amount',
    },
    'deals.successionTrusted': { ledger: 'chainId', height: 'height', block: 'hash' },
    'deals.trusted': { ledger: 'chainId', genesisId: 'hash' },
  },
  refusals: {
    ALREADY_OPEN: { text: 'the transaction had already opened a deal', concerns: 'the id of the deal' },
    DEAL_OVER: {
      text: 'the deal had expired, or was already settled',
      concerns: 'the id of the deal; in `deals.open` its until',
      meaning: 'time',
    },
    DEAL_TOO_LONG: {
      text: 'the deal would have been open for more than 30 days',
      concerns: "the deal's until",
      meaning: 'time',
    },
    TOO_MANY_DEALS: { text: 'the member has the maximum number of open deals', concerns: "the sender's member" },
    UNKNOWN_DEAL: { text: 'there is no such deal here, or it was already settled', concerns: 'the id of the deal' },
    NOT_OPENER: {
      text:
        'only the account that opened the deal, or a manager of its member, can cancel it before it expires, ' +
        'unless an account in it is frozen',
      concerns: "the sender's address",
    },
    DECIDED_ELSEWHERE: {
      text:
        'another ledger decides the deal: what is set aside is returned 30 days after that ledger is no longer ' +
        'trusted and the deal has expired',
      concerns: 'the chain id of the ledger that decides',
    },
    UNKNOWN_PAYMENT: { text: 'the deal has no such payment', concerns: "the payment's number" },
    WRONG_LEDGER: {
      text: 'that has to be done on another ledger',
      concerns: 'the chain id in the payload; in `deals.setAside` that of the payment',
    },
    WRONG_PAYER: { text: 'another account has to make that payment', concerns: 'the address that is to pay' },
    ALREADY_SET_ASIDE: { text: 'that was already set aside', concerns: "the payment's number" },
    NOTHING_SET_ASIDE: { text: 'nothing is set aside here for that deal', concerns: 'the id of the deal' },
    UNKNOWN_LEDGER: {
      text: 'this ledger does not trust the other one: an administrator can change that',
      concerns: 'the chain id in the payload',
    },
    LEDGER_AWAITED: {
      text:
        'payments are still set aside here for deals of the ledger as it was registered before: those deals have ' +
        'to end first',
      concerns: 'the chain id in the payload',
    },
    BAD_GENESIS: {
      text:
        'that is not the genesis of the ledger, its engine has no proofs, or it begins with later rules than this ' +
        'ledger follows',
      concerns: 'the chain id in the payload',
    },
    BAD_PROOF: { text: 'the proof is not valid', concerns: 'the chain id in the payload' },
    NOTHING_PROVEN: { text: 'the proof is about something else', concerns: 'the chain id in the payload' },
  },
});
