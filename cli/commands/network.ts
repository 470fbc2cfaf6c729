import type { Command } from 'commander';
import { wordsOf } from '../../client/text/enum-words.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { generateMnemonic } from '../../client/wallet/mnemonic.ts';
import { type Wallet, walletFromMnemonic } from '../../client/wallet/wallet.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { contextOf, modulesOf, RPC_URL_DEFAULT } from '../context.ts';
import { integer, parseTokenSymbol } from '../input/parse.ts';
import type { AmendGenesis } from '../module-cli.ts';
import { CODE_BYTES_OPTION } from '../network/contract-options.ts';
import { type CreatedNetwork, createNetwork } from '../network/create.ts';
import { ignoreOwnAddresses, nodeDirectories } from '../network/directory.ts';
import { checkNewDirectory } from '../network/new-directory.ts';
import {
  basicsOf,
  type NetworkBasics,
  type NetworkOptions,
  noteChosenChainId,
  withNetworkOptions,
} from '../network/options.ts';
import { type MemberPlan, type NetworkPlan, withToken } from '../network/plan.ts';
import { checkPortsFree, choosePorts } from '../network/ports.ts';
import { runningPid, stopNode } from '../network/process.ts';
import { type NodeState, networkStatus } from '../network/status.ts';
import { networkUp } from '../network/up.ts';
import { paragraph } from '../output/help.ts';
import { indentedText } from '../output/indented-text.ts';
import { fieldTable, pairsText, table } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { COMMAND, quoted, settingOf } from '../output/shell.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { givenNewPassphrase, type PassphraseOptions, passphraseSource } from '../wallet/passphrase.ts';
import { saveWallet } from '../wallet/store.ts';

/** Each node is a process on this machine. A typing error such as 4000 would exhaust its memory. */
const NODES_MAX = 100;

export const BASE_PORT_OPTION = [
  '--base-port <port>',
  'first port of the first node, which uses three; the next node has ports 10 above, and so on; 0 picks free ports',
  integer(0, 65_535),
  7400,
] as const;
/** What the treasury of a new network holds: a million tokens with two decimals. */
const TREASURY_BASE_UNITS = 100_000_000n;
/** A million ether, if that is a token of its own. */
const TREASURY_WEI = 10n ** 24n;

