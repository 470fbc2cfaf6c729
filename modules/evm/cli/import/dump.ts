/** Reads the state of an Ethereum network, in whichever of the usual forms a file has it. */
import { ACCOUNTS_MAX } from '../../../../ledger/genesis/genesis.ts';
import { IMPORTED_ENTRIES_MAX } from '../../../../ledger/genesis/imported-state.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Hex } from '../../rules/port.ts';
import { AccountFields, addressIn, type DumpedAccount, hashIn } from './account.ts';
import { badDump, noAccounts, shown, tooLarge } from './faults.ts';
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
/** What anvil saves of the past. */
const HISTORY: readonly string[] = ['blocks', 'transactions', 'historical_states'];

/** An object that is being read. */
interface Document {
  readonly fields: AccountFields;
  /** Where its accounts are. geth and Besu do not agree on what a second list means. */
  list: string | null;
}

class DumpReader implements Dump {
  readonly accounts = new Map<Hex, DumpedAccount>();
  readonly codes = new Map<Hex, Bytes>();
  root: Hex | null = null;
  chainId: number | null = null;
  codeBytesMax = 0;
  lastBlock: number | null = null;
  lastTime: number | null = null;
  /** Whether the last page says that another follows. */
  hasNext = false;
  #slotCount = 0;

  /** A whole dump, or one line of `geth dump`: its root or an account. */
  *document(first: Token): Reading {
    if (first.name !== 'startObject') throw badDump('the file has a value that is not an object');
    const document: Document = { fields: this.#newFields(), list: null };
    this.hasNext = false;
    yield* eachMember((name, value) => this.#member(name, value, document));
    const { fields, list } = document;
    if (fields.isAccount) this.#add(null, false, fields);
    else if (fields.text('root') !== null) this.#setRoot(fields.text('root'));
    else if (list === null) throw noAccounts('an object of the file');
  }

  *#member(name: string, first: Token, document: Document): Reading {
    const isObject = first.name === 'startObject';
    if (name === 'error' && isObject) throw yield* errorAnswer(first);
    if (name === 'result' && !isObject) throw badDump('the result of the answer in the file is not a dump');
    if (isObject && (name === 'result' || name === 'genesis')) {
      enterList(document, `in ${name}`);
      yield* this.document(first);
    } else if (isObject && (name === 'alloc' || name === 'accounts')) {
      enterList(document, `in ${name}`);
      yield* eachMember((key, value) => this.#account(key, value, name === 'alloc'));
    } else if (/^0x/i.test(name) || addressIn(name) !== null) {
      if (document.list !== TOP_LEVEL) enterList(document, TOP_LEVEL);
      yield* this.#account(name, first, true);
    } else if (name === 'next' && textOf(first)) this.hasNext = true;
    else if (name === 'best_block_number' && textOf(first)) this.lastBlock = Number(textOf(first));
    else if (name === 'block' && isObject)
      yield* scan(first, (key, token) => {
        if (key === 'timestamp') this.lastTime = Number(textOf(token));
      });
    else if (name.toLowerCase() === 'config') yield* scan(first, (key, token) => this.#setting(key, textOf(token)));
    else if (HISTORY.includes(name)) yield* scan(first);
    else yield* document.fields.read(name, first, key => checkNotOfAccount(name, key));
  }

  *#account(name: string, first: Token, isOfGenesis: boolean): Reading {
    if (first.name !== 'startObject') throw badDump(`the account ${shown(name)} is not an object`);
    const fields = this.#newFields();
    yield* eachMember((key, value) => fields.read(key, value));
    this.#add(name, isOfGenesis, fields);
  }

  #newFields(): AccountFields {
    return new AccountFields(() => {
      if (++this.#slotCount > IMPORTED_ENTRIES_MAX) throw tooLarge();
    });
  }

  #add(name: string | null, isOfGenesis: boolean, fields: AccountFields): void {
    const account = fields.toAccount(name, isOfGenesis, this.codes);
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
  if (reader.hasNext) throw cutOff();
  if (reader.accounts.size === 0 && reader.root === null) throw noAccounts(path);
  return reader;
}

const TOP_LEVEL = 'at its top level';

function enterList(document: Document, list: string): void {
  if (document.list !== null)
    throw badDump(`the file has accounts ${document.list}, and again ${list}`, 'put them all into one alloc');
  document.list = list;
}

/** `key` is the name of a value somewhere within a member that is skipped. */
function checkNotOfAccount(member: string, key: string): void {
  if (/^(balance|nonce|code)$/i.test(key))
    throw badDump(
      `${shown(member)} has a ${key}, but is neither an address of 40 hex digits nor the object alloc`,
      'correct its name, or remove it if the old chain has ignored it',
    );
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
