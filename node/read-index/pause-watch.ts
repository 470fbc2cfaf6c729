/**
 * Notices that this process has not run for a while, and asks its peers whether blocks became final meanwhile. All that
 * it knows of the network is as old as the pause. README.md has the rules.
 */
import { powerOf } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Height, Millis, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { createReadIndex, type ReadIndex } from './read-index.ts';

const TICK_MS = 100;
/** After so long without a turn of the event loop, reads wait for the word of peers. */
const PAUSE_MS = 500;
/** After so long, the node is not ready either. Work seldom holds up the event loop that long. */
const LONG_PAUSE_MS = 5_000;

export interface Pauses {
  /** Resolves to whether peers have confirmed this node's height since the last pause; null if nothing is awaited. */
  confirmation(): Promise<boolean> | null;
  /** Whether a pause is unconfirmed that was long, or for which the wait has run out. */
  isStale(): boolean;
}

export interface PauseWatch extends Pauses {
  /** Must be called for each final block. */
  finalised(): void;
  stop(): void;
}

export interface PausePorts {
  /** null if blocks need no signatures. */
  readonly rule: Pick<CertificateRule, 'quorum'> | null;
  /** The last final block, and the validators that decide the next. */
  final(): { readonly height: Height; readonly time: Millis; readonly validators: ValidatorSet };
  /** The validator that cannot have voted without this process. */
  readonly self: NodeId | null;
  peers(): readonly { readonly key: PublicKey; readonly validator: NodeId | null }[];
  /** null: the peer has not answered in time. Must not reject. */
  askHeight(peer: PublicKey): Promise<Height | null>;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
  /** The latest time that a block which exists now can have. */
  latestBlockTime(): Millis;
}

export function watchPauses(ports: PausePorts): PauseWatch {
  const { rule, self } = ports;
  let elapsed = performance.now();
  let time = Date.now();
  /** The peers that were connected before the pause. Those that remain may be the ones that were paused too. */
  let before = ports.peers();
  let pause: { readonly isLong: boolean; readonly endedAt: Millis } | null = null;
  let confirmation: Promise<boolean> | null = null;
  let isStale = false;

  /**
   * Who must confirm this node's height, and with how much power: a quorum of validators, or as much of one as this
   * node had reached before the pause, or else any one peer. A power of 0 means that no confirmation is needed.
   */
  function witnesses(): { readonly validators: ValidatorSet; readonly power: number } {
    const { validators } = ports.final();
    const own = powerOf(validators, key => key === self);
    const reached = powerOf(validators, key => key === self || before.some(({ validator }) => validator === key));
    const quorum = rule?.quorum(totalPower(validators)) ?? totalPower(validators);
    if (own >= quorum || before.length === 0) return { validators, power: 0 };
    if (reached > own) return { validators, power: Math.min(reached, quorum) };
    return { validators: ports.peers().map(({ key }) => ({ key, power: 1 })), power: 1 };
  }

  const nodeOf = (witness: NodeId): PublicKey | undefined =>
    ports.peers().find(({ key, validator }) => validator === witness || key === witness)?.key;

  const index: ReadIndex = createReadIndex({
    rule: { quorum: () => witnesses().power },
    final: () => ({ height: ports.final().height, validators: witnesses().validators }),
    async ask(witness) {
      const node = nodeOf(witness);
      const height = witness === self ? 0 : node === undefined ? null : await ports.askHeight(node);
      return height === null ? null : { final: height, voted: height };
    },
    isAhead(witness, height) {
      const node = nodeOf(witness);
      if (node !== undefined) ports.claimHeight(node, height);
    },
  });

  function endPause(): void {
    pause = null;
    confirmation = null;
    isStale = false;
  }

  async function confirm(asked: typeof pause): Promise<boolean> {
    const isConfirmed = await index.confirm();
    if (pause === null) return true;
    isStale = !isConfirmed || pause.isLong;
    if (asked !== pause) return isConfirmed;
    confirmation = null;
    if (isConfirmed) endPause();
    else void confirm(asked);
    return isConfirmed;
  }

  /** A request can come before the timer. The monotonic clock stands still while a machine is suspended. */
  function notice(): void {
    const gapMs = Math.max(performance.now() - elapsed, Date.now() - time);
    elapsed = performance.now();
    time = Date.now();
    if (gapMs < PAUSE_MS || witnesses().power === 0) return;
    pause = { isLong: gapMs >= LONG_PAUSE_MS, endedAt: ports.latestBlockTime() };
    isStale ||= pause.isLong;
    confirmation = confirm(pause);
  }

  const timer = setInterval(() => {
    notice();
    if (pause === null) before = ports.peers();
  }, TICK_MS).unref();

  return {
    confirmation() {
      notice();
      return confirmation;
    },
    isStale() {
      notice();
      return isStale;
    },
    finalised() {
      // A block that was made after the pause settles it, also if the witnesses are gone or lie.
      if (pause !== null && ports.final().time > pause.endedAt) endPause();
      index.finalised();
    },
    stop() {
      clearInterval(timer);
      before = [];
      endPause();
      index.stop();
    },
  };
}
