/** The agent of a database. It finishes what applications have left in doubt, and speaks `3pc` for them. */

import { pause } from '../../../client/rpc/timer.ts';
import { waitingAtMost } from '../../../client/wallet/signing-key.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { isDecided, isSame, WORKING } from '../protocol/standing.ts';
import { type Heard, type Memory, NO_MEMORY, step } from '../protocol/three-phase.ts';
import type { Decision } from '../rules/tally.ts';
import { commitId, type Terms } from '../rules/terms.ts';
import { sealMessage } from './message.ts';
import type { JournalEntry } from './participant.ts';
import { faultOf, finishBranch, type Party, reportOutcome, stepTwoPhase } from './party.ts';
import { admitMessage, createPoster, type Peers } from './peers.ts';

/** How often the journal is read. Under `3pc` that is how the agent learns of a vote. */
const POLL_MS = 100;
/** How often it looks for what others have left. An application has this long to take a step of `2pc` itself. */
const SWEEP_MS = 1_000;
/** The transactions that are advanced at a time, oldest first, and the messages that may wait for the journal. */
const ACTIVE_MAX = 1_000;
/** The transactions about which the ledger is asked at a time. */
const ASKED_MAX = 100;

export interface AgentOptions {
  /** Only `3pc` needs them. */
  readonly peers?: Peers;
  /** Called when the agent finishes a branch. An application that still runs may be doing the same. */
  onFinished?(id: Hash, terms: Terms, outcome: Decision): void;
  /** Called for each step that has failed. The agent takes it again. */
  onFault(fault: Fault): void;
}

export interface Agent {
  /** Takes the body of a peer's POST. Returns a fault if it is refused. */
  receive(bytes: Bytes): Fault | null;
  /** Resolves once the steps under way have ended. */
  stop(): Promise<void>;
}

export function startAgent(party: Party, { peers = new Map(), onFinished, onFault }: AgentOptions): Agent {
  const { participant, wallet } = party;
  const { journal } = participant;
  const account = wallet.address;
  const stopping = new AbortController();
  const reporting = (work: Promise<unknown>): Promise<unknown> => work.catch(error => onFault(faultOf(error)));

  async function finish(entry: JournalEntry, outcome: Decision): Promise<void> {
    await finishBranch(party, entry, outcome);
    onFinished?.(entry.id, entry.terms, outcome);
  }

  const threePhase = new ThreePhaseSteps({ party, post: createPoster(peers), reporting, finish });

  async function advanceThreePhase(): Promise<void> {
    for (const { id, terms } of await journal.listOpen(account, 'undecided', ACTIVE_MAX))
      if (terms.protocol === '3pc' && !threePhase.has(id)) threePhase.enqueue(id, terms, null);
  }

  /** Also finds work that was prepared after its entry had been closed. */
  async function finishPrepared(): Promise<void> {
    async function finishIfDecided(id: Hash): Promise<void> {
      const entry = await journal.get({ id, account });
      if (entry === null) throw notInJournal(id);
      if (isDecided(entry.standing.phase)) await finish(entry, entry.standing.phase);
    }
    await Promise.all((await participant.recover(account)).map(id => reporting(finishIfDecided(id))));
  }

  let seen = new Set<Hash>();
  async function followLedger(): Promise<void> {
    const undecided = await journal.listOpen(account, 'undecided', ACTIVE_MAX);
    const open = [...undecided, ...(await journal.listOpen(account, 'decided', ACTIVE_MAX))];
    const steps = open.flatMap((entry): (() => Promise<unknown>)[] => {
      const { phase } = entry.standing;
      if (entry.terms.protocol === '2pc') return seen.has(entry.id) ? [() => stepTwoPhase(party, entry)] : [];
      return isDecided(phase) ? [() => reportOutcome(party, entry, phase)] : [];
    });
    seen = new Set(open.map(({ id }) => id));
    for (let from = 0; from < steps.length && !stopping.signal.aborted; from += ASKED_MAX)
      await Promise.all(steps.slice(from, from + ASKED_MAX).map(take => reporting(take())));
  }

  async function repeat(work: () => Promise<void>, everyMs: number): Promise<void> {
    while (!stopping.signal.aborted) {
      await reporting(work());
      await pause(everyMs, stopping.signal).catch(() => {});
    }
  }
  // Apart, so that a ledger that is down holds up nothing else.
  const loops = [repeat(advanceThreePhase, POLL_MS), repeat(finishPrepared, SWEEP_MS), repeat(followLedger, SWEEP_MS)];

  return {
    receive(bytes) {
      if (threePhase.isFull() || stopping.signal.aborted)
        return { code: 'BUSY', message: 'the agent takes no more messages now', hint: 'peers repeat them' };
      const admitted = admitMessage(peers, account, bytes);
      if (!admitted.ok) return admitted.error;
      const { terms, from, standing } = admitted.value;
      threePhase.enqueue(commitId(terms), terms, { from: terms.participants.indexOf(from), standing });
      return null;
    },
    async stop() {
      stopping.abort();
      await Promise.all(loops);
      await threePhase.drained();
    },
  };
}

