/** The list of installed modules, and the pages of one: its versions, what it has stored, and its bundles. */
import type {
  InstalledModule,
  Methods,
  ModuleInstallation,
  ModuleVersion,
  Page,
  ProposalState,
} from '../../../client/api.ts';
import { findModule } from '../../../client/reading/declarations.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import {
  accountUrl,
  balanceTable,
  type ComposedHandler,
  faultText,
  fetchNames,
  fetchWholeList,
  fileName,
  html,
  link,
  memberLink,
  type Names,
  notFound,
  nothing,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  paragraph,
  type Row,
  type RpcCall,
  renderResult,
  rows,
  section,
  table,
  transactionUrl,
} from '../../../explorer/module.ts';
import { type StoredValue, storedValue } from '../../../ledger/module/installed.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { shapeText } from '../client/shape-text.ts';
import { moduleAccount } from '../rules/calls.ts';
import { type Declarations, type DeclaredEntry, prefixOf } from '../rules/declarations.ts';
import { bundleLink, bundleUrl, entriesUrl, moduleLink } from './links.ts';
import { valuePart } from './values.ts';

const rowOf = (name: Part, text: string, ...types: readonly string[]): Row => ({
  what: html`<strong>${name}</strong> <bdi>${text}</bdi>`,
  about: types.filter(type => type !== '').map(type => html`<code>${type}</code>`),
});

const listOf = (title: string, items: readonly Row[]): Part =>
  items.length === 0 ? null : section(title, rows(items));

/** Only the version that runs tells what is stored now. */
function declarationParts(declared: Declarations, isRunning: boolean): Part {
  const operations = declared.operations.map(({ kind, text, payload, hasSigners }) =>
    rowOf(kind, `${text}${hasSigners ? ' Several members have to send it.' : ''}`, shapeText(payload)),
  );
  const queries = declared.queries.map(({ name, text, params, result }) =>
    rowOf(name, text, `${shapeText(params)} → ${shapeText(result)}`),
  );
  const entries = declared.state.map(({ key, text, value }) =>
    rowOf(isRunning ? link(entriesUrl(declared.name, key), key) : key, text, shapeText(value)),
  );
  const events = Object.entries(declared.events).map(([kind, attributes]) =>
    rowOf(kind, '', ...Object.entries(attributes).map(([name, type]) => `${name}: ${type}`)),
  );
  const refusals = Object.entries(declared.refusals).map(([code, text]) => rowOf(code, text));
  const tables = declared.tables.map(({ name, text, events: kinds }) => rowOf(name, text, ...kinds));
  return [
    listOf('Stored entries', entries),
    listOf('Operations', operations),
    listOf('Queries', queries),
    listOf('Events', events),
    listOf('Refusals', refusals),
    listOf('Tables', tables),
  ];
}

/** Each poll counts as 20 calls. */
export const POLLS_MAX = 4;

type Poll = Result<Methods['module_pollInstallations']['result'], Fault>;

function stateOf({ isInstalled }: ModuleInstallation): Part {
  if (isInstalled === null) return html`<span class="doubt">no answer</span>`;
  return isInstalled ? html`<span class="good">installed</span>` : faultText('not installed');
}

/** Which validators have installed a bundle that is proposed or scheduled. */
export const installationsPart = (hash: string, poll: Poll, names: Names): Part => [
  html`<p>A node that has not installed the bundle ${bundleLink(hash)} stops before the first block that runs it.</p>`,
  renderResult(poll, ({ validators }) =>
    table<ModuleInstallation>(
      'Installations',
      [
        { name: 'Validator', cell: ({ name }) => name },
        { name: 'Member', cell: ({ member }) => memberLink(names, member) },
        { name: 'Voting power', isNumber: true, cell: ({ power }) => power },
        { name: 'Bundle', cell: stateOf },
      ],
      validators,
    ),
  ),
];

export interface Proposed {
  readonly proposal: string;
  readonly name: string;
  readonly hash: string;
}

const proposedIn = ({ id, change }: ProposalState): Proposed[] =>
  change.type === 'module' ? [{ proposal: id, name: change.name, hash: change.hash }] : [];

/** The open proposals of modules. */
export async function fetchProposed(call: RpcCall): Promise<readonly Proposed[]> {
  const open = await fetchWholeList(request => call('validator_listProposals', request));
  return open.ok ? open.value.flatMap(proposedIn) : [];
}

const moduleRow = ({ name, active, scheduled, declarations }: InstalledModule): Row => ({
  what: html`${moduleLink(name)} <bdi>${declarations?.text ?? null}</bdi>`,
  about: [
    active && `version ${active.version} since block ${active.from}`,
    scheduled && html`<span class="doubt">version ${scheduled.version} from block ${scheduled.from} on</span>`,
  ],
});

const proposedRow = ({ proposal, name, hash }: Proposed): Row => ({
  what: html`The bundle ${bundleLink(hash)} as the module ${name}`,
  about: [link(transactionUrl(proposal), 'votes and installations')],
});

const proposedPart = (proposed: readonly Proposed[]): Part =>
  proposed.length === 0 ? null : section('Proposed', rows(proposed.map(proposedRow)));

export const modules: PageHandler = async call => {
  const [all, proposed] = await Promise.all([
    fetchWholeList(request => call('module_list', request)),
    fetchProposed(call),
  ]);
  if (!all.ok) return all;
  return page(
    'Modules',
    html`<h1>Installed modules</h1>
${paragraph('Rules that members have written, operators have installed, and the validators have admitted.')}
${rows(all.value.map(moduleRow)) ?? paragraph('There are none.')}
${proposedPart(proposed)}`,
  );
};

