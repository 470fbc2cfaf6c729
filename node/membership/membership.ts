/** Hosts `swim.ts` in a node: with its links, its key, its ledger and real time. */

import { publicKeyOf, sign, verify } from '#crypto';
import type { Chain } from '../../ledger/chain.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type NetworkNode, NODE_PREFIX, nodes } from '../../ledger/system/members/network-node.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import type { ChainId, Height, Millis, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { VERSION } from '../../server/version.ts';
import { bindingPayload, type Hello } from '../network/hello.ts';
import type { Network } from '../network/network.ts';
import type { Peer } from '../network/ports.ts';
import type { Verdict } from '../network/transport.ts';
import type { ListState } from '../storage/state-lister.ts';
import { message, type Signed, signedBytes } from './messages.ts';
import { type Member, type MemberState, TICK_MS } from './state.ts';
import { createSwim, type SwimEvent } from './swim.ts';

export interface MembershipPorts {
  readonly chainId: ChainId;
  readonly nodeKey: SecretKey;
  readonly seed: bigint;
  readonly chain: Pick<Chain, 'final'>;
  readonly listState: ListState;
  readonly network: Pick<Network, 'peers' | 'sendTo'>;
  /** null also while its validator has lost its votes, so that others do not count on it. */
  binding(): Hello['validator'];
}

/** A registered node. What it has never told this one is null. */
export interface MemberRecord extends NetworkNode {
  readonly nodeKey: PublicKey;
  readonly state: MemberState;
  readonly isConnected: boolean;
  readonly validatorKey: NodeId | null;
  readonly lastSeen: Millis | null;
  readonly height: Height | null;
  readonly version: string | null;
  readonly clockAheadMs: Millis | null;
}

export interface Membership {
  /** Must be called before the network starts. */
  start(): Promise<void>;
  /** Tells the neighbours that this node leaves. */
  leave(): void;
  receive(bytes: Bytes, from: PublicKey): Verdict;
  peerUp(peer: Peer): void;
  peerDown(peer: Peer): void;
  /** Takes the changes of a final block. */
  finalised(changes: ReadonlyMap<string, unknown>): void;
  /** Spreads a change of the binding of this node now, and not with the next tick. */
  bindingChanged(): void;
  /**
   * The validators that other nodes act for which answer, directly or through others. No lie removes one. `promptly`:
   * within a period, even if this node is slow itself.
   */
  reachedValidators(promptly?: boolean): ReadonlySet<NodeId>;
  /** The validators that this node has heard of, whether they still answer or not. */
  knownValidators(): ReadonlySet<NodeId>;
  /** The validators of connected nodes that say that they do not act for them. */
  abstainingValidators(): ReadonlySet<NodeId>;
  /** Checks some of those that answer now, out of turn. */
  probeValidators(): void;
  members(): readonly MemberRecord[];
}

/** Each new connection is told about all of them. */
const WATCHED_MAX = 1_000;
const PAGE = 1_000;

/** The nodes that the ledger lists. The state tree cannot be searched by prefix, so they are kept in memory. */
class Registry {
  readonly #all = new Map<PublicKey, NetworkNode>();

  /** Must be called while no block becomes final. */
  async load(chain: Pick<Chain, 'final'>, listState: ListState): Promise<void> {
    for (let after: string | null = null; ;) {
      const paths: string[] = (await listState(NODE_PREFIX, after, PAGE)).map(([path]) => path);
      this.apply(chain, paths);
      if (paths.length < PAGE) return;
      after = paths.at(-1)!;
    }
  }

  /** Reads the nodes among these paths of the state. Returns whether there are any. */
  apply(chain: Pick<Chain, 'final'>, paths: Iterable<string>): boolean {
    let isChanged = false;
    for (const path of paths) {
      if (!path.startsWith(NODE_PREFIX)) continue;
      const key = path.slice(NODE_PREFIX.length) as PublicKey;
      const node = nodes.get(chain.final.tree, key);
      if (node === null) this.#all.delete(key);
      else this.#all.set(key, node);
      isChanged = true;
    }
    return isChanged;
  }

  /** Up to {@link WATCHED_MAX} nodes, those of validators first. */
  watched(): ReadonlyMap<PublicKey, NetworkNode> {
    const rank = ([, { role }]: readonly [PublicKey, NetworkNode]): number => Number(role !== 'validator');
    return new Map([...this.#all].sort((a, b) => rank(a) - rank(b)).slice(0, WATCHED_MAX));
  }
}

const isReached = ({ state, isUnanswered }: Member): boolean =>
  state === 'alive' || (state === 'suspect' && !isUnanswered);

const isAuthentic = (chainId: ChainId, { statement, signature }: Signed): boolean =>
  verify(statement.node, signedBytes(chainId, statement), signature) &&
  (statement.validator === null ||
    verify(statement.validator.key, bindingPayload(chainId, statement.node), statement.validator.signature));

type Seen = Omit<MemberRecord, keyof NetworkNode | 'nodeKey' | 'isConnected'>;

function seenOf({ state, signed, clockAheadMs }: Member): Seen {
  const said = signed?.statement;
  return {
    state,
    validatorKey: said?.validator?.key ?? null,
    lastSeen: said ? Math.min(Date.now(), Math.max(0, said.time - (clockAheadMs ?? 0))) : null,
    height: said?.height ?? null,
    version: said?.version ?? null,
    clockAheadMs,
  };
}

export function createMembership(ports: MembershipPorts): Membership {
  const { chainId, nodeKey, chain, network } = ports;
  const registry = new Registry();
  const self = publicKeyOf(nodeKey);
  const describe = () => ({ height: chain.final.header.height, version: VERSION, validator: ports.binding() });
  const swim = createSwim(
    {
      self,
      seed: ports.seed,
      describe,
      sign: statement => sign(nodeKey, signedBytes(chainId, statement)),
      verify: signed => isAuthentic(chainId, signed),
    },
    Date.now(),
  );
  let timer: NodeJS.Timeout | undefined;
  let hasLeft = false;
  let actsFor: NodeId | undefined;

  function post(event: SwimEvent): void {
    for (const send of swim.step(Date.now(), event)) network.sendTo(send.to, 'members', encode(message, send.message));
  }

  function bindingChanged(): void {
    const key = ports.binding()?.key;
    if (key === actsFor) return;
    actsFor = key;
    post({ type: 'changed' });
  }

  function tick(): void {
    bindingChanged();
    post({ type: 'tick' });
  }

  const register = (): void => post({ type: 'registered', nodes: [...registry.watched().keys()] });

  /** Each as its node key and its validator. */
  const reached = (): (readonly [PublicKey, NodeId])[] =>
    [...swim.members].flatMap(([node, member]) => {
      const validator = member.signed?.statement.validator;
      return validator && isReached(member) ? [[node, validator.key] as const] : [];
    });

  function seen(node: PublicKey): Seen {
    if (node !== self) return seenOf(swim.members.get(node)!);
    const { validator, ...said } = describe();
    return { ...said, state: 'alive', validatorKey: validator?.key ?? null, lastSeen: Date.now(), clockAheadMs: 0 };
  }

  return {
    async start() {
      await registry.load(chain, ports.listState);
      actsFor = ports.binding()?.key;
      register();
      if (!hasLeft) timer = setInterval(tick, TICK_MS).unref();
    },
    leave() {
      hasLeft = true;
      clearInterval(timer);
      post({ type: 'leave' });
    },
    receive(bytes, from) {
      const decoded = decode(message, bytes);
      if (decoded.ok) post({ type: 'message', from, message: decoded.value });
      return decoded.ok ? 'accept' : 'reject';
    },
    peerUp: ({ key }) => post({ type: 'linked', node: key }),
    peerDown: ({ key }) => post({ type: 'unlinked', node: key }),
    finalised(changes) {
      if (registry.apply(chain, changes.keys())) register();
    },
    bindingChanged,
    reachedValidators: (promptly = false) =>
      new Set(reached().flatMap(([node, validator]) => (promptly && swim.isLate(node) ? [] : validator))),
    knownValidators: () =>
      new Set([...swim.members.values()].flatMap(({ signed }) => signed?.statement.validator?.key ?? [])),
    abstainingValidators() {
      const abstains = ({ key }: Peer): boolean => swim.members.get(key)?.signed?.statement.validator === null;
      return new Set(
        network
          .peers()
          .filter(abstains)
          .flatMap(({ hello }) => hello.validator?.key ?? []),
      );
    },
    probeValidators: () => post({ type: 'probe', nodes: reached().map(([node]) => node) }),
    members() {
      const peers = new Set(network.peers().map(peer => peer.key));
      return [...registry.watched()].map(([key, node]) => ({
        ...node,
        ...seen(key),
        nodeKey: key,
        isConnected: peers.has(key),
      }));
    },
  };
}
