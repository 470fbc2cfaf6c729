/** The faults that several steps of an import find. */
import { IMPORTED_ENTRIES_MAX } from '../../../../ledger/genesis/imported-state.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';

export const PREIMAGES_HINT =
  'geth stores only their hashes, unless it runs with --cache.preimages: give that flag to geth init and to geth ' +
  'on a new data directory, let it execute the chain with --syncmode full, and dump that';

const FORMS_HINT = 'give a genesis with alloc, or what geth dump, debug_dumpBlock or anvil --dump-state has written';

export const shown = (text: string): string => JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);

export const badDump = (message: string, hint: string = FORMS_HINT): FaultError =>
  new FaultError({ code: 'DUMP_INVALID', message, hint });

export const noAccounts = (where: string): FaultError =>
  badDump(
    `${where} has no accounts`,
    `${FORMS_HINT}. GoQuorum dumps nothing without the number of a block that it has, in decimal: geth dump NUMBER`,
  );

export const noPreimages = (what: string): FaultError =>
  new FaultError({ code: 'DUMP_WITHOUT_PREIMAGES', message: `the dump lacks ${what}`, hint: PREIMAGES_HINT });

export const tooLarge = (what = `${IMPORTED_ENTRIES_MAX} entries of the state`): FaultError =>
  new FaultError({
    code: 'IMPORT_TOO_LARGE',
    message: `the dump has more than ${what}`,
    hint: 'write the accounts that you still need into the alloc of a genesis, and import that',
  });
