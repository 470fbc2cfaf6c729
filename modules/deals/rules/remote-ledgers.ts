/** Other ledgers whose proofs this ledger accepts, as configured by its administrators, and what these proofs show. */

import { blockId } from '../../../ledger/crypto/ids.ts';
import { genesis, genesisId } from '../../../ledger/genesis/genesis.ts';
import { entry } from '../../../ledger/module/entry.ts';
import { type Context, type Outcome, refuse } from '../../../ledger/module/operation.ts';
import { bundle, type SetChange } from '../../../ledger/proof/bundle.ts';
import { verifyProof } from '../../../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import type { VerifiedProof } from '../../../ledger/proof/verdict.ts';
import { CHECKPOINTS_SINCE, CONFIG_VOTED } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { toValidatorSet } from '../../../ledger/system/validators/active-set.ts';
import { type Bytes, compareText } from '../../../ledger/types/bytes.ts';
import { CERTIFICATE_RULES, isUnsigned } from '../../../ledger/types/certificate.ts';
import { ascending, bool, bytes, type Codec, decode, option, struct, text } from '../../../ledger/types/codec.ts';
import type { Header } from '../../../ledger/types/header.ts';
import {
  type BlockId,
  type ChainId,
  chainId,
  type Hash,
  hash,
  height,
  type Millis,
  publicKey,
  timestamp,
} from '../../../ledger/types/ids.ts';
import { SUCCESSIONS_MAX, type SuccessionSummary } from '../../../ledger/types/succession.ts';
import { TOTAL_POWER_MAX, totalPower, VALIDATORS_MAX, validatorSet } from '../../../ledger/types/validator.ts';

/** What the proofs of another ledger are verified with, except for its chain id. */
export interface RemoteLedger extends Omit<TrustedGenesis, 'chainId' | 'work'> {
  /**
   * Block time in ms at which the ledger was distrusted. From then on its proofs are only accepted to settle payments
   * that were already set aside here. Null if it is trusted.
   */
  readonly distrusted: Millis | null;
}

export const isProvable = (engine: string): boolean => CERTIFICATE_RULES.has(engine);

const successor = struct({ key: publicKey });
const succession = struct<SuccessionSummary>({
  height,
  block: hash,
  validators: ascending(successor, VALIDATORS_MAX, (a, b) => compareText(a.key, b.key)),
});

const successionsCodec = ascending(succession, SUCCESSIONS_MAX, (a, b) => a.height - b.height);

export const remoteLedgers = entry(
  struct<RemoteLedger>({
    genesisId: hash,
    engine: text(16, isProvable),
    validators: validatorSet,
    successions: successionsCodec,
    distrusted: option(timestamp),
  }),
  (ledger: ChainId) => `deals/ledger/${ledger}`,
);

export function trustedLedger(state: StateReader, ledger: ChainId): RemoteLedger | null {
  const known = remoteLedgers.get(state, ledger);
  return known?.distrusted === null ? known : null;
}

/** What fits into a transaction with the default limits, with room for the other fields. */
const FITTING_BYTES = 120 * 1024;
/** Enough for more than a thousand members. A ledger with a longer genesis cannot be trusted by other ledgers. */
export const GENESIS_BYTES_MAX = FITTING_BYTES;
/** Proofs grow when validators are replaced. Longer ones must begin with one of the {@link checkpoints}. */
export const REMOTE_PROOF_BYTES_MAX = FITTING_BYTES;

/**
 * An administrator's description of another ledger. The genesis id is the hash of this encoding, so other validators
 * cannot be claimed for the same id. Successions are not covered by the genesis id. For these the administrator must be
 * trusted, but anyone can compare them with what the nodes of the other ledger report.
 */
export interface RemoteGenesis {
  readonly encoding: Bytes;
  readonly successions: readonly SuccessionSummary[];
}
export const remoteGenesis = struct<RemoteGenesis>({
  encoding: bytes(GENESIS_BYTES_MAX),
  successions: successionsCodec,
});

/**
 * Returns what the proofs of `ledger` are verified with. Returns null if the genesis is invalid or of another ledger,
 * if its engine has no proofs for third parties, or if it begins with later rules than `rulesVersion`, those that this
 * ledger follows: releases that do not know these rules cannot read it.
 */
