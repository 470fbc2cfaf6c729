/** Executes the blocks of a store again, from the genesis on, and collects the findings of all audits. */

import { setImmediate } from 'node:timers/promises';
import { finalityDepthOf } from '../../consensus/own-params.ts';
import { engines } from '../../consensus/registry.ts';
import type { Rules } from '../../ledger/admission.ts';
import { type Chain, createChain } from '../../ledger/chain.ts';
import { epochOf } from '../../ledger/chain-config.ts';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import type { ImportedState } from '../../ledger/genesis/imported-state.ts';
import { verifyFinality } from '../../ledger/proof/succession.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, Hash, Height } from '../../ledger/types/ids.ts';
import { headerFault } from '../../ledger/types/work/header-rule.ts';
import { isDamage } from '../home/disk-faults.ts';
import { executeGenesis } from '../state/resume.ts';
import type { StateCache } from '../state/state-cache.ts';
import type { CommittedBlock, Store } from '../storage/store.ts';
import { createDatabaseAudit, type ExecutedBlock } from './database-audit.ts';
import type { Finding, Report } from './finding.ts';
import type { SignatureAudit } from './signature-audit.ts';

export interface Verification {
  readonly genesisId: Hash;
  /** The last block that was executed. If `complete`, this node has no later one that can be final. */
  readonly height: Height;
  /**
   * The last block that the database or the log records as final. A node answers clients before it logs that, so the
   * blocks that it has voted for since are executed too.
   */
  readonly finalHeight: Height;
  readonly head: Hash;
  readonly stateRoot: Hash;
  readonly blocks: number;
  readonly transactions: number;
  /** False if there may be more findings: there are too many, or one has kept the rest from being verified. */
  readonly complete: boolean;
  /** In order of height, and at most {@link FINDINGS_MAX}. Empty if the store is intact. */
  readonly findings: readonly Finding[];
}

/** More would not help anyone. */
const FINDINGS_MAX = 100;
/** Blocks between two turns of the event loop, in which signals are handled. */
const BLOCKS_PER_TURN = 16;

interface AuditStart {
  readonly genesis: Genesis;
  readonly first: CommittedBlock;
  readonly chain: Chain;
}

/** The result does not have the state after block 0, which would keep all later changes in memory. */
export function startAudit(
  genesis: Genesis,
  imported: ImportedState | null,
  rules: Rules,
  cache: StateCache,
): AuditStart {
  const { committed, state } = executeGenesis(genesis, imported);
  cache.limit(state.tree.trie);
  return { genesis, first: committed, chain: createChain(rules, state) };
}

/** The store must have all blocks. Rejects with WRONG_GENESIS or UNKNOWN_SUCCESSION. */
export async function auditChain(
  start: AuditStart,
  store: Store,
  signatures: SignatureAudit,
  onProgress: (height: Height, total: Height) => void,
): Promise<Verification> {
  const { genesis } = start;
  const stored = store.recovered.final?.height ?? -1;
  // After a crash the last decided blocks may be in the log only.
  const logged = store.recovered.replay;
  const last = stored + logged.length;
  const findings: Finding[] = [];
  let height = 0;
  let transactions = 0;
  const report: Report = (code, message) => void findings.push({ code, height, message });
  const { chain, execute } = createExecutor(start, report);
  const database = createDatabaseAudit(store, last, report);

  /** Returns whether the next block can be verified. */
  async function auditBlock(): Promise<boolean> {
    const inLog = logged[height - stored - 1];
    const block = inLog ? inLog.block : store.block(height);
    if (!block) {
      report('BLOCK_MISSING', 'not on disk');
      return false;
    }
    const { rulesVersion } = chain.final;
    const executed = execute(block, inLog ? inLog.certificate : store.certificate(height));
    if (!executed) return false;
    transactions += executed.block.transactions.length;
    await signatures.add(height, executed.block.transactions, rulesVersion);
    if (!inLog) database.add(executed, chain.final);
    if (height === stored) await database.finish(chain.final);
    return true;
  }

  /** A block that is not valid cannot be final, so it is no finding. */
  async function auditUndecided(): Promise<void> {
    for (const block of undecidedBlocks(genesis, store, chain.final.id)) {
      const { rulesVersion } = chain.final;
      if (!chain.validate(block).ok) return;
      chain.adopt(block.id, block.header.height);
      transactions += block.transactions.length;
      await signatures.add(block.header.height, block.transactions, rulesVersion);
    }
  }

  try {
    while (height <= last && findings.length + signatures.found() <= FINDINGS_MAX && (await auditBlock())) {
      onProgress(height, last);
      if (++height % BLOCKS_PER_TURN === 0) await setImmediate();
    }
    if (height > last) await auditUndecided();
  } catch (error) {
    if (!isDamage(error)) throw error;
    report('UNREADABLE', error.message);
  }
  const all = [...signatures.finish(), ...findings].sort((a, b) => a.height - b.height);
  const { id, header } = chain.final;
  return {
    genesisId: genesisId(genesis),
    height: header.height,
    finalHeight: last,
    head: id,
    stateRoot: header.stateRoot,
    blocks: header.height + 1,
    transactions,
    complete: height > last && all.length <= FINDINGS_MAX,
    findings: all.slice(0, FINDINGS_MAX),
  };
}

