import type { ModuleCli } from '../../../cli/module.ts';
import { explain } from './explain.ts';

export const sourcesCli: ModuleCli = {
  name: 'sources',
  commands: [
    { word: 'contract', after: 'contract send', load: async () => (await import('./publish.ts')).registerPublish },
    { word: 'contract', after: 'contract publish', load: async () => (await import('./verify.ts')).registerVerify },
  ],
  hints: {
    MAY_NOT_VOUCH:
      'use the account that has deployed it, or a manager of its member; ' +
      'for a contract of an Ethereum key, of a factory or of the genesis, use an administrator',
    ALREADY_PUBLISHED: 'the page of the contract shows what is published, and by whom',
  },
  explain,
};
