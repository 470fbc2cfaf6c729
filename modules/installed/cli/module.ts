import type { ModuleCli } from '../../../cli/module.ts';

const SEE_MODULE = 'quorate module show lists what the version that runs declares';

export const installedCli: ModuleCli = {
  name: 'installed',
  commands: [
    { word: 'module', after: 'validators', load: async () => (await import('./commands.ts')).registerModule },
    {
      word: 'validators',
      after: 'validators propose engine',
      load: async () => (await import('./propose.ts')).registerProposeModule,
    },
  ],
  examine: async home => (await import('./doctor.ts')).examineBundles(home),
  hints: {
    NO_SUCH_OPERATION: SEE_MODULE,
    BAD_PAYLOAD: `correct that field: ${SEE_MODULE}`,
    NOT_A_SIGNER: 'send it from an account of a member that the module names, which that member has registered itself',
    ALREADY_SIGNED: 'the other members have to send the same operation with the same payload',
  },
};
