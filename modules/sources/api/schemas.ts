import * as v from 'valibot';
import { memberText } from '../../../node/module.ts';
import {
  addressText,
  countNumber,
  named,
  note,
  nullable,
  oneOf,
  showing,
  textLike,
  timeText,
  transactionIdText,
} from '../../../server/schemas.ts';
import { address } from '../../evm/api/schemas.ts';
import { BASES } from '../rules/state.ts';

export const wordObject = named(
  'DecodedWord',
  'A piece of the text that shows a value to people.',
  v.object({
    type: oneOf('text', 'address', 'amount', 'time'),
    text: textLike('12.50 QRT'),
    value: v.optional(note('The address, the base units or the seconds.', textLike('1250'))),
    token: v.optional(note('Of an amount.', address)),
  }),
);

export const argumentObject = named(
  'DecodedArgument',
  'An argument or a result.',
  v.object({
    name: note('Empty if the ABI has none.', textLike('amount')),
    type: textLike('uint256'),
    value: note('Integers are decimal strings, bytes are hex, and structs are objects.', showing('1250', v.unknown())),
    words: note('Long values are cut.', v.array(wordObject)),
  }),
);

export const decodedObject = named(
  'Decoded',
  'A call, a log or a revert, as the ABI of its contract describes it.',
  v.object({
    contract: note('The name of the contract, or of the implementation of a proxy.', nullable(textLike('Escrow'))),
    name: note('Of the function, event or error; `constructor` for a deployment.', textLike('deposit')),
    signature: textLike('deposit(uint256)'),
    arguments: note('null if the data does not fit the signature.', nullable(v.array(argumentObject))),
    text: textLike('deposit(amount: 1250)'),
  }),
);

export const sourceObject = named(
  'ContractSource',
  'What is published of a contract.',
  v.object({
    name: textLike('Escrow'),
    basis: note(
      '`hash`: the code ends with the hash of this metadata. `deployer`, `administrator`: nodes have only the ' +
        'word of the publisher. `ledger`: it is built in.',
      oneOf(...BASES, 'ledger'),
    ),
    published: nullable(
      v.object({ publisher: addressText, member: memberText, time: timeText, transaction: transactionIdText }),
    ),
    compiler: note('Empty if it is not known.', textLike('0.8.30+commit.73712a01')),
    main: note('The path of the file that defines it.', textLike('src/Escrow.sol')),
    files: v.array(v.object({ path: textLike('src/Escrow.sol'), bytes: countNumber })),
    abi: note('As JSON. Its publisher has written it, so it can be malformed.', textLike('[]')),
  }),
);

export const viewObject = named(
  'ContractView',
  'A function that changes nothing.',
  v.object({
    name: textLike('deposited'),
    signature: textLike('deposited()'),
    inputs: v.array(v.object({ name: textLike('owner'), type: textLike('address') })),
    results: note('null unless it was run, and has succeeded.', nullable(v.array(argumentObject))),
    failure: note('Why it has no results, if it was run.', showing(null, nullable(v.string()))),
  }),
);
