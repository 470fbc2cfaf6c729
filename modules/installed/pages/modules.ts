/** The list of installed modules, and the page of one. */
import type { InstalledModule, ModuleVersion, ProposalState } from '../../../client/api.ts';
import {
  accountUrl,
  balanceTable,
  type ComposedHandler,
  faultText,
  fetchNames,
  fetchWholeList,
  html,
  link,
  type PageHandler,
  type Part,
  page,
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
import { moduleAccount } from '../rules/calls.ts';
import type { Declarations } from '../rules/declarations.ts';
import { declarationParts } from './declarations.ts';
import { installationsPart, POLLS_MAX } from './installations.ts';
import { bundleLink, bundleUrl, moduleLink } from './links.ts';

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
