import { type Command, Option } from 'commander';
import {
  type Context,
  contextOf,
  csvOf,
  fieldTable,
  paragraph,
  parseMemberId,
  printable,
  usageError,
  writeStateProof,
} from '../../../../cli/module.ts';
import type { Methods } from '../../../../client/api.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import { valueIfAny } from '../../../../client/rpc/node-faults.ts';
import { FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import { fetchStanding } from '../../client/recall-standing.ts';
import { summarizeRecall } from '../../client/recall-summary.ts';
import { fetchRecallStatus, isProduct } from '../../client/recalls.ts';
import { itemsText } from '../../client/units.ts';
import { parseEventHash } from '../../rules/epcis/event-hash.ts';
import { items } from '../../rules/items/item.ts';
import {
  alertLines,
  amountText,
  disputedText,
  eventTable,
  MORE_STOCK,
  otherLotText,
  recallLines,
  recallRows,
  recallSummary,
  recallTree,
  stockTable,
  traceTree,
  whereaboutsText,
} from '../format.ts';
import { fetchNames, type Names, namedId } from '../master-data/names.ts';
import { fetchRemarks } from '../remarks.ts';
import { registerAdmit } from './admit.ts';
import { registerCapture } from './capture.ts';
import { registerConceal, registerDisclose, registerReveal } from './conceal.ts';
import { registerConflicts } from './conflicts.ts';
import { registerConvert } from './convert.ts';
import { registerEvents } from './events.ts';
import { registerMasterData } from './master-data.ts';
import { registerRetract } from './retract.ts';

export function registerSupply(program: Command): void {
  const supply = program.command('supply').description('record and query supply-chain events (EPCIS 2.0)');
  registerCapture(supply);
  registerConflicts(supply);
  registerMasterData(supply);
  registerConvert(supply);
  registerConceal(supply);
  registerDisclose(supply);
  registerReveal(supply);
  supply
    .command('item <epc>')
    .description('show an item, lot or product: whether it is recalled, where it is, and its events')
    .addHelpText(
      'after',
      paragraph(
        'An id is a URN, a GS1 Digital Link, the text of a label, what a scanner types, ' +
          'or the digits of a GTIN or SSCC.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate supply item urn:epc:id:sgtin:9521003.000301.3101')
    .action((epc: string, _options, command: Command) => item(epc, contextOf(command)));
  supply
    .command('trace <epc>')
    .description('trace what an item or lot was made from, or what was made from it')
    .addOption(new Option('--direction <way>', 'the direction').choices(['upstream', 'downstream']).default('upstream'))
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply trace urn:epc:id:sgtin:9521003.000301.3101 --direction upstream',
    )
    .action(async (epc: string, { direction }: { direction: 'upstream' | 'downstream' }, command: Command) => {
      const { rpc, output } = contextOf(command);
      const steps = unwrap(await everyItem(rpc, 'supply_trace', { epc, direction }));
      const names = await namesOf(steps, { rpc, output });
      output.answer({ direction, steps }, () => traceTree(steps, names));
    });
  supply
    .command('recall <epc>')
    .description('find everything that a recall of an item or lot affects, and who holds it')
    .option('--csv', 'CSV output: every item and where it is')
    .addHelpText(
      'after',
      paragraph('With the hash of an event instead of an id, it follows all that the event recalls.'),
    )
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply recall urn:epc:class:lgtin:9521001.000101.A-0901\n' +
        '  quorate supply recall urn:epc:class:lgtin:9521001.000101.A-0901 --csv > recall.csv',
    )
    .action((epc: string, { csv }: { csv?: true }, command: Command) => recall(epc, csv === true, contextOf(command)));
  supply
    .command('proof <epc>')
    .description('write a proof of where an item is, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate supply proof urn:epc:id:sgtin:9521003.000301.3101 --out item.proof')
    .action((epc: string, { out }: { out: string }, command: Command) => proveItem(epc, out, contextOf(command)));
  supply
    .command('lots <part>')
    .description('list the lots whose number contains a text, for labels that are damaged')
    .addHelpText('after', '\nExample:\n  quorate supply lots 0901')
    .action(async (number: string, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'supply_findLots', { number }));
      const names = await fetchNames(rpc, output.json ? [] : items);
      output.answer({ items }, () => items.map(id => printable(namedId(names, id))).join('\n') || 'nothing');
    });
  registerEvents(supply);
  registerStock(supply);
  registerAdmit(supply);
  registerRetract(supply);
}

