/**
 * Checks the ports of a node, whether it can reach the others, whether they admit its keys and count its vote, and
 * whether it agrees with them about the network and the time.
 */

import { connect, type NetConnectOpts } from 'node:net';
import { publicKeyOf } from '#crypto';
import type { ChainStatus, NodeInfo, StakedValidator, ValidatorState } from '../../client/api.ts';
import { everyItem } from '../../client/reading/pages.ts';
import { withoutPassword } from '../../client/rpc/node-url.ts';
import { createRpc, type Rpc, type RpcOptions } from '../../client/rpc/rpc.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { checkPorts } from '../../node/composition/preflight.ts';
import { type Config, signerAddressText } from '../../node/home/config.ts';
import type { Home } from '../../node/home/home.ts';
import { tcpEndpoint } from '../../node/network/multiaddr.ts';
import { isLoopback } from '../../server/endpoint.ts';
import type { OwnNode } from '../auth/own-node.ts';
import { faultOf } from '../fault.ts';
import { unlessDown } from '../ledger/nodes.ts';
import { runningPid } from '../network/process.ts';
import { type Readiness, readiness } from '../network/readiness.ts';
import { atFault, type Finding, fine, runCheck, truncatedList, unknown, warning } from './finding.ts';

const ANSWER_TIMEOUT_MS = 3_000;

export const clientFor = (node: RpcOptions) =>
  unlessDown(createRpc({ ...node, timeoutMs: ANSWER_TIMEOUT_MS, consistency: 'local' }, []));

/** Checks the health of a running node. If the node is stopped, checks whether its ports are free. */
export async function examineNode(home: string, config: Config, nodeKey: SecretKey, own: OwnNode): Promise<Finding[]> {
  const { url } = own;
  const rpc = clientFor(own);
  const info = await rpc.call('node_getInfo', {});
  const isAnswering = info.ok && info.value.nodeKey === publicKeyText(publicKeyOf(nodeKey));
  const pid = runningPid(home);
  if (pid === null && isAnswering)
    return [
      atFault('ports', {
        code: 'KEY_RUNS_ELSEWHERE',
        message: `a node with the keys of this home answers at ${url}, but it is not a process of this home`,
        hint:
          'never run two nodes with the same key: stop that one first; ' +
          'if it is this home in a container, run this command in there',
      }),
    ];
  const ports = await runCheck('ports', () => examinePorts(config, pid));
  if (isAnswering) {
    const status = await rpc.call('chain_getStatus', {});
    // The time of the validators' clocks, if the node knows it: a clock that is behind must not look like a ledger
    // ahead.
    const now = Date.now() - (info.value.clockAheadMs ?? 0);
    return [
      ports,
      judgeHealth(url, await readiness(url, own.fetch)),
      ...(status.ok
        ? [...judgeClock(info.value, status.value.driftMs), ...judgeLedgerTime(status.value, now)]
        : [warning('clock', status.error)]),
      ...(await examineValidators(rpc, info.value)),
    ];
  }
  if (pid === null || ports.state === 'fault') return [ports];
  if (!info.ok && info.error.code.startsWith('AUTH_'))
    return [
      ports,
      judgeHealth(url, await readiness(url, own.fetch)),
      unknown('validators', `not asked: ${info.error.message}; ${info.error.hint}`),
    ];
  return [
    atFault('ports', {
      code: 'NODE_SILENT',
      message: `the node runs as process ${pid}, but does not answer at ${url}`,
      hint:
        'wait if it has just started; if its log says that the API is at its limit of connections, ' +
        'find the client that holds them or raise rpc.connectionsMax; otherwise restart it: ' +
        'it is frozen, has reached its limit of open files, or its settings were changed',
    }),
  ];
}

/** The codes of `/health/ready` for which the connections of the node are the cause. */
const CONNECTION_CODES = ['NO_PEERS', 'NO_QUORUM'];

/** `health`: null if the node does not answer. */
export function judgeHealth(url: string, health: Readiness | null): Finding {
  const { reasons, codes } = health ?? { reasons: ['it does not answer'], codes: [] };
  if (reasons.length === 0) return fine('health', 'the node can do its part');
  const isApart = codes.length === 0 || codes.some(code => CONNECTION_CODES.includes(code));
  return atFault('health', {
    code: 'NODE_NOT_READY',
    message: reasons.join(', '),
    hint: isApart
      ? `quorate node status --rpc ${url} says who is connected; ` +
        'if peers can be reached but do not stay connected, see their ' +
        'logs for the reason: another genesis or protocol version, a key that is not admitted, ' +
        'or this home running twice; ' +
        'if the logs have none, the network may drop large packets: lower the MTU of this machine'
      : `"Health" in docs/operations.md says more about ${codes.join(' and ')}`,
  });
}

