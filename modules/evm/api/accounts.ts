/** Reads the state of addresses and contracts. */

import * as v from 'valibot';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import {
  addressText,
  consistencyParam,
  countNumber,
  listPage,
  type Method,
  memberText,
  method,
  note,
  nullable,
  pageObject,
  pageParams,
  presentPage,
  type StateEntry,
  type StateVersion,
} from '../../../node/module.ts';
import { hexOf } from '../rules/addresses.ts';
import { wordOf } from '../rules/native/abi.ts';
import { balanceAt } from '../rules/payments.ts';
import { type Hex, NATIVE_CODE } from '../rules/port.ts';
import { PREDEPLOYS } from '../rules/predeploys.ts';
import { accountAt, codes, evmAccounts, memberOf, nonceOf, senders, slots } from '../rules/state.ts';
import { isBuiltIn, ledgerTokenAt } from '../rules/world.ts';
import type { BlockReference } from './block-names.ts';
import { freeNonce } from './pool.ts';
import type { EvmPorts } from './ports.ts';
import { address, blockReference, data, hash, lower, quantity, quantityOf } from './schemas.ts';
import { STATE_ERRORS, stateAt } from './states.ts';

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
