/**
 * Starts networks for the tests of an application. docs/testing.md describes how to use them. Unlike the rest of the
 * client library, this file needs Node.
 */
import { type StdioOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Rpc } from '../client/rpc/rpc.ts';
import { sendTransaction } from '../client/transactions/send.ts';
import { operationOf } from '../client/transactions/transaction.ts';
import { randomBytes } from '../client/wallet/entropy.ts';
import { decryptKeys } from '../client/wallet/key-file.ts';
import { generateMnemonic } from '../client/wallet/mnemonic.ts';
import { type Wallet, walletFromMnemonic } from '../client/wallet/wallet.ts';
import { startWatchdog } from '../client/watchdog.ts';
import { addAccount } from '../ledger/system/members/add-account.ts';
import { transfer } from '../ledger/system/tokens/transfer.ts';
import { unwrap } from '../ledger/types/errors.ts';
import type { MemberId, Millis } from '../ledger/types/ids.ts';
import { rpcClient } from './client.ts';

export interface TestNetwork {
  /** Calls any of the nodes. */
  readonly rpc: Rpc;
  /** The node of each validator. Its process can be suspended with SIGSTOP. `startNodes` updates `pid`. */
  readonly nodes: readonly { readonly rpcUrl: string; readonly pid: number }[];
  /** The account of `org0` that administers the network: it registers GS1 prefixes, and suspends accounts. */
  readonly administrator: Wallet;
  /**
   * Creates an account of a member (default: `org0`) that can send transactions and commission goods, and gives it this
   * many hundredths of a QRT, at least one.
   */
  createAccount(amount: bigint, member?: `org${number}`): Promise<Wallet>;
  /**
   * Sets the clocks of the nodes this much ahead of the real time. The time of the ledger never goes back. Running
   * validators correct each other's clocks: if there are several, stop them first.
   */
  setClockAhead(ms: Millis): void;
  stopNodes(): Promise<void>;
  /** Starts the nodes again, at the same addresses as before. */
  startNodes(): Promise<void>;
}

const PROGRAM = fileURLToPath(new URL('../cli/quorate.js', import.meta.url));
const PASSPHRASE = 'only for tests';

const CLEAN_UP = '"$1" "$2" network down "$3/net"; rm -r "$3"';

/** Runs in each node. */
const CLOCK = `import { readFileSync } from 'node:fs';
const { now } = Date;
Date.now = () => now() + Number(readFileSync(process.env.QUORATE_TEST_CLOCK, 'utf8'));`;

/**
 * Starts a network on free ports, with an empty ledger and one validator for each of the members `org0`, `org1` … It is
 * deleted when this process ends. Throws what `quorate network` prints if it fails.
 */
export async function startTestNetwork(validators = 1): Promise<TestNetwork> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-'));
  const cleaner = startWatchdog(CLEAN_UP, process.execPath, PROGRAM, directory);

  const net = join(directory, 'net');
  const clock = join(directory, 'clock');
  const env = {
    ...process.env,
    QUORATE_PASSPHRASE: PASSPHRASE,
    QUORATE_TEST_CLOCK: clock,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(CLOCK)}`,
  };
  async function quorate(...args: readonly string[]) {
    // The command holds the pipe to the clean-up open, too. Otherwise it could write files after these were deleted.
    const stdio = [cleaner.pipe, 'pipe', 'pipe'] satisfies StdioOptions;
    const command = spawn(process.execPath, [PROGRAM, ...args, '--json'], { env, stdio });
    const [answer, errors, [status]] = await Promise.all([
      text(command.stdout!),
      text(command.stderr!),
      once(command, 'close'),
    ]);
    if (status !== 0) throw new Error(errors);
    return JSON.parse(answer);
  }
  const startNodes = async (): Promise<TestNetwork['nodes']> => (await quorate('network', 'up', net)).nodes;
  function setClockAhead(ms: Millis): void {
    writeFileSync(`${clock}.new`, String(ms));
    renameSync(`${clock}.new`, clock);
  }

  setClockAhead(0);
  await quorate('network', 'create', '--validators', String(validators), '--base-port', '0', '--out', net);
  const nodes = await startNodes();
  const rpc = rpcClient({ urls: nodes.map(node => node.rpcUrl) });
  const opened = new Map<string, Promise<Wallet>>();
  const open = (name: string): Promise<Wallet> =>
    decryptKeys(readFileSync(join(net, 'wallets', `${name}.json`), 'utf8'), PASSPHRASE).then(unwrap);
  /** Opens a wallet once, because decrypting it takes a fifth of a second. */
  const wallet = (name: string): Promise<Wallet> => opened.getOrInsertComputed(name, open);
  const treasury = await wallet('treasury');
  const administrator = await wallet('org0');
  return {
    rpc,
    nodes,
    administrator,
    async createAccount(amount, member = 'org0') {
      const account = unwrap(await walletFromMnemonic(generateMnemonic(randomBytes)));
      const adding = operationOf(addAccount, {
        member: member as MemberId,
        holders: { threshold: 1, keys: [account.publicKey] },
        roles: ['submit', 'commission'],
      });
      unwrap(await sendTransaction(rpc, await wallet(member), [adding]));
      const funding = operationOf(transfer, { token: 'QRT', to: account.address, amount });
      unwrap(await sendTransaction(rpc, treasury, [funding]));
      return account;
    },
    setClockAhead,
    stopNodes: async () => void (await quorate('network', 'down', net)),
    startNodes: async () => void Object.assign(nodes, await startNodes()),
  };
}
