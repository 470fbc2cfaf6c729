/** Puts calls of contracts into words, whether an account of the ledger or an Ethereum key has sent them. */
import type { KnownTransaction, Receipt, TransactionJson } from '../../../client/api.ts';
import {
  described,
  type Fact,
  facts,
  type Html,
  html,
  type OperationDescriptions,
  type Part,
  rows,
  section,
} from '../../../explorer/module.ts';
import {
  type CallPayload,
  type Message,
  messageOf,
  messageOfCall,
  messageOfTransact,
  type TransactPayload,
} from '../client/messages.ts';
import { runsIn } from '../queries/runs.ts';
import { tokenAt } from '../rules/addresses.ts';
import type { RecordedRun } from '../rules/events.ts';
import type { Hex } from '../rules/port.ts';
import { addressLink, etherAmount, partyLink, tokenAmount } from './links.ts';
import { allowanceText, approvalWords, decodable, logRow, transferWords } from './logs.ts';

const ADDRESS = '0{24}([\\da-f]{40})';
const WORD = '([\\da-f]{64})';
const TRANSFER = new RegExp(`^0xa9059cbb${ADDRESS}${WORD}$`);
const TRANSFER_FROM = new RegExp(`^0x23b872dd${ADDRESS}${ADDRESS}${WORD}$`);
const APPROVE = new RegExp(`^0x095ea7b3${ADDRESS}${WORD}$`);

/** The arguments of a call of a token of the ledger. What another contract does with the same data is not known. */
function argumentsOf({ to, data }: Message, form: RegExp): readonly string[] {
  const found = to !== null && tokenAt(to) !== null ? form.exec(data) : null;
  return found?.slice(1).map(digits => `0x${digits}`) ?? [];
}

const isPayment = ({ to, data, value }: Message): boolean => to !== null && data === '0x' && value > 0n;

const functionWords = (address: Hex, data: Hex): Html =>
  decodable('evmCall', { type: 'call', address, data }, html`Call of the contract ${addressLink(address)}`);

/** For a call that has left no logs: it waits, or has failed. */
function requestWords(message: Message): Html {
  const { to } = message;
  if (to === null) return html`Deployment of a contract`;
  if (isPayment(message)) return html`Transfer of ${etherAmount(message.value)} to ${partyLink(to)}`;
  const [payee, paid] = argumentsOf(message, TRANSFER);
  if (paid) return html`Transfer of ${tokenAmount(BigInt(paid), to)} to ${partyLink(payee!)}`;
  const [owner, receiver, taken] = argumentsOf(message, TRANSFER_FROM);
  if (taken)
    return html`Transfer of ${tokenAmount(BigInt(taken), to)} from ${partyLink(owner!)} to ${partyLink(receiver!)}`;
  const [spender, allowed] = argumentsOf(message, APPROVE);
  if (allowed) return html`Approval of ${allowanceText(allowed, to)} for ${partyLink(spender!)}`;
  return functionWords(to, message.data);
}

function callWords(message: Message, receipt: Receipt | null): Html {
  const [run, ...others] = runsIn(receipt?.events ?? []).filter(({ to }) => to === message.to);
  // Events do not say which of several calls of one contract they belong to.
  if (run === undefined || others.length > 0) return requestWords(message);
  if (run.created !== null) return html`Deployment of the contract ${addressLink(run.created)}`;
  const [only] = run.logs;
  const own = run.logs.length === 1 && only!.address === run.to ? (transferWords(only!) ?? approvalWords(only!)) : null;
  if (own !== null) return own;
  const [first, ...more] = run.logs.flatMap(log => transferWords(log) ?? []);
  if (first === undefined) return requestWords(message);
  const rest = more.length === 0 ? null : `, and ${more.length} more ${more.length === 1 ? 'transfer' : 'transfers'}`;
  return html`${functionWords(run.to!, message.data)}: ${first}${rest}`;
}

export const callDescriptions: OperationDescriptions = {
  'evm.call': described<CallPayload>((payload, _names, receipt) => callWords(messageOfCall(payload), receipt), {
    // An approval prepares the call that follows it.
    isAuxiliary: payload => argumentsOf(messageOfCall(payload), APPROVE).length > 0,
  }),
  'evm.callWithValue': described<CallPayload>((payload, _names, receipt) => callWords(messageOfCall(payload), receipt)),
  'evm.transact': described<TransactPayload>((payload, _names, receipt) => {
    const message = messageOfTransact(payload);
    return message === null ? html`Ethereum transaction` : callWords(message, receipt);
  }),
};

/** What a contract has reverted with, unless that is a reason in words. `shown` stands for it if no ABI knows it. */
export function customError(
  { code, concerns, reason, operation }: Receipt,
  { operations }: TransactionJson,
  shown: Part,
): Part {
  if (code !== 'REVERTED' || reason !== undefined || concerns === '0x') return null;
  const address = messageOf(operations[operation]!)?.to;
  return address ? decodable('evmRevert', { type: 'revert', address, data: concerns }, shown) : shown;
}

const FAILURES: Readonly<Record<Exclude<RecordedRun['outcome'], 'success'>, string>> = {
  reverted: 'Reverted',
  halted: 'Halted',
  overworked: 'More work than a transaction may take',
};

function runFacts(run: RecordedRun, transactionId: string): readonly Fact[] {
  const { outcome, hash, from } = run;
  return [
    ['Outcome', outcome === 'success' ? null : html`<span class="fault">${FAILURES[outcome]}</span>`],
    ['Hash', hash === `0x${transactionId}` ? null : html`<code>${hash}</code>`],
    ['From', partyLink(from)],
    ['Deployed', run.created && addressLink(run.created)],
    ['Gas used', run.gasUsed],
  ];
}

/** A section for each call. Those of a transaction that waits or was refused have no runs. */
export function callSections({ transaction, receipt }: KnownTransaction): Part {
  const messages = transaction.operations.flatMap(operation => messageOf(operation) ?? []);
  const runs = runsIn(receipt?.events ?? []);
  return messages.map((message, at) => {
    const { to, data, value } = message;
    const run = runs[at];
    const address = to ?? run?.created;
    const title = isPayment(message) ? 'Payment' : 'Contract call';
    return section(messages.length === 1 ? title : `${title} ${at + 1} of ${messages.length}`, [
      facts([
        isPayment(message) ? ['To', partyLink(to!)] : ['Contract', to && addressLink(to)],
        ['Value', value === 0n ? null : etherAmount(value)],
        ...(run ? runFacts(run, transaction.id) : []),
      ]),
      address ? decodable('evmArguments', { type: to === null ? 'deployment' : 'call', address, data }, null) : null,
      rows(run?.logs.map(log => logRow(log, null)) ?? []),
      data === '0x'
        ? null
        : html`<details><summary>${to === null ? 'Code' : 'Input'} in hex</summary><pre>${data}</pre></details>`,
    ]);
  });
}
