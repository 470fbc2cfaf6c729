/** `quorate module`, with the commands that show which modules a network runs, and what they declare. */
import type { Command } from 'commander';
import { contextOf, printable, table } from '../../../cli/module.ts';
import type { InstalledModule, ModuleVersion } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { shapeText } from '../client/shape-text.ts';
import type { Declarations } from '../rules/declarations.ts';
import { registerBundles } from './bundles.ts';
import { registerCalls } from './calls.ts';
import { registerNew } from './new.ts';

const COLUMNS = ['module', 'version', 'state', 'from height', 'on this node', 'hash'];

const rowOf = (
  name: string,
  state: string,
  { version, from, isInstalled, hash }: ModuleVersion,
): readonly unknown[] => [name, version, state, from, isInstalled ? 'installed' : 'MISSING', hash];

const rowsOf = ({ name, active, scheduled }: InstalledModule): (readonly unknown[])[] => [
  ...(active ? [rowOf(name, 'running', active)] : []),
  ...(scheduled ? [rowOf(name, 'scheduled', scheduled)] : []),
];

type Item = readonly [line: string, text?: string];

function section<T>(title: string, items: readonly T[], itemOf: (item: T) => Item): string[] {
  const lines = items.map(itemOf).flatMap(([line, text]) => [`  ${line}`, ...(text ? [`      ${text}`] : [])]);
  return items.length === 0 ? [] : ['', title, ...lines.map(line => printable(line))];
}

function declarationLines(declared: Declarations): string[] {
  const { name, text, operations, queries, events, refusals, state, tables } = declared;
  return [
    ...(text ? ['', printable(text)] : []),
    ...section('operations', operations, each => [
      `${each.kind} ${shapeText(each.payload)}${each.hasSigners ? ', signed by several members' : ''}`,
      each.text,
    ]),
    ...section('queries', queries, each => [
      `${each.name} ${shapeText(each.params)} → ${shapeText(each.result)}`,
      each.text,
    ]),
    ...section('events', Object.entries(events), ([kind, types]) => [`${kind}: ${Object.keys(types).join(', ')}`]),
    ...section('refusals', Object.entries(refusals), ([code, sentence]) => [`${code}: ${sentence}`]),
    ...section('state', state, each => [`${each.key}: ${shapeText(each.value)}`, each.text]),
    ...section('tables', tables, each => [`${name}_${each.name}`, each.text]),
  ];
}

function registerList(group: Command): void {
  group
    .command('list')
    .description('list the installed modules that the network runs, or will run')
    .addHelpText('after', '\nExample:\n  quorate module list')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const modules = unwrap(await everyItem(rpc, 'module_list', {}));
      output.answer({ modules }, () =>
        modules.length === 0 ? 'no installed modules' : table(COLUMNS, modules.flatMap(rowsOf)),
      );
    });
  group
    .command('show <name>')
    .description('show the versions of a module, and its operations, queries, events, refusals, state and tables')
    .addHelpText('after', '\nExample:\n  quorate module show counter')
    .action(async (name: string, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const module = unwrap(await rpc.call('module_get', { name }));
      const earlier = module.versions.slice(0, -1).map(version => rowOf(name, 'replaced', version));
      const declared = module.declarations === null ? [] : declarationLines(module.declarations as Declarations);
      output.answer(module, () => [table(COLUMNS, [...earlier, ...rowsOf(module)]), ...declared].join('\n'));
    });
}

export function registerModule(program: Command): void {
  const group = program.command('module').description('write, install and use your own modules in TypeScript');
  for (const register of [registerNew, registerBundles, registerList, registerCalls]) register(group);
}
