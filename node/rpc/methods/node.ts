import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import type { Evidence, Status } from '../../../consensus/core.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { NODE_ROLES } from '../../../ledger/system/members/network-node.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { PublicKey } from '../../../ledger/types/ids.ts';
import { fault } from '../../../server/errors.ts';
import {
  base64Text,
  countNumber,
  heightNumber,
  keyText,
  named,
  note,
  nullable,
  oneOf,
  showing,
  textLike,
  timeText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { VERSION } from '../../../server/version.ts';
import { LOG_LEVELS } from '../../home/settings.ts';
import type { LogLevel } from '../../log/log.ts';
import type { MemberRecord } from '../../membership/membership.ts';
import { MEMBER_STATES } from '../../membership/state.ts';
import { PROTOCOL_VERSION } from '../../network/hello.ts';
import type { ReadIndex } from '../../read-index/read-index.ts';
import { STANDBY_ROLES } from '../../standby/standby.ts';
import { memberText } from '../accounts.ts';
import { type Method, method } from '../method.ts';
import { encodeCursor, memoryPage, numericCursor, pageObject, pageParams } from '../pagination.ts';
import type { ChainReader, NodeReader, PeerRecord } from '../ports.ts';

const consensusObject = v.object({
  height: heightNumber,
  view: countNumber,
  phase: textLike('idle'),
  leader: nullable(keyText),
  missing: note(
    'Validators that have not been heard from lately. Under `raft` and `paxos` only the leader knows them: ask others with `node_pollValidators`.',
    showing([], v.array(keyText)),
  ),
  late: note(
    'Under `pbft` and `pos`: validators whose last three turns to propose have timed out.',
    showing([], v.array(keyText)),
  ),
  voting: note(
    'False for an observer, and for a validator that has to wait or whose signer does not sign.',
    v.boolean(),
  ),
  viewChanges: countNumber,
  equivocations: countNumber,
  itemsInMemory: note('The number of messages, blocks and timers that the engine holds.', countNumber),
});

const validatorKey = note('null: the node is an observer.', nullable(keyText));
const rulesVersionMax = note('The latest version of the ledger’s rules that its release knows.', countNumber);

const infoObject = named(
  'NodeInfo',
  'The identity of a node and the status of its consensus engine.',
  v.object({
    nodeKey: keyText,
    validatorKey,
    standbyRole: note(
      'Only for a node of a standby pair: whether it has the lease.',
      v.optional(oneOf(...STANDBY_ROLES)),
    ),
    version: textLike(VERSION),
    protocolVersion: countNumber,
    rulesVersionMax,
    startedAt: timeText,
    clockAheadMs: note(
      'How far the clock of its machine is ahead of the validators’ clocks; negative if it is behind, null until ' +
        'the node has heard from a quorum.',
      nullable(v.pipe(v.number(), v.safeInteger())),
    ),
    consensus: consensusObject,
    notReady: note(
      'Only for a node that cannot do its part: why, with the codes of `/health/ready`.',
      v.optional(
        v.array(v.object({ code: textLike('VOTES_LOST'), message: textLike('a validator that has no record') })),
      ),
    ),
  }),
);

const peerObject = named(
  'Peer',
  'A connected node.',
  v.object({
    nodeKey: keyText,
    address: textLike('/ip4/127.0.0.1/tcp/7410'),
    direction: oneOf('inbound', 'outbound'),
    validatorKey,
    height: nullable(heightNumber),
    rulesVersionMax,
    connectedAt: timeText,
  }),
);

const statement = v.object({ signed: base64Text, signature: base64Text });

const evidenceObject = named(
  'Evidence',
  'Evidence of equivocation: two contradicting statements, signed by the same validator.',
  v.object({
    offender: keyText,
    height: heightNumber,
    view: countNumber,
    phase: textLike('commit'),
    first: statement,
    second: statement,
  }),
);

const keyOrNull = (key: PublicKey | null): string | null => key && publicKeyText(key);

export function nodeMethods(node: NodeReader, log: LogLevel): Method[] {
  return [getInfo(node), getPeers(node), getMembers(() => node.members()), getEvidence(node), setLogLevel(log)];
}

function setLogLevel(log: LogLevel): Method {
  const level = oneOf(...LOG_LEVELS);
  return method({
    name: 'node_setLogLevel',
    summary: 'Sets the lowest level that this node logs, until its next start. Without `level`, only returns it.',
    scope: 'admin',
    example: { level: 'info' },
    params: { level: v.optional(level) },
    result: v.object({ level, previous: level }),
    handler(params) {
      const previous = log.level as ValueOf<typeof level>;
      log.level = params.level ?? previous;
      return ok({ level: params.level ?? previous, previous });
    },
  });
}

function presentConsensus(status: Status): ValueOf<typeof consensusObject> {
  const { height, view, phase, voting, viewChanges, equivocations, held } = status;
  return {
    height,
    view,
    phase,
    voting,
    viewChanges,
    equivocations,
    itemsInMemory: held,
    leader: keyOrNull(status.leader),
    missing: status.missing.map(publicKeyText),
    late: status.late?.map(publicKeyText) ?? [],
  };
}

function getInfo(node: NodeReader): Method {
  return method({
    name: 'node_getInfo',
    summary: 'Returns the identity of this node and the status of its consensus engine.',
    params: {},
    result: infoObject,
    handler() {
      const info = node.info();
      const notReady = [...node.unreadyReasons()];
      return ok({
        ...info,
        nodeKey: publicKeyText(info.nodeKey),
        validatorKey: keyOrNull(info.validatorKey),
        ...(node.standby && { standbyRole: node.standby.role }),
        version: VERSION,
        protocolVersion: PROTOCOL_VERSION,
        rulesVersionMax: RULES_VERSION_MAX,
        startedAt: formatTimestamp(info.startedAt),
        consensus: presentConsensus(info.consensus),
        ...(notReady.length > 0 && { notReady }),
      });
    },
  });
}

function presentPeer(peer: PeerRecord): ValueOf<typeof peerObject> {
  return {
    ...peer,
    nodeKey: publicKeyText(peer.nodeKey),
    validatorKey: keyOrNull(peer.validatorKey),
    connectedAt: formatTimestamp(peer.connectedAt),
  };
}

function getPeers(node: NodeReader): Method {
  return method({
    name: 'node_getPeers',
    summary:
      'Lists the nodes that this node is connected to, in the order of their keys. The `height` of a peer can be ' +
      'some 30 seconds old.',
    params: pageParams,
    result: pageObject(peerObject),
    handler(request) {
      const peers = node.peers().toSorted((a, b) => compareText(a.nodeKey, b.nodeKey));
      const { items, next } = memoryPage(peers, peer => peer.nodeKey, request);
      return ok({ items: items.map(presentPeer), next });
    },
  });
}

function presentEvidence({ offender, first, second, ...rest }: Evidence): ValueOf<typeof evidenceObject> {
  const statementOf = ({ signed, signature }: Evidence['first']) => ({
    signed: toBase64(signed),
    signature: toBase64(signature),
  });
  return { ...rest, offender: publicKeyText(offender), first: statementOf(first), second: statementOf(second) };
}

function getEvidence(node: NodeReader): Method {
  return method({
    name: 'node_getEvidence',
    summary:
      'Lists the evidence of equivocation that this node has seen, oldest first: pairs of signed statements that ' +
      'no honest validator makes.',
    notes: ['The node keeps one piece of evidence for each validator and phase, also when it restarts.'],
    params: { ...pageParams, cursor: numericCursor(1) },
    result: pageObject(evidenceObject),
    handler({ limit, cursor: [start = 0] = [] }) {
      const all = node.evidence();
      const items = all.slice(start, start + limit).map(presentEvidence);
      return ok({ items, next: start + items.length < all.length ? encodeCursor(String(start + items.length)) : null });
    },
  });
}

const statusObject = named(
  'NodeLiveness',
  'A registered node, as the node that answers sees it. What it has not heard from that node is null.',
  v.object({
    nodeKey: keyText,
    name: textLike('node0'),
    member: memberText,
    role: oneOf(...NODE_ROLES),
    state: note('`left`: it was stopped cleanly. One that was never heard of is `failed`.', oneOf(...MEMBER_STATES)),
    connected: note('Whether the two nodes are connected directly.', v.boolean()),
    validatorKey: note('The validator that it acts for; null also while it reports `VOTES_LOST`.', nullable(keyText)),
    lastSeen: note('When it said what follows.', nullable(timeText)),
    height: nullable(heightNumber),
    version: nullable(textLike(VERSION)),
    clockAheadMs: note(
      'How far the clock of its machine is ahead of that of the node that answers; negative if it is behind.',
      nullable(v.pipe(v.number(), v.safeInteger())),
    ),
  }),
);

const present = ({
  nodeKey,
  validatorKey,
  lastSeen,
  isConnected,
  ...rest
}: MemberRecord): ValueOf<typeof statusObject> => ({
  nodeKey: publicKeyText(nodeKey),
  ...rest,
  connected: isConnected,
  validatorKey: validatorKey && publicKeyText(validatorKey),
  lastSeen: lastSeen === null ? null : formatTimestamp(lastSeen),
});

const getMembers = (members: () => readonly MemberRecord[]): Method =>
  method({
    name: 'node_getMembers',
    summary: 'Lists the registered nodes in the order of their keys, each with whether it is alive.',
    params: pageParams,
    result: pageObject(statusObject),
    handler(request) {
      const sorted = members().toSorted((a, b) => compareText(a.nodeKey, b.nodeKey));
      const { items, next } = memoryPage(sorted, ({ nodeKey }) => nodeKey, request);
      return ok({ items: items.map(present), next });
    },
  });

const POLL_COST = 20;

export const pollValidators = (readIndex: Pick<ReadIndex, 'rollCall'> | null): Method =>
  method({
    name: 'node_pollValidators',
    summary: 'Asks each validator whether it can vote now. It waits three seconds for those that do not answer.',
    cost: String(POLL_COST),
    params: {},
    result: v.object({
      silent: note(
        'Validators that cannot vote, or are not connected to this node directly. There are none under `pow`.',
        v.array(keyText),
      ),
    }),
    async handler(_, context) {
      const refusal = context.charge(POLL_COST - 1);
      if (refusal !== null) return err(refusal);
      const silent = (await readIndex?.rollCall()) ?? [];
      return ok({ silent: silent.map(publicKeyText) });
    },
  });

export const promote = (node: Pick<NodeReader, 'standby'>, chain: Pick<ChainReader, 'syncStatus'>): Method =>
  method({
    name: 'node_promote',
    summary: 'Makes this node of a standby pair the primary, and returns when it is.',
    scope: 'admin',
    params: {},
    result: v.object({ changed: note('False if it was the primary already.', v.boolean()) }),
    errors: ['NO_STANDBY', 'SYNCING', 'NOT_PROMOTED'],
    async handler() {
      const { standby } = node;
      if (!standby) return err(fault('NO_STANDBY', 'this node is not one of a standby pair'));
      if (standby.role === 'primary') return ok({ changed: false });
      if (chain.syncStatus().syncing) return err(fault('SYNCING', 'this standby is still catching up'));
      if (await standby.promote()) return ok({ changed: true });
      return err(
        fault(
          'NOT_PROMOTED',
          `the signer has not given the lease: ${standby.fault ?? 'the primary has blocks or a quorum that this node lacks'}`,
        ),
      );
    },
  });
