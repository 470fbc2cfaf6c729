/** Sends transactions, and tells their outcomes. */

import * as v from 'valibot';
import { readingLocally } from '../../../client/rpc/rpc.ts';
import { withTimeout } from '../../../client/rpc/timer.ts';
import { fetchRefusalText } from '../../../client/transactions/refusals.ts';
import { equalBytes } from '../../../ledger/types/bytes.ts';
import type { Answer } from '../../../server/routes/protocol.ts';
import {
  finalReceiptObject,
  named,
  note,
  nullable,
  oneOf,
  timeoutNumber,
  transactionIdText,
} from '../../../server/schemas.ts';
import type { Ledger } from '../ledger.ts';
import type { Gateway, ModuleHttp } from '../module-http.ts';
import { idempotencyKeyText } from '../server/input.ts';
import { Problem } from '../server/problem.ts';
import { type Route, route } from '../server/route.ts';
import type { Outcome, Outcomes } from './outcomes.ts';
import { requestBody, requestReader, typedRequestBody } from './request.ts';

/** Less than the ten seconds after which some clients give up. */
const WAIT_MS = 8_000;

const outcomeObject = named(
  'Outcome',
  'What has become of the transaction with an idempotency key.',
  v.object({
    key: idempotencyKeyText,
    status: note(
      '`pending`: the key has no outcome yet. Send the same request again until it has.',
      oneOf('succeeded', 'pending'),
    ),
    receipt: note(
      'null while it is pending, if the nodes can no longer find it, and from `getOutcome` without the scope `read`.',
      nullable(finalReceiptObject),
    ),
  }),
);

const ANSWERS: Route['answers'] = {
  200: { description: 'The operations have taken effect, now or earlier.', schema: outcomeObject },
  202: {
    description: 'There is no outcome yet.',
    schema: outcomeObject,
    headers: { Location: 'Where to ask for it, on any gateway with this wallet.' },
  },
};

const REFUSED_NOTE =
  'The status 422 is a refusal by the ledger, with its code and its receipt. Nothing has changed, and nothing will ' +
  'under this key.';

function pending(key: string, transaction: string | undefined): Answer {
  const location = `/v1/outcome?${new URLSearchParams({ key, ...(transaction && { transaction }) })}`;
  return { status: 202, headers: { location, 'retry-after': '1' }, json: { key, status: 'pending', receipt: null } };
}

/** `count` is that of the operations in the caller's body, if it has sent one. */
async function refusalOf(
  { rpc }: Ledger,
  parts: readonly ModuleHttp[],
  { receipt, transaction }: Outcome,
  count?: number,
): Promise<Problem> {
  const hint = 'nothing has changed: correct the cause, and send it with a new key';
  if (receipt === null || transaction === undefined) {
    const message = 'the ledger has refused it, in a block that the nodes no longer have';
    return new Problem(422, { code: 'REFUSED_EARLIER', message, hint }, { final: true });
  }
  const { code, operation } = receipt;
  let about = receipt.reason;
  for (const part of parts) about ??= await part.explainRefusal?.(rpc, transaction, receipt);
  about ??= receipt.concerns;
  const kind = transaction.operations[operation]?.kind;
  const text = await fetchRefusalText(readingLocally(rpc).call, receipt, kind);
  const message = `the ledger refused ${kind}: ${text}${about && ` (${about})`}`;
  const index = count === undefined ? -1 : operation - (transaction.operations.length - count);
  const pointer = index < 0 ? undefined : `/operations/${index}`;
  return new Problem(422, { code, message, hint }, { final: true, pointer, receipt });
}

/** The key may be that of another caller. */
function withoutDetails(error: unknown): never {
  if (!(error instanceof Problem) || error.details.receipt === undefined) throw error;
  const { status, code, hint, details } = error;
  const message = 'the ledger has refused it; send the same request again for the details';
  throw new Problem(status, { code, message, hint }, { final: details.final ?? false });
}

