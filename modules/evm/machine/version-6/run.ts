/**
 * The machine of version 6 of the rules, whose weights count the accesses of `@ethereumjs/evm`. It is loaded when such a
 * block first runs a contract. The library has only asynchronous functions, but waits for nothing of its own. So it runs
 * in a context with its own queue of microtasks, which evaluating any script there drains.
 */
import { constants, createContext, Script } from 'node:vm';
import { recover } from '../../../../ledger/crypto/recovery.ts';
import type { Log, Machine, MeteredWorld } from '../../rules/port.ts';
import { machineFault } from '../fault.ts';
import type { Job } from './context/main.ts';
import { machineScript } from './script.ts';

function createRunner(): (job: Job) => void {
  const context = createContext(constants.DONT_CONTEXTIFY, { microtaskMode: 'afterEvaluate' });
  Object.assign(context, { TextEncoder, TextDecoder });
  new Script(machineScript(), { filename: 'evm.js' }).runInContext(context);
  const drain = new Script('');
  return job => {
    context.start(job);
    drain.runInContext(context);
  };
}

let runner: ((job: Job) => void) | undefined;

/** The library takes some exceptions of the state for failures of the code, and goes on. `thrown` keeps the first. */
function guarded(world: MeteredWorld, thrown: unknown[]): MeteredWorld {
  const guard =
    <A extends unknown[], R>(access: (...args: A) => R) =>
    (...args: A): R => {
      if (thrown.length > 0) throw thrown[0];
      try {
        return access(...args);
      } catch (error) {
        thrown.push(error);
        throw error;
      }
    };
  // Arrays of the other context are no instances of this one's Uint8Array.
  const own: MeteredWorld = {
    ...world,
    putCode: (hash, code) => world.putCode(hash, new Uint8Array(code)),
    callNative: call => world.callNative({ ...call, data: new Uint8Array(call.data) }),
  };
  return Object.fromEntries(
    Object.entries(own).map(([name, access]) => [name, guard(access)]),
  ) as unknown as MeteredWorld;
}

const ownLog = (log: Log): Log =>
  log.data instanceof Uint8Array ? log : { ...log, topics: [...log.topics], data: new Uint8Array(log.data) };

export const runVersion6: Machine['runVersion6'] = (world, environment, message, gas) => {
  const thrown: unknown[] = [];
  const job: Job = {
    world: guarded(world, thrown),
    environment,
    message,
    gas,
    recover: (hash, signature, parity) => recover(new Uint8Array(hash), new Uint8Array(signature), parity),
  };
  try {
    runner ??= createRunner();
    runner(job);
  } catch (error) {
    throw machineFault(error);
  }
  if (thrown.length > 0) throw thrown[0] instanceof RangeError ? machineFault(thrown[0]) : thrown[0];
  if (job.run === undefined) throw machineFault(job.error);
  return { ...job.run, output: new Uint8Array(job.run.output), logs: Array.from(job.run.logs, ownLog) };
};
