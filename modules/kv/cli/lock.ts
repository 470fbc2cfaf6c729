import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once as nextEvent } from 'node:events';
import { constants } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import {
  abortOnTerminationSignal,
  type Context,
  contextOf,
  EXIT_FAILED,
  faultLine,
  faultOf,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  parseOnceName,
  printable,
  refusalOf,
  selectSynced,
  TERMINATION_SIGNALS,
  usageError,
} from '../../../cli/module.ts';
import type { KeyValue } from '../../../client/api.ts';
import { once, onceKey, recordIn } from '../../../client/idempotency/idempotency.ts';
import { submitUntilFinal } from '../../../client/transactions/submit.ts';
import { operationOf, signOperations } from '../../../client/transactions/transaction.ts';
import { type Signatory, waitingAtMost } from '../../../client/wallet/signing-key.ts';
import { killWithParent } from '../../../client/watchdog.ts';
import { check } from '../../../ledger/system/kv/check.ts';
import { ABSENT } from '../../../ledger/system/kv/key-value.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { acquireLock, LOCK_TTL_MS_MIN, type Lock } from '../client/lock.ts';
import { checkValueSize, parseKvKey, parseTtl } from './values.ts';

interface LockCommandOptions extends PassphraseOptions {
  readonly wallet: string;
  readonly ttl: number;
  readonly value?: string;
  readonly once?: string;
}

const ignore = (): void => {};

/** How long the command may take to end after SIGTERM, before it gets SIGKILL. */
const GRACE_MS = 5_000;
/** How often to check whether it has ended. */
const POLL_MS = 100;

export function registerKvLock(kv: Command): void {
  kv.command('lock <key> <command...>')
    .description('run a command while holding a lock, so that it runs on one machine at a time')
    .requiredOption('--wallet <name>', 'an account of the member that takes the lock')
    .option(...PASSPHRASE_OPTION)
    .addOption(
      new Option('--ttl <time>', 'release the lock after this time if this machine fails')
        .argParser(parseTtl)
        .default(30_000, '30s'),
    )
    .option('--value <text>', 'a value for others to read under the key')
    .option(
      '--once <name>',
      'skip the command if it has succeeded under this name before, on any machine',
      parseOnceName,
    )
    .addHelpText(
      'after',
      '\nThe command finds the revision of the lock, which increases with each holder, ' +
        'in the variable QUORATE_LOCK. Write the command after --.\n\nExample:\n' +
        '  quorate kv lock jobs/nightly --once $(date +%F) --wallet org0 -- ./nightly.sh --full',
    )
    .action(async (text: string, [file, ...args]: string[], options: LockCommandOptions, command: Command) => {
      const context = contextOf(command);
      const { home, output } = context;
      const key = parseKvKey(text);
      if (options.ttl < LOCK_TTL_MS_MIN)
        throw usageError('--ttl is too short', `give at least ${LOCK_TTL_MS_MIN / 1_000}s`);
      const value = checkValueSize(utf8(options.value ?? ''));
      const doneKey = options.once === undefined ? null : onceKey(key, options.once);
      const synced = await selectSynced(context);
      const { urls, rpc } = synced;
      const holder = await openSignatory({ home, output }, options.wallet, options);
      const onWaiting = ({ member, until }: KeyValue) => {
        const end = until === null ? 'it is deleted' : `${until}, or longer`;
        output.note(printable(`waiting: ${member} holds the lock ${key} until ${end}`));
      };
      // A waiter that is interrupted leaves the line. Those behind it would otherwise wait for it at its turn.
      const lock = await abortOnTerminationSignal(async signal =>
        unwrap(await acquireLock(key, { urls, rpc, holder, ttlMs: options.ttl, value, signal, onWaiting })),
      );
      output.note(`acquired the lock ${key}, revision ${lock.fencingToken}`);
      const record = (operation: Operation) => recordWith(lock, synced, holder, operation);
      // Before version 8 of the rules, the check passes once a key of an earlier release has expired.
      const isDone = async (key: string): Promise<boolean> =>
        unwrap(recordIn(await rpc.call('kv_get', { key }, { retryTimeoutMs: options.ttl }))) !== null ||
        !(await record(operationOf(check, { key, condition: ABSENT })));
      try {
        if (doneKey !== null && (await isDone(doneKey))) {
          output.note(`already done: see quorate kv get ${doneKey}`);
          return;
        }
        process.exitCode = await run(file!, args, lock);
        // Ignore signals from here on: the success has to be recorded, and the lock released.
        for (const name of TERMINATION_SIGNALS) process.on(name, ignore);
        if (doneKey !== null && process.exitCode === 0)
          await record(once(key, options.once!)).catch(error => {
            throw unrecordedSuccess(doneKey, faultOf(error));
          });
      } finally {
        await lock.release();
        for (const name of TERMINATION_SIGNALS) process.off(name, ignore);
      }
    });
}

