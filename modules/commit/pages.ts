import type { Receipt } from '../../client/api.ts';
import { described, html, type ModulePages } from '../../explorer/module.ts';

interface Named {
  readonly terms: { readonly name: string };
}

/** Even a vote to commit aborts, if it is late. Null unless a single vote has led to a decision. */
function decisionIn(receipt: Receipt | null): string | null {
  const events = receipt?.events ?? [];
  const [vote, ...others] = events.filter(({ kind }) => kind === 'commit.voted');
  if (vote === undefined || others.length > 0) return null;
  const decided = events.find(
    ({ kind, attributes }) => kind === 'commit.decided' && attributes.id === vote.attributes.id,
  );
  return decided === undefined ? null : `, with which it was ${decided.attributes.outcome}`;
}

export const commitPages: ModulePages = {
  operations: {
    'commit.vote': described<Named & { yes: boolean }>(
      ({ terms, yes }, _names, receipt) =>
        html`Vote to ${yes ? 'commit' : 'abort'} ${terms.name}${decisionIn(receipt)}`,
    ),
    'commit.expire': described(() => html`Abort of a distributed transaction after its deadline`),
    'commit.report': described<Named & { outcome: string }>(
      ({ terms, outcome }) => html`Report that ${terms.name} was ${outcome}`,
    ),
  },
};
