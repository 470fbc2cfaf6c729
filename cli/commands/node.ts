import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import v8 from 'node:v8';
import { Argument, type Command, Option } from 'commander';
import { publicKeyOf } from '#crypto';
import type { NodeInfo, NodeLiveness, ParameterValue, ProposalState, ValidatorState } from '../../client/api.ts';
import { everyItem } from '../../client/reading/pages.ts';
import { unreachableFault } from '../../client/rpc/node-faults.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { configText, LOG_LEVELS } from '../../node/home/config.ts';
import { copyStateFile, readStateFile, stateFileOf } from '../../node/home/imported-state.ts';
import { createValidatorKey } from '../../node/home/keys.ts';
import { createKey } from '../../server/key-file.ts';
import { administeredNode } from '../auth/own-node.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { readTextBytes } from '../input/input-files.ts';
import { nodesAt } from '../ledger/nodes.ts';
import { configOf, ownRpcUrl } from '../network/directory.ts';
import { createPrivateDirectory } from '../network/new-directory.ts';
import { acquirePidFile, checkNotRunning, listeningText } from '../network/process.ts';
import { readiness } from '../network/readiness.ts';
import { prepareVaultValidator, signerFields, signerSteps, writeVaultValidator } from '../network/vault-validator.ts';
import { paragraph } from '../output/help.ts';
import { indentedText } from '../output/indented-text.ts';
import { fieldTable, printable, table } from '../output/layout.ts';
import type { Output } from '../output/output.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { registerBackup } from './backup.ts';
import { registerStandby } from './standby.ts';