const unrecordedSuccess = (doneKey: string, { code, message }: Fault): FaultError =>
  new FaultError({
    code: 'OUTCOME_UNKNOWN',
    message: `the command succeeded, but that may not be recorded (${code}: ${message})`,
    hint:
      `unless quorate kv get ${doneKey} finds it, the next holder runs it again; ` +
      'to prevent that, repeat this with a command that does nothing',
  });

/**
 * Records an operation on the ledger, and tries for as long as the lock is held. Returns false if the condition of the
 * operation does not hold.
 */
async function recordWith(
  { guard, lost }: Lock,
  context: Context,
  holder: Signatory,
  operation: Operation,
): Promise<boolean> {
  const { rpc } = context;
  const operations = [guard, operation];
  const signatory = { address: holder.address, key: waitingAtMost(holder.key, { signal: lost }) };
  const receipt = await rpc
    .call('chain_getStatus', {}, { retryTimeoutMs: Number.POSITIVE_INFINITY, signal: lost })
    .then(status => signOperations(unwrap(status), signatory, operations))
    .then(signed => submitUntilFinal(rpc, signed, { signal: lost }))
    .then(unwrap, error => {
      throw lost.aborted ? new FaultError(lost.reason as Fault) : error;
    });
  if (receipt.succeeded) return true;
  if (receipt.operation === 1 && receipt.code === 'CONDITION_FAILED') return false;
  throw await refusalOf(receipt, operations, context);
}

const IS_WINDOWS = process.platform === 'win32';

function start(file: string, args: readonly string[], isGroup: boolean, env: NodeJS.ProcessEnv): ChildProcess {
  try {
    return spawn(file, args, { stdio: 'inherit', detached: isGroup, env });
  } catch (error) {
    throw notStarted(file, error as NodeJS.ErrnoException);
  }
}

/** Windows answers ENOENT for the name of a script without its .cmd, and EINVAL with it. */
const notStarted = (file: string, error: NodeJS.ErrnoException): Error =>
  error.code === 'ENOENT' || error.code === 'EINVAL'
    ? usageError(
        `there is no program ${file}`,
        'install it, or give its path; on Windows, write cmd /c before a script',
      )
    : error;

/** Runs the command, and ends it if the lock is lost. Returns its exit code as a shell would. */
async function run(file: string, args: readonly string[], { fencingToken, lost }: Lock): Promise<number> {
  // Outside a terminal the command gets a process group of its own. So the processes that it has started can be ended
  // with it, instead of going on without the lock.
  const isGroup = !IS_WINDOWS && !process.stdin.isTTY;
  const env = { ...process.env, QUORATE_LOCK: String(fencingToken) };
  const child = start(file, args, isGroup, env);
  // Nobody would renew the lock, so the command gets no time to end in an orderly way.
  const watchdog = killWithParent(child, isGroup);
  /** Returns false if none of its processes is running any more. */
  const sendSignal = (signal: NodeJS.Signals | 0): boolean => {
    try {
      // Windows has no process groups. It cannot ask a process to end, either, so both signals end it at once.
      if (IS_WINDOWS && signal !== 0) {
        execFileSync('taskkill', ['/t', '/f', '/pid', String(child.pid)], { stdio: 'ignore' });
        return true;
      }
      return process.kill(isGroup ? -child.pid! : child.pid!, signal);
    } catch {
      return false;
    }
  };
  let ended: Promise<void> | undefined;
  const end = async () => {
    process.stderr.write(`${faultLine(lost.reason as Fault)}\n`);
    const graceEnds = performance.now() + GRACE_MS;
    for (sendSignal('SIGTERM'); sendSignal(0) && performance.now() < graceEnds;) await setTimeout(POLL_MS);
    sendSignal('SIGKILL');
  };
  const onLost = () => {
    ended = end();
  };
  const forward = (signal: NodeJS.Signals) => sendSignal(signal);
  // A terminal sends Ctrl-C to the command as well. Do not react to it here, so that the lock is released only when the
  // command has ended.
  const interrupt = isGroup ? forward : () => {};
  process.on('SIGINT', interrupt).on('SIGTERM', forward).on('SIGHUP', forward);
  lost.addEventListener('abort', onLost, { once: true });
  try {
    const [code, signal] = (await nextEvent(child, 'exit')) as [number | null, NodeJS.Signals | null];
    await ended;
    if (lost.aborted) return EXIT_FAILED;
    return code ?? 128 + constants.signals[signal!];
  } catch (error) {
    throw notStarted(file, error as NodeJS.ErrnoException);
  } finally {
    watchdog.cancel();
    lost.removeEventListener('abort', onLost);
    process.off('SIGINT', interrupt).off('SIGTERM', forward).off('SIGHUP', forward);
  }
}
