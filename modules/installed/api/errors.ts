import { LEDGER_REFUSAL, moduleErrors } from '../../../node/module.ts';

export const moduleFault = moduleErrors({
  MODULE_NOT_INSTALLED: {
    number: LEDGER_REFUSAL,
    status: 404,
    hint: 'ask a node whose operator has installed it; quorate module list shows the hashes',
  },
  MODULE_CHANGED: {
    number: LEDGER_REFUSAL,
    status: 500,
    hint: 'ask another node, and tell the operator of this one to install the bundle again',
  },
  QUERY_TOO_HEAVY: { number: LEDGER_REFUSAL, status: 400, hint: 'ask for less at once, such as a shorter page' },
  QUERY_FAILED: { number: LEDGER_REFUSAL, status: 500, hint: 'tell the authors of the module' },
});