async function examinePorts(config: Config, pid: number | null): Promise<Finding> {
  await checkPorts(config, pid !== null);
  return fine('ports', pid === null ? 'free: the node is not running' : `in use by this node, process ${pid}`);
}

/**
 * Checks only whether a TCP connection can be opened. Whether a peer belongs to this network is for the nodes to
 * decide.
 */
export async function examinePeers(config: Config, { nodes }: Genesis, own: OwnNode | null): Promise<Finding> {
  const { peers, listen } = config.network;
  if (peers.length === 0 && nodes.length < 2 && !(own && (await hasGrown(own))))
    return fine('peers', 'none: the network has one node');
  if (peers.length === 0)
    return warning('peers', {
      code: 'NO_PEERS',
      message: 'network.peers is empty: without its data/, the node would wait for others to connect',
      hint: 'write their addresses there, such as /dns4/north.example/tcp/7400',
    });
  const reached = await Promise.all(peers.map(isReached));
  const silent = peers.filter((_, i) => !reached[i]).map(address => address.replace(/\/p2p\/.*/, ''));
  if (silent.length === 0) return fine('peers', `all ${peers.length} can be reached`);
  // A new home listens only on this machine. If all members leave it like that, none can reach another, and each
  // suspects the others.
  const isHidden = isLoopback(listen.host) && silent.some(address => !isLoopback(tcpEndpoint(address)?.host ?? ''));
  return warning('peers', {
    code: 'PEERS_UNREACHABLE',
    message: `${silent.length} of ${peers.length} cannot be reached: ${silent.join(', ')}`,
    hint:
      'check these addresses, the firewalls between, and whether those nodes run' +
      (isHidden ? `; nor can they reach this one: network.listen is ${listen.host}, which is this machine alone` : ''),
  });
}

/** Whether the network has more than one validator by now, as far as the running node says. */
async function hasGrown(own: OwnNode): Promise<boolean> {
  const validators = await clientFor(own).call('validator_list', {});
  return validators.ok && validators.value.items.length > 1;
}

/** Checks whether the signer of a stopped node can be reached. A running node says that itself. */
export async function examineSigner({ validator }: Keys): Promise<Finding[]> {
  if (validator === null || 'secret' in validator.key) return [];
  const address = signerAddressText(validator.key);
  if (await canConnect(validator.key)) return [fine('signer', `listens at ${address}`)];
  return [
    atFault('signer', {
      code: 'NO_SIGNER',
      message: `no signer can be reached at ${address}: the node would start, but not vote`,
      hint:
        'start it with quorate signer, and check that this user may open its socket; ' +
        'validator.signer in config.toml has the address',
    }),
  ];
}

function isReached(address: string): Promise<boolean> {
  const endpoint = tcpEndpoint(address);
  return endpoint === null ? Promise.resolve(false) : canConnect(endpoint);
}

function canConnect(address: NetConnectOpts): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ ...address, timeout: ANSWER_TIMEOUT_MS });
    const end = (answer: boolean) => {
      socket.destroy();
      resolve(answer);
    };
    socket.once('connect', () => end(true));
    socket.once('timeout', () => end(false));
    socket.once('error', () => end(false));
  });
}

const successionsText = (successions: ChainStatus['successions']): string =>
  successions.map(({ height, block }) => `the succession at height ${height} by block ${block}`).join(', ') ||
  'no succession';

/**
 * Checks whether another node belongs to the same network and has the same time. Its time is that of a block which it
 * would make now. `stopped` are the keys of this home if its node is not running: the other node knows about them.
 */
export async function compareWithNode(address: string, genesis: Genesis, stopped: Keys | null): Promise<Finding[]> {
  const began = Date.now();
  const rpc = clientFor({ urls: [address] });
  const status = await rpc.call('chain_getStatus', {});
  const ended = Date.now();
  if (!status.ok) return [warning('clock', status.error)];
  const url = withoutPassword(address);
  const difference = judgeNetwork(url, status.value, genesis);
  if (difference !== null) return [difference];
  // The other node may be too busy for these calls. That must not hide what the other checks have found.
  const keys = stopped ? await examineStoppedKeys(rpc, stopped).catch(error => [warning('keys', faultOf(error))]) : [];
  return [compareClock(url, status.value, [began, ended]), ...keys];
}

