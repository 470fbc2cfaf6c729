/** Which validators have installed a bundle that is proposed or scheduled. */
import type { Methods, ModuleInstallation } from '../../../client/api.ts';
import { faultText, html, memberLink, type Names, type Part, renderResult, table } from '../../../explorer/module.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { bundleLink } from './links.ts';

/** Each poll counts as 20 calls. */
export const POLLS_MAX = 4;

type Poll = Result<Methods['module_pollInstallations']['result'], Fault>;

function stateOf({ isInstalled }: ModuleInstallation): Part {
  if (isInstalled === null) return html`<span class="doubt">no answer</span>`;
  return isInstalled ? html`<span class="good">installed</span>` : faultText('not installed');
}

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