function versionTable({ active, scheduled }: InstalledModule, versions: readonly ModuleVersion[]): Part {
  const stateOf = ({ version }: ModuleVersion): string =>
    version === scheduled?.version ? 'scheduled' : version === active?.version ? 'running' : 'replaced';
  return table<ModuleVersion>(
    'Versions',
    [
      { name: 'Version', cell: ({ version }) => version },
      { name: 'State', cell: stateOf },
      { name: 'From block', isNumber: true, cell: ({ from }) => from },
      { name: 'Source', cell: ({ hash }) => bundleLink(hash) },
      { name: 'On this node', cell: ({ isInstalled }) => (isInstalled ? 'installed' : faultText('not installed')) },
    ],
    [...versions, ...(scheduled ? [scheduled] : [])].toReversed(),
  );
}

export const module: ComposedHandler = async (call, { name = '' }, pages) => {
  const found = await call('module_get', { name });
  if (!found.ok) return found;
  const { active, scheduled, declarations, versions } = found.value;
  const address = moduleAccount(name);
  const [names, account, open] = await Promise.all([
    fetchNames(call, []),
    call('account_get', { address }),
    fetchProposed(call),
  ]);
  const proposed = open.filter(each => each.name === name);
  const awaited = [...new Set([...(scheduled ? [scheduled] : []), ...proposed].map(({ hash }) => hash))];
  const installations = awaited.slice(0, POLLS_MAX).map(async hash => {
    const title = `Who has installed the ${hash === scheduled?.hash ? 'scheduled' : 'proposed'} version`;
    return section(title, installationsPart(hash, await call('module_pollInstallations', { hash }), names));
  });
  const held = renderResult(account, ({ balances, next }) => [
    balances.length === 0 ? paragraph('It holds no tokens.') : balanceTable(balances, pages),
    pagination([[next === null ? 'Its account and history' : 'More tokens, and its history', accountUrl(address)]]),
  ]);
  return page(
    `Module ${name}`,
    html`<h1>Module ${name}</h1>
<p><bdi>${declarations?.text ?? null}</bdi></p>
${pagination([['Read its source', bundleUrl((active ?? scheduled)!.hash)]])}
${section('Versions', versionTable(found.value, versions))}
${proposedPart(proposed)}${await Promise.all(installations)}
${section('Balances', held)}
${declarations && declarationParts(declarations as Declarations, true)}`,
  );
};

/** With `as=file`, it comes as the file that `quorate module install` takes. */
export const bundle: PageHandler = async (call, { hash = '', as }) => {
  const found = await call('module_getBundle', { hash });
  if (!found.ok) return found;
  const { bundle: source, declarations } = found.value;
  const { name } = declarations;
  if (as === 'file') return ok({ type: 'file', name: `${fileName(name, hash.slice(0, 8))}.js`, bytes: utf8(source) });
  const known = await findModule(call, name);
  if (!known.ok) return known;
  const { active = null, scheduled = null, versions = [] } = known.value ?? {};
  const states: readonly (readonly [boolean, string])[] = [
    [active?.hash === hash, 'The network runs it.'],
    [scheduled?.hash === hash, `The network runs it from block ${scheduled?.from} on.`],
    [versions.some(version => version.hash === hash), 'Another version has replaced it.'],
  ];
  const state = states.find(([holds]) => holds)?.[1] ?? 'The validators have not admitted it.';
  return page(
    `Bundle of ${name}`,
    html`<h1>Bundle of the module ${known.value === null ? name : moduleLink(name)}</h1>
<p><code>${hash}</code></p>
<p class="state">${state}</p>
${pagination([['Download', pageUrl(bundleUrl(hash), { as: 'file' })]])}
${section('Source', html`<pre>\n${source}</pre>`)}
${declarationParts(declarations as Declarations, false)}`,
  );
};

/** Other keys can begin with a single one, so that is not listed by its prefix. */
async function fetchEntries(
  call: RpcCall,
  form: string,
  cursor: string | undefined,
): Promise<Result<Page<{ readonly key: string; readonly value: string }>, Fault>> {
  if (form.includes('<')) return call('state_list', { prefix: prefixOf(form), limit: PAGE_SIZE, cursor });
  const found = await call('state_get', { key: form });
  if (!found.ok) return found;
  const { key, value } = found.value;
  return ok({ items: value === null ? [] : [{ key, value }], next: null });
}

function entryRow(key: string, { migrations, value }: StoredValue, declared: DeclaredEntry, names: Names): Row {
  const shape = [...declared.earlier, declared.value][migrations];
  return {
    what: html`<code><bdi>${decodeURIComponent(key)}</bdi></code><div>${valuePart(value, shape, names)}</div>`,
    about: [
      migrations < declared.earlier.length
        ? 'as an earlier version wrote it; the module converts it when it reads it'
        : null,
    ],
  };
}

export const entries: PageHandler = async (call, { name = '', form = '', cursor }) => {
  const found = await call('module_get', { name });
  if (!found.ok) return found;
  const declared = (found.value.declarations as Declarations | null)?.state.find(({ key }) => key === form);
  if (declared === undefined)
    return notFound(`the module ${name} declares no such entry`, 'its page lists the entries');
  const listed = await fetchEntries(call, form, cursor);
  if (!listed.ok) return listed;
  const { items, next } = listed.value;
  const stored = items.map(({ value }) => decodeTrusted(storedValue, decodeResponseBase64(value)));
  const names = await fetchNames(call, stored);
  return page(
    form,
    html`<h1>${form} <small>of the module ${moduleLink(name)}</small></h1>
<p><bdi>${declared.text}</bdi></p>
${rows(items.map(({ key }, i) => entryRow(key, stored[i]!, declared, names))) ?? nothing(next, 'Nothing is stored.')}
${pagination([['More', next && entriesUrl(name, form, next)]])}`,
  );
};
