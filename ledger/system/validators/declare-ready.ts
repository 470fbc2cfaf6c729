import { sha256 } from '#crypto';
import { type Context, done, type Outcome, operation, refuse, type Sender } from '../../module/operation.ts';
import { READINESS_DECLARED } from '../../rules-version.ts';
import type { StateReader } from '../../state/overlay.ts';
import { ACCOUNT_KIND, ADDRESS_VERSION, type Address, addressText } from '../../types/address.ts';
import { compareText, concatBytes } from '../../types/bytes.ts';
import { decode, encode, struct, text } from '../../types/codec.ts';
import type { Tag } from '../../types/domain-tags.ts';
import { type ChainId, type Height, height, type Millis, type NodeId, publicKey } from '../../types/ids.ts';
import { type IdentifiedTransaction, SALT_BYTES, summaryOf, type TransactionBody } from '../../types/transaction.ts';
import { activeSet, findValidator } from './active-set.ts';
import { checkChange } from './check-change.ts';
import { makeChange } from './decision.ts';
import { removeProposal } from './proposal.ts';
import {
  type Awaited,
  areEnough,
  awaitedIn,
  isDue,
  putReadiness,
  readyKeys,
  roundMsOf,
  subjectText,
} from './readiness.ts';

interface ReadyPayload {
  readonly validator: NodeId;
  /** As in `Readiness`. */
  readonly subject: string;
  /** The last block that the validator has taken into account. */
  readonly height: Height;
}

const ADDRESS_TAG = encode(text(64), 'quorate/validator-account/1' satisfies Tag);
/** No payload of a longer transaction is decoded for a sender without an account. */
const DECLARATION_BYTES_MAX = 512;

/** The sender of a validator's declarations. No account can have this address. */
export const validatorAddress = (key: NodeId): Address =>
  addressText(concatBytes(Uint8Array.of(ADDRESS_VERSION, ACCOUNT_KIND), sha256(ADDRESS_TAG, encode(publicKey, key))));

/** Makes the change of a proposal, or ends the proposal if that has become impossible. */
function conclude(context: Context, { proposal, change }: Awaited): Outcome {
  const possible = checkChange(context, change);
  if (possible.ok) return makeChange(context, proposal!, change);
  removeProposal(context, proposal!);
  context.emit('validators.lapsed', { proposal: proposal!, code: possible.code });
  return done;
}

/**
 * A validator declares that it can continue after a change that has passed its vote. Its node sends this by itself,
 * signed with the validator's key. A declaration that comes too late does nothing.
 */
export const declareReady = operation<ReadyPayload>({
  kind: 'validators.declareReady',
  since: READINESS_DECLARED,
  usesReserve: true,
  schema: struct({ validator: publicKey, subject: subjectText, height }),
  refusals: [
    'NOT_AUTHORISED', // an account has sent it
    // The rest only if it completes a change of the set or the engine, in a block in which bonds have changed the set.
    'ALREADY_CHANGED',
    'MOVES_TOO_MUCH_POWER',
  ],
  apply(context, { validator: key, subject, height: tried }) {
    const { state, sender, config, time } = context;
    if (sender.address !== validatorAddress(key)) return refuse('NOT_AUTHORISED', sender.address);
    const awaited = awaitedIn(state, config.engine, time).find(each => each.subject === subject);
    if (awaited === undefined || findValidator(awaited.validators, key) === null) return done;
    if (tried >= context.height || !isDue(awaited, tried)) return done;
    const isNewRound = time > awaited.roundAt + roundMsOf(config);
    const others = (isNewRound ? [] : awaited.declarations).filter(
      each => each.key !== key && findValidator(awaited.validators, each.key) !== null,
    );
    const declarations = [...others, { key, height: tried }].sort((a, b) => compareText(a.key, b.key));
    const next = { ...awaited, roundAt: isNewRound ? time : awaited.roundAt, declarations };
    context.emit('validators.ready', { validator: key, subject });
    // A module comes into force at the end of a block.
    const isComplete = next.change.type !== 'module' && areEnough(next, readyKeys(next));
    const outcome = isComplete ? conclude(context, next) : done;
    if (outcome.ok) putReadiness(context, isComplete ? null : next);
    return outcome;
  },
});

/** What a validator signs to declare. */
export const declarationBody = (chainId: ChainId, validUntil: Millis, payload: ReadyPayload): TransactionBody => ({
  chainId,
  sender: validatorAddress(payload.validator),
  validUntil,
  salt: new Uint8Array(SALT_BYTES),
  after: null,
  operations: [{ kind: declareReady.kind, payload: encode(declareReady.schema, payload) }],
});

/** Whether a transaction does nothing but declare for this validator. */
export function isDeclarationOf(
  key: NodeId,
  { sender, operations }: Pick<TransactionBody, 'sender' | 'operations'>,
): boolean {
  if (operations.length !== 1 || operations[0]!.kind !== declareReady.kind) return false;
  const payload = decode(declareReady.schema, operations[0]!.payload);
  return payload.ok && payload.value.validator === key && sender === validatorAddress(key);
}

/**
 * Returns the sender of a declaration that is signed by a validator, or by one that a waiting change would add. It has
 * no roles. Returns null for any other transaction.
 */
export function declaringSender(
  { state, time }: { readonly state: StateReader; readonly time: Millis },
  engine: string,
  transaction: IdentifiedTransaction,
): Sender | null {
  const summary = summaryOf(transaction);
  const { soleKey: key } = summary;
  if (key === null || transaction.size > DECLARATION_BYTES_MAX || !isDeclarationOf(key, summary)) return null;
  const validator =
    findValidator(activeSet.get(state)!.validators, key) ??
    findValidator(
      awaitedIn(state, engine, time).flatMap(({ validators }) => validators),
      key,
    );
  return validator && { address: summary.sender, member: validator.member, roles: [] };
}