/** Programs ask `supply_getMasterData` for names. */
const namesOf = (things: readonly { readonly id: string }[], { rpc, output }: Pick<Context, 'rpc' | 'output'>) =>
  fetchNames(rpc, output.json ? [] : things.map(({ id }) => id));

async function recall(epc: string, csv: boolean, { rpc, output }: Context): Promise<void> {
  const event = parseEventHash(epc) ?? undefined;
  const item = event ? null : valueIfAny(await rpc.call('supply_getItem', { epc }));
  const ofThing = event ? null : await fetchStanding(rpc.call, epc, undefined);
  // After the other calls, as it may use up the rate limit.
  const steps = unwrap(await everyItem(rpc, 'supply_recall', event ? { event } : { epc }));
  if (steps.length === 0)
    throw new FaultError({
      code: 'NOT_FOUND',
      message: 'this event recalls nothing, or its recall has ended',
      hint: 'ask for the item or lot',
    });
  const { recalls, recorded, isHypothetical } = ofThing ?? (await fetchStanding(rpc.call, steps[0]!.id, event));
  const documents = recorded === null ? null : (recorded?.orders ?? []);
  const summary = summarizeRecall(steps);
  const names = await namesOf(steps, { rpc, output });
  output.answer({ recalls, documents, hypothetical: isHypothetical, summary, steps }, () => {
    if (csv) return csvOf(recallRows(steps, names));
    const starts = steps.filter(({ reason }) => reason === 'bad').length;
    const status = event ? `Things that this event recalls: ${starts}` : recallLines(recalls, epc);
    const why = (documents ?? []).map(({ id }) => `\nwhy: ${printable(id)}`).join('');
    return [status + why, recallSummary(summary, names), recallTree(steps, names)].join('\n\n');
  });
  if (documents === null) output.warn('warning: no node has told which documents this recall refers to: try again');
  if (isHypothetical) output.note('note: this is hypothetical: it lists what a recall would affect');
  if (!event && recorded && recorded.thingsCount > 1)
    output.warn(`warning: the same event recalls further things: run quorate supply recall ${recorded.hash}`);
  if (item?.type === 'item' && item.lot !== null)
    output.note(
      'note: this recalls one item, not its lot; ' +
        `to recall the lot, run quorate supply recall '${printable(item.lot)}'`,
    );
}

async function proveItem(epc: string, file: string, context: Context): Promise<void> {
  const { type, id } = unwrap(await context.rpc.call('supply_getItem', { epc }));
  if (type === 'lot')
    throw usageError(
      'a lot is not a single thing: parts of it are in many places',
      `prove single events of it: quorate supply item '${id}' --json lists their transactions, ` +
        'and quorate tx proof proves one',
    );
  await writeStateProof(context, file, items.path(id));
}

function registerStock(supply: Command): void {
  supply
    .command('inventory')
    .description('list what a member or a container holds, and what of it is recalled')
    .option('--member <id>', 'the member')
    .option('--container <epc>', 'the container, of which the direct contents are listed')
    .option(...ONLY_RECALLED)
    .addHelpText('after', '\nExample:\n  quorate supply inventory --member org0 --recalled')
    .action(async (options: { member?: string; container?: string; recalled?: boolean }, command: Command) => {
      const { member, container, recalled = false } = options;
      if ((member === undefined) === (container === undefined))
        throw usageError('give either --member or --container', 'see --help of the command');
      const filter = container === undefined ? { holder: parseMemberId(member!) } : { container };
      await answerStock(filter, recalled, contextOf(command));
    });
  supply
    .command('inbound')
    .description('list what is in transit to a member, and what of it is recalled')
    .requiredOption('--member <id>', 'the receiving member')
    .option(...ONLY_RECALLED)
    .addHelpText('after', '\nExample:\n  quorate supply inbound --member org1')
    .action(({ member, recalled = false }: { member: string; recalled?: boolean }, command: Command) =>
      answerStock({ addressee: parseMemberId(member) }, recalled, contextOf(command)),
    );
}

