/** Finds out when this node has every block that was final anywhere when a read began. README.md has the argument. */
import { powerOf } from '../../consensus/quorum.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { struct, type TypeOf } from '../../ledger/types/codec.ts';
import { type Height, height, type NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';

/** Longer than a change of the leader takes by default. */
export const READ_TIMEOUT_MS = 3_000;
export const RETRY_MS = 100;

/** A validator's answer: its final height, and the greatest height that it has final or may have voted at. */
export const progress = struct({ final: height, voted: height });
export type Progress = TypeOf<typeof progress>;

export interface ReadIndexPorts {
  readonly rule: Pick<CertificateRule, 'quorum'>;
  /** The final height of this node, and the validators that decide the next block. */
  final(): { readonly height: Height; readonly validators: ValidatorSet };
  /** Asks a validator, which may be this node. null: it has not answered in time. Must not reject. */
  ask(validator: NodeId): Promise<Progress | null>;
  /** A validator has had a greater final height than this node for a while. */
  isAhead(validator: NodeId, height: Height): void;
}

export interface ReadIndex {
  /** Resolves to true once this node has all blocks that were final at the call, or to false after a timeout. */
  confirm(): Promise<boolean>;
  /** Asks each validator once. Resolves to those that do not answer: they are not connected, or cannot vote. */
  rollCall(): Promise<readonly NodeId[]>;
  /** Must be called for each final block. */
  finalised(): void;
  stop(): void;
}

/** The reads that share answers. All of them have begun before the first question. */
interface Round extends PromiseWithResolvers<boolean> {
  readonly answers: Map<NodeId, Progress>;
  readonly timeout: NodeJS.Timeout;
}

export function createReadIndex(ports: ReadIndexPorts): ReadIndex {
  let current: Round | null = null;
  /** The reads that have begun since. Answers to the current round may be older than they are. */
  let next: Round | null = null;
  /** A validator that is silent must not collect questions. */
  const asked = new Set<NodeId>();
  let retry: NodeJS.Timeout | undefined;
  /** Shared by all who ask meanwhile, so that a silent validator does not collect roll calls either. */
  let rollCall: Promise<readonly NodeId[]> | null = null;

  function createRound(): Round {
    const round: Round = {
      ...Promise.withResolvers<boolean>(),
      answers: new Map(),
      timeout: setTimeout(() => end(round, false), READ_TIMEOUT_MS),
    };
    return round;
  }

  function end(round: Round, isConfirmed: boolean): void {
    clearTimeout(round.timeout);
    round.resolve(isConfirmed);
    if (round === next) next = null;
    if (round !== current) return;
    clearInterval(retry);
    current = null;
    if (next !== null) begin();
  }

  function begin(): void {
    [current, next] = [next, null];
    retry = setInterval(askAgain, RETRY_MS);
    for (const { key } of ports.final().validators) void ask(key);
  }

  function askAgain(): void {
    const { height, validators } = ports.final();
    for (const [validator, { final }] of current!.answers) if (final > height) ports.isAhead(validator, final);
    for (const { key } of validators) void ask(key);
  }

  async function ask(validator: NodeId): Promise<void> {
    const round = current;
    if (round === null || round.answers.has(validator) || asked.has(validator)) return;
    asked.add(validator);
    const answer = await ports.ask(validator);
    asked.delete(validator);
    if (round !== current) return ask(validator);
    if (answer !== null) round.answers.set(validator, answer);
    check();
  }

  function check(): void {
    if (current === null) return;
    const { answers } = current;
    const { height, validators } = ports.final();
    const power = powerOf(validators, key => (answers.get(key)?.voted ?? Number.POSITIVE_INFINITY) <= height);
    if (power >= ports.rule.quorum(totalPower(validators))) end(current, true);
  }

  async function callRoll(): Promise<readonly NodeId[]> {
    const keys = ports.final().validators.map(({ key }) => key);
    const answers = await Promise.all(keys.map(key => ports.ask(key)));
    rollCall = null;
    return keys.filter((_, i) => answers[i] === null);
  }

  return {
    rollCall: () => (rollCall ??= callRoll()),
    confirm() {
      next ??= createRound();
      const { promise } = next;
      if (current === null) begin();
      return promise;
    },
    finalised: check,
    stop() {
      for (const round of [next, current]) if (round !== null) end(round, false);
    },
  };
}
