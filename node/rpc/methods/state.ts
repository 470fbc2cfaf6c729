import * as v from 'valibot';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { fault, responseBacklogFull } from '../../../server/errors.ts';
import { base64Text, extended, heightNumber, note, nullable, stateKeyText } from '../../../server/schemas.ts';
import { JOURNAL_BYTES_MAX } from '../../limits.ts';
import { PageTooLarge } from '../../storage/level/checked-page.ts';
import { readVersion, recentHeight, resolveVersion } from '../history.ts';
import { type CallContext, createReservation, type Method, method } from '../method.ts';
import { listPage, type PageRequest, pageObject, pageParams, presentPage } from '../pagination.ts';
import type { Prover, StateReader } from '../ports.ts';
import { PROOF_COST } from './tx.ts';

/** How often to read a page of the state again, if a block becomes final meanwhile or it was too large. */
const LIST_ATTEMPTS = 10;
/** Holds two of the largest values, which a page of one item reads. */
const LIST_BYTES_MAX = 2 * JOURNAL_BYTES_MAX;

async function listAtOneHeight(state: StateReader, prefix: string, request: PageRequest, context: CallContext) {
  let { limit } = request;
  for (let attempt = 0; attempt < LIST_ATTEMPTS && !context.isCancelled; attempt++) {
    const { newest: height } = state.range();
    const entries = await listPage(state, prefix, { ...request, limit }, height, LIST_BYTES_MAX).catch(error => {
      if (!(error instanceof PageTooLarge)) throw error;
      // A page reads one entry more than its limit.
      limit = Math.max(1, Math.min(error.count, limit) - 1);
      return null;
    });
    // The entries may be those of a block that has become final since.
    if (entries === null || state.range().newest !== height) continue;
    const page = await presentPage(entries, prefix, { limit }, context, ([key, value]) => ({
      key,
      value: toBase64(value),
    }));
    return ok({ ...page, height });
  }
  return err(fault('BUSY', 'blocks become final faster than this node can list the state'));
}

const params = { key: stateKeyText, height: recentHeight };

export function stateMethods(state: StateReader, prover: Prover): Method[] {
  return [
    method({
      name: 'state_get',
      summary: 'Returns the value of a state key at a recent height, or null if the key does not exist.',
      notes: ['docs/reference/modules/ lists the keys, and the encoding of their values.'],
      params,
      result: v.object({ key: stateKeyText, value: nullable(base64Text), height: heightNumber }),
      errors: ['PRUNED', 'NOT_FINAL_YET', 'BUSY'],
      handler: ({ key, height: wanted }, context) =>
        readVersion(state, wanted, context, (version, height) => {
          const value = version.get(key);
          if (!createReservation(context)(value?.length ?? 0)) return err(responseBacklogFull());
          return ok({ key, value: value && toBase64(value), height });
        }),
    }),
    method({
      name: 'state_list',
      summary: 'Lists the entries of the newest state whose key begins with `prefix`, in the order of their keys.',
      notes: [
        'The entries of all pages together give the `stateRoot` of the header at `height`, if all pages have the ' +
          'same `height`.',
      ],
      example: { prefix: 'tokens/' },
      params: { prefix: v.optional(stateKeyText), ...pageParams },
      result: extended(pageObject(v.object({ key: stateKeyText, value: base64Text })), {
        height: note('The block after which the entries were read.', heightNumber),
      }),
      errors: ['BUSY'],
      work: 'list',
      handler: ({ prefix = '', ...request }, context) => listAtOneHeight(state, prefix, request, context),
    }),
    method({
      name: 'state_getProof',
      summary:
        'Returns a proof bundle that shows the value of a state key at a recent height, or that it does not exist, ' +
        'for `quorate verify`.',
      notes: ['A value of more than 1 MiB has no proof.'],
      cost: String(PROOF_COST),
      params,
      result: v.object({ bundle: base64Text, height: heightNumber }),
      errors: ['PRUNED', 'NOT_FINAL_YET', 'NOT_FOUND', 'RESPONSE_TOO_LARGE', 'BUSY', 'RATE_LIMITED'],
      async handler({ key, height }, context) {
        const limited = context.charge(PROOF_COST - 1);
        if (limited) return err(limited);
        const at = await resolveVersion(state, height, context);
        if (!at.ok) return at;
        const bundle = await prover.state(key, at.value.height, context);
        return bundle.ok ? ok({ bundle: toBase64(bundle.value), height: at.value.height }) : bundle;
      },
    }),
  ];
}
