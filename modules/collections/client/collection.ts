/** Reads and writes a private collection for one account. */

import { sha256Hex } from '#crypto';
import type { FinalReceipt } from '../../../client/api.ts';
import { createRpc, type RpcOptions } from '../../../client/rpc/rpc.ts';
import { sendTransaction } from '../../../client/transactions/send.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { randomBytes } from '../../../client/wallet/entropy.ts';
import { publicKeyFor, type Signatory } from '../../../client/wallet/signing-key.ts';
import { type Bytes, concatBytes, EMPTY, fromHex, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { decode, encode, struct } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { contextOf, isPurge } from '../protocol/versions.ts';
import { anchor } from '../rules/anchor.ts';
import type { Quorum } from '../rules/collection.ts';
import type { Disclosure } from '../rules/disclosure.ts';
import {
  type Dot,
  dots,
  type Header,
  idOf,
  KEY_FORM,
  type Kind,
  SALT_BYTES,
  SESSION_BYTES,
  time,
  VALUE_BYTES_MAX,
  type Version,
  valueIn,
} from '../rules/version.ts';
import { asResult, createListings, type Listings, type ReadOptions } from './listings.ts';
import { collectionsClient } from './module.ts';
import { completeNamed, findNamed, namedSession, withoutRepetitions } from './once.ts';
import { makeDisclosure, makeProof } from './proof.ts';
import { type ReplicaNode, replicaNodes, type WithNode } from './replica-node.ts';
import { signVersion } from './signing.ts';
import { commonStart, isSameKey, spellingsOf } from './spellings.ts';
import {
  documentFault,
  fetchBody,
  isOfDocument,
  QUORUM_WAIT_MS,
  readVersions,
  sendVersion,
  type VersionInfo,
} from './versions.ts';

type Answer<T> = Promise<Result<T, Fault>>;

export interface Current<V = VersionInfo> {
  /** None if the key has no value. Several are a conflict, in which a deletion can take part. */
  readonly versions: readonly V[];
  /** A write with it replaces these versions, and no others. */
  readonly context: string;
  /** When the key was last purged; else 0. */
  readonly erasedUntil: number;
  /** Those that have answered. */
  readonly members: readonly string[];
}

export type { ReadOptions };

export interface WriteOptions {
  /** Of a read. Without it, the write reads the key first, and fails with CONFLICT if that has several versions. */
  readonly context?: string | undefined;
  readonly writeQuorum?: Quorum | undefined;
  /**
   * Names the write. If this account has made a version of the key under that name, that one is returned, or
   * NAME_TAKEN if it differs. A purge erases the names: then it needs the `context` of a later read (KEY_PURGED).
   */
  readonly once?: string | undefined;
}

export interface PutOptions extends WriteOptions {
  /** Then this version is erased. The earlier ones stay in the history. */
  readonly ttlMs?: number | undefined;
  /** For documents. */
  readonly kind?: Exclude<Kind, 'deletion'>;
}

export interface Written {
  readonly id: Hash;
  /** Those that hold it durably. */
  readonly members: readonly string[];
}

export interface CollectionClient extends Listings {
  readonly name: string;
  get(key: string, options?: ReadOptions): Answer<Current<VersionInfo & { readonly value: Bytes }>>;
  /** The same without the values. */
  peek(key: string, options?: ReadOptions): Answer<Current>;
  fetchValue(version: VersionInfo): Answer<Bytes>;
  put(key: string, value: Bytes | string, options?: PutOptions): Answer<Written>;
  /** The history stays. */
  delete(key: string, options?: WriteOptions): Answer<Written>;
  /** Erases all versions, by default at all members. Those in the result have them in no file. */
  purge(key: string, options?: Pick<WriteOptions, 'writeQuorum'>): Answer<Written>;
  /** Records the id of a version of this account on the ledger, in one transaction with other operations. */
  anchor(version: Hash, operations?: readonly Operation[]): Answer<FinalReceipt>;
  /** The text of a file that shows an outsider the value of an anchored version, its author and its time. */
  proof(version: VersionInfo): Answer<string>;
  /** What a contract or a module needs to check an anchored value. In a transaction, every member can read it. */
  disclosure(version: VersionInfo): Answer<Disclosure>;
}

/** What a reader has seen of a key. It gets that as a text, the context, and gives it back with its write. */
interface Seen {
  readonly dots: readonly Dot[];
  /** A write must be later. */
  readonly erasedUntil: Millis;
}

const seen = struct<Seen>({ dots, erasedUntil: time });

const contextText = (value: Seen): string => toHex(encode(seen, value));

function parseContext(text: string): Seen | null {
  const decoded = decode(seen, fromHex(text) ?? EMPTY);
  return decoded.ok ? decoded.value : null;
}

/** `spellings` are those of the key that have a value. */
interface Read extends Current, Seen {
  readonly spellings: readonly string[];
}

interface Change {
  readonly key: string;
  readonly kind: Kind;
  readonly body: Bytes;
  readonly ttlMs?: number | 'purge' | undefined;
  readonly once?: string | undefined;
}

interface Signed {
  readonly version: Version;
  readonly body: Bytes;
}

const badValue = (message: string, hint: string) => err({ code: 'BAD_VALUE', message, hint });
const notAKey = () => badValue('that is not a key', `use ${KEY_FORM}`);

interface Writer extends Pick<CollectionClient, 'purge'> {
  write(key: string, kind: Kind, body: Bytes, options: PutOptions): Answer<Written>;
}

function createWriter(name: string, signer: Signatory, withNode: WithNode, listings: Listings): Writer {
  const ownSession = randomBytes(SESSION_BYTES);
  const publicKey = publicKeyFor(signer.key);
  let lastTime = 0;

  async function sign(
    node: ReplicaNode,
    { dots: context, erasedUntil }: Seen,
    { key, kind, body, ttlMs, once }: Change,
  ): Promise<Signed> {
    lastTime = 1 + Math.max(node.now(), lastTime, erasedUntil, ...context.map(dot => dot.time));
    const erasesAt = ttlMs === 'purge' ? 0 : ttlMs === undefined ? null : lastTime + Math.ceil(ttlMs);
    const session = once === undefined ? ownSession : namedSession(once, ownSession);
    const own = { collection: name, key, kind, author: signer.address, session, time: lastTime };
    const header: Header = { ...own, context, erasesAt, size: body.length, digest: sha256Hex(body) };
    return { version: await signVersion(node.chainId, header, signer.key, publicKey), body };
  }

  /** Returns the first of the versions. They are signed once, so that another node that is tried gets the same. */
  function send(prepare: (node: ReplicaNode) => Answer<Signed[]>, quorum: Quorum | undefined): Answer<Written> {
    let signed: Signed[] | undefined;
    return withNode(async node => {
      if (signed === undefined) {
        const prepared = await prepare(node);
        if (!prepared.ok) return prepared;
        signed = prepared.value;
      }
      const results: Result<readonly string[], Fault>[] = [];
      for (const { version, body } of signed) {
        const sent = await sendVersion(node, version, body, quorum?.toString());
        if (!sent.ok && !isPurge(version.header)) return sent;
        results.push(sent);
      }
      const result = results.find(({ ok }) => !ok) ?? results[0]!;
      return result.ok ? ok({ id: idOf(node.chainId, signed[0]!.version.header), members: result.value }) : result;
    });
  }

  /** A key keeps the spelling under which it has a value. If it has several, the others are deleted. */
  async function write(key: string, kind: Kind, body: Bytes, given: PutOptions): Answer<Written> {
    const [composed] = spellingsOf(key);
    if (composed === undefined) return notAKey();
    const { once, ttlMs, writeQuorum } = given;
    const replaced = (node: ReplicaNode) => replacedBy(node, name, key, kind, given);
    // Read before searching for the name: a retry that misses its first attempt must not replace later writes.
    const before = once === undefined ? null : await withNode(replaced);
    const found = once === undefined ? null : await findNamed(listings, key, signer.address, once).then(ok, asResult);
    if (found?.ok === false) return found;
    const earlier = found?.value;
    if (earlier) {
      const held = await withNode(node => completeNamed(node, earlier, { kind, body, ttlMs }, writeQuorum?.toString()));
      return held.ok ? ok({ id: earlier.id, members: held.value }) : held;
    }
    return send(async node => {
      const seen = before ?? (await replaced(node));
      if (!seen.ok) return seen;
      const known = once === undefined ? null : await checkNotPurged(node, name, key, given);
      if (known?.ok === false) return known;
      const [first = composed, ...others] = seen.value.spellings;
      return ok(
        await Promise.all([
          sign(node, seen.value, { key: first, kind, body, ttlMs, once }),
          ...others.map(other => sign(node, seen.value, { key: other, kind: 'deletion', body: EMPTY })),
        ]),
      );
    }, writeQuorum);
  }

  async function purge(key: string, { writeQuorum = 'all' }: WriteOptions = {}): Answer<Written> {
    const spellings = await everySpelling(listings, key).catch(asResult);
    if (!spellings.ok) return spellings;
    return send(async node => {
      const signed: Signed[] = [];
      for (const spelling of spellings.value) {
        let current = await read(node, name, spelling, writeQuorum);
        // A purge must begin even if it cannot be completed.
        if (!current.ok) current = await read(node, name, spelling, 'one');
        if (!current.ok) return current;
        signed.push(await sign(node, current.value, { key: spelling, kind: 'deletion', body: EMPTY, ttlMs: 'purge' }));
      }
      return ok(signed);
    }, writeQuorum);
  }

  return { write, purge };
}

/** `urls` may have nodes outside the collection: they are sent no key and no value. */
export function collectionClient(name: string, signer: Signatory, options: RpcOptions): CollectionClient {
  const withNode = replicaNodes(name, signer, options);
  const listings = createListings(name, withNode);
  const { write, purge } = createWriter(name, signer, withNode, listings);
  return {
    name,
    ...listings,
    peek: (key, { readQuorum } = {}) => withNode(node => peek(node, name, key, readQuorum)),
    get: (key, { readQuorum } = {}) =>
      withNode(async node => {
        const current = await peek(node, name, key, readQuorum);
        if (!current.ok) return current;
        const versions: (VersionInfo & { readonly value: Bytes })[] = [];
        for (const version of current.value.versions) {
          const value = await fetchValue(node, version);
          if (!value.ok) return value;
          versions.push({ ...version, value: value.value });
        }
        return ok({ ...current.value, versions });
      }),
    fetchValue: version => withNode(node => fetchValue(node, version)),
    async put(key, value, given = {}) {
      const bytes = typeof value === 'string' ? utf8(value) : value;
      if (bytes.length > VALUE_BYTES_MAX)
        return badValue(`the value has ${bytes.length} bytes`, 'divide it into parts of 16 MiB');
      if (!((given.ttlMs ?? 1) > 0 && (given.ttlMs ?? 1) < 2 ** 42))
        return badValue('that is no time to live', 'give a positive number of ms');
      return write(key, given.kind ?? 'value', concatBytes(randomBytes(SALT_BYTES), bytes), given);
    },
    delete: (key, given = {}) => write(key, 'deletion', EMPTY, given),
    purge,
    anchor: (version, operations = []) =>
      sendTransaction(createRpc(options, [collectionsClient]), signer, [
        operationOf(anchor, { name, version }),
        ...operations,
      ]),
    proof: version => withNode(node => makeProof(node, version)),
    disclosure: version => withNode(node => makeDisclosure(node, version)),
  };
}

/** Also finds a spelling that is composed in part, such as a typed folder with the name of a file. */
async function everySpelling(listings: Listings, key: string): Answer<string[]> {
  const found = new Set(spellingsOf(key));
  if (found.size === 0) return notAKey();
  if (key.normalize('NFC') !== key.normalize('NFD'))
    for await (const listed of listings.keys(commonStart(key), { readQuorum: 'one' }))
      if (isSameKey(listed.key, key)) found.add(listed.key);
  return ok([...found]);
}

/** Reads all spellings of a key as one. */
async function read(node: ReplicaNode, name: string, key: string, quorum: Quorum | string | undefined): Answer<Read> {
  const shown: VersionInfo[] = [];
  const hidden: VersionInfo[] = [];
  const spellings: string[] = [];
  let erasedUntil = 0;
  let members: readonly string[] | undefined;
  for (const spelling of spellingsOf(key)) {
    const params = { access: node.access, key: spelling, ...(quorum !== undefined && { quorum: String(quorum) }) };
    const got = await node.rpc.call('private_get', params, { longPollMs: QUORUM_WAIT_MS });
    if (!got.ok) return got;
    const current = readVersions(node, name, spelling, got.value.versions);
    if (!current.ok) return current;
    const ended = readVersions(node, name, spelling, got.value.expired);
    if (!ended.ok) return ended;
    const hasValue = current.value.some(({ kind }) => kind !== 'deletion');
    if (hasValue) spellings.push(spelling);
    (hasValue ? shown : hidden).push(...current.value);
    hidden.push(...ended.value);
    erasedUntil = Math.max(erasedUntil, got.value.erasedUntil);
    members ??= got.value.members;
  }
  if (members === undefined) return notAKey();
  const dots = contextOf(
    [...shown, ...hidden.filter(({ time }) => time > erasedUntil)].map(({ signed }) => signed.header),
  );
  shown.sort((a, b) => b.time - a.time);
  const versions = await withoutRepetitions(node, shown);
  return ok({ versions, context: contextText({ dots, erasedUntil }), erasedUntil, members, dots, spellings });
}

/** What a write replaces, and under which spellings. */
async function replacedBy(
  node: ReplicaNode,
  name: string,
  key: string,
  kind: Kind,
  { context, writeQuorum }: WriteOptions,
): Answer<Seen & Pick<Read, 'spellings'>> {
  const given = context === undefined ? undefined : parseContext(context);
  if (given === null) return badValue('that is not a context', 'give the one that a read of the key has returned');
  if (given && spellingsOf(key).length === 1) return ok({ ...given, spellings: [] });
  const current = await read(node, name, key, writeQuorum ?? node.writeQuorum);
  if (!current.ok)
    return current.error.code === 'TOO_FEW_REPLICAS'
      ? err({ ...current.error, hint: `nothing was written: ${current.error.hint}` })
      : current;
  const { versions, spellings } = current.value;
  if (given) return ok({ ...given, spellings });
  if (kind === 'value' && versions.some(isOfDocument)) return err(documentFault(key));
  if (versions.length <= 1) return current;
  const hint = 'read them, and write with the context of that read';
  return err({ code: 'CONFLICT', message: `${key} has ${versions.length} concurrent versions`, hint });
}

/** Only a context from after a purge shows that a named write is no retry of one that the purge has erased. */
async function checkNotPurged(node: ReplicaNode, name: string, key: string, { context }: WriteOptions): Answer<null> {
  // The search for the name has brought this node up to date.
  const current = await read(node, name, key, 'one');
  if (!current.ok) return current;
  if (current.value.erasedUntil <= (context === undefined ? 0 : parseContext(context)!.erasedUntil)) return ok(null);
  return err({
    code: 'KEY_PURGED',
    message: `nothing was written: ${key} has been purged, and with it the record of whether this write was made`,
    hint: 'to write it on purpose, read the key, and write with the context of that read',
  });
}

async function peek(node: ReplicaNode, name: string, key: string, quorum: Quorum | undefined): Answer<Current> {
  const current = await read(node, name, key, quorum);
  if (!current.ok) return current;
  const { versions, context, erasedUntil, members } = current.value;
  return ok({ versions, context, erasedUntil, members });
}

async function fetchValue(node: ReplicaNode, version: VersionInfo): Answer<Bytes> {
  const body = await fetchBody(node, version);
  return body.ok ? ok(valueIn(body.value)) : body;
}
