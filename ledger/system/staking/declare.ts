import { verify } from '#crypto';
import { entry } from '../../module/entry.ts';
import { done, type ModuleState, operation, refuse } from '../../module/operation.ts';
import { type Address, address } from '../../types/address.ts';
import { type Bytes, concatBytes } from '../../types/bytes.ts';
import { encode, fixed, list, struct } from '../../types/codec.ts';
import { tagPrefix } from '../../types/domain-tags.ts';
import { type ChainId, type MemberId, type NodeId, publicKey } from '../../types/ids.ts';
import { SIGNATURE_BYTES } from '../../types/transaction.ts';
import { dropNode, nodes } from '../members/network-node.ts';
import { name } from '../names.ts';
import { stakingParams } from './params.ts';
import { stakes } from './stake.ts';

/** Returns the bytes that a validator's key signs to allow an account to declare it: tag, chain id, address. */
export const declarationPayload = (chainId: ChainId, account: Address): Bytes =>
  concatBytes(tagPrefix('quorate/declaration/1', chainId), encode(address, account));

/** Maximum number of validators of one member that are declared and have no bonds. */
export const UNUSED_MAX = 8;

/** The latest declarations of a member, the oldest first. */
export const declared = entry(list(publicKey, UNUSED_MAX), (member: MemberId) => `staking/declared/${member}`);

/**
 * Adds a declaration. If this member then has too many validators without bonds, the oldest of them is removed.
 * Otherwise a member could declare any number at no cost, and everyone who lists validators would have to read them.
 */
function addDeclaration(state: ModuleState, member: MemberId, validator: NodeId): void {
  const unused = (declared.get(state, member) ?? []).filter(declaredKey => {
    const stake = stakes.get(state, declaredKey);
    return stake?.status === 'open' && stake.bonds.length === 0;
  });
  const kept = unused.slice(1 - UNUSED_MAX);
  for (const each of unused) if (!kept.includes(each)) stakes.set(state, null, each);
  declared.set(state, [...kept, validator], member);
}

/**
 * Declares a validator of the sender's member. From then on accounts can stake on it, and it has power as soon as one
 * unit is bonded. Of a member's validators without bonds, only the latest eight stay declared. `signature` is by the
 * validator's key over {@link declarationPayload}, so nobody else can declare the key first.
 */
export const declare = operation({
  kind: 'staking.declare',
  verifiesSignatures: true,
  usesReserve: true,
  schema: struct({ validator: publicKey, name, signature: fixed(SIGNATURE_BYTES) }),
  refusals: [
    'STAKING_OFF',
    'NOT_AUTHORISED', // no `validate` role
    'VALIDATOR_EXISTS', // also if it has permanently lost its power
    'KEY_OF_NODE', // it is the connection key of a node of this member
    'NOT_YOUR_KEY', // the signature is not by this key for this account
  ],
  apply(context, { validator, name, signature }) {
    const { chainId, state, sender, emit } = context;
    if (stakingParams.get(state) === null) return refuse('STAKING_OFF');
    if (!sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', sender.address);
    if (stakes.get(state, validator) !== null) return refuse('VALIDATOR_EXISTS', validator);
    const node = nodes.get(state, validator);
    if (node?.member === sender.member) return refuse('KEY_OF_NODE', validator);
    if (!verify(validator, declarationPayload(chainId, sender.address), signature))
      return refuse('NOT_YOUR_KEY', validator);
    // The declaration made the key public before it was recorded, and another member may have registered it as a node
    // since. Remove that node. Otherwise any member could keep all new validators out.
    if (node !== null) dropNode(context, validator, node);
    stakes.set(state, { member: sender.member, name, status: 'open', bonds: [] }, validator);
    addDeclaration(state, sender.member, validator);
    emit('staking.declared', { validator, member: sender.member, name });
    return done;
  },
});
