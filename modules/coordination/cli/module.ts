import type { ModuleCli } from '../../../cli/module.ts';
import { PROVABLE, verifyReleases } from './proof.ts';

export const coordinationCli: ModuleCli = {
  name: 'coordination',
  commands: [
    { word: 'coordination', after: 'kv', load: async () => (await import('./commands.ts')).registerCoordination },
  ],
  hints: {
    UNKNOWN_NAMESPACE: 'see quorate coordination list',
    NAMESPACE_EXISTS: 'choose another name',
    TOO_MANY_NAMESPACES: 'use a prefix in a namespace that exists',
    READING_IS_PUBLIC: 'give null for readers, and keep secrets in a collection',
    NOT_A_WRITER: 'its owner can allow that: quorate coordination set-access',
    OTHER_PROTOCOL: 'choose another namespace',
    LOCK_NOT_HELD: 'take the lock again; quorate coordination holders shows who has it',
  },
  // What users have named is shown as it is, also if it looks like a public key.
  showField: (_kind, name, text) => (name === 'lock' || name === 'key' ? text : null),
  provable: PROVABLE,
  verify: verifyReleases,
};
