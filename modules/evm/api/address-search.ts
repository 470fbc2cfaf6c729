/** Finds addresses by their beginning, as lists show no more of them. */
import * as v from 'valibot';
import { aliases, evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { holdingIndex } from '../../../ledger/system/tokens/token.ts';
import { ADDRESS_LENGTH, type Address } from '../../../ledger/types/address.ts';
import { ok } from '../../../ledger/types/errors.ts';
import { type Method, method, note, showing, text } from '../../../node/module.ts';
import { keylessAccountOf, LEDGER_ADDRESS } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';
import { evmAccounts, senders } from '../rules/state.ts';
import type { EvmPorts } from './ports.ts';
import { address, lower } from './schemas.ts';

/** Entries of each kind. Anybody can pay addresses that begin alike. */
const ENTRIES_MAX = 100;

/** What the keyless accounts of all addresses with this beginning begin with. */
function accountStartOf(start: Hex): string {
  const lowest = keylessAccountOf(start.padEnd(42, '0') as Hex);
  const highest = keylessAccountOf(start.padEnd(42, 'f') as Hex);
  const differing = [...lowest].findIndex((character, at) => character !== highest[at]);
  return differing < 0 ? lowest : lowest.slice(0, differing);
}

export function addressSearchMethods({ state }: EvmPorts): Method[] {
  const keysWith = async (prefix: string): Promise<string[]> =>
    (await state.list(prefix, null, ENTRIES_MAX, state.range().newest)).map(([key]) => key);

  return [
    method({
      name: 'evm_findAddresses',
      summary: 'Finds the addresses with a beginning that have code, have sent, are allowed or linked, or hold tokens.',
      params: { start: showing('0x709979', text('0x and 4 to 40 hex digits', /^0x[\da-fA-F]{4,40}$/)) },
      result: v.object({
        addresses: v.array(address),
        isComplete: note('false if there may be more: give a longer beginning.', v.boolean()),
      }),
      work: 'list',
      async handler(params) {
        const start = lower(params.start);
        const held = holdingIndex.path('' as Address, '').slice(0, -1);
        const [holding, ...known] = await Promise.all(
          [held + accountStartOf(start), ...[evmAccounts, senders, aliases].map(entry => entry.path(start))].map(
            keysWith,
          ),
        );
        const candidates = [
          LEDGER_ADDRESS,
          ...holding!.map(key => evmAddressOf(key.slice(held.length, held.length + ADDRESS_LENGTH) as Address)),
          ...known.flat().map(key => key.slice(key.lastIndexOf('/') + 1)),
        ];
        return ok({
          addresses: [...new Set(candidates)].filter(each => each.startsWith(start)).sort(),
          isComplete: [holding!, ...known].every(keys => keys.length < ENTRIES_MAX),
        });
      },
    }),
  ];
}
