/**
 * Verifies the store of a stopped node by executing every block again. It trusts nothing but the genesis, and reports
 * findings without repairing them.
 */
import { availableParallelism } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { engines } from '../consensus/registry.ts';
import { type Chain, createChain, type FinalBlock } from '../ledger/chain.ts';
import { genesisId, rulesOf } from '../ledger/genesis.ts';
import { genesisBlock } from '../ledger/genesis-block.ts';
import { trustedGenesis, type WorkTerms } from '../ledger/proof/trusted-genesis.ts';
import { treeSize } from '../ledger/state/tree.ts';
import { verifyFinality } from '../ledger/succession.ts';
import type { IdentifiedBlock } from '../ledger/types/block.ts';
import { equalBytes } from '../ledger/types/bytes.ts';
import type { Certificate, CertificateRule } from '../ledger/types/certificate.ts';
import { FaultError } from '../ledger/types/errors.ts';
import type { Hash, Height, Millis } from '../ledger/types/ids.ts';
import type { Receipt } from '../ledger/types/receipt.ts';
import { headerFault } from '../ledger/types/work/header-rule.ts';
import { type Home, loadHome } from './home.ts';
import { startVerificationPool, type VerificationPool } from './intake/verification-pool.ts';
import { createSignatureAudit, type SignatureAudit } from './signature-audit.ts';
import { applySuccessions, resumeChain } from './state/resume.ts';
import type { StateCache } from './state/state-cache.ts';
import { withStore } from './stopped-node.ts';
import type { IndexComparison } from './storage/index-comparison.ts';
import type { Store } from './storage/store.ts';
import { withTemporaryCopy } from './storage/temporary-copy.ts';

/** A difference between what is on disk and what should be. */
export interface Finding {
  /**
   * BLOCK_MISSING, BLOCK_INVALID, SIGNATURE_INVALID, CERTIFICATE_INVALID, WORK_INVALID, RECEIPTS_DIFFER, INDEX_DIFFERS
   * or STATE_DIFFERS.
   */
  readonly code: string;
  readonly height: Height;
  readonly message: string;
}

export interface Verification {
  readonly genesisId: Hash;
  /** The height of the last final block on disk, in the database or in the log. */
  readonly height: Height;
  readonly head: Hash;
  readonly stateRoot: Hash;
  readonly blocks: number;
  readonly transactions: number;
  /** In order of height, and at most {@link FINDINGS_MAX}. Empty if the store is intact. */
  readonly findings: readonly Finding[];
}

/** Verification stops once it has so many findings: more would not help anyone. */
const FINDINGS_MAX = 100;
/** So many threads verify ed25519 signatures faster than one executes their transactions. */
const THREADS_MAX = 2;

/**
 * Verifies the store of a stopped node: hash links, roots, signatures, certificates or work, receipts, indexes and the
 * final state. Throws a {@link FaultError} if the store cannot be opened, or cannot be verified because it lacks old
 * blocks or belongs to another genesis.
 */
export async function verifyStore(
  home: string,
  onProgress: (height: Height, total: Height) => void,
): Promise<Verification> {
  const opened = loadHome(home, process.env);
  const { genesis } = opened;
  return withStore(opened, async (store, cache) => {
    if (store.oldest > 0) throw pruned(store.oldest);
    const rule = engines.get(genesis.consensus.engine)!.spec.certificate;
    const evidence = { rule, work: trustedGenesis(genesis).work };
    const chain = createChain(rulesOf(genesis), genesisBlock(genesis).state);
    const pool = await startThreads();
    const signatures = createSignatureAudit(pool);
    const checked = await verifyBlocks(chain, cache, evidence, store, signatures, onProgress).finally(pool?.stop);
    const { id, header } = chain.final;
    return { genesisId: genesisId(genesis), height: header.height, head: id, stateRoot: header.stateRoot, ...checked };
  });
}

/** Returns null on a single core, or if no thread can be started. A thread that fails later only costs time. */
async function startThreads(): Promise<VerificationPool | null> {
  const count = Math.min(availableParallelism() - 1, THREADS_MAX);
  return count === 0 ? null : startVerificationPool(count, () => {}).catch(() => null);
}

/** Thrown to end a dry run whose time is up. */
const TIME_UP = Symbol();

/**
 * Runs the start of a node on a temporary copy of its data, for at most `forMs`. Changes nothing, and rejects with the
 * fault with which the start would fail. Resolves with `part` when the time was up first, and with `no room` when the
 * copy cannot be written to the directory for temporary files.
 */
export async function dryRunStart(home: Home, forMs: Millis): Promise<'whole' | 'part' | 'no room'> {
  const { genesis, dataDirectory } = home;
  const until = performance.now() + forMs;
  const progress = (): void => {
    if (performance.now() > until) throw TIME_UP;
  };
  try {
    await withTemporaryCopy(dataDirectory, replica =>
      withStore({ ...home, dataDirectory: replica }, async (store, cache) => {
        const readOnlyStore = { ...store, commit: async () => {} };
        const chain = await resumeChain(genesis, readOnlyStore, cache, progress);
        await applySuccessions(chain, engines.get(genesis.consensus.engine)!.spec.certificate, readOnlyStore, cache);
      }),
    );
    return 'whole';
  } catch (error) {
    if (error === TIME_UP) return 'part';
    const { code = '', syscall } = error as NodeJS.ErrnoException;
    if (syscall === 'mkdtemp' || ['ENOSPC', 'DISK_FULL'].includes(code)) return 'no room';
    throw error;
  }
}