/** Returns how the network of another node differs from that of this home; null if it is the same. */
function judgeNetwork(url: string, status: ChainStatus, genesis: Genesis): Finding | null {
  const { chainId, genesisId: id, successions } = status;
  if (id !== genesisId(genesis))
    return atFault('genesis', {
      code: 'GENESIS_DIFFERS',
      message: `the node at ${url} belongs to another network: ${chainId}, ${id}`,
      hint: 'put the genesis.json of its network into this home, or ask a node of this one',
    });
  const [theirs, ours] = [successions, genesis.successions].map(successionsText);
  if (theirs !== ours)
    return atFault('genesis', {
      code: 'SUCCESSIONS_DIFFER',
      message: `the node at ${url} follows ${theirs}, but genesis.json here names ${ours}`,
      hint:
        'ask several members which block they have at that height, and take the genesis.json that names it, ' +
        'as "A lost quorum" in docs/recovery.md says',
    });
  return null;
}

const seconds = (ms: Millis): string => `${(ms / 1_000).toFixed(1)} s`;

/** Judges the clock of this machine by what its running node has measured. */
export function judgeClock({ clockAheadMs: ahead }: Pick<NodeInfo, 'clockAheadMs'>, driftMs: Millis): Finding[] {
  if (ahead === null) return [];
  return [judgeOffset(ahead, 'the other validators', driftMs)];
}

/** Judges the clock of this machine by the status of another node, requested at `began` and received at `ended`. */
export function compareClock(
  url: string,
  status: Pick<ChainStatus, 'time' | 'now' | 'driftMs'>,
  [began, ended]: readonly [Millis, Millis],
): Finding {
  const nodeNow = Date.parse(status.now);
  // The next block is dated after the last one, so `now` does not show a clock that is behind the ledger.
  const [ledgerAhead] = nodeNow === Date.parse(status.time) + 1 ? judgeLedgerTime(status, ended) : [];
  // The node read its clock at some moment during the call, so only a time before or after the call shows a difference.
  const ahead = nodeNow < began ? began - nodeNow : nodeNow > ended ? ended - nodeNow : 0;
  return ledgerAhead ?? judgeOffset(ahead, url, status.driftMs);
}

function judgeOffset(aheadMs: Millis, others: string, driftMs: Millis): Finding {
  if (Math.abs(aheadMs) <= driftMs) return fine('clock', `agrees with ${others}`);
  return warning('clock', {
    code: 'CLOCK_OFF',
    message:
      `this machine is ${seconds(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} ${others}; ` +
      `the network tolerates ${seconds(driftMs)}`,
    hint: 'set the clock that is wrong, and run NTP on both',
  });
}

/** Finds nothing unless the last block is further ahead of `now` than the clocks of two validators may differ. */
function judgeLedgerTime({ time, driftMs }: Pick<ChainStatus, 'time' | 'driftMs'>, now: Millis): Finding[] {
  const aheadMs = Date.parse(time) - now;
  if (aheadMs <= 2 * driftMs) return [];
  return [
    warning('ledger time', {
      code: 'LEDGER_TIME_AHEAD',
      message:
        `the last block is dated ${time}, ${seconds(aheadMs)} ahead of the clock: ` +
        'the time of the ledger stands still until then, and nothing on it expires',
      hint: 'set the clock if it is wrong; if it is right, see "A ledger whose time is ahead" in docs/recovery.md',
    }),
  ];
}

type Keys = Pick<Home, 'nodeKey' | 'validator'>;

async function examineValidators(rpc: Rpc, { nodeKey, validatorKey }: NodeInfo): Promise<Finding[]> {
  const fetchValidators = async () => unwrap(await everyItem(rpc, 'validator_list', {}));
  const connected = runCheck('validators', async () => {
    const peers = unwrap(await everyItem(rpc, 'node_getPeers', {}));
    const reached = new Set([validatorKey, ...peers.map(peer => peer.validatorKey)]);
    return judgeConnected((await fetchValidators()).filter(validator => !reached.has(validator.key)));
  });
  if (validatorKey === null) return [await connected];
  const vote = runCheck('vote', async () => {
    const nodes = unwrap(await everyItem(rpc, 'member_listNodes', {}));
    const member = nodes.find(node => node.nodeKey === nodeKey)?.member ?? null;
    return judgeVote(validatorKey, member, await fetchValidators(), unwrap(await everyItem(rpc, 'staking_list', {})));
  });
  return Promise.all([vote, connected]);
}

