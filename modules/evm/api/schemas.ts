/** The values and errors of Ethereum's JSON-RPC API (github.com/ethereum/execution-apis). */
import * as v from 'valibot';
import type { Fault } from '../../../ledger/types/errors.ts';
import { OPERATIONS_MAX } from '../../../ledger/types/transaction.ts';
import { moduleErrors } from '../../../server/errors.ts';
import {
  addressText,
  annotated,
  extended,
  named,
  note,
  nullable,
  text,
  transactionIdText,
} from '../../../server/schemas.ts';
import type { Hex } from '../rules/port.ts';

/** These have the numbers that Ethereum's tools know. */
export const ethereumFault = moduleErrors({
  EXECUTION_REVERTED: {
    number: 3,
    status: 400,
    hint: 'decode data with the ABI of the contract',
    // They expect nothing but the bytes there.
    dataOf: ({ data }: Fault) => data?.output,
  },
  EVM_REFUSED: { number: -32000, status: 400, hint: 'modules/evm/README.md says what differs from Ethereum' },
});

export const quantityOf = (value: number | bigint): Hex => `0x${value.toString(16)}`;
export const lower = (hex: string): Hex => hex.toLowerCase() as Hex;

/** Tools look for certain words in the message. */
export const evmFault = (message: string, hint?: string): Fault =>
  ethereumFault('EVM_REFUSED', message, hint ? { hint } : {});

const hex = (kind: string, description: string, pattern: RegExp, example: string) =>
  annotated(text(description, pattern), { kind, example });

export const quantity = hex('quantity', 'a number in hex, such as 0x1f', /^0x[\da-fA-F]{1,64}$/, '0x1');
export const data = hex('hex', '0x and pairs of hex digits', /^0x(?:[\da-fA-F]{2})*$/, '0x');
export const address = hex('EVM address', '0x and 40 hex digits', /^0x[\da-fA-F]{40}$/, `0x${'5a'.repeat(20)}`);
export const hash = hex('EVM hash', '0x and 64 hex digits', /^0x[\da-fA-F]{64}$/, `0x${'7b'.repeat(32)}`);

export const blockTag = hex(
  'block',
  'a number or hash in hex, or latest, finalized, safe, pending or earliest',
  /^(0x[\da-fA-F]{1,13}|0x[\da-fA-F]{64}|latest|finalized|safe|pending|earliest)$/,
  'latest',
);

/** EIP-1898. */
export const blockReference = v.pipe(
  v.union([blockTag, v.object({ blockNumber: blockTag }), v.object({ blockHash: hash })]),
  v.description(v.getDescription(blockTag)!),
);

export const maybe = <S extends v.GenericSchema>(schema: S) => v.optional(nullable(schema));
export const accessList = v.array(v.object({ address, storageKeys: v.array(hash) }));

export const callObject = v.pipe(
  named(
    'EvmCall',
    'A call of a contract, or without `to` a deployment. Fees and the nonce are ignored.',
    v.object({
      from: maybe(address),
      to: maybe(address),
      data: maybe(data),
      input: maybe(data),
      value: maybe(quantity),
      gas: maybe(quantity),
      accessList: maybe(accessList),
      accounts: v.optional(
        note('Accounts to link first, as `evm.link` does.', v.pipe(v.array(addressText), v.maxLength(OPERATIONS_MAX))),
      ),
    }),
  ),
  v.description('an object with the addresses to and from, and data, value and gas in hex'),
);

/** Each is looked for in the index. */
const CHOICES_MAX = 256;
const oneOrAny = <S extends v.GenericSchema, C extends v.GenericSchema>(one: S, choice: C) =>
  v.union([one, v.pipe(v.array(choice), v.maxLength(CHOICES_MAX)), v.null()]);

