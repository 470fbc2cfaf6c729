/** `genesis join`: checks a genesis against the card of a home, installs it, and sets the peers. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { prepareChange } from '../../node/home/change-config.ts';
import { type Config, loadConfig, parseConfig } from '../../node/home/config.ts';
import { loadGenesis, loadKeys } from '../../node/home/home.ts';
import { readStateFile, STATE_FILE, stateFileOf } from '../../node/home/imported-state.ts';
import { checkDirectoryOwner } from '../../node/home/owner.ts';
import { replaceFile } from '../../node/home/replace-file.ts';
import { withoutKey } from '../../node/network/multiaddr.ts';
import { type Endpoint, endpointText } from '../../server/endpoint.ts';
import type { Context } from '../context.ts';
import { configOf, homeWithData } from '../network/directory.ts';
import { runningPid } from '../network/process.ts';
import { indentedText } from '../output/indented-text.ts';
import type { Output } from '../output/output.ts';
import { COMMAND, quoted } from '../output/shell.ts';
import { type Card, type CardContent, cardId, endpointOf, isLocal, peerOf } from './card.ts';
import { ownCardPath, readDraftCard } from './card-file.ts';
import { checkAsCard, type GenesisFile, mentions, notAsCard, readGenesisFile, withCards } from './genesis-file.ts';
import { summaryOf, summaryText } from './summary.ts';

export interface JoinOptions {
  readonly id?: Hash;
  readonly later?: true;
  readonly peer?: readonly string[];
}

export function joinNetwork({ home, output }: Context, path: string, options: JoinOptions): void {
  checkDirectoryOwner(home);
  const configPath = join(home, 'config.toml');
  // Without the environment, which is not what the file is to be compared with.
  const written = loadConfig(configPath, {}).network;
  const card = ownCard(home, configOf(home));
  const file = readGenesisFile(path);
  const summary = summaryOf(file);
  if (options.id !== undefined && options.id !== summary.genesisId) throw otherId(path, summary.genesisId, options.id);
  const isFounder = checkMembership(file, card, path, options);
  const install = prepareInstall(home, file, path);
  const others = file.cards.filter(({ member }) => member !== card.member);
  const changes = networkChanges(written, card, [...others.map(peerOf), ...(options.peer ?? [])]);
  const hasOthers = file.genesis.nodes.some(({ key }) => key !== card.nodeKey);
  if (hasOthers && changes.peers === undefined && configOf(home).network.peers.length === 0) throw noPeers(path);
  const isChanged = Object.keys(changes).length > 0;
  const changeConfig = isChanged ? prepareChange(configPath, 'network', changes) : null;
  install();
  changeConfig?.();
  noteWhatIsLeft(home, card, isChanged, output);
  if (!isFounder)
    output.warn(
      'this is how the network began: votes may have changed its validators, engine and limits since, ' +
        'so check them with quorate node status once the node has caught up',
    );
  const next = [
    'Compare the genesis id with the other organisations over a separate channel, such as a call.',
    ...(isFounder ? [] : [`Have an administrator admit ${card.member}, with the card ${cardId(card)}.`]),
    `Then start the node:\n  ${COMMAND} node start --home ${quoted(home)}`,
  ];
  output.answer({ home, member: card.member, isFounder, changedSettings: changes, ...summary }, () =>
    [
      summaryText(summary),
      isFounder ? `${card.member} is in this genesis as its card says.` : `${card.member} is not among the founders.`,
      isChanged ? indentedText({ [`set in ${configPath}`]: changes }) : `${configPath} needs no change.`,
      next.join('\n'),
    ].join('\n\n'),
  );
}

/** Throws CARD_MISSING, and CARD_OUTDATED if the home has other keys by now. */
function ownCard(home: string, config: Config): Card {
  const path = ownCardPath(home);
  if (!existsSync(path))
    throw new FaultError({
      code: 'CARD_MISSING',
      message: `no card was made for ${home}`,
      hint: `give the home for which you ran quorate genesis card, or copy its card to ${path}`,
      data: { path },
    });
  const card = readDraftCard(path);
  const { nodeKey, validator } = loadKeys(home, config);
  if (publicKeyOf(nodeKey) === card.nodeKey && (validator === null || validator.self === card.validatorKey))
    return card;
  throw new FaultError({
    code: 'CARD_OUTDATED',
    message: `${path} has other keys than the node of ${home}`,
    hint: 'restore the keys, or make a new card with quorate genesis card and send that to the others',
    data: { path },
  });
}

/** Returns whether the card is that of a founder. Throws GENESIS_NOT_AS_CARD and NOT_IN_GENESIS. */
function checkMembership({ genesis, cards }: GenesisFile, card: Card, path: string, { later }: JoinOptions): boolean {
  if (!mentions(genesis, card)) {
    if (later) return false;
    throw new FaultError({
      code: 'NOT_IN_GENESIS',
      message: `${path} has no member ${card.member}`,
      hint: 'to be a founder, have it assembled again with your card; to join a network that has begun, add --later',
      data: { path },
    });
  }
  checkAsCard(genesis, card, path);
  const other = cards.find(({ member, address }) => member === card.member && address !== card.address);
  if (other !== undefined) throw notAsCard(path, card, `as its address it has ${other.address}, not ${card.address}`);
  return true;
}

