/** The report that people see at the end of the demo. */
import { join, relative, resolve, sep } from 'node:path';
import { HOME_DEFAULT, RPC_URL_DEFAULT } from '../../cli/context.ts';
import { fieldTable, table } from '../../cli/output/layout.ts';
import { COMMAND, killingOf, quoted, settingOf } from '../../cli/output/shell.ts';
import { tree } from '../../modules/supply/cli/format.ts';
import { RECALLED } from './chapters.ts';
import type { Recall, RecallLine } from './holdings.ts';
import type { DemoNetwork } from './network.ts';
import { ALICE, BOB, ORGANISATIONS, organisationName, TOKEN } from './participants.ts';
import type { ScenarioResult } from './scenario.ts';

const INDENT = '  ';

export function reportOf(network: DemoNetwork, result: ScenarioResult): string {
  const sections: readonly (readonly [title: string, body: string])[] = [
    ['Who holds what', holdingsText(result)],
    ['What became of apples A-0901', recallText(result.recall)],
    ['What the ledger refused', refusedText(result)],
    ['What only Riva Press and Borgo Cannery see', privateText(result)],
    ['What alice paid bob', paymentText(result)],
    ['What proves it', proofText(network, result)],
    ['What Mercato paid on delivery', escrowText(result)],
    ['What all nodes agree on', agreementText(result)],
    ['Open', urlsText(network)],
    ['Try, in another terminal', linesToCopy(network, result)],
  ];
  return sections.map(([title, body]) => `${title}\n\n${indented(body)}`).join('\n\n');
}

const indented = (text: string): string => text.replace(/^(?=.)/gm, INDENT);

function holdingsText({ holdings }: ScenarioResult): string {
  const rows = ORGANISATIONS.flatMap(({ id, name }) => {
    const held = holdings.filter(holding => holding.member === id);
    if (held.length === 0) return [[name, 'nothing', '']];
    return held.map(({ kind, things }, i) => [i === 0 ? name : '', kind, things.join(', ')]);
  });
  return table(['', '', ''], rows).trimStart();
}

function recallText({ made, packed }: Recall): string {
  const depths = new Map<string, number>();
  for (const { id, reachedFrom } of made) depths.set(id, reachedFrom === null ? 0 : (depths.get(reachedFrom) ?? 0) + 1);
  const widthOf = ({ id, label }: RecallLine) => 3 * depths.get(id)! + label.length;
  const width = Math.max(...made.map(widthOf)) + INDENT.length;
  const branches = made.map(line => ({
    id: line.id,
    parent: line.reachedFrom,
    text: line.label + ' '.repeat(width - widthOf(line)) + line.where,
    more: [],
  }));
  const cartons = packed.map(({ label, where }) => [label, where]);
  return `${tree(branches)}\n\npacked in\n${indented(table(['', ''], cartons).trimStart())}`;
}

const refusedText = ({ mistake }: ScenarioResult): string =>
  `${organisationName(mistake.member)} ${mistake.text}\n${mistake.code}: ${mistake.hint}\n${mistake.concerns}`;

const privateText = ({ privateData: { price, refusal, inspections } }: ScenarioResult): string =>
  fieldTable([
    ['price', `${price}; Mercato gets ${refusal}`],
    [
      'inspection',
      `${Object.entries(inspections[0]!)
        .map(pair => pair.join(' '))
        .join(', ')}: each wrote a part offline`,
    ],
  ]);

const paymentText = ({ payment, balances }: ScenarioResult): string =>
  fieldTable([
    ['paid', `${payment.amount} ${TOKEN.symbol}, final at height ${payment.height}`],
    ['left', `alice ${balances.alice}, bob ${balances.bob}`],
    ['id', payment.transaction],
  ]);

const escrowText = ({ escrow, balances }: ScenarioResult): string =>
  fieldTable([
    ['contract', `${escrow.contract} (PayOnDelivery.sol)`],
    ['on the road', `it refused to release ${escrow.amount} ${TOKEN.symbol}, because nobody held pallet 10`],
    ['delivered', `it paid at height ${escrow.height}: Borgo Cannery has ${balances.cannery} ${TOKEN.symbol}`],
  ]);

const proofText = (network: DemoNetwork, { proof }: ScenarioResult): string =>
  fieldTable([
    ['file', `${displayPath(proof.file)}, ${proof.bytes} bytes`],
    ['checked', 'valid: without a node, from that file and genesis.json alone'],
    ['height', proof.depth === null ? proof.height : `${proof.height}, ${proof.depth} blocks deep`],
    ['block', proof.block],
    ['genesis', network.genesisId],
  ]);

function agreementText({ agreement: { height, nodes } }: ScenarioResult): string {
  return fieldTable([
    ['nodes', nodes.map(node => node.name).join(', ')],
    ['height', height],
    ['block', nodes[0]!.block],
    ['state', nodes[0]!.stateRoot],
  ]);
}

function urlsText({ nodes }: DemoNetwork): string {
  const rows = nodes.map(({ name, rpcUrl }, i) => [rpcUrl, name, ORGANISATIONS[i]!.name]);
  return table(['', '', ''], rows).trimStart();
}

/** The command that starts the nodes of the demo again. */
export const startAgain = ({ home }: DemoNetwork): string => `${COMMAND} network up ${quoted(displayPath(home))}`;

function linesToCopy(network: DemoNetwork, { proof }: ScenarioResult): string {
  const { home, nodes, passphrase, genesisFile } = network;
  const at = quoted(displayPath(home));
  const { rpcUrl } = nodes[0]!;
  const ownHome = home === resolve(HOME_DEFAULT) ? '' : ` --home ${at}`;
  const ownRpc = rpcUrl === RPC_URL_DEFAULT ? '' : ` --rpc ${rpcUrl}`;
  const lines: readonly (readonly [what: string, line: string])[] = [
    ['the passphrase of every wallet', settingOf('QUORATE_PASSPHRASE', passphrase)],
    [
      'send tokens',
      `${COMMAND} wallet send ${ALICE.id} --to ${BOB.id} --amount 2.50 --token ${TOKEN.symbol}${ownHome}${ownRpc}`,
    ],
    ['kill a validator', killingOf(join(displayPath(home), 'node2', 'node.pid'))],
    ['check: the other three keep running; send again', `${COMMAND} network status ${at}`],
    ['restart it: it catches up', startAgain(network)],
    [
      'check the proof',
      `${COMMAND} verify ${quoted(displayPath(proof.file))} --genesis ${quoted(displayPath(genesisFile))}`,
    ],
    ['ask for the recall', `${COMMAND} supply recall ${RECALLED}${ownRpc}`],
  ];
  return lines.map(([what, line]) => `# ${what}\n${line}`).join('\n');
}

/** Returns the path relative to the current directory if it is inside that, and unchanged otherwise. */
function displayPath(path: string): string {
  const relativePath = relative(process.cwd(), path);
  return relativePath === '' || relativePath.startsWith(`..${sep}`) || relativePath === '..' ? path : relativePath;
}
