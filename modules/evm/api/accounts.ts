/** Reads the state of addresses and contracts. */

import * as v from 'valibot';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import {
  addressText,
  type CallContext,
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
  readVersion,
  type StateEntry,
  type StateVersion,
} from '../../../node/module.ts';
import { hexOf, tokenAt } from '../rules/addresses.ts';
import { wordOf } from '../rules/native/abi.ts';
import { type Hex, NATIVE_CODE } from '../rules/port.ts';
import { accountAt, codes, evmAccounts, memberOf, nonceOf, senders, slots } from '../rules/state.ts';
import { isNative } from '../rules/world.ts';
import { type BlockReference, finalHeightOf, isTagOfNewest } from './block-views.ts';
import type { EvmPorts } from './ports.ts';
import { address, blockReference, data, hash, lower, quantity, quantityOf } from './schemas.ts';

const PREFIX = 'evm/account/';

function codeAt(state: StateVersion, at: Hex): Hex {
  if (isNative(state, at)) return NATIVE_CODE;
  const codeHash = evmAccounts.get(state, at)?.codeHash;
  return codeHash ? hexOf(codes.get(state, codeHash)!) : '0x';
}

export const STATE_ERRORS = ['EVM_REFUSED', 'NOT_FINAL_YET', 'PRUNED'] as const;

/** undefined stands for the newest state, which is never out of reach. */
export function stateHeightOf({ chain }: EvmPorts, block?: BlockReference): Result<number | undefined, Fault> {
  return isTagOfNewest(block) ? ok(undefined) : finalHeightOf(chain, block);
}

export function accountMethods(ports: EvmPorts): Method[] {
  const { state, pending } = ports;
  const block = v.optional(blockReference);

  function read<T>(at: BlockReference | undefined, context: CallContext, get: (version: StateVersion) => T) {
    const height = stateHeightOf(ports, at);
    return height.ok ? readVersion(state, height.value, context, version => ok(get(version))) : height;
  }

  return [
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
        nonce: countNumber,
        codeBytes: note('0 unless it is a contract.', countNumber),
        token: note('The token whose ERC-20 it is.', nullable(v.string())),
      }),
      handler(params) {
        const at = lower(params.address);
        const newest = state.newest();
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
          token: isNative(newest, at) ? tokenAt(at) : null,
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
        const entries = await listPage(state, PREFIX, page, state.range().newest);
        const present = ([path, bytes]: StateEntry) => {
          const { codeHash } = evmAccounts.get({ get: () => bytes }, '0x')!;
          return codeHash && { address: path.slice(PREFIX.length), codeHash };
        };
        return ok(await presentPage(entries, PREFIX, page, context, present));
      },
    }),
    method({
      name: 'eth_getBalance',
      summary: 'Returns 0: there is no ether. Tokens are ERC-20 contracts.',
      params: { address, block },
      result: quantity,
      handler: () => ok('0x0'),
    }),
    method({
      name: 'eth_getTransactionCount',
      summary:
        'Returns the next nonce. With `pending`, it counts the waiting transactions that were sent to this node.',
      params: { address, block },
      result: quantity,
      errors: STATE_ERRORS,
      handler: (params, context) =>
        read(params.block, context, version => {
          const at = lower(params.address);
          const isPending = params.block === 'pending';
          return quantityOf(isPending ? pending.freeNonce(at, nonceOf(state.newest(), at)) : nonceOf(version, at));
        }),
    }),
    method({
      name: 'eth_getCode',
      summary: 'Returns the code of a contract.',
      params: { address, block },
      result: data,
      errors: STATE_ERRORS,
      handler: (params, context) => read(params.block, context, version => codeAt(version, lower(params.address))),
    }),
    method({
      name: 'eth_getStorageAt',
      summary: 'Returns a slot of the storage of a contract.',
      params: { address, slot: quantity, block },
      result: hash,
      errors: STATE_ERRORS,
      handler: (params, context) =>
        read(params.block, context, version =>
          wordOf(slots.get(version, lower(params.address), wordOf(lower(params.slot))) ?? 0n),
        ),
    }),
  ];
}
