/** Finds the requests that have run under version 7 of the rules: in this node's blocks, or else in those of its peers. */

import { moduleNameOf } from '../../../ledger/module/installed.ts';
import { APPROVALS_RUN_ONCE, MODULES_INSTALLED } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { moduleVersions } from '../../../ledger/system/validators/module-change.ts';
import { changedAt } from '../../../ledger/system/validators/proposal.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode, list, option, struct, text } from '../../../ledger/types/codec.ts';
import { type Hash, type Height, hash, height, type PublicKey } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ServicePorts } from '../../../node/module.ts';
import { signedKind } from '../rules/signers.ts';

const ANSWER_TIMEOUT_MS = 3_000;
const ANSWER_BYTES_MAX = 65_536;

/** Resolves to null if the peer does not answer, as one of an earlier release does not. */
export async function askPeer({ request }: ServicePorts, peer: PublicKey, question: Bytes): Promise<Bytes | null> {
  for await (const frame of request(peer, question, AbortSignal.timeout(ANSWER_TIMEOUT_MS), ANSWER_BYTES_MAX))
    return frame.ok ? frame.value : null;
  return null;
}

export interface Run {
  readonly height: Height;
  readonly members: readonly string[];
}

/** Asks for the last run of a request. Only a node that has read these blocks answers. */
interface Search {
  readonly request: Hash;
  readonly from: Height;
  readonly to: Height;
}

const search: Codec<Search> = struct({ request: hash, from: height, to: height });
const lastRun: Codec<Run | null> = option(struct<Run>({ height, members: list(text(32), ANSWER_BYTES_MAX) }));

export const isSignature = ({ kind }: LedgerEvent): boolean => kind === signedKind(moduleNameOf(kind));

const firstHeight = (view: StateReader): Height => (changedAt.get(view, String(MODULES_INSTALLED)) ?? 0) + 1;

export class UnrecordedRuns {
  readonly #ports: ServicePorts;
  /** These have one entry for each request, and stop growing with the vote for version 8. */
  readonly #signers = new Map<string, readonly string[]>();
  readonly #runs = new Map<string, Run>();
  #firstRead: Height = 0;
  #next: Height | undefined;

  constructor(ports: ServicePorts) {
    this.#ports = ports;
  }

  get arePossible(): boolean {
    return this.#lastHeight() >= firstHeight(this.#ports.state.newest());
  }

  /**
   * Resolves to the last run, as far as each node that answers knows one, and to null if none can tell. Peers prove
   * nothing. So all are asked, and one can hide a run only if no other answers.
   */
  async find(module: string, request: Hash): Promise<readonly Run[] | null> {
    const { scheduler, state, peers } = this.#ports;
    await scheduler.run('call', this.#readBlocks());
    const own = this.#runs.get(request);
    if (own !== undefined) return [own];
    const view = state.newest();
    const from = moduleVersions.get(view, module)?.[0]?.from ?? firstHeight(view);
    const to = Math.min(this.#firstRead - 1, this.#lastHeight());
    if (to < from) return [];
    const question = encode(search, { request, from, to });
    const frames = await Promise.all(peers().map(peer => askPeer(this.#ports, peer, question)));
    const answers = frames.flatMap(frame => (frame ? decode(lastRun, frame) : [])).filter(each => each.ok);
    return answers.length === 0 ? null : answers.flatMap(({ value }) => value ?? []);
  }

  /** Resolves to null if it is another question, or this node lacks the blocks. */
  async answer(question: Bytes): Promise<Bytes | null> {
    const asked = decode(search, question);
    if (!asked.ok || asked.value.to > this.#lastHeight()) return null;
    await this.#ports.scheduler.run('call', this.#readBlocks());
    return asked.value.from < this.#firstRead ? null : encode(lastRun, this.#runs.get(asked.value.request) ?? null);
  }

  #lastHeight(): Height {
    const { state, chain } = this.#ports;
    const view = state.newest();
    if (rulesVersionOf(view) < APPROVALS_RUN_ONCE) return chain.finalHeight;
    return changedAt.get(view, String(APPROVALS_RUN_ONCE)) ?? -1;
  }

  /** Reads each block once after a start, when the first signature or question arrives. */
  *#readBlocks(): Coroutine<void> {
    const { state, chain } = this.#ports;
    this.#next ??= firstHeight(state.newest());
    for (const last = this.#lastHeight(); this.#next <= last; yield) {
      if (this.#next < chain.oldestHeight) {
        this.#firstRead = chain.oldestHeight;
        this.#next = chain.oldestHeight;
        continue;
      }
      // If the block cannot be read, the next search must fail too.
      const height = this.#next;
      for (const { attributes } of (chain.receipts(height) ?? []).flatMap(({ events }) => events.filter(isSignature))) {
        const request = attributes.request!;
        const members = [...(this.#signers.get(request) ?? []), attributes.member!];
        if (attributes.missing === '0') this.#runs.set(request, { height, members });
        this.#signers.set(request, attributes.missing === '0' ? [] : members);
      }
      this.#next++;
    }
  }
}
