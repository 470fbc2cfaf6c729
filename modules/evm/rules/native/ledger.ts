import { ANCHORS_READ, DELIVERIES_KEPT, KEYS_LISTED } from '../../../../ledger/rules-version.ts';
import { aliases, evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import { anchorOf, checkDisclosure } from '../../../collections/rules/disclosure.ts';
import { amountIn, askedId, askedName, holderIn, wasDeliveredIn } from '../../../supply/rules/answers.ts';
import { membersRecalling } from '../../../supply/rules/custody/recall-statements.ts';
import { classUriOf, type Id } from '../../../supply/rules/epcis/epc-id.ts';
import { itemLot } from '../../../supply/rules/items/item.ts';
import { heldBy, insideOf, type Place } from '../../../supply/rules/items/place.ts';
import { isRecalledIn } from '../../../supply/rules/recall/recall-verdict.ts';
import type { NativeCall, NativeResult, Weigh } from '../port.ts';
import { memberOf } from '../state.ts';
import {
  type Arguments,
  dispatch,
  type NativeContext,
  Reverted,
  returnStruct,
  returnText,
  returnWord,
  wordOf,
} from './abi.ts';

// Each argument is checked as soon as it is read, which decides how a call with two bad ones reverts.
const idAt = (args: Arguments, position: number): Id => askedId(args.text(position));
const nameAt = (args: Arguments, position: number): string => askedName(args.text(position));

export function callLedger(context: NativeContext, weigh: Weigh, call: NativeCall): NativeResult {
  const { state, rulesVersion, isRightAnswer } = context;

  const amountOf = (args: Arguments, at: Place): NativeResult =>
    returnWord(amountIn(state, idAt(args, 0), nameAt(args, 1), at));

  const recallersOf = ({ uri, lot }: Id): string[] =>
    [...new Set([uri, itemLot(state, uri) ?? lot ?? uri, classUriOf(uri)])].flatMap(id => membersRecalling(state, id));

  /** Version 6 misses ingredients, containers and earlier recalls. A node does not pass such an answer on. */
  function recalledInVersion6(id: Id, readMember: () => string | null): boolean {
    const recallers = recallersOf(id);
    const member = readMember();
    const answer = member === null ? recallers.length > 0 : recallers.includes(member);
    if (isRightAnswer === undefined || isRightAnswer(answer, id.uri, member, weigh)) return answer;
    throw new Reverted('RECALL_NEEDS_RULES_7');
  }

  /** Version 6 reads the state before the member's name, which may be malformed. */
  function recalled(id: Id, readMember: () => string | null): NativeResult {
    if (rulesVersion < KEYS_LISTED) return returnWord(BigInt(recalledInVersion6(id, readMember)));
    return returnWord(BigInt(isRecalledIn(state, weigh, id.uri, readMember)));
  }

  return dispatch(
    {
      '0x3b4c9891': args => returnText(memberOf(state, args.address(0)) ?? ''),
      '0x02825c60': args => returnText(holderIn(state, idAt(args, 0)) ?? ''),
      '0x95e4e819': args => amountOf(args, heldBy(nameAt(args, 2) as MemberId)),
      '0x6e30d45c': args => amountOf(args, insideOf(idAt(args, 2).uri)),
      '0x1ad74d43': args => recalled(idAt(args, 0), () => null),
      '0x31923083': args => recalled(idAt(args, 0), () => args.text(1)),
      ...(rulesVersion >= DELIVERIES_KEPT && {
        '0x243faed5': args => returnWord(BigInt(wasDeliveredIn(state, idAt(args, 0), args.text(1), args.number(2)))),
      }),
      ...(rulesVersion >= ANCHORS_READ && {
        '0xecbe7ca5': args => readAnchor(context, args),
        '0x92003bbb': args => readDisclosed(context, weigh, args),
      }),
    },
    call,
  );
}

/** Like `block.timestamp`. */
const secondsOf = (time: Millis): bigint => BigInt(time) / 1_000n;

function readAnchor({ state }: NativeContext, args: Arguments): NativeResult {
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
function readDisclosed(context: NativeContext, weigh: Weigh, args: Arguments): NativeResult {
  const checked = checkDisclosure(context, { version: args.bytes(0), body: args.bytes(1) }, weigh);
  if (checked === null) throw new Reverted('NOT_AN_ANCHORED_VALUE');
  const { collection, key, account, member, time, value, versionId } = checked;
  const id = BigInt(`0x${versionId}`);
  const author = BigInt(evmAddressOf(account));
  return returnStruct([id, utf8(collection), utf8(key), author, utf8(member), secondsOf(time), value]);
}
