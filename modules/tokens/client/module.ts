import type { HoldingChange, ModuleClient } from '../../../client/module.ts';

const TRANSFER: readonly HoldingChange[] = [
  ['to', 'balance', 1],
  ['from', 'balance', -1],
];

export const tokensClient: ModuleClient = {
  meanings: { 'tokens.supply': 'amount', 'tokens.setAside': 'amount', 'tokens.staked': 'amount' },
  holdingChanges: {
    'tokens.transferred': TRANSFER,
    'tokens.transferForced': TRANSFER,
    'tokens.minted': [['to', 'balance', 1]],
    'tokens.burnt': [['from', 'balance', -1]],
  },
};
