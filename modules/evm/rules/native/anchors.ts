/** The functions of the ledger contract about private collections. */
import { aliases, evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Hash, Millis } from '../../../../ledger/types/ids.ts';
import { anchorOf, checkDisclosure } from '../../../collections/rules/disclosure.ts';
import type { NativeResult, Weigh } from '../port.ts';
import { type Arguments, type NativeContext, Reverted, returnStruct, wordOf } from './abi.ts';

/** Like `block.timestamp`. */
const secondsOf = (time: Millis): bigint => BigInt(time) / 1_000n;

export function readAnchor({ state }: NativeContext, args: Arguments): NativeResult {
  const at = args.address(0);
  const id = wordOf(args.number(1)).slice(2) as Hash;
  const account = aliases.get(state, at);
  // An account that is not linked yet may have anchored it.
  if (account === null) throw new Reverted('NOT_LINKED');
  const anchor = anchorOf(state, account, id);
  if (anchor === null) return returnStruct([EMPTY, EMPTY, 0n]);
  return returnStruct([utf8(anchor.collection), utf8(anchor.member), secondsOf(anchor.time)]);
}

/** It reverts instead of returning a flag, which a contract could forget to look at. */
export function readDisclosed(context: NativeContext, weigh: Weigh, args: Arguments): NativeResult {
  const checked = checkDisclosure(context, { version: args.bytes(0), body: args.bytes(1) }, weigh);
  if (checked === null) throw new Reverted('NOT_AN_ANCHORED_VALUE');
  const { collection, key, account, member, time, value, versionId } = checked;
  const id = BigInt(`0x${versionId}`);
  const author = BigInt(evmAddressOf(account));
  return returnStruct([id, utf8(collection), utf8(key), author, utf8(member), secondsOf(time), value]);
}
