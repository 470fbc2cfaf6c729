import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import { createNetwork } from '../../../../cli/network/create.ts';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import { type Bytes, concatBytes, fromUtf8 } from '../../../../ledger/types/bytes.ts';
import { CRASH_ACK, votePayload } from '../../../../ledger/types/certificate.ts';
import type { BlockId, ChainId } from '../../../../ledger/types/ids.ts';
import type { Log } from '../../../../node/log/log.ts';
import { type RunningSigner, type SignerOptions, startSigner } from '../../../../node/signer/server.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

export const CHAIN = 'signed' as ChainId;
export const QUIET: Log = { debug() {}, info() {}, warn() {}, error() {} };

/** The home of a validator that decides alone. A signer can use it, too. */
export async function createHome(engine = 'pbft'): Promise<string> {
  const owner: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(7) };
  const account = { keys: [publicKeyOf(owner)], roles: ROLES };
  const { nodes } = await createNetwork(
    join(temporaryDirectory(), 'net'),
    {
      chainId: CHAIN,
      genesisTime: Date.UTC(2026, 0, 1),
      engine,
      members: [{ id: 'org0', name: 'Organisation 0', roles: ROLES, accounts: [account] }],
      tokens: [
        {
          symbol: 'QRT',
          name: 'T',
          decimals: 2,
          admins: [],
          holders: [{ address: plannedAddress(account), amount: 1n }],
        },
      ],
    },
    { validators: 1, basePort: 0 },
  );
  return nodes[0]!.home;
}

export const start = (home: string, options: Partial<SignerOptions> = {}): Promise<RunningSigner> =>
  startSigner({ home, log: QUIET, ...options });

type Phase = 'proposal' | 'prepare' | 'commit';

export const vote = (phase: Phase, height: number, view: number, letter: string, chain = CHAIN): Bytes =>
  votePayload(`quorate/pbft/${phase}/1`, chain, height, view, letter.repeat(64) as BlockId);

/** The vote of `raft` and `paxos`. */
export const ack = (height: number, term: number, letter: string, chain = CHAIN): Bytes =>
  votePayload(CRASH_ACK.tag, chain, height, term, letter.repeat(64) as BlockId);

/** A node written from docs/protocol/signers.md: sends payloads, and reads the answers. */
export class RawNode {
  readonly socket: Socket;
  #received: Bytes = new Uint8Array(0);
  constructor(home: string) {
    this.socket = connect(join(home, 'signer.sock'));
    this.socket.on('data', chunk => {
      this.#received = concatBytes(this.#received, chunk);
    });
    this.socket.on('error', () => {});
  }

  /** Returns the value of the next answer, or the reason of a refusal. */
  async next(): Promise<Bytes | string> {
    for (;;) {
      const length = this.#received.length < 4 ? Infinity : new DataView(this.#received.buffer).getUint32(0);
      if (this.#received.length >= 4 + length) {
        const frame = this.#received.slice(4, 4 + length);
        this.#received = this.#received.slice(4 + length);
        return frame[0] === 0 ? frame.subarray(1) : fromUtf8(frame.subarray(1))!;
      }
      await once(this.socket, 'data');
    }
  }

  send(...payloads: readonly Bytes[]): void {
    for (const payload of payloads) {
      const length = new Uint8Array(4);
      new DataView(length.buffer).setUint32(0, payload.length);
      this.socket.write(concatBytes(length, payload));
    }
  }

  sign(payload: Bytes): Promise<Bytes | string> {
    this.send(payload);
    return this.next();
  }
}
