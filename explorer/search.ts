/**
 * The search field. The form of a text may be enough to tell what it means; otherwise all kinds of things are searched.
 */

import { isAddress } from '../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../ledger/types/errors.ts';
import { paragraph, rows } from './components.ts';
import { html } from './html.ts';
import { accountUrl, blockUrl, memberUrl, parseShortened, transactionUrl } from './links.ts';
import { type ComposedHandler, firstAnswer, type Modules } from './module-pages.ts';
import { navigationOf } from './navigation.ts';
import { itemsOf, page, parseNumber, type RpcCall } from './page-handler.ts';
import {
  byRank,
  type Found,
  fetchAccounts,
  type ModuleSearch,
  notFound,
  type OnGivenUp,
  redirect,
  type Search,
  type Searcher,
  type SearchMatch,
} from './searcher.ts';
import { capitalize } from './text.ts';
import { watchCalls } from './unanswered-calls.ts';

const blocks: Search = async (call, text) => {
  const height = parseNumber(text.replaceAll(',', ''));
  if (height === null) return [];
  const block = await call('chain_getBlock', { height });
  return block.ok ? [{ to: blockUrl(height), name: `Block ${height}`, about: null }] : [];
};

const shortenedAccounts: Search = async (call, text, onGivenUp) => {
  const { start = '', end = '' } = parseShortened(text) ?? {};
  const found = /^qr1[0-9a-z]{4,61}$/.test(start) ? await call('account_find', { start }) : null;
  if (!found?.ok) return [];
  const { addresses, isComplete } = found.value;
  if (!isComplete) onGivenUp('accounts');
  return addresses
    .filter(address => address.endsWith(end))
    .map(address => ({
      to: accountUrl(address),
      name: html`<code>${address}</code>`,
      about: 'Account',
      isPartial: !isComplete,
    }));
};

const OWN_SEARCH: ModuleSearch = {
  searchers: [
    { rank: 84, words: /^account$/, exact: shortenedAccounts },
    { rank: 70, words: /^(block|height|)$/, exact: blocks },
  ],
  finds: { rank: 70, text: 'a block' },
};

/** The pages in the menu, also by the singular of their names. */
function menuSearch(modules: Modules): ModuleSearch {
  const exact: Search = async (_call, text) =>
    navigationOf(modules)
      .filter(({ name }) => [text.toLowerCase(), `${text.toLowerCase()}s`].includes(name.toLowerCase()))
      .map(({ name, to }) => ({ to, name, about: null }));
  return { searchers: [{ rank: 90, words: /^all$/, exact }] };
}

const searchesOf = (modules: Modules): readonly ModuleSearch[] => [
  OWN_SEARCH,
  menuSearch(modules),
  ...modules.flatMap(({ search }) => search ?? []),
];

const findsOf = (modules: Modules) =>
  searchesOf(modules)
    .flatMap(({ finds }) => finds ?? [])
    .sort(byRank);

/** The text in the empty search field. */
export function searchExamples(modules: Modules): string {
  const examples = findsOf(modules).flatMap(({ example }) => example ?? []);
  return `${capitalize(examples.join(', '))}…`;
}

/** `of` is a text that goes before `q`, such as the product of a serial number. */
export const search: ComposedHandler = async (call, { q = '', of = '' }, modules): Promise<Found> => {
  const { run, text, found, givenUp, fault } = await runSearch(call, `${of} ${q}`, modules, searchesOf(modules));
  if (text === '') return redirect('/');
  if (found?.type === 'matches') return showMatches(found, fault === null);
  // A redirect or an empty result must be reliable: people act on it.
  if (fault !== null) return err(fault);
  return found === null ? noResult(run, text, givenUp) : redirect(found.address);
};

/** What a text matches among some kinds of things, for fields other than that of the search. */
export async function findMatches(
  call: RpcCall,
  typed: string,
  search: ModuleSearch,
): Promise<Result<readonly SearchMatch[], Fault>> {
  const { text, found, fault } = await runSearch(call, typed, [{ search }], [search]);
  if (fault !== null) return err(fault);
  return ok(found?.type === 'address' ? [{ to: found.address, name: text, about: null }] : (found?.found ?? []));
}

