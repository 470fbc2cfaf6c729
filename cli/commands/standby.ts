import { join } from 'node:path';
import type { Command } from 'commander';
import { publicKeyOf } from '#crypto';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { prepareChange } from '../../node/home/change-config.ts';
import { loadConfig, signerAddressText } from '../../node/home/config.ts';
import { loadHome } from '../../node/home/home.ts';
import { validatorKeyPath } from '../../node/home/keys.ts';
import { administeredNode } from '../auth/own-node.ts';
import { type Context, contextOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { ownRpcUrl } from '../network/directory.ts';
import { checkNewDirectory, createPrivateDirectory } from '../network/new-directory.ts';
import { choosePorts } from '../network/ports.ts';
import { checkNotRunning } from '../network/process.ts';
import { signerSocketIn } from '../network/vault-validator.ts';
import { paragraph } from '../output/help.ts';
import { COMMAND, quoted } from '../output/shell.ts';

/** Longer than a node tries, also with a long view timeout. */
const PROMOTION_WAIT_MS = 60_000;

interface CreateOptions {
  readonly out?: string;
  readonly signerHome?: string;
}

export function registerStandby(node: Command): void {
  const standby = node.command('standby').description('run a second node that takes over when a validator fails');
  standby
    .command('create')
    .description('make the stopped validator of --home a primary, and create its standby and their signer')
    .option('--out <dir>', 'the home of the standby; default: --home with -standby appended')
    .option('--signer-home <dir>', 'the home of the signer, unless there is one; default: --home with -signer appended')
    .addHelpText(
      'after',
      paragraph(
        'For the engines pbft and pos. Moves the validator’s key to the signer, and prints the next steps. See docs/standby.md.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate node standby create --home net/node0')
    .action((options: CreateOptions, command: Command) => create(options, contextOf(command)));
  standby
    .command('promote')
    .description('make a standby the primary, and the primary its standby')
    .addHelpText(
      'after',
      paragraph('Give the node with --home, or with --rpc and a token with the scope admin if it takes tokens.'),
    )
    .addHelpText('after', '\nExample:\n  quorate node standby promote --home net/node0-standby')
    .action(async (_options, command: Command) => {
      const { output } = contextOf(command);
      const { rpc, url } = await administeredNode(command);
      const answer = unwrap(await rpc.call('node_promote', {}, { longPollMs: PROMOTION_WAIT_MS }));
      output.answer(answer, () => `The node at ${url} is the primary ${answer.changed ? 'now' : 'already'}.`);
    });
}

async function create(options: CreateOptions, context: Context): Promise<void> {
  const { home, output } = context;
  const [{ checkHasStandby }, homes, { relateHomes }] = await Promise.all([
    import('../../node/signer/server.ts'),
    import('../../node/composition/standby-home.ts'),
    import('../../node/home/related-homes.ts'),
  ]);
  const primary = loadHome(home, process.env);
  const { validator, genesis, config } = primary;
  if (validator === null)
    throw new FaultError({
      code: 'NOT_A_VALIDATOR',
      message: `${home} is the home of an observer`,
      hint: 'give the home of a validator with --home',
    });
  if (!config.validator.standby) {
    checkNotRunning(home);
    checkHasStandby(await homes.lastEngineOf(primary, await context.modules.loadNode()));
  }
  const out = checkNewDirectory(options.out ?? `${home}-standby`, 'HOME_EXISTS');
  const signerHome =
    'secret' in validator.key ? checkNewDirectory(options.signerHome ?? `${home}-signer`, 'HOME_EXISTS') : null;
  if (signerHome === out) throw usageError('--out and --signer-home are the same', 'give two directories');
  const address = 'secret' in validator.key ? signerSocketIn(signerHome!) : signerAddressText(validator.key);
  const signer = `${publicKeyText(validator.self)}@${address}`;
  const changeConfig = prepareChange(join(home, 'config.toml'), 'validator', { signer, standby: true });
  const [ports] = await choosePorts(0, 1);

  let modules: readonly string[] = [];
  const nodeKey = publicKeyText(
    await createPrivateDirectory(out, 'HOME_EXISTS', async draft => {
      const key = homes.writeStandbyHome(draft, primary, { signer, ports: ports! });
      modules = await homes.copyInstalledCode(draft, primary);
      if (signerHome !== null)
        await createPrivateDirectory(signerHome, 'HOME_EXISTS', inner =>
          homes.writeSignerHome(inner, primary, validator.self),
        );
      return key;
    }),
  );
  if (config.auth.local || config.auth.keys !== null) relateHomes(home, out);
  changeConfig();
  if (signerHome !== null) await homes.removeMovedKey(home, signerHome);

  const rpcUrl = ownRpcUrl(loadConfig(join(out, 'config.toml'), {}));
  const { name = 'NAME', member = 'MEMBER' } =
    genesis.nodes.find(node => node.key === publicKeyOf(primary.nodeKey)) ?? {};
  const wallet = member === 'MEMBER' ? 'WALLET' : member;
  output.answer({ primary: home, standby: out, signer: signerHome, nodeKey, rpcUrl, modules }, () =>
    [
      'Start each of these, in a terminal or as a service:',
      ...(signerHome === null ? [] : [`  ${COMMAND} signer --home ${quoted(signerHome)}`]),
      ...[home, out].map(path => `  ${COMMAND} node start --home ${quoted(path)}`),
      'Admit the standby, with a wallet that manages the member:',
      `  ${COMMAND} members add-node ${nodeKey} --name ${quoted(`${name}-standby`)} --member ${member} --role validator --wallet ${wallet}`,
      ...(signerHome === null ? [] : [`Keep a copy of ${validatorKeyPath(signerHome)}: no backup of a node has it.`]),
      ...(modules.length === 0
        ? []
        : ['The standby has the modules of the primary. Install later ones in both homes.']),
      `The standby answers at ${rpcUrl}, and admits the same callers. Its settings are in ${join(out, 'config.toml')}.`,
    ].join('\n'),
  );
}
