/** Checks that a dump is whole. geth leaves out what it has no preimage for, and says so only in its log. */
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Hex } from '../../rules/port.ts';
import type { DumpedAccount } from './account.ts';
import type { Dump } from './dump.ts';
import { noPreimages, PREIMAGES_HINT } from './faults.ts';
import { stateRootOf, storageRootOf } from './state-root.ts';

const SLOTS_PER_REPORT = 4_096;

/**
 * Returns the state root, after comparing it and the storage roots with those that the dump states. `onChecked` is
 * told how many slots are done. Throws DUMP_INCOMPLETE and DUMP_WITHOUT_PREIMAGES.
 */
export function checkedRootOf({ accounts, root: stated }: Dump, onChecked: (slots: number) => void): Hex {
  let checked = 0;
  const countSlot = (): void => {
    if (++checked % SLOTS_PER_REPORT === 0) onChecked(checked);
  };

  function checkedStorageRoot({ address, slots, storageRoot }: DumpedAccount): Hex {
    if (storageRoot !== null && stated === null)
      throw incomplete('the dump lacks its first line, which has its root', 'write or copy it again');
    const root = storageRootOf(slots, countSlot);
    if (root === (storageRoot ?? root)) return root;
    throw incomplete(
      `the ${slots.length} slots of ${address} do not give the storage root that the dump states`,
      `run geth dump without --nostorage; if you did, it does not know the keys of all slots: ${PREIMAGES_HINT}`,
    );
  }

  const root = stateRootOf(accounts.values(), checkedStorageRoot);
  if (root === (stated ?? root)) return root;
  if (accounts.size === 0) throw noPreimages('the addresses of all accounts');
  throw incomplete(
    `the ${accounts.size} accounts give the state root ${root}, but the dump states ${stated}`,
    'if the file is cut off, run geth dump again, without --start and --limit; ' +
      `otherwise geth does not know all addresses: ${PREIMAGES_HINT}`,
  );
}

const incomplete = (message: string, hint: string): FaultError =>
  new FaultError({ code: 'DUMP_INCOMPLETE', message, hint });