interface Outcome {
  readonly run: Run;
  /** What was typed, as it was searched for. */
  readonly text: string;
  readonly found: Finding | null;
  readonly givenUp: readonly string[];
  /** Of the first call that the node has not answered. */
  readonly fault: Fault | null;
}

async function runSearch(
  given: RpcCall,
  typed: string,
  modules: Modules,
  searches: readonly ModuleSearch[],
): Promise<Outcome> {
  const text = searches
    .reduce((text, { normalize }) => normalize?.(text) ?? text, typed.trim())
    .replaceAll(/\s+/g, ' ');
  const { call, unanswered } = watchCalls(given);
  const answers = new Map<string, Promise<unknown>>();
  /** Caches answers, because several searches need the same data, such as all accounts. */
  const cachedCall: RpcCall = (method, params) => {
    const request = JSON.stringify([method, params]);
    const answer = answers.get(request) ?? call(method, params);
    answers.set(request, answer);
    return answer as ReturnType<typeof call<typeof method>>;
  };
  const givenUp = new Set<string>();
  const kinds = searches.flatMap(({ searchers = [] }) => searchers).sort(byRank);
  const run: Run = { call: cachedCall, modules, kinds, onGivenUp: things => givenUp.add(things) };
  const isIndivisible = searches.some(({ isIndivisible }) => isIndivisible?.(text));
  const found =
    text === '' ? null : ((await find(run, text, kinds)) ?? (isIndivisible ? null : await findLastWord(run, text)));
  return { run, text, found, givenUp: [...givenUp], fault: unanswered() };
}

/** What the steps of one search share. */
interface Run {
  readonly call: RpcCall;
  readonly modules: Modules;
  readonly kinds: readonly Searcher[];
  readonly onGivenUp: OnGivenUp;
}

/** The `address` of a text that can only mean one thing, or else what matches it. */
type Finding = { readonly type: 'address'; readonly address: string } | Matches;

interface Matches {
  readonly type: 'matches';
  /** What was searched for. */
  readonly text: string;
  readonly found: readonly SearchMatch[];
  /** The whole text, if only its last word matches. */
  readonly missed?: string;
}

/** Searches for a text; null if nothing matches. */
async function find(run: Run, text: string, kinds: readonly Searcher[]): Promise<Finding | null> {
  const { call, onGivenUp } = run;
  const known = await addressByForm(run, text);
  if (known !== null) return { type: 'address', address: known };
  const exact = await Promise.all(kinds.map(kind => kind.exact(call, text, onGivenUp)));
  if (exact.flat().length > 0) return { type: 'matches', text, found: exact.flat() };
  const similar = await Promise.all(kinds.map(kind => kind.similar?.(call, text, onGivenUp) ?? []));
  return similar.flat().length > 0 ? { type: 'matches', text, found: similar.flat() } : null;
}

/**
 * Searches for the last word alone, because the words before it may only name the kind of thing, as in `block 7`.
 * Null if nothing matches, or if the text is a single word.
 */
