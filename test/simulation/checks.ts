/** Invariants that hold after every event, whatever the faults. A violation throws and ends the run. */
import { unwrap } from '../../consensus/handover/messages.ts';
import type { GenesisBlock } from '../../ledger/genesis/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Certificate, type CertificateRule, votePayload } from '../../ledger/types/certificate.ts';
import type { VotableEngine } from '../../ledger/types/epoch.ts';
import type { BlockId, Height, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { CertifiedBlock } from './disk.ts';
import type { Profile } from './engine-profiles.ts';
import { applyBlock, findDifference, type LedgerModel } from './ledger-model.ts';
import { newProgress, type Progress } from './node-checks.ts';
import { type Content, newContent, wrongRoot } from './roots.ts';
import { CHAIN_ID } from './stub-blocks.ts';
import { stubVerify } from './stub-keys.ts';
import { assertInvariant } from './violation.ts';

/** Rare situations that a campaign counts. A campaign that never reaches the required ones has tested too little. */
export type CoveragePoint =
  | 'view change'
  | 'election'
  | 're-proposal'
  | 'equivocation'
  | 'twins exposed'
  | 'bad justification refused'
  | 'false signature refused'
  | 'block sync'
  | 'decision'
  | 'lost persist'
  | 'restart'
  | 'recovered from disk'
  | 'torn tail'
  | 'replayed block'
  | 'damage refused'
  | 'lie refused'
  | 'forged block refused'
  | 'votes again after a wipe'
  | 'validators changed'
  | 'stopped by lost disks'
  | 'fork'
  | 'reorganisation'
  | 'transactions returned to the mempool'
  | 'submitted again'
  | 'transfer refused'
  | `to ${VotableEngine}`
  | 'last block of an engine lost';

export interface Checks {
  /** The block that is final at each height, on all honest nodes. */
  readonly decided: Map<Height, BlockId>;
  /** The statement that each honest key made in each slot, by slot. */
  readonly statements: Map<string, string>;
  /** What binds each honest key, as a signer outside its node remembers it: no disk of a node that fails changes it. */
  readonly promises: Map<NodeId, readonly Bytes[]>;
  /** How often each coverage point was reached. */
  readonly coverage: Map<CoveragePoint, number>;
  /** Blocks on which a child was mined: a second child is a fork. */
  readonly mined: Set<BlockId>;
  /** Messages sent, by type: the check against message amplification uses them. */
  readonly sent: Map<string, number>;
  /** The reference state after the latest final block, for the check of all roots. */
  readonly content: Content;
  /** The total time from the making of each block until the first node had it as final. */
  finalityMs: number;
  /** Number of transactions recorded up to each height. */
  readonly recordedBy: number[];
  /** The progress of each node, by slot. */
  readonly progress: Progress[];
}

export const newChecks = (genesis: GenesisBlock, nodes: number): Checks => ({
  decided: new Map(),
  statements: new Map(),
  coverage: new Map(),
  mined: new Set(),
  sent: new Map(),
  promises: new Map(),
  content: newContent(genesis),
  finalityMs: 0,
  recordedBy: [0],
  progress: Array.from({ length: nodes }, newProgress),
});

export function recordCoverage(checks: Checks, name: CoveragePoint): void {
  checks.coverage.set(name, (checks.coverage.get(name) ?? 0) + 1);
}

/** Notes that a miner found a block on `parent`. */
export function onMined(checks: Checks, parent: BlockId): void {
  if (checks.mined.has(parent)) recordCoverage(checks, 'fork');
  checks.mined.add(parent);
}

interface Finality {
  readonly parent: { readonly id: BlockId; readonly height: Height };
  /** The validator set of the block's height. */
  readonly validators: ValidatorSet;
  readonly final: CertifiedBlock;
  /** The ledger state after the block; null if the ledger has already advanced further. */
  readonly state: Parameters<typeof findDifference>[1] | null;
}

/**
 * Checks a block that became final on an honest node:
 * - agreement: no other block is final at this height on any honest node;
 * - integrity: the block extends the previous final block, and anyone can verify its certificate;
 * - validity: it contains only submitted transactions, each once; its roots match its content; and receipts and
 *   balances match the reference model.
 */
export function onFinal(checks: Checks, model: LedgerModel, rule: CertificateRule | null, finality: Finality): void {
  const { parent, validators, final, state } = finality;
  const { id, header, transactions } = final.block;
  const { height } = header;
  assertInvariant(
    height === parent.height + 1 && header.parent === parent.id,
    () => `${id} does not follow height ${parent.height}`,
  );
  const { certificate } = final;
  if (rule === null) assertInvariant(certificate === null, () => `unexpected certificate at ${height}`);
  else
    assertInvariant(
      certificate !== null && isCertified(rule, validators, height, id, certificate),
      () => `bad certificate at ${height}`,
    );
  const decided = checks.decided.get(height);
  assertInvariant(
    decided === undefined || decided === id,
    () => `two blocks at height ${height}: ${decided} and ${id}`,
  );
  if (decided !== undefined) return;
  assertInvariant(checks.decided.size === height - 1, () => `height ${height} is final before those below it`);
  checks.decided.set(height, id);
  const wrong = wrongRoot(checks.content, final);
  assertInvariant(wrong === null, () => `block ${height}: ${wrong}`);
  const { receipts } = final;
  for (const { succeeded } of receipts) if (!succeeded) recordCoverage(checks, 'transfer refused');
  checks.recordedBy.push(checks.recordedBy.at(-1)! + transactions.length);
  const invalid = applyBlock(model, transactions, receipts);
  assertInvariant(invalid === null, () => `block ${height}: ${invalid}`);
  const different = state === null ? null : findDifference(model, state);
  assertInvariant(different === null, () => `after block ${height}: ${different}`);
}

/** Verifies a certificate independently of the engine's own code, so that both cannot share a bug. */
export function isCertified(
  rule: CertificateRule,
  validators: ValidatorSet,
  height: Height,
  block: BlockId,
  certificate: Certificate,
): boolean {
  const { view, phase, signatures } = certificate;
  if (certificate.height !== height || certificate.block !== block || phase !== rule.phase) return false;
  const signed = votePayload(rule.tag, CHAIN_ID, height, view, block);
  let power = 0;
  let last = -1;
  for (const { index, signature } of signatures) {
    const validator = validators[index];
    if (validator === undefined || index <= last || !stubVerify(validator.key, signed, signature)) return false;
    last = index;
    power += validator.power;
  }
  const total = totalPower(validators);
  return rule.faultModel === 'byzantine' ? 3 * power > 2 * total : 2 * power > total;
}

/**
 * Checks that the sender, or all nodes if the statement is shared, makes only one statement for each slot, across
 * crashes.
 */
export function onSend(
  checks: Checks,
  profile: Profile,
  from: NodeId,
  message: unknown,
  to: readonly NodeId[] | 'all',
): void {
  const { type = 'message' } = unwrap(message).message as { readonly type?: string };
  checks.sent.set(type, (checks.sent.get(type) ?? 0) + 1);
  const point = profile.coverageOf(message);
  if (point !== null) recordCoverage(checks, point);
  const statement = profile.statementOf(message, to, from);
  if (statement === null) return;
  const slot = statement.shared ? statement.slot : `${from} ${statement.slot}`;
  const previous = checks.statements.get(slot);
  assertInvariant(previous === undefined || previous === statement.value, () => `two statements for ${slot}`);
  checks.statements.set(slot, statement.value);
}

/** Checks that a signer outside the node would sign the message of an honest validator. */
export function onSign(checks: Checks, { module }: Profile, from: NodeId, message: unknown): void {
  const promises = checks.promises.get(from) ?? [];
  const verdict = module.judgeSigning?.(CHAIN_ID, promises, module.signed(CHAIN_ID, message));
  if (verdict === undefined) return;
  assertInvariant(verdict.ok, () => `a signer refuses a message: ${verdict.ok || verdict.error}`);
  if (verdict.ok) checks.promises.set(from, verdict.value);
}

/** Checks that each block up to height `reached` that was final anywhere is final on every healed node. */
export function onHealed(checks: Checks, reached: Height, chains: readonly (readonly CertifiedBlock[])[]): void {
  for (const [height, id] of checks.decided) {
    if (height > reached) continue;
    for (const chain of chains) {
      const block = chain[height - 1];
      assertInvariant(block?.block.id === id, () => `block ${height} was final and is not on a healed node`);
    }
  }
}
