/** A namespace as a gateway has it: a replica to read, and requests to the ledger. */
import { once } from 'node:events';
import type { Output } from '../../../../cli/module.ts';
import { fetchEntry } from '../../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { Draft } from '../../rules/draft.ts';
import { create } from '../../rules/namespace.ts';
import type { Request } from '../../rules/request.ts';
import { type Access, mayWrite, namespaces, type Protocol } from '../../rules/state.ts';
import { notAWriter, timedOut } from './faults.ts';
import { CONFIRMATION_MS, Follower } from './follower.ts';
import type { Replica } from './replica.ts';
import { type Outcome, type SendOptions, Writer, type WriterPorts } from './writer.ts';

const ACCESS_CHECK_MS = 5_000;

export interface NamespaceOptions extends Pick<WriterPorts, 'rpc' | 'wallet' | 'onFault'> {
  readonly name: string;
  readonly protocol: Protocol;
  /** For a namespace that does not exist yet. */
  readonly access: Access;
  /** Aborted to stop, or with the reason why the gateway cannot go on. */
  readonly stop: AbortController;
  readonly output: Output;
}

export interface Namespace {
  readonly name: string;
  readonly rpc: Rpc;
  readonly member: MemberId;
  readonly follower: Follower;
  /** Do not keep it across an `await`: it can be replaced. */
  readonly replica: Replica;
  readonly access: Access;
  readonly stopped: AbortSignal;
  mayWrite(): boolean;
  send<P>(request: Request<P>, payload: NoInfer<P>, options?: SendOptions): Promise<Outcome>;
  /** The keys as they were before a request. Running it again on them gives its results. */
  draftBefore(outcome: Outcome): Draft;
  /** Repeats upkeep until the gateway stops. A run that the ledger does not answer is left to the next. */
  every(intervalMs: number, work: () => Promise<void> | void): void;
}

/** Creates the namespace if there is none. */
async function findAccess({ rpc, wallet, name, protocol, access }: NamespaceOptions): Promise<Access> {
  let found = await fetchEntry(rpc, namespaces, name);
  if (found === null) {
    const created = await sendTransaction(rpc, wallet, [operationOf(create, { namespace: name, protocol, ...access })]);
    if (!created.ok && created.error.code !== 'NAMESPACE_EXISTS') throw new FaultError(created.error);
    found = (await fetchEntry(rpc, namespaces, name))!;
  }
  if (found.protocol === protocol) return found;
  const message = `the namespace ${name} is for ${found.protocol}`;
  throw new FaultError({ code: 'OTHER_PROTOCOL', message, hint: 'choose another name' });
}

export async function openNamespace(options: NamespaceOptions): Promise<Namespace> {
  const { rpc, wallet, name, stop, onFault, output } = options;
  // Fails under pow, where no read is sure to be current.
  const status = unwrap(await rpc.call('chain_getStatus', { consistency: 'linearizable' }));
  const { member } = unwrap(await rpc.call('account_get', { address: wallet.address }));
  if (member === null)
    throw new FaultError({
      code: 'UNKNOWN_ACCOUNT',
      message: `${wallet.address} is no account of a member`,
      hint: 'see quorate members add-account',
    });
  let access = await findAccess(options);
  let showProgress: ((done: number) => void) | undefined;
  const follower = new Follower(rpc, name, stop.signal)
    .on('progress', (done, total) => {
      showProgress ??= output.progress(`Loading ${name}`, total);
      showProgress(done);
    })
    .on('trouble', fault => (fault ? onFault(fault) : output.warn('the gateway is up to date again')));
  const writer = new Writer({ rpc, wallet, status, follower, stopped: stop.signal, onFault });
  follower.run().catch(error => stop.abort(error));
  await once(follower, 'load', { signal: stop.signal });

  async function repeat(intervalMs: number, work: () => Promise<void> | void): Promise<void> {
    for (;;) {
      await pause(intervalMs, stop.signal);
      try {
        await work();
      } catch (error) {
        if (!(error instanceof FaultError)) throw error;
      }
    }
  }

  const namespace: Namespace = {
    name,
    rpc,
    member: member as MemberId,
    follower,
    stopped: stop.signal,
    get replica() {
      return follower.replica;
    },
    get access() {
      return access;
    },
    mayWrite: () => mayWrite(access, namespace.member),
    send: (request, payload, sendOptions) =>
      !request.isOpen && !namespace.mayWrite()
        ? Promise.reject(notAWriter(name))
        : writer.send(operationOf(request, { namespace: name, ...payload }), sendOptions),
    draftBefore({ before, revision }) {
      const { replica } = follower;
      if (before < replica.head.oldest) throw timedOut();
      const [first] = replica.historyFrom(revision);
      return new Draft(replica.at(before), { revision: before + 1, member: namespace.member, time: first?.time ?? 0 });
    },
    every: (intervalMs, work) => void repeat(intervalMs, work).catch(error => stop.abort(error)),
  };
  namespace.every(ACCESS_CHECK_MS, async () => {
    access = (await fetchEntry(rpc, namespaces, name)) ?? access;
  });
  namespace.every(ACCESS_CHECK_MS, () => writer.refreshLimits());
  namespace.every(CONFIRMATION_MS, () => follower.sync());
  return namespace;
}