async function findLastWord(run: Run, text: string): Promise<Finding | null> {
  const [, before, last] = /^(.*?)[ :#]+([^ :#]+)$/.exec(text) ?? [];
  if (before === undefined || last === undefined) return null;
  const kinds = run.kinds.filter(({ words }) => words.test(before.toLowerCase()));
  if (kinds.length > 0) return find(run, last, kinds);
  // Lists put the name of its member before a shortened address.
  if (parseShortened(last) !== null) return find(run, last, run.kinds);
  // If the words before it are unknown, it can be anything except a block. But `pallet 1` does not mean item 1.
  const found = await find(
    run,
    last,
    run.kinds.filter(({ words }) => !words.test('block')),
  );
  return found?.type === 'matches'
    ? { ...found, missed: text, found: found.found.map(match => ({ ...match, isPartial: true })) }
    : found;
}

/** Unless all calls were answered, a single match may be another thing with the same number. */
function showMatches({ text, found, missed }: Matches, isAllAnswered: boolean): Found {
  const matches = [...new Map(found.map(match => [match.to, match])).values()];
  const [only, ...others] = matches;
  if (isAllAnswered && others.length === 0 && !only!.isPartial) return redirect(only!.to);
  const list = rows(
    matches.map(({ to, name, about }) => ({
      what: html`<a href="${to}">${name}</a>`,
      about: [about],
    })),
  );
  return page(
    text,
    html`<h1>Results for “${text}”</h1>\n${missed ? paragraph(`Nothing is called “${missed}”. These match its last word.`) : null}${list}`,
  );
}

/**
 * The address for a text that can only mean one thing by its form; null for any other text, and if nothing is recorded
 * about it.
 */
async function addressByForm(run: Run, text: string): Promise<string | null> {
  const { call, modules } = run;
  if (/^(0x)?[0-9a-f]{64}$/i.test(text)) return addressOfHash(run, text.slice(-64).toLowerCase());
  if (isAddress(text.toLowerCase())) return accountUrl(text.toLowerCase());
  if (/^(ed25519|p256|secp256k1):/.test(text)) return addressOfKey(call, text);
  return firstAnswer(modules, ({ search }) => search?.addressOfId?.(call, text));
}

async function addressOfHash({ call, modules }: Run, id: string): Promise<string | null> {
  const [ofModule, transaction, block, status] = await Promise.all([
    firstAnswer(modules, ({ search }) => search?.addressOfHash?.(call, id)),
    call('tx_get', { id }),
    call('chain_getBlock', { id }),
    call('chain_getStatus', {}),
  ]);
  if (block.ok) return blockUrl(block.value.header.height);
  if (ofModule !== null) return ofModule;
  if (transaction.ok) return transactionUrl(id);
  return status.ok && status.value.genesisId === id ? '/' : null;
}

/**
 * Finds a validator, a node or an account by its key. An account may have several keys, and several accounts may share
 * one.
 */
async function addressOfKey(call: RpcCall, key: string): Promise<string | null> {
  const [validators, nodes] = await Promise.all([
    call('validator_list', { limit: 500 }),
    call('member_listNodes', { limit: 500 }),
  ]);
  const shortened = parseShortened(key);
  const isKey = (each: string): boolean =>
    shortened ? each.startsWith(shortened.start) && each.endsWith(shortened.end) : each === key;
  const owner = itemsOf(validators).find(node => isKey(node.key)) ?? itemsOf(nodes).find(node => isKey(node.nodeKey));
  if (owner) return memberUrl(owner.member);
  const [account, ...others] = (await fetchAccounts(call)).filter(({ keys }) => keys.some(isKey));
  if (account === undefined) return null;
  return others.length === 0 ? accountUrl(account.address) : `${memberUrl(account.member!)}#accounts`;
}

/** Suggestions for a search without result, by the form of the text. */
const HINTS: readonly (readonly [form: RegExp, hint: string])[] = [
  [/^qr1/i, 'an address has 64 characters: copy all of them'],
  [/^(0x)?[0-9a-f]{64}$|^\w+:[0-9a-f]{64,}$/i, 'a new entry can be found once its block is final'],
  [
    /^(?=.*[a-f])[0-9a-f]{6,63}(…|\.\w+)?$/i,
    'if this is a shortened id, follow the link where you found it, or enter all 64 characters',
  ],
  [/^(block|height|#)/i, 'a block can be found once it is final'],
];

async function noResult({ call, modules }: Run, text: string, givenUp: readonly string[]): Promise<Found> {
  const explained = await firstAnswer(modules, ({ search }) => search?.explainMiss?.(call, text, givenUp));
  if (explained !== null) return explained;
  const things = findsOf(modules).map(finds => finds.text);
  const usual = searchesOf(modules).reduce(
    (usual, { hint }) => hint?.(text, usual) ?? usual,
    `search for ${things.join(', ')}, an id or an address`,
  );
  return notFound(`nothing matches “${text}”`, HINTS.find(([form]) => form.test(text))?.[1] ?? usual);
}
