import * as v from 'valibot';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { isAddress } from '../../ledger/types/address.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { entriesPage, type ModuleApi, method, pageObject, pageParams, type StateVersion } from '../../node/module.ts';
import { badAddress, fault } from '../../server/errors.ts';
import {
  addressText,
  amountText,
  hashText,
  named,
  note,
  nullable,
  oneOf,
  textLike,
  timeText,
  tokenText,
  transactionIdText,
} from '../../server/schemas.ts';
import { records } from './rules/record.ts';

const commitObject = named(
  'DistributedTransaction',
  'One change in the databases of several members, as far as the ledger knows of it.',
  v.object({
    id: note('The hash of its terms.', hashText),
    name: textLike('order-4711'),
    protocol: oneOf('2pc', '3pc'),
    participants: v.array(addressText),
    payments: v.array(v.object({ from: addressText, to: addressText, token: tokenText, amount: amountText })),
    until: note('The deadline for votes.', timeText),
    signers: note('Who has voted yes, or under `3pc` has reported the outcome.', v.array(addressText)),
    outcome: nullable(oneOf('committed', 'aborted')),
    decidedBy: note('The transaction that set the outcome.', nullable(transactionIdText)),
  }),
);

function present(view: StateVersion, id: Hash) {
  const record = records.get(view, id);
  if (record === null) return null;
  const { name, protocol, participants, payments, until } = record.terms;
  return {
    id,
    name,
    protocol,
    participants: [...participants],
    payments: payments.map(payment => ({ ...payment, amount: String(payment.amount) })),
    until: formatTimestamp(until),
    signers: record.signers.map(position => participants[position]!),
    outcome: record.outcome,
    decidedBy: record.decidedBy,
  };
}

export const commitApi: ModuleApi = {
  name: 'commit',
  methods: ({ state }) => [
    method({
      name: 'commit_get',
      summary: 'Returns a distributed transaction with its votes and its outcome.',
      params: { id: hashText },
      result: commitObject,
      errors: ['NOT_FOUND'],
      handler({ id }) {
        const found = present(state.newest(), id as Hash);
        const hint = 'the ledger learns of it with the first vote, or under 3pc after its outcome';
        return found ? ok(found) : err(fault('NOT_FOUND', `there is no distributed transaction ${id}`, { hint }));
      },
    }),
    method({
      name: 'commit_list',
      summary: 'Lists the distributed transactions that name an account as a participant, the newest first.',
      params: { address: addressText, ...pageParams },
      result: pageObject(commitObject),
      handler({ address, ...request }, context) {
        if (!isAddress(address)) return err(badAddress('address'));
        const prefix = `commit/of/${address}/`;
        return entriesPage(state, prefix, request, context, view => rest => present(view, rest.split('/')[1] as Hash));
      },
    }),
  ],
};
