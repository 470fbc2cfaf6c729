import type { Command } from 'commander';
import { FaultError } from '../../ledger/types/errors.ts';
import { lastFault } from '../../node/home/home.ts';
import { ownNode } from '../auth/own-node.ts';
import { type Context, contextOf } from '../context.ts';
import { examineAccess } from '../doctor/access.ts';
import { clientFor, compareWithNode, examineNode, examinePeers, examineSigner } from '../doctor/connections.ts';
import { dataVolumePath, examineFiles, examineLastRun } from '../doctor/files.ts';
import { type Finding, unknown } from '../doctor/finding.ts';
import { examineMachine } from '../doctor/machine.ts';
import { runningPid } from '../network/process.ts';
import { paragraph } from '../output/help.ts';
import { table } from '../output/layout.ts';

export function registerDoctor(program: Command): void {
  program
    .command('doctor')
    .description('check the node of --home and its machine for problems, before it starts or while it runs')
    .addHelpText(
      'after',
      paragraph(
        'Changes nothing. Run it as the user of the node, with the same environment. A fault keeps the node from ' +
          'its work, and the exit code is 1. A warning is likely to cause trouble later, and unknown was not checked.',
      ),
    )
    .addHelpText(
      'after',
      paragraph(
        'With --rpc and the address of another node, also compares genesis, successions and clock with that node, ' +
          'and asks it which modules the network needs. ' +
          'Finds damage that would prevent a start; only node verify finds it in old blocks.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate doctor --home net/node0')
    .action(async (_options: unknown, command: Command) => {
      const context = contextOf(command);
      const { home, urls, output } = context;
      // The settings contain the address of the node itself, so an address given with --rpc is that of another node.
      const others = command.getOptionValueSourceWithGlobals('rpc') === 'cli' ? urls : [];
      const findings = await examine(context, others);
      output.answer({ home, findings }, () => table(['', 'check', ''], findings.map(line)));
      const faults = findings.filter(finding => finding.state === 'fault').map(finding => finding.check);
      if (faults.length > 0)
        throw new FaultError({
          code: 'DOCTOR_FOUND_FAULTS',
          message: `faults found: ${faults.join(', ')}`,
          hint: 'fix what is listed above, then run this command again',
        });
    });
}

const ABSENT_FROM_GENESIS = ['NOT_IN_GENESIS', 'NO_VALIDATOR_YET'];

async function examine({ home, credentials, modules }: Context, others: readonly string[]): Promise<Finding[]> {
  const examined = { home, lastFault: lastFault(home) };
  const examinations = await Promise.all(modules.clis.flatMap(module => module.examine?.(examined) ?? []));
  const { config, genesis, keys, findings } = await examineFiles(home, modules, state => {
    for (const each of examinations) each.readState(state);
  });
  if (config === null) return [...findings, ...examineLastRun(home, findings)];
  const access = await examineAccess(home, config);
  const own = access.some(({ state }) => state === 'fault') ? null : await ownNode(home, config, credentials);
  const node = keys && genesis && own ? await examineNode(home, config, keys.nodeKey, own) : [];
  const stopped = runningPid(home) === null ? keys : null;
  const compared = genesis ? await Promise.all(others.map(url => compareWithNode(url, genesis, stopped))) : [];
  // The ledger knows better than the genesis file which keys are new.
  const isLedgerKnown = compared.flat().some(finding => finding.check === 'admission');
  const isClockKnown = others.length > 0 || node.some(finding => finding.check === 'clock');
  const answering = own && node.some(finding => finding.check === 'health') ? clientFor(own) : null;
  // What a node of another network needs says nothing about this one.
  const related = others
    .filter((_, i) => compared[i]?.every(finding => finding.check !== 'genesis'))
    .map(url => clientFor({ urls: [url] }));
  const ofModules = (await Promise.all(examinations.map(each => each.finish(answering, related)))).flat();
  return [
    ...findings.filter(finding => !(isLedgerKnown && ABSENT_FROM_GENESIS.includes(finding.code ?? ''))),
    ...ofModules,
    ...examineLastRun(home, [...findings, ...ofModules]),
    ...(await examineMachine(dataVolumePath(home, config), config, runningPid(home))),
    ...access,
    ...node,
    ...(stopped ? await examineSigner(stopped) : []),
    ...(genesis ? [await examinePeers(config, genesis, own)] : []),
    ...(isClockKnown ? [] : [unknown('clock', 'not compared: give the address of another node with --rpc')]),
    ...compared.flat(),
  ];
}

const line = ({ state, check, code, message, hint }: Finding): string[] => [
  state,
  check,
  code === null ? message : `${code}: ${message}; ${hint}`,
];
