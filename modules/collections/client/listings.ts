/** Lists and watches a collection. */
import { pause } from '../../../client/rpc/timer.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { compareText, EMPTY } from '../../../ledger/types/bytes.ts';
import { decode } from '../../../ledger/types/codec.ts';
import { type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Quorum } from '../rules/collection.ts';
import { version as codec, type Version } from '../rules/version.ts';
import type { ReplicaNode, WithNode } from './replica-node.ts';
import { commonStart, spellingsOf } from './spellings.ts';
import { QUORUM_WAIT_MS, readVersions, type VersionInfo } from './versions.ts';

const WAIT_MS = 10_000;
const RETRY_MS = 1_000;

export interface ListedKey {
  readonly key: string;
  readonly versions: readonly VersionInfo[];
}

export interface ReadOptions {
  readonly readQuorum?: Quorum | undefined;
}

interface ListOptions extends ReadOptions {
  /** Continues an earlier listing after this key. */
  readonly after?: string | undefined;
}

interface HistoryOptions extends ReadOptions {
  /** Only versions whose session begins with these bytes, in hex. */
  readonly mark?: string;
}

export interface WatchOptions {
  readonly signal?: AbortSignal;
  /** Called once the node watches. */
  readonly onReady?: () => void;
  /** Versions were left out, because the node has restarted or was replaced: list the keys again. */
  readonly onMissed?: () => void;
}

/** The iterations throw a `FaultError`. */
export interface Listings {
  /** The keys that have a value, in order. */
  keys(prefix?: string, options?: ListOptions): AsyncIterable<ListedKey>;
  /** Newest first. */
  history(key: string, options?: HistoryOptions): AsyncIterable<VersionInfo>;
  /** The versions that the node stores from now on. It waits out a node that is down. */
  watch(prefix?: string, options?: WatchOptions): AsyncIterable<VersionInfo>;
  /** Pairs of different versions that one author has signed with the same dot. */
  evidence(): Promise<Result<readonly (readonly Version[])[], Fault>>;
}

type Page<T> = readonly [items: readonly T[], next: string | null];

const quorumOf = ({ readQuorum }: ReadOptions) => (readQuorum === undefined ? {} : { quorum: String(readQuorum) });

const given = (prefix: string | undefined, after: string | null) => ({
  ...(prefix && { prefix }),
  ...(after !== null && { after }),
});

/** A text that is no key stays as it is: it is the empty prefix, or the node will refuse it. */
function orItself(text: string): string[] {
  const spellings = spellingsOf(text);
  return spellings.length === 0 ? [text] : spellings;
}

async function* newestFirst(histories: readonly AsyncGenerator<VersionInfo>[]): AsyncGenerator<VersionInfo> {
  const next: IteratorResult<VersionInfo>[] = [];
  for (const history of histories) next.push(await history.next());
  for (;;) {
    const times = next.map(({ done, value }) => (done ? -1 : value.time));
    const at = times.indexOf(Math.max(...times));
    if (next[at]!.done) return;
    yield next[at]!.value;
    next[at] = await histories[at]!.next();
  }
}

async function* pages<T>(
  withNode: WithNode,
  after: string | null,
  page: (node: ReplicaNode, after: string | null) => Promise<Page<T>>,
): AsyncGenerator<T> {
  do {
    const [items, next]: Page<T> = unwrap(await withNode<Page<T>>(node => page(node, after).then(ok, asResult)));
    yield* items;
    after = next;
  } while (after !== null);
}

export function createListings(name: string, withNode: WithNode): Listings {
  const keysWith = (prefix: string, options: ListOptions): AsyncGenerator<ListedKey> =>
    pages(withNode, options.after?.startsWith(prefix) ? options.after : null, async (node, after) => {
      const params = { access: node.access, ...given(prefix, after), ...quorumOf(options) };
      const { keys, next } = unwrap(await node.rpc.call('private_listKeys', params, { longPollMs: QUORUM_WAIT_MS }));
      const listed = keys.map(({ key, versions }) => ({
        key,
        versions: unwrap(readVersions(node, name, key, versions)),
      }));
      return [listed, next];
    });

  const historyOf = (key: string, { mark, ...options }: HistoryOptions): AsyncGenerator<VersionInfo> =>
    pages(withNode, null, async (node, after) => {
      const params = { access: node.access, key, ...(mark && { mark }), ...given('', after), ...quorumOf(options) };
      const page = unwrap(await node.rpc.call('private_getHistory', params, { longPollMs: QUORUM_WAIT_MS }));
      return [unwrap(readVersions(node, name, key, page.versions)), page.next];
    });

  return {
    async *keys(prefix = '', options = {}) {
      const { after = '' } = options;
      for (const spelling of orItself(prefix).sort(compareText))
        if (after.startsWith(spelling) || compareText(after, spelling) < 0) yield* keysWith(spelling, options);
    },
    history: (key, options = {}) => newestFirst(orItself(key).map(spelling => historyOf(spelling, options))),
    async *watch(prefix = '', { signal, onReady, onMissed } = {}) {
      const prefixes = orItself(prefix);
      const start = prefixes.length === 1 ? prefixes[0] : commonStart(prefix);
      let after: string | null = null;
      for (;;) {
        const got = await withNode(async node => {
          const params = { access: node.access, timeoutMs: after === null ? 0 : WAIT_MS, ...given(start, after) };
          const waited = await node.rpc.call('private_waitForVersions', params, {
            longPollMs: WAIT_MS,
            ...(signal && { signal }),
          });
          if (!waited.ok) return waited;
          if (after === null) onReady?.();
          if (waited.value.hasMissed) onMissed?.();
          after = waited.value.next;
          return readVersions(node, name, null, waited.value.versions);
        });
        if (!got.ok && after !== null && ['UNREACHABLE', 'BUSY', 'RATE_LIMITED', 'CANCELLED'].includes(got.error.code))
          await pause(RETRY_MS, signal);
        else yield* unwrap(got).filter(({ key }) => prefixes.some(each => key.startsWith(each)));
      }
    },
    evidence: () =>
      withNode(async ({ rpc, access }) => {
        const got = await rpc.call('private_getEvidence', { access });
        const read = (signed: string) =>
          [decode(codec, fromBase64(signed) ?? EMPTY)].flatMap(each => (each.ok ? each.value : []));
        return got.ok ? ok(got.value.map(pair => pair.flatMap(read))) : got;
      }),
  };
}

export function asResult(error: unknown): Result<never, Fault> {
  if (error instanceof FaultError) return { ok: false, error: error.toJSON() };
  throw error;
}