function nameTaken(key: string, { receipt }: Outcome, mayRead: boolean): Problem {
  const fault = {
    code: 'NAME_TAKEN',
    message: `the key ${key} was used for other operations`,
    hint: 'use another key to do this as well',
    data: { transaction: (mayRead && receipt?.transaction) || null },
  };
  return new Problem(409, fault, { final: true });
}

export function transactionRoutes(gateway: Gateway, parts: readonly ModuleHttp[], outcomes: Outcomes): Route[] {
  const translators = parts.flatMap(({ translator }) => translator ?? []);
  const readRequest = requestReader(gateway, translators);

  async function answerOf(key: string, outcome: Outcome, count?: number): Promise<Answer> {
    if (outcome.succeeded) return { json: { key, status: 'succeeded', receipt: outcome.receipt } };
    throw await refusalOf(gateway.ledger, parts, outcome, count);
  }

  async function lookUp(key: string, transaction: string | undefined, mayRead: boolean): Promise<Answer> {
    const found = await outcomes.find(key, transaction);
    const outcome = found && (await withTimeout(found.outcome, WAIT_MS));
    if (outcome === null) return pending(key, transaction);
    return answerOf(key, outcome.succeeded && !mayRead ? { ...outcome, receipt: null } : outcome);
  }

  return [
    route({
      id: 'sendTransaction',
      method: 'POST',
      path: '/v1/transactions',
      tag: 'transactions',
      summary: 'Signs operations as one transaction, and waits for its outcome.',
      notes: [
        'The same key and operations give the same outcome, on every gateway with this wallet. After a ' +
          '202, a lost connection, or an error whose `final` is false, send the same request again.',
        REFUSED_NOTE,
      ],
      needs: 'submit',
      params: { timeoutMs: timeoutNumber(WAIT_MS) },
      body: requestBody,
      typedBy(declared) {
        return [{ ...(this as Route), wholeBody: typedRequestBody(gateway, translators, declared) }];
      },
      answers: ANSWERS,
      errors: [
        'NAME_TAKEN',
        'KEY_RESERVED',
        'UNKNOWN_SENDER',
        'NOT_AUTHORISED',
        'OVER_BUDGET',
        'REFUSED_FOR_NOW',
        'TRANSACTION_TOO_LARGE',
      ],
      async answer({ params: { timeoutMs = WAIT_MS }, body, scopes, idempotencyKey: key }) {
        const intent = readRequest(body, scopes);
        const attempt = outcomes.attempt(key, intent);
        // A 202 is for what has been sent.
        const first =
          (await withTimeout(attempt.outcome, timeoutMs)) ?? (await Promise.race([attempt.outcome, attempt.sent]));
        if (typeof first === 'string') return pending(key, first);
        if (!equalBytes(first.hash, intent.hash)) throw nameTaken(key, first, scopes.includes('read'));
        return answerOf(key, first, body.operations.length);
      },
    }),
    route({
      id: 'getOutcome',
      method: 'GET',
      path: '/v1/outcome',
      tag: 'transactions',
      summary: 'Returns the outcome of the transaction with an idempotency key.',
      notes: [
        'A key without an outcome is `pending`, also if it was never sent: no gateway can rule out that another one ' +
          'has an attempt under way. If it stays so, send the request again.',
        'Without the scope `read`, the answer has no receipt. Sending the same request again returns that.',
        REFUSED_NOTE,
      ],
      needs: 'token',
      params: {
        key: idempotencyKeyText,
        transaction: v.optional(note('As the header `Location` of a 202 has it.', transactionIdText)),
      },
      answers: ANSWERS,
      errors: ['REFUSED_FOR_NOW'],
      answer({ params: { key, transaction }, scopes }) {
        const mayRead = scopes.includes('read');
        const answer = lookUp(key, transaction, mayRead);
        return mayRead ? answer : answer.catch(withoutDetails);
      },
    }),
  ];
}
