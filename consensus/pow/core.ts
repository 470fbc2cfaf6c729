/**
 * A toy proof of work: Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008, sections 4, 5 and 11. Among a
 * few known validators it protects no value. Whoever has more computing power than all others together can rewrite the
 * latest blocks at will. A network partition that lasts longer than the finality depth splits the chain permanently.
 * The engine exists for comparison. README.md has the details.
 *
 * Roles      every validator mines on the head of its best branch; observers follow.
 * Messages   tip: the sender's head. Blocks are published and fetched, and carry their own proof.
 * Choice     the branch with the most work, not the longest one. On a tie, the branch whose head has the lower id.
 * Persisted  before a head is adopted: its blocks, and which block it makes final.
 * Final      a block is final when `finalityDepth` blocks follow it (genesis parameter, default 6). A branch that does
 *            not contain a final block is ignored, whatever its work.
 * Deviates   the proposer must be a validator. Headers are not sent ahead of the bodies, because a core cannot hash. At
 *            least half an interval lies between two blocks. Ties between branches are broken by id, not by arrival.
 *
 * Safety is not absolute. Two honest nodes can make different blocks final at one height in two cases only: for the
 * time of `finalityDepth` blocks two branches grow without the miners of one hearing of the other, or someone mines a
 * better branch in secret. Honest miners pause after each block, so 40 % of the computing power is enough for that, and
 * far less while the network is idle. In every other case nodes that hear of a branch with more work follow it, and
 * they have time to, because blocks are at least half an interval apart.
 */

import type { ChainId, Millis, NodeId } from '../../ledger/types/ids.ts';
import { chainWork } from '../../ledger/types/work/seal.ts';
import type { ConsensusCore, CoreModule, Resume, Status } from '../core.ts';
import { forkTree } from '../fork-tree.ts';
import { coreOf, type EventOf, ignore, initialCoreState, onWork } from '../state-machine.ts';
import {
  addBlock,
  adoptBest,
  armFutureTimer,
  onValidated,
  rejectBlock,
  resetTree,
  retryOrphans,
  validateBest,
} from './fork-choice.ts';
import { message as codec, MESSAGE_BYTES_MAX, type Message, signed } from './messages.ts';
import { hasUnfinalTransactions, mine, onBuilt } from './mining.ts';
import { OWN_PARAMS, type PowParams, powParams } from './params.ts';
import { configAt, isValidator, recordIn, SILENT_HEARTBEATS, type State } from './state.ts';
import { announceTip, fetchClaimedTips, isBehind, onTip, retryFetches, syncTargetHeight } from './tip-sync.ts';

export const pow: CoreModule<Message> = {
  spec: {
    name: 'pow',
    certificate: null,
    messageBytesMax: MESSAGE_BYTES_MAX,
    ownParams: OWN_PARAMS,
    finalityDepth: own => own.finalityDepth!,
  },
  codec,
  signed,
  create: ({ self, chainId, params, own }) => createCore({ self, chainId, params: powParams(params, own) }),
};

interface Deps {
  readonly self: NodeId | null;
  readonly chainId: ChainId;
  readonly params: PowParams;
}

const createCore = (deps: Deps): ConsensusCore<Message> =>
  coreOf<State, Message>({
    initial: (now, resume) => initial(deps, now, resume),
    begin,
    on: {
      message: onTip,
      work: onWork,
      // Miners wait for nobody.
      suspected: ignore,
      ahead: ignore,
      connected: ignore,
      block: onBlock,
      built: onBuilt,
      validated: onValidated,
      applied: onApplied,
    },
    timeouts: { future: retryOrphans, retry: retryFetches },
    advance,
    // No message of this engine depends on a record. `adoptBest` persists what must be durable before an adoption.
    writes: () => [],
    claims: () => [],
    isVoter: isValidator,
    status,
  });

