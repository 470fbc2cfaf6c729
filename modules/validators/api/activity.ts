/** What the validators did in the newest blocks. */
import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { Height, PublicKey } from '../../../ledger/types/ids.ts';
import {
  type BlockSummary,
  type ChainReader,
  type Method,
  method,
  runInTurn,
  type StateReader,
} from '../../../node/module.ts';
import { cancelled } from '../../../server/errors.ts';
import {
  countNumber,
  heightNumber,
  integer,
  keyText,
  named,
  note,
  nullable,
  timeText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { formerValidators } from './sets.ts';

const BLOCKS_DEFAULT = 100;
const BLOCKS_MAX = 500;
const BLOCKS_PER_CALL = 5;

const votesObject = named(
  'ValidatorVotes',
  'What a validator did in the blocks that it had to decide.',
  v.object({
    key: keyText,
    proposed: countNumber,
    signed: note('Certificates that have its vote.', countNumber),
    missed: note('Certificates that lack it.', countNumber),
    lastSigned: note('The newest of these blocks that it has signed.', nullable(heightNumber)),
  }),
);

type Votes = { -readonly [K in keyof ValueOf<typeof votesObject>]: ValueOf<typeof votesObject>[K] };

/** `set` are the validators that decided the block. Blocks must come in ascending order. */
function count(all: Map<PublicKey, Votes>, set: readonly { key: PublicKey }[], block: BlockSummary): void {
  const signers = new Set(block.certificate?.signatures.map(({ index }) => index));
  for (const [index, { key }] of set.entries()) {
    const votes = all.get(key) ?? { key: publicKeyText(key), proposed: 0, signed: 0, missed: 0, lastSigned: null };
    all.set(key, votes);
    if (block.header.proposer === key) votes.proposed++;
    if (signers.has(index)) {
      votes.signed++;
      votes.lastSigned = block.header.height;
    } else if (signers.size > 0) votes.missed++;
  }
}

export function getActivity(state: StateReader, chain: ChainReader): Method {
  return method({
    name: 'validator_getActivity',
    summary:
      'Returns the newest final blocks with their times and sizes, oldest first, and how many of them each ' +
      'validator has proposed, signed and missed.',
    notes: [
      'A block is decided as soon as a quorum has voted, and later votes are not in its certificate. So a validator ' +
        'that is merely slower than others misses votes too, and each node counts differently. Without ' +
        'certificates, as under `pow`, nothing is signed or missed.',
    ],
    cost: `1, and 1 for every ${BLOCKS_PER_CALL} blocks`,
    example: { blocks: 2 },
    params: { blocks: v.optional(integer(`an integer from 1 to ${BLOCKS_MAX}`, 1, BLOCKS_MAX), BLOCKS_DEFAULT) },
    result: v.object({
      blocks: v.array(v.object({ height: heightNumber, time: timeText, transactions: countNumber })),
      validators: v.array(votesObject),
    }),
    errors: ['RATE_LIMITED'],
    handler({ blocks: wanted }, context) {
      const last = Math.min(chain.finalHeight, state.range().newest);
      const first = Math.max(1, chain.oldestHeight, last - wanted + 1);
      const limited = context.charge(Math.floor(Math.max(0, last - first + 1) / BLOCKS_PER_CALL));
      if (limited) return err(limited);
      const read = (height: Height) =>
        context.isCancelled ? null : { block: chain.blockSummary(height), parent: chain.header(height - 1) };
      return runInTurn('history', context, async () => {
        const votes = new Map<PublicKey, Votes>();
        const blocks = [];
        let set = { hash: '', validators: [] as readonly { key: PublicKey }[] };
        for (let height = first; height <= last; height++) {
          const found = await context.scheduler.runStep('history', () => read(height), { signal: context.signal });
          if (found === null) return err(cancelled());
          const { block, parent } = found;
          // Retention has deleted it meanwhile.
          if (block === null || parent === null) continue;
          const hash = parent.header.nextValidatorsHash;
          if (hash !== set.hash) set = { hash, validators: await formerValidators(state, height - 1) };
          count(votes, set.validators, block);
          blocks.push({ height, time: formatTimestamp(block.header.time), transactions: block.transactions.length });
        }
        return ok({ blocks, validators: [...votes.values()] });
      });
    },
  });
}
