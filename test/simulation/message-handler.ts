/**
 * Handles an engine message in a simulated node: decodes it, verifies its signatures and passes it to the engine, as a
 * node does.
 */
import type { Message } from '../../consensus/bft/messages.ts';
import type { Status } from '../../consensus/core.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { recordCoverage } from './checks.ts';
import type { Packet } from './packet.ts';
import { post, type Replica } from './replica.ts';
import { CHAIN_ID } from './stub-blocks.ts';
import { stubVerify } from './stub-keys.ts';
import { assertInvariant } from './violation.ts';
import type { World } from './world.ts';

export function handleMessage(world: World, replica: Replica, packet: Extract<Packet, { type: 'message' }>): void {
  const { from, signature, bytes } = packet;
  const { module, isThreePhase } = world.profile;
  if (packet.decoded === null) {
    packet.decoded = { message: decodeTrusted(module.codec, bytes), areSignaturesValid: null };
    assertInvariant(
      stubVerify(from, module.signed(CHAIN_ID, packet.decoded.message), signature),
      () => `a message from ${from} with an invalid signature`,
    );
  }
  const decoded = packet.decoded;
  const { message } = decoded;
  const claims = replica.runtime!.core.claims(message);
  if (claims === null) return;
  // All receivers share the result, but some may not want the attachments verified.
  if (claims.length > 0)
    decoded.areSignaturesValid ??= claims.every(each => stubVerify(each.signer, each.signed, each.signature));
  const isFromByzantine = world.byzantineKeys.has(from);
  if (claims.length > 0 && !decoded.areSignaturesValid) {
    assertInvariant(isFromByzantine, () => `a message from ${from} that contains an invalid signature`);
    recordCoverage(world.checks, 'false signature refused');
    return;
  }
  const deliver = (): void => post(replica, { type: 'message', from, message, signature });
  if (isFromByzantine && isThreePhase && !replica.byzantine)
    deliverChecked(world, replica, message as Message, deliver);
  else deliver();
}

/**
 * Delivers a message of a Byzantine validator to an honest node. If the message lacks a valid justification, the engine
 * must not change its height, view or phase.
 */
function deliverChecked(world: World, replica: Replica, message: Message, deliver: () => void): void {
  const { core, chain } = replica.runtime!;
  const before = core.status();
  deliver();
  if (!isCurrent(before, message) || isJustified(chain.final.validators, message) || replica.runtime?.core !== core)
    return;
  const after = core.status();
  assertInvariant(
    after.height === before.height && after.view === before.view && after.phase === before.phase,
    () => `an unjustified ${message.type} moved a node from ${describeStatus(before)} to ${describeStatus(after)}`,
  );
  recordCoverage(world.checks, 'bad justification refused');
}

const describeStatus = ({ height, view, phase }: Status): string => `${height}/${view} ${phase}`;

/** Whether the engine is still deciding the height of the message. */
const isCurrent = ({ height, phase, voting }: Status, message: Message): boolean =>
  voting && phase !== 'decided' && message.height === height;

/**
 * Whether a message for a view above the first has a valid justification. Written independently of the engine's own
 * predicates, so that both cannot share a bug.
 */
export function isJustified(validators: ValidatorSet, message: Message): boolean {
  const isQuorum = (signers: readonly { readonly signer: NodeId }[]): boolean => {
    const signed = validators.filter(({ key }) => signers.some(({ signer }) => signer === key));
    return 3 * totalPower(signed) > 2 * totalPower(validators);
  };
  if (message.type === 'round-change') {
    const { prepared, view } = message;
    return prepared === null || (prepared.view < view && isQuorum(prepared.signatures));
  }
  if (message.type !== 'proposal') return true;
  const { view, block, justification } = message;
  if (view === 0 || justification === null) return view === 0 && justification === null;
  const { roundChanges, prepares } = justification;
  if (!isQuorum(roundChanges)) return false;
  const prepared = roundChanges.flatMap(each => (each.prepared === null ? [] : [each.prepared]));
  if (prepared.length === 0) return prepares.length === 0;
  const highest = Math.max(...prepared.map(each => each.view));
  return highest < view && isQuorum(prepares) && prepared.some(each => each.view === highest && each.block === block);
}
