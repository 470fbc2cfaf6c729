import type { Modules, NavigationLink } from './module-pages.ts';
import { byRank } from './searcher.ts';

const OWN_LINKS: readonly NavigationLink[] = [
  { rank: 30, name: 'Blocks', to: '/blocks' },
  { rank: 90, name: 'Proofs', to: '/verify' },
];

/** The links at the top of every page. */
export const navigationOf = (modules: Modules): readonly NavigationLink[] =>
  [...OWN_LINKS, ...modules.flatMap(({ navigation = [] }) => navigation)].sort(byRank);
