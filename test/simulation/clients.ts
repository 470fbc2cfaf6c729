/**
 * Clients of a simulated network. Each acts for one organisation and has one operation in flight at a time. It sends
 * the operation to a random node; if that node is down, paused or does not answer in time, it sends the same bytes to
 * another one, as `client/transactions/submit.ts` does. The calls and results form a history on the virtual clock,
 * which is checked for linearizability.
 *
 * A write is a transaction. It returns with its receipt when a node reports it as final.
 *
 * A linearizable read submits a transaction that changes nothing (`tx_submit`, `tx_wait`), and then reads the state
 * after the block that recorded it, from any node (`state_get` with that height). Operations that returned before the
 * read was called are in earlier blocks, because their blocks were final before this transaction was sent. Operations
 * called after the read returned are in later blocks. Reading the newest state of one node is not linearizable, because
 * that node may lag behind others.
 *
 * Clients trust the node that they ask, as members trust the node of their own organisation, so they ask honest nodes
 * only. A client that cannot trust its node has to ask for proofs.
 */
import { below, type Rng, rng } from '../../consensus/rng.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { valueAt } from '../../ledger/system/kv/key-value.ts';
import { addPrefix } from '../../ledger/system/members/add-prefix.ts';
import { members } from '../../ledger/system/members/member.ts';
import { prefixOwner } from '../../ledger/system/members/prefixes.ts';
import { removePrefix } from '../../ledger/system/members/remove-prefix.ts';
import { updateMember } from '../../ledger/system/members/update-member.ts';
import { create } from '../../ledger/system/tokens/create.ts';
import { mint } from '../../ledger/system/tokens/mint.ts';
import { balanceOf } from '../../ledger/system/tokens/token.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { fromUtf8 } from '../../ledger/types/bytes.ts';
import type { Height, Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import { type History, type Recorder, recorder } from '../linearizability/history.ts';
import { type KvInput, type KvOutput, readResult, receiptResult } from '../linearizability/kv-model.ts';
import { anyKey, anyOperations, encodeOperation } from '../linearizability/kv-operations.ts';
import type { RegisterInput, RegisterOutput, TokenInput, TokenOutput } from '../linearizability/models.ts';
import { operationOf, operatorOf, transactionOf } from './ledger-model.ts';
import { admit, type Replica, tip } from './replica.ts';
import { assertInvariant } from './violation.ts';
import { schedule, type World } from './world.ts';

export interface Clients {
  readonly tokens: Recorder<TokenInput, TokenOutput>;
  readonly registers: Recorder<RegisterInput, RegisterOutput>;
  readonly keys: Recorder<KvInput, KvOutput>;
  /** Key-value transactions without a known result, each with the function that records it. See {@link kvHistory}. */
  readonly pending: Map<TransactionId, (finalTransaction: FinalTransaction) => void>;
}

/**
 * How clients read. `linearizable`: the state after a block that contains a transaction of the reader. `local`: the
 * newest state of a random node, which may be stale.
 */
export type Reads = 'linearizable' | 'local';

interface Client {
  readonly world: World;
  readonly reads: Reads;
  readonly histories: Clients;
  readonly draw: Rng;
  readonly process: number;
  /** Index of the organisation that the client acts for. */
  readonly organisation: number;
  /** The revision in which each key was last changed, as far as the client has read it. */
  readonly lastRevisions: Map<string, number>;
  /** Numbers the transactions of all clients, so that no two are equal. */
  readonly counter: { next: number };
}

const CLIENTS = 4;
/** The client that creates the token and mints it. */
const MINTER = 0;
const TOKEN = 'GOLD';
/** Small, so that transfers are often refused for lack of balance. */
const MINTED_MAX = 20;
const AMOUNT_MAX = 10;
/** GS1 prefixes that serve as registers: any member can take one while nobody holds it. */
const PREFIXES = ['9521', '9522'] as const;
/** Clients use transaction numbers above those of the background load. */
const FIRST_NUMBER = 3_000_000;
const RNG_STREAM = 11;

/** Longest lifetime of a key: a few blocks under proof of work, many under the other engines. */
const TTL_MS_MAX = 5000;

const PAUSE_MS_MAX = 600;
const POLL_MS = 25;
const GOSSIP_MS_MAX = 100;
/** A client tries another node when one has had no answer for this long. */
const NODE_TIMEOUT_MS = 1500;
/**
 * After this time a client gives up an operation. One in five operations has the short timeout, so that some results
 * stay unknown.
 */
const SHORT_TIMEOUT_MS = 2000;
const LONG_TIMEOUT_MS = 150_000;

export function startClients(world: World, reads: Reads): Clients {
  const histories: Clients = { tokens: recorder(), registers: recorder(), keys: recorder(), pending: new Map() };
  const { accounts } = world.model;
  const counter = { next: FIRST_NUMBER };
  const clients = Array.from({ length: CLIENTS }, (_, i): Client => {
    const draw = rng(BigInt(world.seed), RNG_STREAM + i);
    return {
      world,
      reads,
      histories,
      draw,
      process: i,
      organisation: i % accounts.length,
      lastRevisions: new Map(),
      counter,
    };
  });
  // Before the token exists all its balances are zero, as after its creation, so the history does not need its
  // creation.
  const creation = operationOf(create, { token: TOKEN, name: 'Gold', decimals: 0, admins: [accounts[MINTER]!] });
  for (const each of clients)
    schedule(world, 1, () => {
      if (each.process === MINTER)
        submitUntilFinal(each, [creation], Number.POSITIVE_INFINITY, () => runOperations(each));
      else runOperations(each);
    });
  return histories;
}

/** Runs one operation after the other, whether they succeed or not. */
function runOperations(client: Client): void {
  const { world, draw } = client;
  const operate = [actOnToken, actOnToken, actOnRegister, actOnRegister, actOnKeys][below(draw, 5)]!;
  schedule(world, 1 + below(draw, PAUSE_MS_MAX), () => operate(client, () => runOperations(client)));
}

function actOnToken(client: Client, done: () => void): void {
  const { world, histories, draw, process, organisation } = client;
  const { accounts } = world.model;
  const own = accounts[organisation]!;
  const account = accounts[below(draw, accounts.length)]!;
  const recordCall = (input: TokenInput) => histories.tokens.call(process, input, world.now);
  const kind = below(draw, 10);
  if (kind < 4) {
    const recordReturn = recordCall({ type: 'balance', token: TOKEN, of: account });
    read(client, state => recordReturn(balanceOf(state, TOKEN, account), world.now), done);
  } else if (kind < 7 && process === MINTER) {
    const amount = BigInt(1 + below(draw, MINTED_MAX));
    const recordReturn = recordCall({ type: 'mint', token: TOKEN, to: account, amount });
    change(
      client,
      operationOf(mint, { token: TOKEN, to: account, amount }),
      [],
      () => recordReturn(true, world.now),
      done,
    );
  } else {
    const amount = BigInt(1 + below(draw, AMOUNT_MAX));
    const recordReturn = recordCall({ type: 'transfer', token: TOKEN, from: own, to: account, amount });
    const operation = operationOf(transfer, { token: TOKEN, to: account, amount });
    const refusals = ['INSUFFICIENT_BALANCE', 'UNKNOWN_TOKEN'];
    change(client, operation, refusals, succeeded => recordReturn(succeeded, world.now), done);
  }
}

function actOnRegister(client: Client, done: () => void): void {
  const { draw } = client;
  if (below(draw, 2) === 0) actOnPrefix(client, PREFIXES[below(draw, PREFIXES.length)]!, done);
  else actOnName(client, done);
}

/** Uses the holder of a GS1 prefix as a register: taking a free prefix is a compare-and-set, removing it is a write. */
function actOnPrefix(client: Client, digits: string, done: () => void): void {
  const { world, histories, draw, process, organisation } = client;
  const recordCall = (input: RegisterInput) => histories.registers.call(process, input, world.now);
  const kind = below(draw, 4);
  if (kind < 2) {
    const recordReturn = recordCall({ type: 'read', key: digits });
    read(client, state => recordReturn(prefixOwner(state, digits), world.now), done);
  } else if (kind === 2) {
    const { member } = operatorOf(organisation);
    const recordReturn = recordCall({ type: 'cas', key: digits, from: null, to: member });
    const operation = operationOf(addPrefix, { member, digits });
    change(client, operation, ['PREFIX_OVERLAP'], succeeded => recordReturn(succeeded, world.now), done);
  } else {
    const recordReturn = recordCall({ type: 'write', key: digits, value: null });
    change(
      client,
      operationOf(removePrefix, { digits }),
      ['UNKNOWN_PREFIX'],
      () => recordReturn(null, world.now),
      done,
    );
  }
}

/** Uses the name of the first organisation as a register. Every write sets a different name. */
function actOnName(client: Client, done: () => void): void {
  const { world, histories, draw, process, counter } = client;
  const recordCall = (input: RegisterInput) => histories.registers.call(process, input, world.now);
  const { member } = operatorOf(0);
  if (below(draw, 2) === 0) {
    const recordReturn = recordCall({ type: 'read', key: member });
    read(client, state => recordReturn(writtenName(state), world.now), done);
  } else {
    const name = `number ${counter.next}`;
    const recordReturn = recordCall({ type: 'write', key: member, value: name });
    change(
      client,
      operationOf(updateMember, { member, name, roles: ROLES }),
      [],
      () => recordReturn(null, world.now),
      done,
    );
  }
}

/** The name of the first organisation; null while it is still the one from genesis, which equals its id. */
function writtenName(state: StateReader): string | null {
  const { member } = operatorOf(0);
  const { name } = members.get(state, member)!;
  return name === member ? null : name;
}

function actOnKeys(client: Client, done: () => void): void {
  const { world, histories, draw, process, organisation, lastRevisions } = client;
  const key = anyKey(draw);
  if (below(draw, 3) === 0) {
    const recordReturn = histories.keys.call(process, { type: 'read', key }, world.now);
    const recordRead = (state: StateReader, time: Millis): void => {
      const entry = valueAt(state, key, time);
      lastRevisions.set(key, entry?.changed ?? 0);
      recordReturn({ time, result: readResult(entry && { ...entry, value: fromUtf8(entry.value)! }) }, world.now);
    };
    read(client, recordRead, done);
    return;
  }
  const operations = anyOperations(draw, key, lastRevisions.get(key) ?? 0, TTL_MS_MAX);
  const recordReturn = histories.keys.call(
    process,
    { type: 'transaction', operations, member: operatorOf(organisation).member },
    world.now,
  );
  const { id } = submitUntilFinal(client, operations.map(encodeOperation), drawTimeoutMs(client), finalTransaction => {
    if (finalTransaction !== null) recordResult(finalTransaction);
    done();
  });
  const recordResult = ({ time, receipt }: FinalTransaction): void => {
    histories.pending.delete(id);
    recordReturn({ time, result: receiptResult(receipt) }, world.now);
  };
  histories.pending.set(id, recordResult);
}

/**
 * The history of key-value operations, after the run. The effect of an operation depends on its block time. If a client
 * did not learn the result, it is taken from the final blocks; a transaction that is in none of them had no effect and
 * is left out.
 */
export function kvHistory(world: World, { keys, pending }: Clients): History<KvInput, KvOutput> {
  const [longest] = world.replicas
    .filter(each => !each.byzantine)
    .sort((a, b) => b.disk.blocks.length - a.disk.blocks.length);
  for (const [id, recordResult] of pending) {
    const finalTransaction = receiptAt(longest!, 0, id);
    if (finalTransaction !== null) recordResult(finalTransaction);
  }
  return keys.history().filter(each => each.done !== null);
}

/**
 * Submits an operation that may only fail with one of `refusals`. Calls `onOutcome` with the result if the client
 * learns it in time, and `done` in any case.
 */
function change(
  client: Client,
  operation: Operation,
  refusals: readonly string[],
  onOutcome: (succeeded: boolean) => void,
  done: () => void,
): void {
  submitUntilFinal(client, [operation], drawTimeoutMs(client), finalTransaction => {
    if (finalTransaction !== null) {
      const { succeeded, code } = finalTransaction.receipt;
      assertInvariant(succeeded || refusals.includes(code), () => `${operation.kind} is refused with ${code}`);
      onOutcome(succeeded);
    }
    done();
  });
}

function read(client: Client, onState: (state: StateReader, time: Millis) => void, done: () => void): void {
  const { world, reads, organisation } = client;
  if (reads === 'local') {
    const node = pickNode(client, null);
    if (node?.runtime) onState(node.runtime.chain.final.tree, node.runtime.chain.final.header.time);
    done();
    return;
  }
  const own = world.model.accounts[organisation]!;
  const marker = operationOf(transfer, { token: TOKEN, to: own, amount: 1n });
  const timeoutMs = drawTimeoutMs(client);
  submitUntilFinal(client, [marker], timeoutMs, finalTransaction => {
    if (finalTransaction === null) done();
    else
      poll(
        client,
        timeoutMs,
        node => stateAt(world, node, finalTransaction.height),
        state => {
          if (state !== null) onState(state, finalTransaction.time);
          done();
        },
      );
  });
}

const drawTimeoutMs = ({ draw }: Client): number => (below(draw, 5) === 0 ? SHORT_TIMEOUT_MS : LONG_TIMEOUT_MS);

interface FinalTransaction {
  readonly height: Height;
  readonly time: Millis;
  readonly receipt: Receipt;
}

/**
 * Submits operations as one transaction until a node reports it as final. Passes null to `done` after the timeout: the
 * transaction may still be recorded later, or never.
 */
function submitUntilFinal(
  client: Client,
  operations: readonly Operation[],
  timeoutMs: number,
  done: (finalTransaction: FinalTransaction | null) => void,
): IdentifiedTransaction {
  const { world, organisation, counter } = client;
  const transaction = transactionOf(world.model, organisation, operations, counter.next++, world.now);
  // The transaction is new, so blocks that are already final cannot contain it.
  const aboveHeight = world.checks.decided.size;
  poll(
    client,
    timeoutMs,
    node => receiptAt(node, aboveHeight, transaction.id),
    done,
    node => send(client, node, transaction),
  );
  return transaction;
}

/** Submits to one node, which forwards the transaction to some of the others. */
function send({ world, draw }: Client, node: Replica, transaction: IdentifiedTransaction): void {
  admit(world, node, transaction);
  for (const other of world.replicas)
    if (other !== node && below(draw, 3) > 0)
      schedule(world, 1 + below(draw, GOSSIP_MS_MAX), () => admit(world, other, transaction));
}

/**
 * Polls one node until it has a result, and switches to another one if it does not answer. Calls `onNodePicked` once
 * for each node before it is polled. Passes null to `done` after the timeout.
 */
function poll<Result>(
  client: Client,
  timeoutMs: number,
  query: (node: Replica) => Result | null,
  done: (result: Result | null) => void,
  onNodePicked: (node: Replica) => void = () => {},
): void {
  const { world } = client;
  const deadline = world.now + timeoutMs;
  let node: Replica | null = null;
  let pickedAt = 0;
  const pollOnce = (): void => {
    if (node === null || !isServing(node) || world.now - pickedAt > NODE_TIMEOUT_MS) {
      node = pickNode(client, node);
      pickedAt = world.now;
      if (node !== null) onNodePicked(node);
    }
    const result = node !== null && isServing(node) ? query(node) : null;
    if (result !== null || world.now >= deadline) done(result);
    else schedule(world, POLL_MS, pollOnce);
  };
  pollOnce();
}

const isServing = ({ runtime, paused }: Replica): boolean => runtime !== null && paused === null;

/** A random honest node that serves requests, different from `previous` if possible; null if there is none. */
function pickNode({ world, draw }: Client, previous: Replica | null): Replica | null {
  const nodes = world.replicas.filter(each => !each.byzantine && isServing(each));
  const others = nodes.filter(each => each !== previous);
  const from = others.length > 0 ? others : nodes;
  return from[below(draw, Math.max(1, from.length))] ?? null;
}

/** The final transaction with this id in a node's blocks above a height; null if there is none yet. */
function receiptAt({ disk }: Replica, aboveHeight: Height, id: TransactionId): FinalTransaction | null {
  for (const { block, receipts } of disk.blocks.slice(aboveHeight)) {
    const receipt = receipts.find(each => each.transaction === id);
    if (receipt !== undefined) return { height: block.header.height, time: block.header.time, receipt };
  }
  return null;
}

/** The state after a final block, composed of the changes of all blocks up to it; null if the node is not there yet. */
function stateAt({ genesis }: World, node: Replica, height: Height): StateReader | null {
  if (tip(node).height < height) return null;
  const layers = [genesis.changes, ...node.disk.blocks.slice(0, height).map(each => each.changes)];
  return { get: path => layers.findLast(each => each.has(path))?.get(path) ?? null };
}
