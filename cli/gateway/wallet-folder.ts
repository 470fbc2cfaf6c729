/**
 * The folder in which the gateways of a wallet keep their state, and the network that this state is of. The genesis id
 * is the name of an empty file: that fits on a full disk, and cannot be written in part.
 */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { isHash } from '../../ledger/types/ids.ts';
import { syncDirectoryNow } from '../../node/home/directory.ts';
import { quoted } from '../output/shell.ts';

export const GATEWAYS_FOLDER = 'gateway';
const GENESIS_PREFIX = 'genesis-';

/** Whether the gateways of a home have stored nothing but their networks. */
export const hasOnlyNetworks = (home: string): boolean =>
  readdirSync(join(home, GATEWAYS_FOLDER), { recursive: true, withFileTypes: true }).every(
    entry => entry.isDirectory() || entry.name.startsWith(GENESIS_PREFIX),
  );

export class WalletFolder {
  readonly path: string;

  constructor(home: string, wallet: string) {
    this.path = join(home, GATEWAYS_FOLDER, wallet);
  }

  /** Throws OTHER_NETWORK if gateways have begun on two networks at once. */
  genesisId(): string | undefined {
    const [first, second] = (existsSync(this.path) ? readdirSync(this.path) : [])
      .filter(name => name.startsWith(GENESIS_PREFIX))
      .map(name => name.slice(GENESIS_PREFIX.length))
      .filter(isHash);
    if (second !== undefined) throw this.otherNetwork(first!, second);
    return first;
  }

  /** Throws GENESIS_NEEDED. */
  checkWritable(): void {
    try {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
      accessSync(this.path, constants.W_OK);
    } catch (error) {
      throw this.#cannotRemember(error);
    }
  }

  /** Returns OTHER_NETWORK if another gateway was faster, or GENESIS_NEEDED. */
  remember(genesisId: string): Fault | null {
    try {
      // The id comes from a node, and becomes part of a path.
      if (!isHash(genesisId)) throw new Error('the node has named no genesis id');
      if (this.genesisId() === undefined) this.#write(genesisId);
      const stored = this.genesisId()!;
      return stored === genesisId ? null : this.otherNetwork(stored, genesisId);
    } catch (error) {
      return error instanceof FaultError ? error : this.#cannotRemember(error);
    }
  }

  #write(genesisId: string): void {
    mkdirSync(this.path, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.path, GENESIS_PREFIX + genesisId), '', { flush: true });
    // This blocks, because the request that has waited for the network is sent right afterwards.
    for (const folder of [this.path, dirname(this.path), dirname(dirname(this.path))]) syncDirectoryNow(folder);
  }

  moveHint(): string {
    const away = `move ${quoted(this.path)} away if it exists`;
    return (
      'give nodes of the former network in --rpc; to move to the other one on purpose, where every idempotency key is ' +
      `free again, ${away}, and give its id in --genesis`
    );
  }

  otherNetwork(storedId: string, genesisId: string): FaultError {
    return new FaultError({
      code: 'OTHER_NETWORK',
      message: `${this.path} is of the network with the genesis ${storedId}, not ${genesisId}`,
      hint: this.moveHint(),
      data: { genesisId: storedId },
    });
  }

  #cannotRemember(error: unknown): FaultError {
    const { code, message } = error as NodeJS.ErrnoException;
    return genesisNeeded(
      `the network cannot be remembered in ${this.path} (${code ?? message}), so a restart could take another`,
    );
  }
}

export const genesisNeeded = (message: string): FaultError =>
  new FaultError({
    code: 'GENESIS_NEEDED',
    message,
    hint: 'name it with --genesis: its genesis.json, or the genesis id that quorate node status --json shows',
  });
