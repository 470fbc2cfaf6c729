import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import type { Filter, Topics } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { subscribe } from '../../client/rpc/subscribe.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { isOwnRefusal } from '../../client/transactions/refusals.ts';
import { waitUntilFinal } from '../../client/transactions/submit.ts';
import { addSignature } from '../../client/transactions/transaction.ts';
import { genesisIdIn, parseTransactionFile } from '../../client/transactions/transaction-file.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { isHash, type TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { readText } from '../input/input-files.ts';
import { integer, parseAddress, parseDuration, parseHash } from '../input/parse.ts';
import { AttemptFiles } from '../ledger/attempt-files.ts';
import { readGenesis } from '../ledger/chain-info.ts';
import { keepTrying } from '../ledger/keep-trying.ts';
import { selectSynced, unlessDown } from '../ledger/nodes.ts';
import { writeProof } from '../ledger/proof.ts';
import { timeoutOption, writeSigned } from '../ledger/send.ts';
import { depthText, inclusionListener, printReceipt, submit } from '../ledger/submit.ts';
import { type Modules, moduleOf } from '../module-cli.ts';
import {
  displayOf,
  fieldsOf,
  toDisplayValue,
  type UnitOf,
  unitsOfGenesis,
  unitsOfNode,
} from '../output/display-values.ts';
import { indentedText } from '../output/indented-text.ts';
import { printable } from '../output/layout.ts';
import { PASSPHRASE_OPTION, type PassphraseOptions } from '../wallet/passphrase.ts';
import { openSignatory } from '../wallet/store.ts';

const WAIT_MS = 60_000;

export function registerTx(program: Command): void {
  const tx = program.command('tx').description('send, inspect, sign and prove transactions');
  tx.command('submit <file>')
    .description('send a signed transaction and wait until it is final; sending it again is safe')
    .addHelpText('after', '\nExample:\n  quorate tx submit payment.json')
    .addOption(timeoutOption())
    .action(async (file: string, { timeout }: { timeout: number }, command: Command) => {
      const { signed, genesisId } = readSigned(file);
      await submit(await selectSynced(contextOf(command)), signed, genesisId, timeout);
    });
  tx.command('show <file>')
    .description('show what a signed transaction does, and who signed it')
    .option(...GENESIS_OPTION)
    .addHelpText('after', '\nExample:\n  quorate tx show payment.json')
    .action(async (file: string, options: ReadOptions, command: Command) => {
      const context = contextOf(command);
      const { signed } = readSigned(file);
      const text = context.output.json ? '' : await contentText(context, signed, options);
      context.output.answer(contentOf(signed, context.modules), () => text);
    });
  tx.command('sign <file>')
    .description('show what a transaction does, and add a signature, for accounts that need several')
    .option(...GENESIS_OPTION)
    .requiredOption('--wallet <name>', 'the wallet that signs')
    .option(...PASSPHRASE_OPTION)
    .option('--out <file>', 'the file to write (default: stdout)')
    .addHelpText('after', '\nExample:\n  quorate tx sign payment.json --wallet bob --out signed.json')
    .action(async (file: string, options: SignOptions, command: Command) => {
      const context = contextOf(command);
      const { output } = context;
      const { signed: unsigned, genesisId } = readSigned(file);
      // Show the content before asking for the passphrase: nobody should sign what they have not seen.
      if (!output.json) output.note(await contentText(context, unsigned, options));
      const { key } = await openSignatory(context, options.wallet, options);
      writeSigned(output, await addSignature(unsigned, key), genesisId, options.out ?? true);
    });
  tx.command('get <id>')
    .description('show a transaction with its status and receipt')
    .addHelpText('after', '\nExample:\n  quorate tx get 98d05a26…')
    .action(async (id: string, _options, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const known = unwrap(await rpc.call('tx_get', { id: await idOf(context, id) }));
      const { status, depth, finalityDepth } = known;
      const shown = status === 'included' ? { ...known, status: depthText({ depth: depth!, finalityDepth }) } : known;
      const explained = await Promise.all(
        context.modules.clis.map(module => module.explain?.(rpc, known, output.json)),
      );
      const { receipt, transaction } = known;
      const isOwn = receipt !== null && isOwnRefusal(receipt.code, transaction.operations[receipt.operation]?.kind);
      const fields = output.json ? known : await toDisplayValue(shown, { ...displayOf(context), isOwnRefusal: isOwn });
      const all: object = Object.assign({}, fields, ...explained);
      output.answer(all, () => indentedText(all));
    });
  registerFollow(tx);
  tx.command('wait <id>')
    .description('wait until a transaction is final, and show its receipt')
    .addOption(
      new Option('--timeout <time>', 'how long to wait, such as 30s').argParser(parseDuration).default(WAIT_MS, '60s'),
    )
    .addHelpText('after', '\nExample:\n  quorate tx wait 98d05a26… --timeout 30s')
    .action(async (text: string, { timeout }: { timeout: number }, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const id = await idOf(context, text);
      const { finalityDepth } = unwrap(await rpc.call('chain_getStatus', {}));
      const options = { timeoutMs: timeout, ...inclusionListener(output, finalityDepth) };
      const result = await waitUntilFinal(rpc, id, options);
      if (!result.ok && result.error.code === 'NOT_FINAL_YET')
        throw new FaultError({
          ...result.error,
          hint: await waitHint(rpc, id),
          data: { ...result.error.data, transaction: id },
        });
      await printReceipt(context, unwrap(result), { finalityDepth }).finally(() =>
        new AttemptFiles(context.home).forget(id),
      );
    });
  tx.command('proof <id>')
    .description('write a proof of the transaction and its receipt, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate tx proof 98d05a26… --out payment.proof')
    .action(async (id: string, { out }: { out: string }, command: Command) => {
      const context = contextOf(command);
      writeProof(context.output, out, unwrap(await context.rpc.call('tx_getProof', { id: await idOf(context, id) })));
    });
}

