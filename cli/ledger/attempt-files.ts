/**
 * Keeps the attempts of commands in HOME/pending. Each is a transaction file TRANSACTION.json, and the command that
 * waits for it holds the lock TRANSACTION.lock.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { objectOf, tryParseJson } from '../../client/rpc/untrusted-json.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import {
  type Attempt,
  type AttemptStore,
  type ClaimedAttempt,
  type KeptAttempt,
  overwrittenSettings,
  type Request,
  requestId,
  settingsOf,
} from '../../client/transactions/attempts.ts';
import { genesisIdIn, parseTransactionFile, transactionFile } from '../../client/transactions/transaction-file.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { syncDirectory } from '../../node/home/directory.ts';
import { replaceFile } from '../../node/home/replace-file.ts';
import { tryLockFile } from '../file-lock.ts';
import { listDirectory } from '../input/input-files.ts';
import { hideFromGit } from '../network/directory.ts';

/** With a flipped bit in `request`, a repetition would not find its attempt. */
const checksumOf = (content: object): number => crc32(JSON.stringify(content));

interface AttemptFile extends KeptAttempt {
  /** Null in the files of release 0.3.0. */
  readonly genesisId: string | null;
}

export class AttemptFiles implements AttemptStore {
  readonly #home: string;
  readonly #folder: string;

  constructor(home: string) {
    this.#home = home;
    this.#folder = join(home, 'pending');
  }

  pathOf(transaction: string): string {
    return join(this.#folder, `${transaction}.json`);
  }

  isEmpty(): boolean {
    return this.#readAll().length === 0;
  }

  /** Whether there is an attempt at the request, whether or not a command waits for it. */
  has(request: Request): boolean {
    const id = requestId(request);
    return this.#readAll().some(kept => kept.request === id);
  }

  /** The id of an attempt for which no command waits, and that `isLike` selects; null if there is none. */
  findReleased(isLike: (kept: AttemptFile) => boolean): string | null {
    const attempt = this.#claimFirst(isLike);
    attempt?.release();
    return attempt?.transaction.id ?? null;
  }

  claim(request: Request): ClaimedAttempt | null {
    const id = requestId(request);
    return this.#claimFirst(kept => kept.request === id);
  }

  /** Throws HOME_NOT_WRITABLE. */
  async add(request: Request, attempt: Attempt): Promise<ClaimedAttempt> {
    const overwritten = overwrittenSettings(request);
    for (const kept of this.#readAll())
      if (kept.settings.some(setting => overwritten.includes(setting))) this.#claim(kept)?.forget();
    const { transaction, signedAt } = attempt;
    const content = {
      ...transactionFile(transaction, request.ledger),
      signedAt: formatTimestamp(signedAt),
      request: requestId(request),
      settings: settingsOf(request),
    };
    let claimed: ClaimedAttempt | null = null;
    try {
      if (mkdirSync(this.#folder, { recursive: true, mode: 0o700 }) !== undefined) {
        hideFromGit(this.#folder);
        await syncDirectory(this.#home);
      }
      // Nobody else knows the id yet.
      claimed = this.#lock(attempt)!;
      replaceFile(
        this.pathOf(transaction.id),
        `${JSON.stringify({ ...content, checksum: checksumOf(content) }, null, 2)}\n`,
        0o600,
      );
      await syncDirectory(this.#folder);
      return claimed;
    } catch (error) {
      claimed?.forget();
      throw new FaultError({
        code: 'HOME_NOT_WRITABLE',
        message: `nothing was sent: the transaction cannot be kept in ${this.#folder}: ${(error as Error).message}`,
        hint: 'make that directory writable, or give the command a name with --once, which the ledger keeps',
      });
    }
  }

  /** Forgets the attempt with this transaction, unless a command waits for it: the user has learnt the outcome. */
  forget(transaction: string): void {
    const kept = this.#read(transaction);
    if (kept !== null) this.#claim(kept)?.forget();
  }

  #claimFirst(isLike: (kept: AttemptFile) => boolean): ClaimedAttempt | null {
    for (const kept of this.#readAll().filter(isLike)) {
      const attempt = this.#claim(kept);
      if (attempt !== null) return attempt;
    }
    return null;
  }

  #claim(kept: KeptAttempt): ClaimedAttempt | null {
    const attempt = this.#lock(kept);
    if (attempt === null || existsSync(this.pathOf(kept.transaction.id))) return attempt;
    // Its command has learnt the outcome since the file was read.
    attempt.forget();
    return null;
  }

  #lock({ transaction, signedAt }: Attempt): ClaimedAttempt | null {
    const lockPath = join(this.#folder, `${transaction.id}.lock`);
    const unlock = tryLockFile(lockPath);
    if (unlock === null) return null;
    const forget = (): void => {
      rmSync(this.pathOf(transaction.id), { force: true });
      unlock();
      rmSync(lockPath, { force: true });
    };
    return { transaction, signedAt, forget, release: unlock };
  }

  /** The oldest first. */
  #readAll(): AttemptFile[] {
    return listDirectory(this.#folder)
      .flatMap(name => (/^[0-9a-f]{64}\.json$/.test(name) ? (this.#read(name.slice(0, 64)) ?? []) : []))
      .sort((a, b) => a.signedAt - b.signedAt);
  }

  /** Throws PENDING_DAMAGED: a file that cannot be read may be that of the very request which is being repeated. */
  #read(id: string): AttemptFile | null {
    const path = this.pathOf(id);
    let text: string;
    try {
      text = readFileSync(path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
    const transaction = parseTransactionFile(text);
    const { checksum, ...content } = objectOf(tryParseJson(text));
    if (transaction.ok && transaction.value.id === id && checksum === checksumOf(content)) {
      const { request, settings, signedAt } = content as Pick<KeptAttempt, 'request' | 'settings'> & {
        signedAt: string;
      };
      return {
        transaction: transaction.value,
        signedAt: Date.parse(signedAt),
        request,
        settings,
        genesisId: genesisIdIn(text),
      };
    }
    throw new FaultError({
      code: 'PENDING_DAMAGED',
      message: `${path} is damaged, which held a transaction of unknown outcome`,
      hint: `delete the file, and ask for the outcome with quorate tx wait ${id}`,
    });
  }
}