/**
 * Checks the keys of a stopped home on another node of its network: whether a copy of the home is running, and whether
 * the others would admit the node and count its votes.
 */
async function examineStoppedKeys(rpc: Rpc, { nodeKey, validator }: Keys): Promise<Finding[]> {
  const key = publicKeyText(publicKeyOf(nodeKey));
  const validatorKey = validator && publicKeyText(validator.self);
  const [info, peers, nodes, validators, staked] = await Promise.all([
    rpc.call('node_getInfo', {}).then(unwrap),
    everyItem(rpc, 'node_getPeers', {}).then(unwrap),
    everyItem(rpc, 'member_listNodes', {}).then(unwrap),
    everyItem(rpc, 'validator_list', {}).then(unwrap),
    everyItem(rpc, 'staking_list', {}).then(unwrap),
  ]);
  const running = [{ ...info, address: 'the address that you gave' }, ...peers].find(
    known => known.nodeKey === key || (validatorKey !== null && known.validatorKey === validatorKey),
  );
  if (running)
    return [
      atFault('keys', {
        code: 'KEY_RUNS_ELSEWHERE',
        message: `this home is stopped, but a node with its keys is running, at ${running.address}`,
        hint: 'never run two nodes with the same key: stop that one first, and make sure that it cannot start again',
      }),
    ];
  const registered = nodes.find(node => node.nodeKey === key);
  const admission = registered
    ? fine('admission', `as ${registered.name} of ${registered.member}`)
    : warning('admission', {
        code: 'NOT_ADMITTED',
        message: `the ledger does not list the key of this node, ${key}: the others refuse it`,
        hint:
          'if it is new, or was rotated, have a member admit it with quorate members add-node; ' +
          'if it came from a backup, put the present keys/node.key there',
      });
  return validatorKey === null
    ? [admission]
    : [admission, judgeVote(validatorKey, registered?.member ?? null, validators, staked)];
}

/**
 * A key that is prepared for a later vote looks the same as one from an old backup. The other validators of the member
 * help to tell which it is. `staked` is empty on networks without staking.
 */
export function judgeVote(
  key: string,
  member: string | null,
  validators: readonly ValidatorState[],
  staked: readonly StakedValidator[],
): Finding {
  const own = validators.find(validator => validator.key === key);
  if (own) return fine('vote', `as ${own.name} of ${own.member}`);
  const others = validators.filter(validator => validator.member === member);
  const theirs =
    others.length === 0 ? '' : `; ${member} has ${truncatedList(others.map(peer => `${peer.name}, ${peer.key}`))}`;
  return warning('vote', {
    code: 'KEY_WITHOUT_VOTE',
    message: `the validator key of this node, ${key}, is not among the validators: it has no vote${theirs}`,
    hint:
      `${waysToVote(key, staked)}; if this home came from a backup, it is older than ` +
      'a rotation of the key: stop the node and put the present keys/validator.key there',
  });
}

function waysToVote(key: string, staked: readonly StakedValidator[]): string {
  const status = staked.find(candidate => candidate.key === key)?.status ?? 'open';
  if (status !== 'open')
    return (
      `it was ${status === 'slashed' ? 'slashed' : 'left out'} and never gets a vote again: ` +
      'to take part, stake on a new key, as "A validator key under pos" in docs/operations.md says'
    );
  const way = staked.length > 0 ? 'declare it and bond tokens on it' : 'have it voted in';
  return `if it is new, ${way}, as "Adding a validator" in docs/operations.md says`;
}

export function judgeConnected(missing: readonly ValidatorState[]): Finding {
  if (missing.length === 0) return fine('validators', 'connected to all of them');
  return warning('validators', {
    code: 'VALIDATORS_APART',
    message: `not connected to ${truncatedList(missing.map(validator => `${validator.name} of ${validator.member}`))}`,
    hint:
      'check whether they run; if so, see whether a log says "peer cut" or "refused a connection", and why; ' +
      'if none does, one side has to reach ' +
      'the other: write its present address into network.peers there or here, and restart. ' +
      'Until then the network may stop if another validator fails',
  });
}