async function idOf({ modules, rpc }: Context, text: string): Promise<TransactionId> {
  for (const { transactionOf } of modules.clis) {
    const id = await transactionOf?.(rpc, text);
    if (id) return id;
  }
  return parseHash(text);
}

/**
 * Suggests what to do about a transaction that is not final. Whether it can still be recorded depends on the time of
 * the latest block, not on any clock.
 */
async function waitHint(rpc: Rpc, id: string): Promise<string> {
  const latest = await rpc.call('chain_getBlock', {});
  const known = await rpc.call('tx_get', { id });
  if (known.ok)
    return (
      `it is valid for blocks up to ${known.value.transaction.validUntil}: ` +
      'run the same command again to keep waiting'
    );
  // A node that began from a snapshot does not know earlier transactions.
  const isSure = known.error.code === 'NOT_FOUND' && known.error.data?.oldestHeight === undefined;
  if (!latest.ok || !isSure) return 'run the same command again to keep waiting';
  const { time } = latest.value.header;
  return (
    `the node does not know this transaction, and its latest block is from ${time}: ` +
    'if the transaction was only valid until an earlier time, it never takes effect'
  );
}

const GENESIS_OPTION = [
  '--genesis <file>',
  'the genesis.json of the network, for the decimals of its tokens where no node can be asked',
] as const;

interface ReadOptions {
  readonly genesis?: string;
}

interface SignOptions extends PassphraseOptions, ReadOptions {
  readonly wallet: string;
  readonly out?: string;
}

function readSigned(file: string): { readonly signed: IdentifiedTransaction; readonly genesisId: string | null } {
  if (isHash(file) && !existsSync(file))
    throw usageError(`${file} is an id, and this command needs a file`, `quorate tx get ${file} shows the transaction`);
  const text = readText(file);
  return { signed: unwrap(parseTransactionFile(text)), genesisId: genesisIdIn(text) };
}

/** Describes only the bytes that are signed: anything else in the file may be false. */
const contentOf = ({ id, body, signatures }: IdentifiedTransaction, modules: Modules) => ({
  id,
  chainId: body.chainId,
  sender: body.sender,
  validUntil: formatTimestamp(body.validUntil),
  after: body.after,
  operations: body.operations.map(operation => fieldsOf(operation, modules)),
  signedBy: signatures.map(({ key }) => publicKeyText(key)),
});

async function contentText(context: Context, signed: IdentifiedTransaction, { genesis }: ReadOptions): Promise<string> {
  const { modules } = context;
  const rpc = unlessDown(context.rpc);
  const unitOf = genesis === undefined ? unitsOfNode(rpc) : unitsOfGenesis(readGenesis(genesis));
  // The node or the genesis may be of another ledger, whose token of the same name has other decimals.
  const ownUnitOf: UnitOf = (token, ledger = signed.body.chainId) => unitOf(token, ledger);
  const content = contentOf(signed, modules);
  const operations = await Promise.all(
    content.operations.map(async fields => {
      const module = moduleOf(modules, String(fields.kind));
      return {
        kind: fields.kind,
        ...(await module?.referredFields?.(fields, genesis === undefined ? rpc : null, modules)),
        ...fields,
      };
    }),
  );
  return indentedText(await toDisplayValue({ ...content, operations }, { modules, unitOf: ownUnitOf }));
}

interface FollowOptions extends Filter {
  readonly from?: number;
}

function registerFollow(tx: Command): void {
  tx.command('follow')
    .description('show transactions as soon as they are final, until Ctrl-C; with --json one per line')
    .option('--from <height>', 'start with this block (default: the next one)', integer(0, Number.MAX_SAFE_INTEGER))
    .option('--sender <address>', 'only transactions from this account', parseAddress)
    .option('--concerns <id>', 'only transactions that involve this account, token, member or event')
    .option('--kind <kind>', 'only transactions with this kind of operation, such as tokens.transfer')
    .option('--succeeded', 'only transactions that succeeded')
    .addHelpText('after', '\nExample:\n  quorate tx follow --from 1 --kind tokens.transfer')
    .action(async ({ from, ...filter }: FollowOptions, command: Command) => {
      const { rpc, urls, output } = contextOf(command);
      const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
      const options = { filter, from: `${from ?? finalHeight + 1}:0`, ...keepTrying(output) };
      for await (const { item } of subscribe(urls, 'transactions', options)) {
        output.answerLine(item, () => printable(lineOf(item)));
        await output.drained();
      }
    });
}

const lineOf = ({ time, height, id, sender, operations, succeeded, code, reason }: Topics['transactions']): string =>
  `${time}  ${height}  ${[...new Set(operations)].join(' ')}${succeeded ? '' : `, refused: ${code}`}  ${sender}  ${id}` +
  (reason === undefined ? '' : `  ${JSON.stringify(reason)}`);
