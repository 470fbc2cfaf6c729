/** Decides whether an answer is recent enough for the client that has asked. */
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { parseFinalHeight } from './final-height.ts';
import type { Reply } from './http-post.ts';
import type { Message, Node } from './messages.ts';
import { behindFault, SeenHeight, seenOf } from './seen-height.ts';

/** What the calls of one client know together. */
export interface ClientHeights {
  readonly own: SeenHeight;
  /** Whether it reads old state on purpose, whatever other clients have seen. */
  readonly isLocal: boolean;
  /** The network that has answered last, and what the whole process has seen of it. */
  genesisId: string | null;
  shared: SeenHeight;
}

export const createClientHeights = (isLocal: boolean): ClientHeights => ({
  own: new SeenHeight(),
  isLocal,
  genesisId: null,
  shared: new SeenHeight(),
});

interface Demands {
  readonly minHeight?: Height;
  readonly mayGoBack?: boolean;
  readonly longPollMs?: number;
  readonly onAnswer?: (height: Height, url: string) => void;
  readonly onResponseLost?: () => void;
}

/** An answer that another node could improve on. */
interface StaleAnswer<T> {
  /** What the caller gets if none does: NOT_CURRENT, if the answer would be older than what the caller knows. */
  readonly answer: Result<T, Fault>;
  readonly received: Height;
  readonly answered: Height;
  readonly isReady: boolean;
  readonly isRefused: boolean;
}

/** Delay before the nodes are tried again if all of them were stale. */
const STALE_PAUSE_MS = 100;

/** Reasons to try another node. No call returns them. */
const STALE: Fault = {
  code: 'NOT_CURRENT',
  message: 'the nodes are behind',
  hint: '',
  data: { retryAfterMs: STALE_PAUSE_MS },
};
const NOT_READY: Fault = { code: 'NOT_READY', message: '', hint: '' };

/** Judges the answers to one call, against the heights that were seen when it began. */
export class Freshness<T> {
  readonly #client: ClientHeights;
  readonly #message: Message<T>;
  readonly #demands: Demands;
  readonly #stale = new Map<Node, StaleAnswer<T>>();
  #ownHeight: Height;
  #shared: SeenHeight;
  #sharedHeight: Height;

  constructor(client: ClientHeights, message: Message<T>, demands: Demands) {
    this.#client = client;
    this.#message = message;
    this.#demands = demands;
    this.#ownHeight = demands.mayGoBack ? 0 : client.own.height;
    this.#shared = client.shared;
    this.#sharedHeight = client.shared.height;
  }

  /** Returns an answer that is current. Keeps any other, and returns a reason to ask again. */
  judge(answer: Result<T, Fault>, node: Node, reply: Reply): Result<T, Fault> {
    const { minHeight = 0, mayGoBack, longPollMs, onAnswer, onResponseLost } = this.#demands;
    const { received, answered, isReady, hasCaughtUp } = parseFinalHeight(reply.finalHeight);
    this.#enter(reply.genesisId);
    onAnswer?.(Math.min(received, answered), node.url);
    // Later blocks change neither what a long poll has waited for, nor the receipt of a transaction.
    const isPermanent = answer.ok ? longPollMs !== undefined : answer.error.code === 'DUPLICATE';
    const seenHeight = Math.max(this.#ownHeight, this.#client.isLocal || mayGoBack ? 0 : this.#sharedHeight);
    const isRefused =
      (isPermanent ? answered : Math.min(received, answered)) < minHeight ||
      (received < seenHeight && !isPermanent && !this.#message.staysTrue(answer, received));
    const isOld = isRefused || (!isPermanent && (received < this.#ownHeight || hasCaughtUp));
    if (isReady && !isOld) return this.#accept(answer, answered);
    if (answer.ok) onResponseLost?.();
    const height = Math.min(received, answered);
    const kept = isRefused ? err(behindFault(node.url, height, Math.max(minHeight, seenHeight))) : answer;
    this.#stale.set(node, { answer: kept, received: height, answered, isReady, isRefused });
    return err(isOld ? STALE : NOT_READY);
  }

  get hasStaleAnswer(): boolean {
    return this.#stale.size > 0;
  }

  /** Whether one of the stale answers may be returned if no better one comes. */
  get hasUsableAnswer(): boolean {
    return [...this.#stale.values()].some(({ isRefused }) => !isRefused);
  }

  /** The newest of the stale answers; null if there is none. */
  settle(): Result<T, Fault> | null {
    const [newest] = [...this.#stale.values()].sort(
      (one, other) => Number(one.isRefused) - Number(other.isRefused) || other.received - one.received,
    );
    if (newest === undefined) return null;
    return newest.isRefused ? newest.answer : this.#accept(newest.answer, newest.answered);
  }

  /** Asks the nodes that seem to be behind whether the heights seen were true. Returns whether one was not. */
  async refuteSeenHeights(signal: AbortSignal): Promise<boolean> {
    const { own, isLocal } = this.#client;
    const checks = [...this.#stale].flatMap(([node, { received, isReady }]) =>
      (isLocal ? [own] : [own, this.#shared])
        .filter(seen => isReady && received < seen.height)
        .map(seen => seen.verifyWith(node.post, signal)),
    );
    await Promise.all(checks);
    const isRefuted = own.height < this.#ownHeight || this.#shared.height < this.#sharedHeight;
    this.#ownHeight = Math.min(this.#ownHeight, own.height);
    this.#sharedHeight = Math.min(this.#sharedHeight, this.#shared.height);
    if (isRefuted) this.#stale.clear();
    return isRefuted;
  }

  /** Only an answer tells which network a node belongs to. */
  #enter(genesisId: string | null): void {
    const client = this.#client;
    if (genesisId !== null && genesisId !== client.genesisId) {
      client.genesisId = genesisId;
      client.shared = seenOf(genesisId);
    }
    if (this.#shared === client.shared) return;
    this.#shared = client.shared;
    this.#sharedHeight = client.shared.height;
  }

  #accept(answer: Result<T, Fault>, height: Height): Result<T, Fault> {
    this.#client.own.note(height);
    this.#shared.note(height);
    return answer;
  }
}
