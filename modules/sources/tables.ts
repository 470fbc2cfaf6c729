/** A node decodes these rows: blocks do not tell the code of a contract, nor where a proxy leads. */
import type { Decoded } from '../../client/api.ts';
import { type AskNode, PLACE, type Recorded, type Table, table } from '../../client/module-tables.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { type Answers, askAll, callsIn, type Question, valuesByName } from './client/questions.ts';

const FROM_THEN_ON =
  'Rows are decoded with what is published when they are exported. Drop the table to decode all again.';

const DECODED = {
  contract: ['text', 'Its name, or that of the implementation of a proxy.', 'or null'],
  name: ['text', '', 'or null'],
  signature: ['text', 'Such as `transfer(address,uint256)`.', 'or null'],
  arguments: ['json', 'By name, or else by position. Integers are decimal texts, in base units.', 'or null'],
  text: [
    'text',
    'For people: with the amounts of ERC-20 and ERC-4626 in their units, and addresses by their members.',
    'or null',
  ],
} as const;

const columnsOf = (decoded: Decoded | undefined) => ({
  contract: decoded?.contract ?? null,
  name: decoded?.name ?? null,
  signature: decoded?.signature ?? null,
  arguments: decoded ? valuesByName(decoded) : null,
  text: decoded?.text ?? null,
});

const decode = async (call: AskNode, questions: readonly Question[]): Promise<Answers> =>
  unwrap(await askAll(items => call('sources_decode', { items, consistency: 'local' }), questions));

const runsContract = ({ transaction }: Recorded): boolean =>
  transaction.operations.some(({ kind }) => /^evm\.(call|transact)/.test(kind));

const calls = table({
  name: 'contract_calls',
  version: 2,
  text: `Calls and deployments of contracts, also failed ones. Without an ABI, names are null. ${FROM_THEN_ON}`,
  columns: {
    ...PLACE,
    operation_index: ['integer', 'The place of its operation in the transaction, from 0.'],
    time: ['time', 'Of the block.'],
    address: ['text', 'Of the contract. Null if a deployment has failed.', 'or null'],
    succeeded: ['boolean', 'Whether its transaction has.'],
    ...DECODED,
    name: ['text', 'Of the function; `constructor` for a deployment.', 'or null'],
    error: ['text', 'The name of the error that it has reverted with.', 'or null'],
    error_arguments: ['json', '', 'or null'],
    error_text: ['text', '', 'or null'],
  },
  key: ['height', 'transaction_index', 'operation_index'],
  indexed: ['address'],
  lookUp: {
    texts: ['text', 'error_text'],
    wants: runsContract,
    async fill(rows, transactions, call) {
      const all = transactions.flatMap(recorded =>
        callsIn(recorded.transaction, recorded.receipt).map(each => ({ ...recorded, ...each })),
      );
      const questions = all.flatMap(({ input, revert }) => [input ?? [], revert ?? []].flat());
      const answers = await decode(call, questions);
      for (const { height, index, time, receipt, operation, input, revert } of all) {
        const error = columnsOf(answers.get(revert));
        rows.insert({
          height,
          transaction_index: index,
          operation_index: operation,
          time,
          address: input?.address ?? null,
          succeeded: receipt.succeeded,
          ...columnsOf(answers.get(input)),
          error: error.name,
          error_arguments: error.arguments,
          error_text: error.text,
        });
      }
    },
  },
});

const logs = table({
  name: 'contract_logs',
  version: 2,
  text: `The rows of \`evm_logs\` that an ABI describes, with the same key. ${FROM_THEN_ON}`,
  columns: {
    ...PLACE,
    log_index: ['integer', 'Its place in the transaction, from 0.'],
    time: ['time', 'Of the block.'],
    address: ['text', 'Of the contract.'],
    ...DECODED,
    name: ['text', 'Of the event.', 'or null'],
  },
  key: ['height', 'transaction_index', 'log_index'],
  indexed: ['address'],
  lookUp: {
    texts: ['text'],
    wants: runsContract,
    async fill(rows, transactions, call) {
      const all = transactions.flatMap(({ height, index, time, transaction, receipt }) =>
        callsIn(transaction, receipt)
          .flatMap(({ logs }) => logs)
          .map((log, at) => ({ log, place: { height, transaction_index: index, log_index: at, time } })),
      );
      const questions = all.map(({ log }) => log);
      const answers = await decode(call, questions);
      for (const { log, place } of all)
        if (answers.has(log)) rows.insert({ ...place, address: log.address, ...columnsOf(answers.get(log)) });
    },
  },
});

export const sourcesTables: readonly Table[] = [calls, logs];
