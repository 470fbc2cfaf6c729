/** Reads the state of addresses and contracts. */

import * as v from 'valibot';
import { aliases, evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { holdingIndex } from '../../../ledger/system/tokens/token.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { ADDRESS_LENGTH, type Address } from '../../../ledger/types/address.ts';
import { type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import {
  consistencyParam,
  listPage,
  type Method,
  memberText,
  method,
  pageObject,
  pageParams,
  presentPage,
  type StateEntry,
  type StateVersion,
} from '../../../node/module.ts';
import { addressText, countNumber, note, nullable, showing, text } from '../../../server/schemas.ts';
import { isBuiltIn, ledgerTokenAt } from '../queries/addresses.ts';
import { hexOf, keylessAccountOf, LEDGER_ADDRESS } from '../rules/addresses.ts';
import { wordOf } from '../rules/native/abi.ts';
import { balanceAt } from '../rules/payments.ts';
import { type Hex, NATIVE_CODE } from '../rules/port.ts';
import { PREDEPLOYS } from '../rules/predeploys.ts';
import { accountAt, codes, evmAccounts, memberOf, nonceOf, senders, slots } from '../rules/state.ts';
import { type BlockReference, STATE_ERRORS, stateAt } from './block-names.ts';
import { freeNonce } from './pool.ts';
import type { EvmPorts } from './ports.ts';
import { address, blockReference, data, hash, lower, quantity, quantityOf } from './schemas.ts';

const PREFIX = 'evm/account/';

function codeAt(state: StateVersion, at: Hex): Hex {
  if (isBuiltIn(state, at)) return NATIVE_CODE;
  const codeHash = evmAccounts.get(state, at)?.codeHash;
  return codeHash ? hexOf(codes.get(state, codeHash)!) : '0x';
}

export const accountMethods = (ports: EvmPorts): Method[] => [
  method({
    name: 'evm_getAddress',
    summary: 'Returns what the ledger knows about an address of the EVM.',
    params: { address, consistency: consistencyParam },
    result: v.object({
      address,
      account: note('The account that has its tokens.', addressText),
      member: nullable(memberText),
      maySend: note('Whether a member has allowed it to send Ethereum transactions.', v.boolean()),
      mayDeploy: v.boolean(),
      nonce: note(
        'An import can bring one above 2^53, of which only `eth_getTransactionCount` has all digits.',
        countNumber,
      ),
      codeBytes: note('0 unless it is a contract.', countNumber),
      token: note('The token whose ERC-20 it is.', nullable(v.string())),
    }),
    handler(params) {
      const at = lower(params.address);
      const newest = unwrap(stateAt(ports)).version;
      const account = accountAt(newest, at);
      const allowed = senders.get(newest, at);
      return ok({
        address: at,
        account,
        member: memberOf(newest, at),
        maySend: allowed !== null,
        mayDeploy: allowed?.mayDeploy ?? false,
        nonce: Number(nonceOf(newest, at)),
        codeBytes: codeAt(newest, at).length / 2 - 1,
        token: ledgerTokenAt(newest, at),
      });
    },
  }),
  method({
    name: 'evm_listContracts',
    summary: 'Lists the deployed contracts, in the order of their addresses.',
    params: { ...pageParams, consistency: consistencyParam },
    result: pageObject(v.object({ address, codeHash: hash })),
    work: 'list',
    async handler({ consistency, ...page }, context) {
      const entries = await listPage(ports.state, PREFIX, page, ports.state.range().newest);
      const present = ([path, bytes]: StateEntry) => {
        const { codeHash } = evmAccounts.get({ get: () => bytes }, '0x')!;
        const at = path.slice(PREFIX.length) as Hex;
        return codeHash && !PREDEPLOYS.has(at) ? { address: at, codeHash } : null;
      };
      return ok(await presentPage(entries, PREFIX, page, context, present));
    },
  }),
];

export function stateMethods(ports: EvmPorts): Method[] {
  const block = v.optional(blockReference);

  function read<T>(at: BlockReference | undefined, get: (version: StateVersion) => T): Result<T, Fault> {
    const found = stateAt(ports, at);
    return found.ok ? ok(get(found.value.version)) : found;
  }

  return [
    method({
      name: 'eth_getBalance',
      summary: 'Returns the base units that an address has of the token that is the ether; 0 if the network has none.',
      params: { address, block },
      result: quantity,
      errors: STATE_ERRORS,
      handler: params =>
        read(params.block, version => {
          const { ether } = parametersOf(version);
          return quantityOf(ether === null ? 0 : balanceAt(version, ether, lower(params.address)));
        }),
    }),
    method({
      name: 'eth_getTransactionCount',
      summary: 'Returns the next nonce. With `pending`, it counts the waiting transactions.',
      params: { address, block },
      result: quantity,
      errors: STATE_ERRORS,
      handler: params =>
        read(params.block, version => {
          const at = lower(params.address);
          return quantityOf(params.block === 'pending' ? freeNonce(ports, at) : nonceOf(version, at));
        }),
    }),
    method({
      name: 'eth_getCode',
      summary: 'Returns the code of a contract.',
      params: { address, block },
      result: data,
      errors: STATE_ERRORS,
      handler: params => read(params.block, version => codeAt(version, lower(params.address))),
    }),
    method({
      name: 'eth_getStorageAt',
      summary: 'Returns a slot of the storage of a contract.',
      params: { address, slot: quantity, block },
      result: hash,
      errors: STATE_ERRORS,
      handler: params =>
        read(params.block, version =>
          wordOf(slots.get(version, lower(params.address), wordOf(lower(params.slot))) ?? 0n),
        ),
    }),
  ];
}

/** Entries of each kind. Anybody can pay addresses that begin alike. */
const ENTRIES_MAX = 100;

/** What the keyless accounts of all addresses with this beginning begin with. */
function accountStartOf(start: Hex): string {
  const lowest = keylessAccountOf(start.padEnd(42, '0') as Hex);
  const highest = keylessAccountOf(start.padEnd(42, 'f') as Hex);
  const differing = [...lowest].findIndex((character, at) => character !== highest[at]);
  return differing < 0 ? lowest : lowest.slice(0, differing);
}

/** Finds addresses by their beginning, as lists show no more of them. */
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
