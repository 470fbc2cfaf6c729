/** Calls contracts by the names of their functions. */

import * as v from 'valibot';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import {
  checked,
  type Gateway,
  invalidAt,
  type ModuleHttp,
  type Route,
  recencyParams,
  route,
  type Translate,
  type Translator,
} from '../../../gateways/http/module.ts';
import { mustBe } from '../../../ledger/module/json.ts';
import { AMOUNT_MAX } from '../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { amountText, named, note, showing, textLike } from '../../../server/schemas.ts';
import { hasRightChecksum } from '../cli/abi.ts';
import { linking } from '../cli/addresses.ts';
import { callOperation, type FindAbi, functionCall, type Invocation, tryOut } from '../cli/invocation.ts';

const contractCall = named(
  'CallByName',
  'A call of a function of a contract.',
  v.strictObject({
    contract: note('0x and 40 hex digits, the symbol of a token, or `ledger`.', textLike('QRT')),
    function: note(
      'Its name, if the contract is published or built in. Else a signature, such as `owner() returns (address)`. ' +
        'An overloaded function needs its types, such as `quote(uint256)`.',
      textLike('totalSupply'),
    ),
    arguments: v.optional(
      note(
        'Each as text: integers in decimal, bytes as 0x and hex, and arrays and structs as JSON arrays. An address ' +
          'can also be an account or a token.',
        showing([], v.array(v.string())),
      ),
    ),
    value: v.optional(
      note(
        'The ether to send with it, in base units.',
        v.pipe(
          amountText,
          v.check(text => /^\d{1,39}$/.test(text) && BigInt(text) <= AMOUNT_MAX),
        ),
      ),
    ),
  }),
);

type ContractCall = v.InferInput<typeof contractCall>;

/** `pointer` is the place of the call in the body. */
async function invocationOf(rpc: Rpc, call: ContractCall, pointer: string, findAbi?: FindAbi): Promise<Invocation> {
  try {
    const options = { value: BigInt(call.value ?? 0), abiHint: 'use a published contract' };
    return await functionCall({ rpc }, call.contract, call.function, call.arguments ?? [], options, findAbi);
  } catch (error) {
    if (!(error instanceof FaultError) || error.code !== 'USAGE') throw error;
    throw invalidAt(pointer, `is no valid call: ${error.message}`, error.hint);
  }
}

const contractResult = named(
  'ContractResult',
  'What a function has returned.',
  v.object({
    result: note(
      'One value, or a list of several. Integers are decimal strings. It is `output` if no ABI describes that.',
      showing('1250', v.unknown()),
    ),
    output: note('The bytes, in hex.', textLike(`0x${'4e2'.padStart(64, '0')}`)),
  }),
);

const contractRoute = ({ ledger, wallet }: Gateway, findAbi?: FindAbi): Route =>
  route({
    id: 'readContract',
    method: 'POST',
    path: '/v1/contracts/read',
    tag: 'contracts',
    summary:
      'Runs a function of a contract as the account of the gateway, and returns its result. Nothing is recorded.',
    notes: ['To record a call, send the operation `evm.callByName` in a transaction.'],
    needs: 'read',
    params: recencyParams,
    body: contractCall,
    answers: { 200: { description: 'The result.', schema: contractResult } },
    errors: ['UNKNOWN_CONTRACT', 'REVERTED', 'HALTED'],
    async answer({ params, body }) {
      const rpc = await ledger.catchUp(params);
      const invocation = await invocationOf(rpc, body, '', findAbi);
      const output = await tryOut({ rpc }, invocation, wallet.address);
      return { json: { result: invocation.decodeResult!(output), output } };
    },
  });

/** Not an operation of the ledger: the gateway makes an `evm.call` or `evm.callWithValue` of it. */
const CALL_BY_NAME = 'evm.callByName';

function callTranslation({ ledger }: Gateway, findAbi?: FindAbi): Translate {
  const linked = new Set<Address>();
  let rpc: Rpc | undefined;
  return async (_kind, payload, pointer) => {
    // The caller may just have published the contract, or created the token, through another gateway.
    rpc ??= await ledger.catchUp({});
    const invocation = await invocationOf(rpc, payload as ContractCall, `${pointer}/payload`, findAbi);
    const accounts = invocation.accounts.filter(account => !linked.has(account));
    for (const account of accounts) linked.add(account);
    return { operation: callOperation(invocation), preparations: linking(accounts) };
  };
}

const translator = (findAbi?: FindAbi): Translator => ({
  kinds: [CALL_BY_NAME],
  takes: kind => kind === CALL_BY_NAME,
  fingerprint(payload, pointer) {
    const call = checked(contractCall, payload, `${pointer}/payload`);
    return utf8(JSON.stringify([call.contract, call.function, call.arguments ?? [], call.value ?? '0']));
  },
  begin: gateway => callTranslation(gateway, findAbi),
  describe: () => [{ kind: CALL_BY_NAME, payload: contractCall, check: example => checked(contractCall, example) }],
});

export const evmHttp = (findAbi?: FindAbi): ModuleHttp => ({
  routes: gateway => [contractRoute(gateway, findAbi)],
  tags: { contracts: 'Functions of contracts, by their names.' },
  translator: translator(findAbi),
  checkLeaf(shape, json) {
    if (shape.type === 'fixed' && shape.isPrefixedHex && shape.length === 20 && !hasRightChecksum(json as string))
      mustBe('an address with a right checksum', 'copy it again');
  },
});