interface StepPorts {
  readonly party: Party;
  readonly post: ReturnType<typeof createPoster>;
  /** Reports the failure of `work`, and never rejects. */
  reporting(work: Promise<unknown>): Promise<unknown>;
  finish(entry: JournalEntry, outcome: Decision): Promise<void>;
}

/** Takes the steps of `3pc`. Those of one transaction take turns. */
class ThreePhaseSteps {
  readonly #ports: StepPorts;
  /** Peers may vote on what no application here ever begins. */
  readonly #memories = new BoundedMap<Hash, Memory>(2 * ACTIVE_MAX);
  readonly #queues = new Map<Hash, Promise<unknown>>();
  #queued = 0;

  constructor(ports: StepPorts) {
    this.#ports = ports;
  }

  has(id: Hash): boolean {
    return this.#queues.has(id);
  }

  isFull(): boolean {
    return this.#queued >= ACTIVE_MAX;
  }

  drained(): Promise<unknown> {
    return Promise.all(this.#queues.values());
  }

  enqueue(id: Hash, terms: Terms, message: Heard | null): void {
    this.#queued++;
    const previous = Promise.resolve(this.#queues.get(id));
    const turn = this.#ports.reporting(previous.then(() => this.#step(id, terms, message)));
    this.#queues.set(id, turn);
    void turn.then(() => {
      this.#queued--;
      if (this.#queues.get(id) === turn) this.#queues.delete(id);
    });
  }

  async #step(id: Hash, terms: Terms, message: Heard | null): Promise<void> {
    const { party, post, reporting, finish } = this.#ports;
    const { journal } = party.participant;
    const { address: account, key } = party.wallet;
    const { participants, until } = terms;
    const site = { self: participants.indexOf(account), count: participants.length, until };
    const stored = await journal.get({ id, account });
    const before = stored?.standing ?? WORKING;
    const { standing, memory, sendTo } = step(site, before, this.#memories.get(id) ?? NO_MEMORY, Date.now(), message);
    const entry = { id, account, terms, standing };
    const hasChanged = !isSame(standing, before);
    // If the application has written meanwhile, the message counts as lost.
    if (hasChanged && !(await (stored === null ? journal.add(entry) : journal.replace(stored, standing)))) return;
    this.#memories.delete(id);
    if (!isDecided(standing.phase)) this.#memories.set(id, memory);
    if (sendTo.length > 0) {
      // A message that a vault does not sign at once counts as lost.
      const sealed = sealMessage(waitingAtMost(key, { timeoutMs: 0 }), { terms, from: account, standing });
      for (const to of sendTo) void reporting(Promise.resolve(sealed).then(bytes => post(participants[to]!, bytes)));
    }
    if (hasChanged && isDecided(standing.phase)) await finish(entry, standing.phase);
  }
}

const notInJournal = (id: Hash): FaultError =>
  new FaultError({
    code: 'NOT_IN_JOURNAL',
    message: `${id} is prepared, but the journal has no entry for it`,
    hint: 'connect as the application does; if the entry was deleted, finish it by hand as quorate commit show says',
  });