export const logFilterObject = v.pipe(
  named(
    'EvmLogFilter',
    'Selects logs by their block, their contract, and their topics by position. A list matches any of its items. ' +
      'null, also in a list, matches any topic that is there.',
    v.object({
      fromBlock: maybe(blockTag),
      toBlock: maybe(blockTag),
      blockHash: maybe(hash),
      address: v.optional(oneOrAny(address, address)),
      topics: maybe(v.pipe(v.array(oneOrAny(hash, nullable(hash))), v.maxLength(4))),
    }),
  ),
  v.description(
    `an object with fromBlock, toBlock, address and up to four topics, each of up to ${CHOICES_MAX} choices`,
  ),
);

export const logObject = named(
  'EvmLog',
  'An event of a contract. Only final blocks are served, so `removed` is false.',
  v.object({
    address,
    topics: v.array(hash),
    data,
    blockNumber: quantity,
    blockHash: hash,
    blockTimestamp: quantity,
    transactionHash: hash,
    transactionIndex: quantity,
    logIndex: quantity,
    removed: v.boolean(),
    quorateTransaction: v.optional(note('For a payment on the ledger, the id of its transaction.', transactionIdText)),
  }),
);

export const transactionObject = named(
  'EvmTransaction',
  'A transaction that runs a contract, or reports payments. If no Ethereum key has signed it, it is a stand-in.',
  v.object({
    hash,
    type: quantity,
    chainId: quantity,
    nonce: quantity,
    from: address,
    to: nullable(address),
    value: quantity,
    gas: quantity,
    gasPrice: quantity,
    maxFeePerGas: v.optional(quantity),
    maxPriorityFeePerGas: v.optional(quantity),
    accessList: v.optional(accessList),
    input: data,
    v: quantity,
    yParity: v.optional(quantity),
    r: quantity,
    s: quantity,
    blockNumber: nullable(quantity),
    blockHash: nullable(hash),
    blockTimestamp: nullable(quantity),
    transactionIndex: nullable(quantity),
  }),
);

export const receiptObject = named(
  'EvmReceipt',
  'The outcome of such a transaction.',
  v.object({
    transactionHash: hash,
    transactionIndex: quantity,
    blockNumber: quantity,
    blockHash: hash,
    type: quantity,
    from: address,
    to: nullable(address),
    contractAddress: nullable(address),
    status: quantity,
    gasUsed: quantity,
    cumulativeGasUsed: quantity,
    effectiveGasPrice: quantity,
    logs: v.array(logObject),
    logsBloom: data,
    revertReason: v.optional(
      note('The first 500 bytes with which it has reverted. Any other failure is an `Error(string)`.', data),
    ),
    quorateTransaction: note(
      'Its id on the ledger, for `tx_get` and `tx_getProof`; zeros if it only reports payments.',
      transactionIdText,
    ),
  }),
);

export const headerObject = named(
  'EvmHeader',
  'A block of the ledger, whose id is in `extraData`. Its roots are the ledger’s, or Ethereum’s empty one if it lists ' +
    'no transactions. What Quorate lacks is 0.',
  v.object({
    number: quantity,
    hash,
    parentHash: hash,
    timestamp: quantity,
    stateRoot: hash,
    transactionsRoot: hash,
    receiptsRoot: hash,
    logsBloom: data,
    gasLimit: quantity,
    gasUsed: quantity,
    baseFeePerGas: quantity,
    miner: address,
    difficulty: quantity,
    nonce: data,
    mixHash: hash,
    sha3Uncles: hash,
    extraData: data,
    withdrawalsRoot: hash,
    excessBlobGas: quantity,
    blobGasUsed: quantity,
    parentBeaconBlockRoot: hash,
  }),
);

export const blockObject = named(
  'EvmBlock',
  'A block with those of its transactions that have run a contract, and then the one that reports payments.',
  extended(headerObject, {
    size: quantity,
    uncles: v.array(hash),
    withdrawals: v.array(v.unknown()),
    transactions: v.array(v.union([hash, transactionObject])),
  }),
);