const ONLY_RECALLED = ['--recalled', 'only what a recall concerns, or for which that is not known'] as const;

async function answerStock(
  filter: Methods['supply_listItems']['params'],
  onlyRecalled: boolean,
  { rpc, output }: Context,
): Promise<void> {
  const all = unwrap(await everyItem(rpc, 'supply_listItems', { ...filter, includeRecalls: true }));
  const items = onlyRecalled ? all.filter(thing => thing.recall !== 'none') : all;
  const names = await namesOf(items, { rpc, output });
  output.answer({ items }, () => (items.length === 0 ? 'nothing' : stockTable(items, names)));
}

function stateText(epc: string, known: Methods['supply_getItem']['result'], names: Names): string {
  if (known.type === 'lot')
    return [
      fieldTable([
        ['lot', namedId(names, known.id)],
        ['origin', known.origin],
      ]),
      ...known.stock.map(stock => printable(`  ${amountText(stock)}  ${whereaboutsText(stock)}`)),
      ...(known.items ?? []).map(each => printable(`  ${itemsText(each.count)}  ${whereaboutsText(each)}`)),
      ...(known.stockIncomplete || known.itemsIncomplete ? [`  ${MORE_STOCK}`] : []),
    ].join('\n');
  return fieldTable([
    ['item', namedId(names, known.id)],
    ['where', whereaboutsText(known.where) + disputedText(known.alerts)],
    ...(known.containers.length === 0 ? [] : [['inside', known.containers.join(' in ')] as const]),
    ...(known.lot === null ? [] : [['lot', known.lot + otherLotText(epc, known.lot)] as const]),
    ['origin', known.origin],
    ['changed', `${known.lastChange.time} by ${known.lastChange.event}`],
  ]);
}

async function item(epc: string, { rpc, output }: Context): Promise<void> {
  const state = await rpc.call('supply_getItem', { epc, includeItems: true });
  const events = unwrap(await everyItem(rpc, 'supply_getEvents', { epc, includeContainers: true }));
  if (!state.ok && state.error.code !== 'NOT_FOUND') throw new FaultError(state.error);
  // There can be events of a thing that was never commissioned, and a product may have only those of its lots.
  if (isProduct(epc)) unwrap(await rpc.call('supply_listOfProduct', { epc, limit: 1 }));
  else if (!state.ok && events.length === 0) throw new FaultError(state.error);
  const known = state.ok ? state.value : null;
  const recalls = await fetchRecallStatus(rpc.call, epc);
  const stateless = isProduct(epc)
    ? 'is a product: quorate supply recall lists its lots and items'
    : 'was never commissioned';
  const remarks = output.json ? new Map() : await fetchRemarks(rpc, events);
  const names = await namesOf(known === null ? [] : [known], { rpc, output });
  output.answer({ state: known, recalls, events }, () =>
    [
      recallLines(recalls, epc),
      ...(known === null || known.alerts.length === 0 ? [] : [alertLines(known.alerts, events)]),
      known === null ? printable(`${epc} ${stateless}`) : stateText(epc, known, names),
      ...(events.length === 0 ? [] : [eventTable(events, remarks)]),
    ].join('\n\n'),
  );
  const unread = events.filter(({ hash }) => !remarks.has(hash)).length;
  if (unread > 0)
    output.note(
      `note: remarks are shown only for ${events.length - unread} of ${events.length} events; ` +
        'for the others, --json has the transactions, and quorate tx get shows each',
    );
}