/** Returns the function that gives the home the files of the genesis that it lacks. Throws before, if it must not. */
function prepareInstall(home: string, { genesis, text }: GenesisFile, path: string): () => void {
  const target = join(home, 'genesis.json');
  const isInstalled = existsSync(target);
  if (isInstalled) checkInstalled(home, loadGenesis(target), genesis);
  const imported = genesis.evm?.state;
  const stateTarget = join(home, STATE_FILE);
  const hasState = existsSync(stateTarget);
  const state = imported && readStateFile(hasState ? stateTarget : stateFileOf(path), imported.hash);
  return () => {
    if (state && !hasState) replaceFile(stateTarget, state);
    // A node serves its genesis.json to browsers, and auditors get it. Neither needs the addresses on the cards.
    if (!isInstalled) replaceFile(target, withCards(text, []));
  };
}

/** Throws GENESIS_DIFFERS unless the installed genesis has all that the given one has. */
function checkInstalled(home: string, installed: Genesis, given: Genesis): void {
  const path = join(home, 'genesis.json');
  const differs = (what: string, hint: string): FaultError =>
    new FaultError({ code: 'GENESIS_DIFFERS', message: `${path} ${what}`, hint, data: { path } });
  if (genesisId(installed) !== genesisId(given))
    throw differs(
      `is of another network: ${installed.chainId}, with the id ${genesisId(installed)}`,
      homeWithData(home) === null
        ? 'this node has never run: if the founders have given up that genesis, delete the file and run this again'
        : 'this node has run with it: create another home for the new network, with a new card',
    );
  const lacking = given.successions.find(({ block }) => !installed.successions.some(each => each.block === block));
  if (lacking !== undefined)
    throw differs(
      `lacks the succession by block ${lacking.block}`,
      'confirm that block with several members and replace the file, as "A lost quorum" in docs/recovery.md says',
    );
}

function noteWhatIsLeft(home: string, card: Card, isChanged: boolean, output: Output): void {
  const config = configOf(home);
  const { listen } = config.network;
  if (!isReachable(listen, card))
    output.warn(`note: network.listen is ${endpointText(listen)}, so ${card.address} has to be forwarded to it`);
  if (process.env.QUORATE_NETWORK_PEERS !== undefined)
    output.warn('note: QUORATE_NETWORK_PEERS is set, and replaces the peers in config.toml');
  if (card.validatorKey !== null && loadKeys(home, config).validator === null)
    output.warn('note: this node votes only once you have set validator.signer, which its signer prints');
  if (isChanged && runningPid(home) !== null)
    output.warn('note: the node is running, and reads its settings when it starts');
}

const otherId = (path: string, found: Hash, expected: Hash): FaultError =>
  new FaultError({
    code: 'GENESIS_DIFFERS',
    message: `the id of ${path} is ${found}, not ${expected}`,
    hint: 'ask the other organisations for the file with that id',
    data: { path },
  });

const noPeers = (path: string): FaultError =>
  new FaultError({
    code: 'PEERS_UNKNOWN',
    message: `${path} has no cards, and so no address of another node`,
    hint: 'use the file that quorate genesis assemble has written, or give the address of a node with --peer',
    data: { path },
  });

/** What a home's `[network]` settings lack, so that its node reaches the others and they reach it. */
type NetworkChanges = {
  listen?: string;
  announce?: string;
  /** To be added to those that are listed. */
  peers?: readonly string[];
};

/** The address on a card may be that of a router, so the node listens on all its own addresses of that family. */
function listenFor(card: CardContent): Endpoint {
  const endpoint = endpointOf(card);
  const isIPv6 = /^\/(ip6|dns6)\//.test(card.address);
  if (endpoint.host === 'localhost') return { host: isIPv6 ? '::1' : '127.0.0.1', port: endpoint.port };
  return isLocal(endpoint) ? endpoint : { host: isIPv6 ? '::' : '0.0.0.0', port: endpoint.port };
}

/** Changes only settings that have their defaults, and removes no peer: all else is the operator's choice. */
function networkChanges(current: Config['network'], card: CardContent, peers: readonly string[]): NetworkChanges {
  const changes: NetworkChanges = {};
  const listen = endpointText(listenFor(card));
  const initial = endpointText(unwrap(parseConfig('', {})).network.listen);
  if (endpointText(current.listen) === initial && listen !== initial) changes.listen = listen;
  const announced = endpointOf(card);
  if (current.announce === null && !isLocal(announced)) changes.announce = endpointText(announced);
  const isListed = (peer: string): boolean => current.peers.includes(peer) || current.peers.includes(withoutKey(peer));
  const missing = [...new Set(peers)].filter(peer => !isListed(peer));
  if (missing.length > 0) changes.peers = missing;
  return changes;
}

/** Whether a connection to the address on the card can arrive at `listen` without a proxy or a mapped port. */
function isReachable(listen: Endpoint, card: CardContent): boolean {
  const endpoint = endpointOf(card);
  return listen.port === endpoint.port && (isLocal(endpoint) || !isLocal(listen));
}
