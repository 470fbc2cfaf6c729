/**
 * Refuses changes that could stop the network, because afterwards too few of the validators run, or know the rules: no
 * block is decided any more, so the change cannot be undone either.
 */

import { printable, type SigningContext } from '../../../cli/module.ts';
import type { Peer, ProposalState, ValidatorState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { CERTIFICATE_RULES, type CertificateRule, quorumForEngine } from '../../../ledger/types/certificate.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';

/** The option of the commands that {@link checkQuorumConnected} guards. */
export const ANYWAY_OPTION = [
  '--anyway',
  'continue even if too few validators seem to be running to make blocks afterwards',
] as const;

type Change = ProposalState['change'];
type NewValidator = Extract<Change, { readonly type: 'add' }>;
type AnnouncedKeys = Pick<Peer, 'nodeKey' | 'validatorKey'>;
export type SetChange = Extract<Change, { readonly key: string }>;

/** Returns the validators after the change. */
function validatorsAfter(validators: readonly ValidatorState[], change: SetChange): readonly ValidatorState[] {
  const others = validators.filter(validator => validator.key !== change.key);
  if (change.type === 'remove') return others;
  if (change.type === 'add') return [...others, change];
  const changed = change.type === 'power' ? { power: change.power } : { key: change.newKey };
  return validators.map(validator => (validator.key === change.key ? { ...validator, ...changed } : validator));
}

export const powerOf = (validators: readonly Pick<ValidatorState, 'power'>[]): number =>
  validators.reduce((sum, validator) => sum + validator.power, 0);

/**
 * Throws OTHER_VALIDATOR_KEY if the member of a new validator runs a node, but with another key that has no vote yet.
 * Nobody may hold the proposed key, for example because it is mistyped. Its votes would then be missing until it is
 * voted out again.
 */
async function checkKeyInUse(
  rpc: Rpc,
  { key, member }: NewValidator,
  connected: readonly AnnouncedKeys[],
  validators: readonly ValidatorState[],
): Promise<void> {
  const hasVote = (validatorKey: string) => validators.some(validator => validator.key === validatorKey);
  const waiting = connected.filter(peer => peer.validatorKey !== null && !hasVote(peer.validatorKey));
  if (waiting.length === 0 || waiting.some(peer => peer.validatorKey === key)) return;
  const nodes = unwrap(await everyItem(rpc, 'member_listNodes', {})).filter(node => node.member === member);
  const other = waiting.find(({ nodeKey }) => nodes.some(node => node.nodeKey === nodeKey));
  if (!other) return;
  throw new FaultError({
    code: 'OTHER_VALIDATOR_KEY',
    message: `the node of ${member} has another validator key than ${key}: ${other.validatorKey}`,
    hint:
      'compare it with what quorate node create printed there, and use that key; ' +
      `if ${member} will run another node with the first one, give --anyway`,
  });
}

/**
 * Throws QUORUM_AWAY if the queried node and the validators connected to it are a quorum of the present validators, but
 * not of the validators after the change. Throws RELEASE_TOO_OLD if no quorum of them is known to run a release with
 * the proposed rules, and OTHER_VALIDATOR_KEY for a new validator whose key seems wrong. Notes that a new validator is
 * not connected, if the others can do without it, and what to do if they cannot.
 */
export async function checkQuorumConnected({ rpc, chainInfo, output }: SigningContext, change: Change): Promise<void> {
  const { engine } = chainInfo;
  if (change.type !== 'rules' && !('key' in change)) return;
  // With proof of work anyone can make blocks, whoever is a validator.
  if (change.type !== 'rules' && !CERTIFICATE_RULES.has(engine)) return;
  const quorum = quorumForEngine(engine);
  const [self, peers, before] = await Promise.all([
    rpc.call('node_getInfo', {}).then(unwrap),
    everyItem(rpc, 'node_getPeers', {}).then(unwrap),
    everyItem(rpc, 'validator_list', {}).then(unwrap),
  ]);
  const connected = new Map([self, ...peers].map(peer => [peer.validatorKey, peer.rulesVersionMax]));
  if (change.type === 'rules') return checkReleases(before, connected, quorum, change.version);
  if (change.type === 'add') await checkKeyInUse(rpc, change, [self, ...peers], before);
  // A validator that is connected may still be unable to vote, as after a restore.
  for (const key of unwrap(await rpc.call('node_pollValidators', {})).silent) connected.delete(key);
  const connectedPower = (validators: readonly ValidatorState[]) =>
    powerOf(validators.filter(validator => connected.has(validator.key)));
  const hasQuorum = (validators: readonly ValidatorState[]) =>
    connectedPower(validators) >= quorum(powerOf(validators));
  const after = validatorsAfter(before, change);
  const noteNewcomer = ({ key, name, member, power }: NewValidator) => {
    const newcomer = printable(`note: ${name} of ${member}`);
    if (!connected.has(key))
      output.note(
        `${newcomer} is not connected to this node; ` +
          'until it runs, it counts as one of the failures that the network tolerates',
      );
    else if (connectedPower(after) - power < quorum(powerOf(after)))
      output.note(
        `${newcomer} will be needed for every block; if none is made then and that node reports VOTES_LOST, ` +
          'start it once with --votes-lost, as "Lost votes" in docs/recovery.md says',
      );
  };
  if (!hasQuorum(before) || hasQuorum(after)) {
    if (change.type === 'add') noteNewcomer(change);
    return;
  }
  const newKey = change.type === 'replace' ? change.newKey : null;
  const missing = after
    .filter(validator => !connected.has(validator.key))
    .map(({ key, name, member }) => `${name} of ${member}${key === newKey ? ' with its new key' : ''}`);
  throw new FaultError({
    code: 'QUORUM_AWAY',
    message:
      'this change could stop the network: ' +
      `afterwards a block needs a voting power of ${quorum(powerOf(after))}, and the validators ` +
      `that this node is connected to have ${connectedPower(after)}, itself included; not connected or not voting: ` +
      `${missing.join(', ')}`,
    hint:
      newKey === null
        ? // A validator that has just started leaves the next two heights to the others: see consensus/amnesia.ts.
          'start those first, and wait until quorate node status lists ' +
          `them${change.type === 'add' ? ' and three more blocks are made' : ''}; ` +
          'if they run and are connected to the others, give --anyway'
        : 'keep the old key in use until the change is decided, and start any others first; ' +
          'if the network may stand still until the new key is in use, give --anyway',
  });
}

/** `connected`: the latest version of the rules that each connected validator knows. */
function checkReleases(
  validators: readonly ValidatorState[],
  connected: ReadonlyMap<string | null, number>,
  quorum: CertificateRule['quorum'],
  version: number,
): void {
  const knows = ({ key }: ValidatorState) => (connected.get(key) ?? 0) >= version;
  const needed = quorum(powerOf(validators));
  const ready = powerOf(validators.filter(knows));
  if (ready >= needed) return;
  const others = validators
    .filter(validator => !knows(validator))
    .map(({ key, name, member }) => `${name} of ${member}${connected.has(key) ? '' : ' (not connected)'}`);
  throw new FaultError({
    code: 'RELEASE_TOO_OLD',
    message:
      `the network would stop: blocks under version ${version} of the rules need a voting power of ${needed}, ` +
      `and validators with ${ready} are ` +
      `known to run a release that has this version; the others: ${others.join(', ')}`,
    hint:
      'install a release that has it on these nodes first: its release notes name the version; ' +
      'quorate node status shows it as rulesVersionMax',
  });
}
