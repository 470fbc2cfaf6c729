/**
 * A worker process that acts as a dishonest member's nodes, or as strangers. It floods one node until its parent
 * disconnects.
 */
import { createConnection } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { multiaddr } from '@multiformats/multiaddr';
import { publicKeyOf } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { encode } from '../../ledger/types/codec.ts';
import { type Home, loadHome } from '../../node/home/home.ts';
import { CONNECTIONS_PER_HOST_PER_SECOND_MAX } from '../../node/limits.ts';
import { encodeFrames } from '../../node/network/framing.ts';
import { type Hello, hello, PROTOCOL_VERSION, validatorBinding } from '../../node/network/hello.ts';
import { tcpAddress } from '../../node/network/multiaddr.ts';
import type { Endpoint } from '../../server/endpoint.ts';
import { GOSSIP_PROTOCOL, socketOf, startHostilePeer, writeHello } from '../support/hostile-peer.ts';
import { PEER_FLOODS, ROUND_MS, STRANGER_FLOODS } from './peer-floods.ts';

export interface FloodTask {
  /** A key of {@link PEER_FLOODS} or {@link STRANGER_FLOODS}. */
  readonly flood: string;
  /** The home of the victim. */
  readonly victim: string;
  /** The homes of the attacking nodes, which must not be running. */
  readonly attackers: readonly string[];
}

/** How many of the attacking nodes are connected, until the flood begins. */
export type FloodReport = number | 'flooding';

const STRANGER_ADDRESSES = 32;
const DIAL_INTERVAL_MS = 2_000 / CONNECTIONS_PER_HOST_PER_SECOND_MAX;

function helloOf({ genesis, nodeKey, validator }: Home): Hello {
  const { chainId, consensus } = genesis;
  return {
    protocolVersion: PROTOCOL_VERSION,
    chainId,
    genesisId: genesisId(genesis),
    engine: consensus.engine,
    height: 0,
    rulesVersionMax: RULES_VERSION_MAX,
    validator: validator && validatorBinding(validator.key as SecretKey, validator.self, chainId, publicKeyOf(nodeKey)),
  };
}

/** Connects one node. Returns a function that floods until the connection is closed. */
async function connect(home: Home, address: string, flood: string): Promise<() => Promise<void>> {
  const round = PEER_FLOODS[flood]!;
  const peer = await startHostilePeer(home.nodeKey, false, 'Noise');
  const connection = await peer.dial(multiaddr(address));
  await writeHello(connection, encodeFrames([encode(hello, helloOf(home))]));
  const gossip = await connection.newStream(GOSSIP_PROTOCOL);
  const sendRound = async () => round(connection, gossip);
  return async () => {
    for (; connection.status === 'open'; await sleep(ROUND_MS))
      if (!socketOf(connection).writableNeedsDrain) await sendRound().catch(() => {});
  };
}

async function floodAsMember({ attackers, flood }: FloodTask, victim: Endpoint): Promise<void> {
  const floods = [];
  for (const each of attackers) {
    floods.push(await connect(loadHome(each, {}), tcpAddress(victim), flood));
    process.send!(floods.length);
    await sleep(DIAL_INTERVAL_MS);
  }
  for (const start of floods) void start();
}

function floodAsStrangers({ flood }: FloodTask, victim: Endpoint): void {
  const send = STRANGER_FLOODS[flood]!;
  setInterval(() => {
    for (let i = 1; i <= STRANGER_ADDRESSES; i++)
      send(createConnection({ ...victim, localAddress: `127.0.1.${i}` }).on('error', () => {}));
  }, 1_000 / CONNECTIONS_PER_HOST_PER_SECOND_MAX);
}

process.once('disconnect', () => process.exit());
process.once('message', async (task: FloodTask) => {
  const start = task.flood in STRANGER_FLOODS ? floodAsStrangers : floodAsMember;
  await start(task, loadHome(task.victim, {}).config.network.listen);
  process.send!('flooding');
});