export function registerNetwork(program: Command): void {
  const network = program
    .command('network')
    .description('create and run a network of several nodes on this machine')
    .hook('preAction', ignoreOwnAddresses);
  registerCreate(network);
  network
    .command('up <dir>')
    .description('start all nodes that are not running, and wait until they are ready')
    .addHelpText(
      'after',
      paragraph(
        'Each node is a process of its own, with node.log and node.pid in its home. ' +
          'If one fails, the others keep running. Ctrl-C ends this command, not the nodes.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate network up net')
    .action(async (directory: string, _options, command: Command) => up(directory, contextOf(command).output));
  network
    .command('down <dir>')
    .description('stop all nodes, and wait until they have stopped')
    .addHelpText('after', paragraph('A node is killed after 20 seconds, and on Windows at once. It loses no data.'))
    .addHelpText('after', '\nExample:\n  quorate network down net')
    .action(async (directory: string, _options, command: Command) => down(directory, contextOf(command).output));
  network
    .command('status <dir>')
    .description('show the status of each node')
    .addHelpText('after', '\nExample:\n  quorate network status net')
    .action(async (directory: string, _options, command: Command) => {
      const nodes = await networkStatus(directory, contextOf(command).credentials);
      contextOf(command).output.answer({ nodes }, () => statusTable(nodes));
    });
}

interface CreateOptions extends PassphraseOptions, NetworkOptions {
  readonly validators: number;
  readonly out: string;
  readonly basePort: number;
  readonly ether?: string;
  readonly codeBytesMax?: number;
}

function registerCreate(network: Command): void {
  const extensions = modulesOf(network).clis.flatMap(({ genesis }) => genesis ?? []);
  const command = withNetworkOptions(network.command('create'))
    .description('create the genesis, keys, settings and wallets of a new network')
    .option('--validators <n>', 'number of nodes, each of its own member', integer(1, NODES_MAX), 4)
    .requiredOption('--out <dir>', 'the directory to create')
    .option(...BASE_PORT_OPTION)
    .option(
      '--ether <symbol>',
      'the token that contracts know as ether: QRT, or a new one with 18 decimals',
      parseTokenSymbol,
    )
    .option(...CODE_BYTES_OPTION)
    .option(
      '--passphrase-file <file>',
      'file with the passphrase of the wallets (default: QUORATE_PASSPHRASE, or a random one, which is printed)',
    )
    .addHelpText(
      'after',
      paragraph(
        'Creates the home of each node in nodeI/, and in wallets/ one for each organisation (org0, org1, ' +
          '…) and the treasury, which holds 1,000,000.00 QRT. org0 administers the network. Nothing is overwritten. ' +
          'With another --base-port, other commands need the QUORATE_RPC that is printed.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate network create --validators 4 --engine pbft --out net')
    .action(async (options: CreateOptions, command: Command) => {
      const { output } = contextOf(command);
      await create(
        options,
        extensions.flatMap(({ run }) => run(options, output) ?? []),
        output,
      );
    });
  for (const option of extensions.flatMap(each => each.options())) command.addOption(option);
}

async function create(options: CreateOptions, amendments: readonly AmendGenesis[], output: Output): Promise<void> {
  const { validators, basePort, out } = options;
  const basics = basicsOf(options);
  checkNewDirectory(out, 'NETWORK_EXISTS');
  if (basePort !== 0) await checkPortsFree(await choosePorts(basePort, validators));
  const given = givenNewPassphrase(options);
  const passphrase = given ?? generateMnemonic(randomBytes).split(' ').slice(0, 6).join(' ');
  const organisations: NamedWallet[] = [];
  for (let i = 0; i < validators; i++) organisations.push({ name: `org${i}`, wallet: await newWallet() });
  const treasury = { name: 'treasury', wallet: await newWallet() };
  const all = [...organisations, treasury];
  const usual = planOf(basics, organisations, treasury);
  // An import takes these options itself, and brings the holders of its ether.
  const plan = amendments.length > 0 ? usual : withContractOptions(usual, options, treasury);
  const imported: Record<string, unknown> = {};
  const created = await createNetwork(out, plan, {
    validators,
    basePort,
    async amendGenesis(path) {
      for (const amend of amendments) Object.assign(imported, await amend(path));
    },
    async saveWallets(home) {
      const showProgress = output.progress('Making wallets', all.length);
      for (const [i, { name, wallet }] of all.entries()) {
        await saveWallet(home, name, wallet, passphrase);
        showProgress(i + 1);
      }
    },
  });
  noteChosenChainId(options, output);
  const passphraseText =
    given === null
      ? `The passphrase of these wallets, which is not stored anywhere:\n  ${passphrase}`
      : `The passphrase of these wallets: ${passphraseSource(options)}`;
  const json = createdJson(created, all, given === null ? passphrase : null);
  const text = createdText(created, all, passphraseText, out);
  if (amendments.length === 0) output.answer(json, () => text);
  else output.answer({ ...json, imported }, () => `${indentedText({ imported })}\n\n${text}`);
}

const newWallet = async (): Promise<Wallet> => unwrap(await walletFromMnemonic(generateMnemonic(randomBytes)));

/**
 * Each organisation runs one validator and manages itself. The first one also administers the network and owns the
 * treasury.
 */
function planOf(
  basics: NetworkBasics,
  organisations: readonly NamedWallet[],
  { wallet: treasury }: NamedWallet,
): NetworkPlan {
  const members = organisations.map(({ name, wallet }, i): MemberPlan => {
    const roles = ROLES.filter(role => role !== 'administer' || i === 0);
    const accounts = [{ keys: [wallet.publicKey], roles }];
    if (i === 0) accounts.push({ keys: [treasury.publicKey], roles: ['submit'] });
    return { id: name, name: `Organisation ${i}`, roles, accounts };
  });
  const holders = [{ address: treasury.address, amount: TREASURY_BASE_UNITS }];
  const token = { symbol: 'QRT', name: 'Quorate Token', decimals: 2, admins: [treasury.address], holders };
  return withToken({ ...basics, members }, token);
}

function withContractOptions(
  plan: NetworkPlan,
  { ether, codeBytesMax }: CreateOptions,
  { wallet: { address } }: NamedWallet,
): NetworkPlan {
  if (ether === undefined && codeBytesMax === undefined) return plan;
  const evm = { ether, codeBytesMax };
  if (ether === undefined || plan.tokens.some(({ symbol }) => symbol === ether)) return { ...plan, evm };
  const holders = [{ address, amount: TREASURY_WEI }];
  const token = { symbol: ether, name: 'Ether', decimals: 18, admins: [address], holders };
  return { ...plan, evm, tokens: [...plan.tokens, token] };
}

type NamedWallet = { readonly name: string; readonly wallet: Wallet };

/** `passphrase` is null if the user has chosen it: then it must not appear in the output. */
const createdJson = (created: CreatedNetwork, wallets: readonly NamedWallet[], passphrase: string | null) => ({
  directory: created.directory,
  chainId: created.genesis.chainId,
  genesisId: created.genesisId,
  engine: created.genesis.consensus.engine,
  params: allParams(created.genesis),
  limits: created.genesis.limits,
  nodes: created.nodes,
  wallets: wallets.map(({ name, wallet }) => ({ name, address: wallet.address })),
  passphrase,
});

const allParams = ({ consensus: { params, own } }: Genesis) => ({ ...params, ...own });

function createdText(
  { directory, genesis, genesisId, nodes }: CreatedNetwork,
  wallets: readonly NamedWallet[],
  passphraseText: string,
  out: string,
): string {
  return [
    fieldTable([
      ['network', genesis.chainId],
      ['genesis', genesisId],
      ['engine', `${genesis.consensus.engine} ${pairsText(allParams(genesis))}`],
      ['limits', pairsText(genesis.limits)],
      ['directory', directory],
    ]),
    table(
      ['node', 'peers', 'rpc', 'metrics'],
      nodes.map(({ name, ports }) => [name, ports.peer, `http://127.0.0.1:${ports.rpc}`, ports.metrics]),
    ),
    table(
      ['wallet', 'address'],
      wallets.map(({ name, wallet }) => [name, wallet.address]),
    ),
    passphraseText,
    `Start it:\n  ${COMMAND} network up ${quoted(out)}`,
    ...addressNote(nodes[0]!.ports.rpc),
  ].join('\n\n');
}

/** The other commands call the default address, where another network may answer. */
function addressNote(port: number): string[] {
  const url = `http://127.0.0.1:${port}`;
  return url === RPC_URL_DEFAULT ? [] : [`Let the other commands call it:\n  ${settingOf('QUORATE_RPC', url)}`];
}

async function up(directory: string, output: Output): Promise<void> {
  const nodes = nodeDirectories(directory);
  const noteRunning = () => {
    if (nodes.some(({ home }) => runningPid(home) !== null))
      output.note(`Nodes are still running. To stop them:\n  ${COMMAND} network down ${quoted(directory)}`);
  };
  using _listening = onTerminationSignal(noteRunning);
  try {
    const ready = await networkUp(directory, output.progress('Waiting for nodes', nodes.length));
    output.answer({ nodes: ready }, () =>
      table(
        ['node', 'process', 'rpc', ''],
        ready.map(({ name, pid, rpcUrl, alreadyRunning }) => [
          name,
          pid,
          rpcUrl,
          alreadyRunning ? 'already running' : 'ready',
        ]),
      ),
    );
  } catch (error) {
    noteRunning();
    throw error;
  }
}

async function down(directory: string, output: Output): Promise<void> {
  const nodes = await Promise.all(
    nodeDirectories(directory).map(async ({ name, home }) => ({ name, outcome: await stopNode(home) })),
  );
  for (const { name, outcome } of nodes)
    if (outcome === 'killed') output.note(`warning: ${name} did not stop in time and was killed; no data was lost`);
  output.answer({ nodes }, () =>
    table(
      ['node', ''],
      nodes.map(({ name, outcome }) => [name, wordsOf(outcome)]),
    ),
  );
}

function statusTable(nodes: readonly NodeState[]): string {
  return table(
    ['node', 'process', 'rpc', 'height', 'final', 'behind', ''],
    nodes.map(node => [
      node.name,
      node.pid ?? '-',
      node.rpcUrl ?? '-',
      node.status?.height ?? '-',
      node.status?.finalHeight ?? '-',
      node.status?.blocksBehind ?? '-',
      stateText(node),
    ]),
  );
}

function stateText({ pid, reasons, otherNetworkGenesisId: other }: NodeState): string {
  if (other !== null) return `a node of another network answers there (genesis ${other.slice(0, 8)}…)`;
  if (reasons === null) return pid === null ? 'stopped' : 'does not answer';
  return reasons.length === 0 ? 'ready' : `not ready: ${reasons.join(', ')}`;
}
