import type { Command } from 'commander';
import {
  type Context,
  chainInfoFromNode,
  contextOf,
  fieldTable,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  paragraph,
  printable,
  readBytes,
  roundRobinClients,
  selectSynced,
  table,
  timeoutOption,
  usageError,
} from '../../../../cli/module.ts';
import type { Description } from '../../../../client/api.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import { decodeText } from '../../../../client/text/decode-text.ts';
import { DESCRIPTIONS_KEPT } from '../../../../ledger/rules-version.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { readLocalContexts } from '../../capture/documents/local-contexts.ts';
import { isDocument, readDocument } from '../../capture/documents/read-document.ts';
import { leftOutText } from '../../capture/master-data/attributes.ts';
import {
  masterDataRefused,
  masterDataText,
  recordMasterData,
  refusedElementText,
} from '../../capture/master-data/record.ts';
import { attributesOption, checkRulesVersion, contextOption } from '../../capture/options.ts';
import { parseScannedId } from '../../queries/barcode.ts';
import { CBV_ATTRIBUTES } from '../../queries/master-data/vocabularies.ts';
import { CANONICAL_DOMAIN } from '../../rules/epcis/epc-id.ts';
import type { VocabularyElement } from '../../rules/master-data/describe.ts';
import { parseMasterData } from '../master-data/table.ts';

interface DescribeOptions extends PassphraseOptions {
  readonly wallet: string;
  readonly timeout: number;
  readonly replace?: true;
  readonly attributes?: readonly string[];
  readonly context?: readonly string[];
}

export function registerMasterData(supply: Command): void {
  supply
    .command('describe <file>')
    .description('record names and other master data, from a CSV file or an EPCIS document')
    .requiredOption('--wallet <name>', 'an account of the member that owns the ids; of others, it records claims')
    .option('--replace', 'drop what your member has recorded of these ids before')
    .addOption(attributesOption())
    .addOption(contextOption())
    .option(...PASSPHRASE_OPTION)
    .addOption(timeoutOption())
    .addHelpText(
      'after',
      paragraph(
        'A CSV file has the columns id and name, and may have type (product, place or party) and parent. Every other ' +
          'column is an attribute, and is recorded only if the standard has it or --attributes names it. All members ' +
          'can read master data, for ever.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate supply describe names.csv --wallet org0')
    .action((file: string, options: DescribeOptions, command: Command) => describe(file, options, contextOf(command)));
  supply
    .command('find <words...>')
    .description('find products, places and parties by their names')
    .addHelpText('after', '\nExample:\n  quorate supply find apple juice')
    .action(async (words: string[], _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const found = unwrap(await everyItem(rpc, 'supply_findByName', { name: words.join(' ') }));
      const items = found.toSorted((a, b) => Number(a.isClaim) - Number(b.isClaim));
      const rows = items.map(({ id, name, member, isClaim }) => [id, name, isClaim ? `${member} (a claim)` : member]);
      output.answer({ items }, () => (items.length === 0 ? 'nothing' : table(['id', 'name', 'by'], rows)));
    });
  supply
    .command('about <id>')
    .description('show the master data of a product, place or party')
    .addHelpText('after', '\nExample:\n  quorate supply about urn:epc:id:sgln:9521001.00001.0')
    .action((id: string, _options, command: Command) => about(id, contextOf(command)));
}

async function describe(file: string, options: DescribeOptions, context: Context): Promise<void> {
  const bytes = readBytes(file);
  const contexts = readLocalContexts(options.context);
  const document = isDocument(bytes) ? unwrap(readDocument(bytes, { contexts })) : null;
  const elements = document === null ? parseMasterData(decodeText(bytes)) : (document.masterData ?? []);
  if (elements.length === 0) throw usageError(`${file} has no master data`, 'see --help of the command');
  const synced = await selectSynced(context);
  const { home, rpc, output } = synced;
  await checkRulesVersion(rpc, DESCRIPTIONS_KEPT, 'master data');
  let showDone: ((done: number) => void) | undefined;
  const ports = {
    nodes: roundRobinClients(synced),
    chainInfo: await chainInfoFromNode(rpc),
    wallet: await openSignatory({ home, output }, options.wallet, options),
    timeoutMs: options.timeout,
    attributes: options.attributes,
    onMasterData(done: number, total: number) {
      if (done < total) showDone ??= output.progress('Ids', total);
      showDone?.(done);
    },
  };
  // A place that a spreadsheet only names as a parent is added to, never replaced.
  const isParentOnly = ({ vocabularies, attributes, children }: VocabularyElement): boolean =>
    document === null && vocabularies.length + attributes.length === 0 && children.length > 0;
  const [own] = await recordMasterData([elements.filter(each => !isParentOnly(each))], ports, options.replace);
  const [parents] = await recordMasterData([elements.filter(isParentOnly)], ports);
  const result = {
    ...own,
    recorded: own!.recorded + parents!.recorded,
    unchanged: own!.unchanged + parents!.unchanged,
    refused: [...own!.refused, ...parents!.refused],
  };
  if (own!.leftOut !== undefined) output.note(printable(`note: ${leftOutText(own!.leftOut)}`));
  if (document?.events.length)
    output.note('note: the events of the document were left out: quorate supply capture records them');
  output.answer(result, () =>
    [...result.refused.map(refusedElementText), masterDataText(result)].map(printable).join('\n'),
  );
  if (result.refused.length > 0) throw masterDataRefused(result.refused.length);
}

/** Thirteen digits can be the id of a product, a place and a party. */
async function about(text: string, { rpc, output }: Context): Promise<void> {
  const given = /^\d{13}$/.test(text) ? ['01', '414', '417'].map(ai => `${CANONICAL_DOMAIN}${ai}/${text}`) : [text];
  if (!parseScannedId(given[0]!).ok)
    throw usageError(`${text} is not a valid id`, 'quorate supply find finds an id by its name');
  const found = unwrap(await rpc.call('supply_getMasterData', { ids: given }));
  const items = found.filter(({ name, record, claims }) => name !== null || record !== null || claims.length > 0);
  const block = (id: string, by: string, { attributes, children }: Description): string =>
    fieldTable([
      ['id', id],
      ['by', by],
      ...attributes.map(({ id, value }) => [printable(id.replace(CBV_ATTRIBUTES, '')), value] as const),
      ...children.map(child => ['contains', child] as const),
    ]);
  const blocks = items.flatMap(({ id, name, record, claims }) => [
    ...(record === null ? [] : [block(id, `${record.member}, its owner`, record)]),
    ...claims.map(claim => block(id, `${claim.member}, as a claim`, claim)),
    ...(name === null || name.of === id ? [] : [printable(`${id} belongs to ${name.of} ${JSON.stringify(name.text)}`)]),
  ]);
  output.answer({ items }, () => blocks.join('\n\n') || 'no master data is recorded');
}