const pruned = (oldest: Height): FaultError =>
  new FaultError({
    code: 'PRUNED',
    message: `this node has no blocks below height ${oldest}, and verification executes every block: the node started from a snapshot, or deletes old blocks`,
    hint: 'verify a node that has the whole chain',
    data: { oldestHeight: oldest },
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

/** What the engine requires of a block: a certificate or proof of work. */
interface Evidence {
  readonly rule: CertificateRule | null;
  readonly work: WorkTerms | null;
}

async function verifyBlocks(
  chain: Chain,
  cache: StateCache,
  evidence: Evidence,
  store: Store,
  signatures: SignatureAudit,
  onProgress: (height: Height, total: Height) => void,
): Promise<Pick<Verification, 'blocks' | 'transactions' | 'findings'>> {
  const findings: Finding[] = [];
  const indexes = store.compareIndexes();
  let transactions = 0;
  const final = store.recovered.final;
  if (final && store.header(0)?.id !== chain.final.id)
    throw new FaultError({
      code: 'WRONG_GENESIS',
      message: 'block 0 on disk is not the one that follows from genesis.json',
      hint: 'put the genesis.json of this network into the home, or remove data/',
    });
  const stored = final?.height ?? 0;
  // After a crash the last decided blocks may be in the log only. They have no indexes yet.
  const logged = store.recovered.replay.filter(({ block }) => block.header.height > 0);
  const total = stored + logged.length;
  for (let height = 1; height <= total && findings.length + signatures.found() < FINDINGS_MAX; height++) {
    const inLog = logged[height - stored - 1];
    const block = inLog ? inLog.block : store.block(height);
    if (!block) {
      findings.push({ code: 'BLOCK_MISSING', height, message: 'not on disk, or damaged there' });
      break;
    }
    await signatures.add(height, block.transactions);
    const { findings: blockFindings, final } = verifyBlock(
      chain,
      evidence,
      block,
      inLog ? inLog.certificate : store.certificate(height),
    );
    if (final && !inLog) blockFindings.push(...checkIndexes(store, indexes, block, final.receipts));
    findings.push(...blockFindings.map(each => ({ ...each, height })));
    transactions += block.transactions.length;
    if (!final) break;
    await cache.update(chain.final.tree, [final.changes]);
    if (height === stored && findings.length === 0) {
      findings.push(...(await checkState(chain, store, height)));
      for (const name of await indexes.findSurplus())
        findings.push({ code: 'INDEX_DIFFERS', height, message: `${name} has entries that belong to no block` });
    }
    onProgress(height, total);
    if (height % 16 === 0) await setImmediate();
  }
  const forgeries = signatures.finish().map(({ height, id }) => ({ code: 'SIGNATURE_INVALID', height, message: id }));
  const byHeight = [...forgeries, ...findings].sort((a, b) => a.height - b.height);
  return { blocks: chain.final.header.height + 1, transactions, findings: byHeight.slice(0, FINDINGS_MAX) };
}

/**
 * Verifies a block against its parent and its evidence, but not its client signatures. A valid block becomes final in
 * `chain`, so that the next one can be verified on top of it.
 */
function verifyBlock(
  chain: Chain,
  { rule, work }: Evidence,
  block: IdentifiedBlock,
  certificate: Certificate | null,
): { readonly findings: Omit<Finding, 'height'>[]; readonly final: FinalBlock | null } {
  const { id, header } = block;
  const { successions } = chain.rules;
  const findings: Omit<Finding, 'height'>[] = [];
  const { validators } = chain.final;
  const reason = certificate && rule && verifyFinality(header, id, certificate, { validators, rule, successions });
  if (reason && !reason.ok && reason.error.code === 'UNKNOWN_SUCCESSION') throw olderGenesis(header.height);
  if (rule !== null && !reason?.ok)
    findings.push({ code: 'CERTIFICATE_INVALID', message: reason ? reason.error.code : 'there is none' });
  const workFault = work && headerFault(work.params, chain.final, block);
  if (workFault !== null) {
    findings.push({ code: 'WORK_INVALID', message: workFault });
    return { findings, final: null };
  }
  const verdict = chain.validate(block);
  if (!verdict.ok) {
    findings.push({ code: 'BLOCK_INVALID', message: `${verdict.error.code} ${verdict.error.concerns}` });
    return { findings, final: null };
  }
  const [final] = chain.adopt(id, header.height);
  return { findings, final: final! };
}

/** Verifies the receipts and the indexes that the database has for a block. */
function checkIndexes(
  store: Store,
  indexes: IndexComparison,
  block: IdentifiedBlock,
  executed: readonly Receipt[],
): Omit<Finding, 'height'>[] {
  const { id, header } = block;
  const findings: Omit<Finding, 'height'>[] = [];
  if (!indexes.hasReceipts(header.height, executed))
    findings.push({ code: 'RECEIPTS_DIFFER', message: 'not those that executing the block gives' });
  if (store.header(id)?.header.height !== header.height) findings.push({ code: 'INDEX_DIFFERS', message: id });
  for (const message of indexes.compare(block, executed)) findings.push({ code: 'INDEX_DIFFERS', message });
  return findings;
}

async function checkState({ final }: Chain, store: Store, height: Height): Promise<Finding[]> {
  let entries = 0;
  for await (const page of store.stateEntries()) {
    for (const [key, value] of page) {
      const executed = final.tree.get(key);
      if (executed === null || !equalBytes(executed, value))
        return [
          { code: 'STATE_DIFFERS', height, message: `${JSON.stringify(key)} on disk is not as the blocks left it` },
        ];
    }
    entries += page.length;
  }
  const missing = treeSize(final.tree) - entries;
  return missing === 0 ? [] : [{ code: 'STATE_DIFFERS', height, message: `${missing} entries are not on disk` }];
}
