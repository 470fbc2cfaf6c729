import { type Command, InvalidArgumentError } from 'commander';
import {
  type Context,
  contextOf,
  type Fields,
  isChecked,
  paragraph,
  printable,
  type SendOptions,
  send,
  withSendOptions,
} from '../../../cli/module.ts';
import type { FinalReceipt } from '../../../client/api.ts';
import { AMOUNT_MAX } from '../../../ledger/system/tokens/token.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { bytesOf } from '../rules/addresses.ts';
import { CHUNK_BYTES, runIn } from '../rules/events.ts';
import type { Hex } from '../rules/port.ts';
import { linking, withAddresses } from './addresses.ts';
import { artifactFault, readArtifact } from './artifact.ts';
import { type AbiOptions, callOperation, type FindAbi, functionCall, type Invocation, tryOut } from './invocation.ts';
import { registerProof } from './proof.ts';

const ABI_OPTION = ['--abi <file>', 'the source, artifact or ABI of the contract'] as const;
const CONTRACT_OPTION = ['--contract <name>', 'which contract of a source that has several'] as const;
const VALUE_OPTION = ['--value <wei>', 'the ether to send with it, in base units', parseValue] as const;
const ANYWAY_OPTION = ['--anyway', 'send it even if a trial run reverts'] as const;
const ARGUMENTS_HELP = paragraph(
  'An address can be a wallet, an account, a token, or `ledger`. Numbers are in base units; put -- before a negative ' +
    'one. Arrays and structs are JSON arrays.',
);
const FUNCTION_HELP = paragraph(
  'Published contracts, tokens and `ledger` need no --abi, nor does a function with its signature: ' +
    "'owner() returns (address)'.",
);

function parseValue(text: string): bigint {
  if (/^\d+$/.test(text) && BigInt(text) <= AMOUNT_MAX) return BigInt(text);
  throw new InvalidArgumentError('Give a whole number of base units below 2^128.');
}

export function registerContract(program: Command, findAbi?: FindAbi): void {
  const contract = program.command('contract').description('deploy and call smart contracts');
  withSendOptions(contract.command('deploy <file> [arguments...]').description('deploy a .sol file or an artifact'))
    .option(...CONTRACT_OPTION)
    .option(...VALUE_OPTION)
    .option(...ANYWAY_OPTION)
    .requiredOption('--wallet <name>', 'a manager, or an account that quorate evm allow has given --deploy')
    .addHelpText('after', ARGUMENTS_HELP)
    .addHelpText('after', '\nExample:\n  quorate contract deploy Counter.sol --wallet org0')
    .action(async (file: string, given: string[], options: SendOptions & AbiOptions, command: Command) => {
      await sendInvocation(contextOf(command), options, context => deployment(context, file, given, options));
    });
  contract
    .command('call <address> <function> [arguments...]')
    .description('show what a function returns, without recording anything')
    .option(...ABI_OPTION)
    .option(...CONTRACT_OPTION)
    .option(...VALUE_OPTION)
    .option('--from <address>', 'the caller')
    .addHelpText('after', ARGUMENTS_HELP)
    .addHelpText('after', FUNCTION_HELP)
    .addHelpText('after', '\nExample:\n  quorate contract call QRT balanceOf org0')
    .action(async (at: string, name: string, given: string[], options: AbiOptions & { from?: string }, command) => {
      const context = contextOf(command);
      const invocation = await functionCall(context, at, name, given, options, findAbi);
      const output = await tryOut(context, invocation, options.from);
      const result = invocation.decodeResult!(output);
      if (result === output) context.output.warn('these are the bytes as they are: the ABI does not describe them');
      context.output.answer({ result, output }, () =>
        printable(typeof result === 'string' ? result : JSON.stringify(result)),
      );
    });
  withSendOptions(contract.command('send <address> <function> [arguments...]').description('call it in a transaction'))
    .option(...ABI_OPTION)
    .option(...CONTRACT_OPTION)
    .option(...VALUE_OPTION)
    .option(...ANYWAY_OPTION)
    .requiredOption('--wallet <name>', 'the account that calls')
    .addHelpText('after', ARGUMENTS_HELP)
    .addHelpText('after', FUNCTION_HELP)
    .addHelpText('after', '\nExample:\n  quorate contract send QRT approve org1 500 --wallet org0')
    .action(async (at: string, name: string, given: string[], options: SendOptions & AbiOptions, command) => {
      await sendInvocation(contextOf(command), options, context =>
        functionCall(context, at, name, given, options, findAbi),
      );
    });
  registerProof(contract);
}

async function deployment(context: Context, file: string, given: string[], options: AbiOptions): Promise<Invocation> {
  const { abi, bytecode } = readArtifact(file, options.contract);
  if (bytecode === '0x') throw artifactFault(file, 'has no code: it is an interface, abstract, or a bare ABI');
  if (bytecode.includes('__'))
    throw artifactFault(file, 'needs libraries linked into it, which Hardhat and Foundry do');
  if (!/^0x([\da-f]{2})+$/i.test(bytecode)) throw artifactFault(file, 'has code that is not hex');
  const { encodeDeployment } = await import('./abi.ts');
  const [data, accounts] = await withAddresses(context, read => encodeDeployment(abi, bytecode as Hex, given, read));
  return { abi, to: null, data, value: options.value ?? 0n, accounts };
}

async function transactionGas({ rpc }: Context): Promise<Hex> {
  const { parameters } = unwrap(await rpc.call('validator_getParameters', {}));
  const { value } = parameters.find(({ name }) => name === 'contracts.gasMax')!;
  return `0x${value.toString(16)}`;
}

async function sendInvocation(
  context: Context,
  options: SendOptions,
  prepare: (context: Context) => Promise<Invocation>,
): Promise<void> {
  const { decodeLog, revertText } = await import('./abi.ts');
  let invocation: Invocation;
  function describeReceipt({ events }: FinalReceipt) {
    const { abi, decodeResult } = invocation;
    const { created, output, gasUsed, logs } = runIn(events)!;
    const isCut = bytesOf(output).length === CHUNK_BYTES;
    if (isCut) context.output.warn(`a receipt keeps only ${CHUNK_BYTES} bytes of a result: use quorate contract call`);
    const outcome = decodeResult ? { result: isCut ? output : decodeResult(output) } : { address: created };
    return { ...outcome, gasUsed, logs: logs.map(log => decodeLog(abi, log)) };
  }
  // Only this command has the ABI for a custom error.
  const REVERTED = async ({ concerns }: Fields) =>
    `the contract has reverted with ${revertText(invocation.abi, concerns as Hex)}`;
  const clis = context.modules.clis.map(module =>
    module.name === 'evm' ? { ...module, reasons: { REVERTED } } : module,
  );
  await send({ ...context, modules: { ...context.modules, clis }, describeReceipt }, options, async synced => {
    invocation = await prepare(synced);
    // With these, the transaction meets another state than the present one, or may have changed it already.
    const isForNow = options.once === undefined && options.after === undefined && options.offline === undefined;
    if (isChecked(synced.options) && isForNow)
      await tryOut(synced, invocation, options.wallet, await transactionGas(synced));
    return [...linking(invocation.accounts), callOperation(invocation)];
  });
}