export function registerNode(program: Command): void {
  const node = program.command('node').description('create, run, query, verify and back up a node');
  node
    .command('create')
    .description('create the keys and settings of a new node in --home, and print its public keys')
    .option('--observer', 'create an observer, which has no validator key and does not vote')
    .option(
      '--genesis <file>',
      'the genesis.json of its network, which is copied to --home with its genesis.state, if any',
    )
    .addOption(
      new Option(
        '--vault-key <name>',
        'keep the validator key in the vault of VAULT_ADDR, such as transit/node0, and create a signer for it; see docs/vault.md',
      ).conflicts('observer'),
    )
    .option('--signer-home <dir>', 'with --vault-key, the home of the signer; default: --home with -signer appended')
    .addHelpText(
      'after',
      paragraph(
        'The directory must be empty. The node listens on this machine only, until quorate genesis join, or you, ' +
          'set network.listen in its config.toml. That command also installs genesis.json.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate node create --home node4 --genesis genesis.json')
    .action(create);
  node
    .command('start')
    .description('run the node of --home until Ctrl-C or SIGTERM')
    .option(
      '--votes-lost',
      'vote although the record of earlier votes is lost; read "Lost votes" in docs/recovery.md first',
    )
    .addHelpText('after', '\nExample:\n  quorate node start --home net/node0')
    .action((options: { votesLost?: true }, command: Command) => start(contextOf(command), options.votesLost === true));
  node
    .command('status')
    .description('show the identity, status and peers of a node, the parameters in force and the open proposals')
    .addHelpText('after', '\nExample:\n  quorate node status --rpc http://127.0.0.1:7401')
    .action(async (_options, command: Command) => {
      const { urls, clients, output } = contextOf(command);
      const { rpc } = nodesAt({ urls, clients, consistency: 'local' });
      const status = unwrap(await rpc.call('chain_getStatus', {}));
      const info = await infoOf(rpc, status.faultModel);
      const peers = unwrap(await everyItem(rpc, 'node_getPeers', {}));
      const validators = unwrap(await everyItem(rpc, 'validator_list', {}));
      const answer = { chain: status, ...(await governanceOf(rpc)), node: info, peers };
      output.answer(answer, () => indentedText(withNames(answer, validators)));
    });
  registerHealth(node);
  registerNodeMembers(node);
  node
    .command('log-level')
    .description('show or change the lowest level that a running node logs, until its next start')
    .addArgument(new Argument('[level]', 'the new level').choices(LOG_LEVELS))
    .addHelpText(
      'after',
      paragraph('Give the node with --home, or with --rpc and a token with the scope admin if it takes tokens.'),
    )
    .addHelpText('after', '\nExample:\n  quorate node log-level debug --rpc http://127.0.0.1:7401')
    .action(async (level: (typeof LOG_LEVELS)[number] | undefined, _options, command: Command) => {
      const { output } = contextOf(command);
      const { rpc } = await administeredNode(command);
      const answer = unwrap(await rpc.call('node_setLogLevel', level === undefined ? {} : { level }));
      output.answer(answer, () => (level === undefined ? answer.level : `${answer.previous} → ${answer.level}`));
    });
  node
    .command('verify')
    .description('verify the data of the stopped node of --home by executing every block again')
    .addHelpText(
      'after',
      paragraph(
        'Checks hash links, roots, signatures, certificates or proof of work, receipts, indexes, ' +
          'the history tree and the states of the last 128 heights. Lists up to 100 faults, and repairs nothing. ' +
          'The node must have all blocks.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate node verify --home net/node0')
    .action(verify);
  registerBackup(node);
  registerStandby(node);
}

/** A follower under `raft` or `paxos` hears only from its leader, so it has to ask who is missing. */
async function infoOf(rpc: Rpc, faultModel: string): Promise<NodeInfo> {
  const info = unwrap(await rpc.call('node_getInfo', {}));
  if (faultModel !== 'crash' || info.validatorKey === null) return info;
  const others = unwrap(await rpc.call('node_pollValidators', {})).silent.filter(key => key !== info.validatorKey);
  return { ...info, consensus: { ...info.consensus, missing: [...new Set([...info.consensus.missing, ...others])] } };
}

interface Governance {
  readonly parameters: Record<string, number>;
  readonly scheduled: readonly { readonly from: number; readonly values: Record<string, number> }[];
  readonly proposals: readonly ProposalState[];
}

async function governanceOf(rpc: Rpc): Promise<Governance> {
  const [inForce, proposals] = await Promise.all([
    rpc.call('validator_getParameters', {}),
    everyItem(rpc, 'validator_listProposals', {}),
  ]);
  const { parameters, scheduled } = unwrap(inForce);
  const byName = (values: readonly ParameterValue[]) =>
    Object.fromEntries(values.map(({ name, value }) => [name, value]));
  return {
    parameters: byName(parameters),
    scheduled: scheduled.map(({ from, values }) => ({ from, values: byName(values) })),
    proposals: unwrap(proposals),
  };
}

/** Adds the name and the member of each validator to its key, wherever the key occurs in `answer`. */
function withNames(answer: object, validators: readonly ValidatorState[]): unknown {
  const named = new Map(validators.map(({ key, name, member }) => [key, `${key} ${name} of ${member}`]));
  return JSON.parse(JSON.stringify(answer), (_field, value) => named.get(value) ?? value);
}

interface CreateOptions {
  readonly observer?: true;
  readonly genesis?: string;
  readonly vaultKey?: string;
  readonly signerHome?: string;
}

/** Creates the home with which an organisation joins a network of others. Its keys never leave this home. */
async function create({ observer, genesis, vaultKey, signerHome }: CreateOptions, command: Command): Promise<void> {
  const { home, output } = contextOf(command);
  if (signerHome !== undefined && vaultKey === undefined)
    throw usageError('--signer-home is only for a key in a vault', 'give --vault-key too');
  const genesisText = genesis === undefined ? null : readTextBytes(genesis);
  const state = genesisText && unwrap(parseGenesis(genesisText)).evm?.state;
  if (state) readStateFile(stateFileOf(genesis!), state.hash);
  const vaulted = vaultKey === undefined ? null : await prepareVaultValidator({ home, output }, vaultKey, signerHome);
  const { nodeKey, validatorKey } = await createPrivateDirectory(home, 'HOME_EXISTS', async draft => {
    const keys = {
      nodeKey: publicKeyText(publicKeyOf(createKey(join(draft, 'keys', 'node.key')))),
      validatorKey: observer
        ? null
        : publicKeyText(vaulted?.reference.publicKey ?? publicKeyOf(createValidatorKey(draft))),
    };
    const signer = vaulted && { validator: { signer: vaulted.setting } };
    writeFileSync(
      join(draft, 'config.toml'),
      configText({ network: { listen: '127.0.0.1:7400', peers: [] }, ...signer }),
    );
    if (genesisText !== null) writeFileSync(join(draft, 'genesis.json'), genesisText);
    if (state) copyStateFile(genesis!, draft);
    if (vaulted) await writeVaultValidator(draft, vaulted, genesisText);
    return keys;
  });
  output.answer(
    { home, nodeKey, validatorKey, ...(vaulted && signerFields(vaulted)) },
    () =>
      fieldTable([
        ['home', home],
        ['nodeKey', `${nodeKey}  for members add-node, and "nodes" in genesis.json`],
        [
          'validatorKey',
          validatorKey === null ? '-' : `${validatorKey}  for validators propose add, and "validators" in genesis.json`,
        ],
      ]) + (vaulted ? `\n\n${signerSteps(vaulted, genesisText !== null)}` : ''),
  );
}

/**
 * The most that the heap may grow between collections, in percent. `node start` subtracts a random number below
 * HEAP_GROWTH_SPREAD: validators do the same work, so with equal heaps all of them would collect garbage after the same
 * block. It is set only after all code is loaded, because the compile cache is valid only for the flags under which the
 * code was loaded.
 */
const HEAP_GROWTH_MAX = 110;
const HEAP_GROWTH_SPREAD = 22;

/** How long a node that had to stop may take to close everything. */
const CLOSE_TIMEOUT_MS = 10_000;

async function start({ home, modules, output }: Context, votesLost: boolean): Promise<void> {
  const release = acquirePidFile(home);
  // While the node is starting, a signal ends it at once; nothing is lost by that.
  onTerminationSignal(() => release(false));
  let hasStarted = false;
  // Do not end on SIGHUP. It asks a daemon to read its settings again, which a node cannot do, or says that its
  // terminal was closed.
  process.on('SIGHUP', () => {});
  try {
    const [{ startNode }, nodeModules] = await Promise.all([import('../../node/node.ts'), modules.loadNode()]);
    // If two processes start at once, both find no other one. By now the pid file names the last of them.
    checkNotRunning(home);
    const running = await startNode({ home, modules: nodeModules, votesLost });
    hasStarted = true;
    v8.setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_MAX - Math.floor(Math.random() * HEAP_GROWTH_SPREAD)}`);
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, running.stop);
    // Do not write this to stdout: programs that read the log there expect only JSON.
    output.note(`${listeningText(home)} ${running.current.rpcUrl}`);
    await running.stopped;
  } catch (error) {
    // Exit even if a part of the stopped node does not close.
    setTimeout(() => process.exit(), CLOSE_TIMEOUT_MS).unref();
    throw error;
  } finally {
    release(hasStarted);
  }
}

async function verify(_options: unknown, command: Command): Promise<void> {
  const { home, modules, output } = contextOf(command);
  checkNotRunning(home);
  const { verifyStore } = await import('../../node/audit/store-verification.ts');
  const bars = new Map<string, ReturnType<Output['progress']>>();
  const show = (title: string, done: number, total = done): void =>
    bars.getOrInsertComputed(title, () => output.progress(title, total))(done);
  const verification = await verifyStore(
    home,
    await modules.loadNode(),
    (height, total) => show('Checking blocks', height, total),
    (step, done, total) =>
      show(step === 'migration' ? 'Migrating the database' : 'Deleting its former indexes', done, total),
  );
  const { findings, complete, ...checked } = verification;
  const lines = findings.map(({ code, height, message }) => printable(`height ${height}: ${code}: ${message}`));
  if (lines.length === 0) lines.push('Everything is in order.');
  if (checked.height > checked.finalHeight)
    lines.push(`The node stopped before it recorded whether block ${checked.height} is final. It was checked too.`);
  if (!complete) lines.push('Verification stopped early, so there may be more problems.');
  output.answer(verification, () => [indentedText(checked), ...lines].join('\n'));
  const [first] = findings;
  if (first !== undefined && findings.every(({ code }) => code === 'SIGNATURE_INVALID'))
    throw new FaultError({
      code: 'SIGNATURE_INVALID',
      message:
        'the network has recorded transactions that their senders did not sign, ' +
        `the first at height ${first.height}`,
      hint:
        'keep the data and tell the other members: ' +
        'their nodes have the same blocks, which a validator has filled without checking',
    });
  if (first !== undefined)
    throw new FaultError({
      code: 'STORE_DAMAGED',
      message:
        `${findings.length} ${findings.length === 1 ? 'problem' : 'problems'} found, ` +
        `the first at height ${first.height}`,
      hint:
        'move data/level to another place and start the node: it keeps its votes and fetches the blocks from its ' +
        'peers; without peers that have the blocks, restore a backup',
    });
}

/** A node under load must not be taken for dead. */
const ANSWER_MS = 10_000;

/** The probe for containers and supervisors, with or without TLS. */
function registerHealth(node: Command): void {
  node
    .command('health')
    .description('exit with 0 if the node of --home is ready, and with 1 if not; needs no token or certificate')
    .option('--live', 'exit with 0 if it answers at all')
    .addHelpText('after', '\nExample:\n  quorate node health --home net/node0')
    .action(({ live }: { readonly live?: true }, command: Command) => probe(live === true, contextOf(command)));
}

/** A probe sends no secret, and a certificate that has expired is no reason to restart a validator. */
async function fetchUnverified(): Promise<typeof fetch> {
  const { fetchWith } = await import('../auth/undici.ts');
  return fetchWith({ rejectUnauthorized: false });
}

async function probe(isLiveEnough: boolean, { home, output }: Context): Promise<void> {
  const config = configOf(home);
  const url = ownRpcUrl(config);
  const answer = await readiness(url, config.tls.certificate === null ? fetch : await fetchUnverified(), ANSWER_MS);
  if (answer === null) throw new FaultError(unreachableFault(url, 'no answer', 'start the node, or read its log'));
  const { reasons } = answer;
  const ready = reasons.length === 0;
  if (!ready && !isLiveEnough)
    throw new FaultError({
      code: 'NOT_READY',
      message: reasons.join('; '),
      hint: 'quorate doctor looks for the cause',
    });
  output.answer({ url, ready, reasons }, () => (ready ? 'ready' : `live, but not ready: ${reasons.join('; ')}`));
}

const COLUMNS = ['name', 'member', 'role', 'state', 'last seen', 'height', 'version', 'clock'];

const rowOf = ({ name, member, role, state, lastSeen, height, version, clockAheadMs }: NodeLiveness): string[] => [
  name,
  member,
  role,
  state,
  lastSeen?.replace(/\.\d+Z$/, 'Z') ?? 'never',
  `${height ?? '-'}`,
  version ?? '-',
  clockAheadMs === null ? '-' : `${clockAheadMs > 0 ? '+' : ''}${clockAheadMs} ms`,
];

function registerNodeMembers(node: Command): void {
  node
    .command('members')
    .description('show which of the registered nodes are alive, as a node sees them')
    .addHelpText(
      'after',
      paragraph(
        'A node is alive, suspect (it has missed a probe), failed, or has left (it was stopped cleanly). ' +
          'The clock is that of its machine, compared with that of the node that you ask.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate node members --rpc http://127.0.0.1:7401')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const nodes = unwrap(await everyItem(rpc, 'node_getMembers', {})).toSorted(
        (a, b) => compareText(a.member, b.member) || compareText(a.name, b.name),
      );
      output.answer({ nodes }, () => table(COLUMNS, nodes.map(rowOf)));
    });
}
