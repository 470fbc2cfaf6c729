/** Reads the state of an Ethereum network, in whichever of the usual forms a file has it. */
import { ACCOUNTS_MAX } from '../../../../ledger/genesis/genesis.ts';
import { IMPORTED_ENTRIES_MAX } from '../../../../ledger/genesis/imported-state.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Hex } from '../../rules/port.ts';
import { AccountFields, addressIn, type DumpedAccount, hashIn } from './account.ts';
import { badDump, tooLarge } from './faults.ts';
import { eachMember, type Reading, readDocuments, scan, type Token, textOf } from './json-stream.ts';

export interface Dump {
  readonly accounts: ReadonlyMap<Hex, DumpedAccount>;
  /** By hash. */
  readonly codes: ReadonlyMap<Hex, Bytes>;
  /** The state root that it states. */
  readonly root: Hex | null;
  /** The block that it is of, and its time in seconds. Only anvil says that. */
  readonly lastBlock: number | null;
  readonly lastTime: number | null;
  /** What the `config` of a genesis says. */
  readonly chainId: number | null;
  readonly codeBytesMax: number;
}

/** In lower case. `size` is that of `maxCodeSizeConfig`. */
const CODE_LIMITS: readonly string[] = ['contractsizelimit', 'maxcodesize', 'size'];
/** GoQuorum gives its limit in kilobytes, up to this many. Besu gives bytes. */
const KILOBYTES_MAX = 128;

class DumpReader implements Dump {
  readonly accounts = new Map<Hex, DumpedAccount>();
  readonly codes = new Map<Hex, Bytes>();
  root: Hex | null = null;
  chainId: number | null = null;
  codeBytesMax = 0;
  lastBlock: number | null = null;
  lastTime: number | null = null;
  #slotCount = 0;

  /** A whole dump, or one line of `geth dump`: its root or an account. */
  *document(first: Token): Reading {
    if (first.name !== 'startObject') throw badDump('the file has a value that is not an object');
    const fields = this.#newFields();
    yield* eachMember((name, value) => this.#member(name, value, fields));
    if (fields.has('balance')) this.#add(null, fields);
    else if (fields.has('root')) this.#setRoot(fields.text('root'));
  }

  *#member(name: string, first: Token, fields: AccountFields): Reading {
    const isObject = first.name === 'startObject';
    if (name === 'next' && textOf(first)) throw cutOff();
    if (name === 'error' && isObject) throw yield* errorAnswer(first);
    if (name === 'result' && !isObject) throw badDump('the result of the answer in the file is not a dump');
    if (name === 'result' || (name === 'genesis' && isObject)) yield* this.document(first);
    else if (name === 'best_block_number') this.lastBlock = Number(textOf(first));
    else if (name === 'block' && isObject)
      yield* scan(first, (key, token) => {
        if (key === 'timestamp') this.lastTime = Number(textOf(token));
      });
    else if (name === 'config') yield* scan(first, (key, token) => this.#setting(key, textOf(token)));
    else if ((name === 'alloc' || name === 'accounts') && isObject)
      yield* eachMember((key, value) => this.#account(key, value));
    else if (name.startsWith('0x') || addressIn(name) !== null) yield* this.#account(name, first);
    else yield* fields.read(name, first);
  }

  *#account(name: string, first: Token): Reading {
    if (first.name !== 'startObject') throw badDump(`the account ${name.slice(0, 80)} is not an object`);
    const fields = this.#newFields();
    yield* eachMember((key, value) => fields.read(key, value));
    this.#add(name, fields);
  }

  #newFields(): AccountFields {
    return new AccountFields(() => {
      if (++this.#slotCount > IMPORTED_ENTRIES_MAX) throw tooLarge();
    });
  }

  #add(name: string | null, fields: AccountFields): void {
    const account = fields.toAccount(name, this.codes);
    if (this.accounts.has(account.address)) throw badDump(`the dump has the account ${account.address} twice`);
    if (this.accounts.size === ACCOUNTS_MAX) throw tooLarge(`${ACCOUNTS_MAX} accounts`);
    this.accounts.set(account.address, account);
  }

  /** Pages of one state may follow each other. */
  #setRoot(text: string | null): void {
    const root = hashIn(text ?? '');
    if (root === null) throw badDump('the root of the dump is not a hash');
    if (root !== (this.root ?? root)) throw badDump('the file has dumps of several states');
    this.root = root;
  }

  /** Besu and geth ignore the case of these names. */
  #setting(name: string, text: string | null): void {
    const value = Number(text);
    if (!Number.isSafeInteger(value)) return;
    if (name.toLowerCase() === 'chainid') this.chainId = value;
    if (CODE_LIMITS.includes(name.toLowerCase()))
      this.codeBytesMax = Math.max(this.codeBytesMax, value <= KILOBYTES_MAX ? value * 1_024 : value);
  }
}

/** Throws DUMP_NOT_JSON, DUMP_INVALID, DUMP_INCOMPLETE, DUMP_WITHOUT_PREIMAGES and IMPORT_TOO_LARGE. */
export async function readDump(path: string, onRead: (bytes: number) => void): Promise<Dump> {
  const reader = new DumpReader();
  await readDocuments(path, first => reader.document(first), onRead);
  if (reader.accounts.size === 0 && reader.root === null) throw badDump(`${path} has no accounts`);
  return reader;
}

function* errorAnswer(first: Token): Reading<FaultError> {
  let message = '';
  yield* scan(first, (name, token) => {
    if (name === 'message') message = textOf(token) ?? '';
  });
  return badDump(`the file has an error instead of a dump: ${message.slice(0, 200)}`);
}

const cutOff = (): FaultError =>
  new FaultError({
    code: 'DUMP_INCOMPLETE',
    message: 'the dump has only the first accounts: debug_dumpBlock ends after 256, and geth dump at its --limit',
    hint: 'stop the node, and run geth dump --datadir DIR without --limit',
  });