export function remoteLedgerFrom(
  ledger: ChainId,
  { encoding, successions }: RemoteGenesis,
  rulesVersion: number,
): RemoteLedger | null {
  const decoded = decode(genesis, encoding);
  if (!decoded.ok) return null;
  const { chainId, consensus, validators } = decoded.value;
  const isValidSet = validators.length > 0 && totalPower(validators) <= TOTAL_POWER_MAX;
  if (chainId !== ledger || !isProvable(consensus.engine) || !isValidSet) return null;
  if (decoded.value.rulesVersion > rulesVersion) return null;
  const id = genesisId(decoded.value);
  return {
    genesisId: id,
    engine: consensus.engine,
    validators: toValidatorSet(validators),
    successions,
    distrusted: null,
  };
}

/** A checkpoint with what it was proven from, so that it is void while administrators trust something else. */
interface CheckpointKey {
  readonly genesisId: Hash;
  /** The last one up to the block. */
  readonly succession: BlockId | null;
  readonly block: BlockId;
}

/** Blocks of other ledgers that change the validator set, and that were proven here to be final. */
export const checkpoints = entry(
  bool,
  (key: CheckpointKey) => `deals/checkpoint/${key.genesisId}/${key.succession ?? 'genesis'}/${key.block}`,
);

export const checkpointKey = (known: RemoteLedger, header: Header): CheckpointKey => ({
  genesisId: known.genesisId,
  succession: known.successions.findLast(succession => succession.height <= header.height)?.block ?? null,
  block: blockId(header),
});

/**
 * Returns what a proof is verified with whose first set change is `first`. If that is a checkpoint, it counts as a
 * succession: both are accepted for their ids, and need no proof of the sets before them.
 */
export function trustedFrom(
  state: StateReader,
  ledger: ChainId,
  known: RemoteLedger,
  first: SetChange | undefined,
): TrustedGenesis {
  const trusted = { ...known, chainId: ledger, work: null };
  if (first === undefined || !isUnsigned(first.certificate)) return trusted;
  const key = checkpointKey(known, first.header);
  if (checkpoints.get(state, key) === null) return trusted;
  const start = { height: first.header.height, block: key.block, validators: first.validators };
  return { ...trusted, successions: [...known.successions, start].sort((a, b) => a.height - b.height) };
}

/** Whether this ledger's rules know all that these changes have: earlier releases cannot decode an epoch. */
export const areAllowedUnder = (changes: readonly SetChange[], rulesVersion: number): boolean =>
  rulesVersion >= CONFIG_VOTED || changes.every(({ epoch }) => epoch === null);

export interface RemoteProof {
  readonly ledger: ChainId;
  readonly proof: Bytes;
}

export const remoteProofFields = { ledger: chainId, proof: bytes(REMOTE_PROOF_BYTES_MAX) };

/**
 * Verifies a proof and returns what it claims. Refuses with UNKNOWN_LEDGER or BAD_PROOF. The refusal names the ledger
 * and not the verifier's error, because receipts must be identical on all nodes, but the order in which a verifier
 * finds two errors may change.
 */
export function provenClaim(
  { state, rulesVersion }: Context,
  known: RemoteLedger | null,
  { ledger, proof }: RemoteProof,
): Outcome<{ readonly value: VerifiedProof['claim'] }> {
  if (known === null) return refuse('UNKNOWN_LEDGER', ledger);
  const decoded = decode(bundle, proof);
  const changes = decoded.ok ? decoded.value.changes : [];
  if (!areAllowedUnder(changes, rulesVersion)) return refuse('BAD_PROOF', ledger);
  const first = rulesVersion >= CHECKPOINTS_SINCE ? changes[0] : undefined;
  const verified = verifyProof(proof, trustedFrom(state, ledger, known, first), { isStrict: true });
  return verified.ok ? { ok: true, value: verified.value.claim } : refuse('BAD_PROOF', ledger);
}

/**
 * Verifies a proof and returns the value that another ledger has under `key`. Refuses with NOTHING_PROVEN if the proof
 * is for another key or there is no value. Proofs are for the state and not for the transaction that has written it.
 * The sender of that transaction could make it, and therefore its proof, too long by adding other operations, and nodes
 * may prune old transactions.
 */
export function provenState<T>(
  context: Context,
  known: RemoteLedger | null,
  remote: RemoteProof,
  key: string,
  codec: Codec<T>,
): Outcome<{ readonly value: T }> {
  const claimed = provenClaim(context, known, remote);
  if (!claimed.ok) return claimed;
  const claim = claimed.value;
  const found = claim.type === 'state' && claim.key === key && claim.value !== null ? decode(codec, claim.value) : null;
  return found?.ok ? found : refuse('NOTHING_PROVEN', remote.ledger);
}