/** The blocks after `final` that may be final although the log does not say so: those of the branch stored last. */
function undecidedBlocks({ consensus }: Genesis, store: Store, final: BlockId): IdentifiedBlock[] {
  const { pending } = store.recovered;
  const byId = new Map(pending.map(block => [block.id, block]));
  const depth = finalityDepthOf(engines.get(consensus.engine)!.spec, consensus.own);
  for (const tip of pending.toReversed()) {
    const branch = [tip];
    while (byId.has(branch[0]!.header.parent)) branch.unshift(byId.get(branch[0]!.header.parent)!);
    if (branch[0]!.header.parent === final) return branch.slice(0, Math.max(0, branch.length - depth));
  }
  return [];
}

function createExecutor({ genesis, first, chain }: AuditStart, report: Report) {
  const rule = engines.get(genesis.consensus.engine)!.spec.certificate;
  const { work } = trustedGenesis(genesis);

  function checkCertificate({ id, header }: IdentifiedBlock, certificate: Certificate | null): void {
    if (rule === null) return;
    const { final, rules } = chain;
    const trusted = { validators: final.validators, rule, epoch: epochOf(final), successions: rules.successions };
    const verdict = certificate && verifyFinality(header, id, certificate, trusted);
    if (verdict?.ok) return;
    if (verdict?.error.code === 'UNKNOWN_SUCCESSION') throw olderGenesis(header.height);
    report('CERTIFICATE_INVALID', verdict?.error.code ?? 'there is none');
  }

  /** Verifies the next block, except its client signatures, and makes it final in `chain`. Null if it is not valid. */
  function execute(block: IdentifiedBlock, certificate: Certificate | null): ExecutedBlock | null {
    if (block.header.height === 0) {
      if (block.id !== first.block.id) throw otherGenesis();
      if (block.transactions.length > 0) report('BLOCK_INVALID', 'block 0 has transactions');
      return first;
    }
    checkCertificate(block, certificate);
    const workFault = work && headerFault(work.params, chain.final, block);
    if (workFault !== null) {
      report('WORK_INVALID', workFault);
      return null;
    }
    const verdict = chain.validate(block);
    if (verdict.ok) return chain.adopt(block.id, block.header.height)[0]!;
    report('BLOCK_INVALID', `${verdict.error.code} ${verdict.error.concerns}`);
    return null;
  }

  return { chain, execute };
}

const otherGenesis = (): FaultError =>
  new FaultError({
    code: 'WRONG_GENESIS',
    message: 'block 0 on disk is not the one that follows from genesis.json',
    hint: 'put the genesis.json of this network into the home, or use another data directory',
  });

/**
 * The store is intact and genesis.json is outdated. Reported as a fault of its own: an operator who took it for damage
 * and deleted the data would lose the votes of a validator that the network needs.
 */
const olderGenesis = (height: Height): FaultError =>
  new FaultError({
    code: 'UNKNOWN_SUCCESSION',
    message: `this ledger has applied a succession at height ${height} that genesis.json does not contain`,
    hint: 'keep data/, and copy the current genesis.json from a node that still runs',
    data: { height },
  });