function initial({ self, chainId, params }: Deps, now: Millis, resume: Resume): State {
  const { header, records, config } = resume;
  const head = { id: resume.head, header, weight: chainWork(header) };
  const stored = recordIn(records);
  return {
    self,
    chainId,
    params,
    startedAt: now,
    ...initialCoreState<Message>(now),
    tree: forkTree(head),
    head,
    configs: new Map([[head.id, config]]),
    validating: new Set(),
    rejected: new Set(),
    orphans: new Map(),
    persisted: new Set(),
    checkpoint: stored !== null && stored.height > header.height ? stored : null,
    claimedTips: new Map(),
    distrustedUntil: new Map(),
    wanted: new Set(),
    divergedPeers: new Set(),
    work: null,
    job: null,
    jobs: 0,
    buildAt: now,
    announced: { block: null, at: now },
    answeredAt: new Map(),
    lastContactAt: new Map(config.validators.map(each => [each.key, now])),
    hasHeardPeer: false,
    reorganisations: 0,
  };
}

/**
 * Restores the persisted blocks above the final one. The first tip that this node announces makes peers with more work
 * answer.
 */
function begin(state: State, { blocks }: Resume): void {
  for (const { id, header } of blocks) addBlock(state, id, header);
  for (const { id } of blocks) if (state.tree.blocks.has(id) && id !== state.head.id) state.persisted.add(id);
}

/**
 * Restarts from the ledger's head if something other than this core moved the ledger. Does nothing if the ledger only
 * followed this core.
 */
function onApplied(state: State, { head: id, header, config }: EventOf<Message, 'applied'>): void {
  const { tree } = state;
  if (tree.blocks.has(id) || header.height <= tree.root.header.height) return;
  resetTree(state, { id, header, weight: chainWork(header) }, config);
}

function onBlock(state: State, { id, header }: EventOf<Message, 'block'>): void {
  const { tree, validating, wanted } = state;
  // The host had dropped the body before executing it. Request the execution again.
  if (validating.has(id)) state.effects.push({ type: 'validate', block: id });
  // This block was fetched as part of a claimed branch, but it lies at or below the final height and is not the final
  // block. So the branch does not belong to this chain.
  if (wanted.delete(id) && header.height <= tree.root.header.height && id !== tree.root.id) rejectBlock(state, id);
  addBlock(state, id, header);
}

function advance(state: State): void {
  adoptBest(state);
  validateBest(state);
  armFutureTimer(state);
  fetchClaimedTips(state);
  mine(state);
  announceTip(state);
}

function status(state: State): Status {
  const { head } = state;
  return {
    height: head.header.height + 1,
    view: 0,
    phase: phaseOf(state),
    leader: null,
    missing: configAt(state)
      .validators.map(each => each.key)
      .filter(key => key !== state.self && isSilent(state, key)),
    voting: isValidator(state, state.self),
    viewChanges: state.reorganisations,
    equivocations: 0,
    ...(isBehind(state) ? { target: syncTargetHeight(state) } : {}),
    held:
      state.tree.blocks.size + state.orphans.size + state.rejected.size + state.claimedTips.size + state.timers.size,
  };
}

const CHAIN_SPLIT =
  'stalled: another validator has a heavier chain that lacks blocks which are final here; ' +
  'see "A split chain" in docs/recovery.md';

const isSilent = ({ now, params, lastContactAt }: State, key: NodeId): boolean =>
  (lastContactAt.get(key) ?? 0) < now - SILENT_HEARTBEATS * params.heartbeatMs;

function phaseOf(state: State): string {
  // A validator with such a chain announces it in every heartbeat. One that is silent no longer counts.
  if ([...state.divergedPeers].some(key => !isSilent(state, key))) return CHAIN_SPLIT;
  if (isBehind(state)) return 'catching-up';
  if (state.job !== null) return 'mining';
  return hasUnfinalTransactions(state) ? 'settling' : 'waiting';
}
