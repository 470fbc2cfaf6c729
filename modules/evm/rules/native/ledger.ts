import { DELIVERIES_KEPT, KEYS_LISTED } from '../../../../ledger/rules-version.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { custodyOf, DELIVERIES_MAX } from '../../../supply/rules/custody/deliveries.ts';
import { membersRecalling } from '../../../supply/rules/custody/recall-statements.ts';
import { classUriOf, type Id, parseId } from '../../../supply/rules/epcis/epc-id.ts';
import { itemLot, items, outermostPlace, placeOf } from '../../../supply/rules/items/item.ts';
import { heldBy, insideOf, type Place } from '../../../supply/rules/items/place.ts';
import { amountAt } from '../../../supply/rules/lots/balances.ts';
import type { NativeCall, NativeResult, Weigh } from '../port.ts';
import { memberOf } from '../state.ts';
import { type Arguments, dispatch, type NativeContext, Reverted, returnText, returnWord } from './abi.ts';
import { isRecalled, isSupplyIndexed, readerOfLists } from './recalls.ts';

/** Amounts have as many as ether. */
const DECIMALS = 18n;
const AMOUNT_MAX = 2n ** 256n - 1n;

function idAt(args: Arguments, position: number): Id {
  const id = parseId(args.text(position));
  if (!id.ok) throw new Reverted('BAD_ID');
  return id.value;
}

/** It becomes part of a state key. */
function nameAt(args: Arguments, position: number): string {
  const name = args.text(position);
  if (!/^[\w-]{0,64}$/.test(name)) throw new Reverted('BAD_NAME');
  return name;
}

export function callLedger(context: NativeContext, weigh: Weigh, call: NativeCall): NativeResult {
  const { state, rulesVersion, supplyIndex } = context;

  function holderOf({ uri }: Id): NativeResult {
    const item = items.get(state, uri);
    const place = item && outermostPlace(state, item.place);
    return returnText(place?.type === 'held' ? place.holder : '');
  }

  function amountOf(args: Arguments, at: Place): NativeResult {
    const { units, scale } = amountAt(state, { type: 'lot', uri: idAt(args, 0).uri, unit: nameAt(args, 1) }, at);
    const amount = (units * 10n ** DECIMALS) / 10n ** BigInt(scale);
    return returnWord(amount > AMOUNT_MAX ? AMOUNT_MAX : amount);
  }

  function wasDelivered({ uri, level }: Id, member: string, fromBlock: bigint): NativeResult {
    if (level !== 'instance') throw new Reverted('NOT_AN_ITEM');
    const recent = custodyOf(state, placeOf, uri).deliveries.filter(({ height }) => height >= fromBlock);
    const isFound = recent.some(each => each.member === member);
    if (!isFound && recent.length === DELIVERIES_MAX) throw new Reverted('TOO_MUCH_HISTORY');
    return returnWord(BigInt(isFound));
  }

  const recallersOf = ({ uri, lot }: Id): string[] =>
    [...new Set([uri, itemLot(state, uri) ?? lot ?? uri, classUriOf(uri)])].flatMap(id => membersRecalling(state, id));

  /** Version 6 misses ingredients, containers and earlier recalls. A node does not pass such an answer on. */
  function recalledInVersion6(id: Id, readMember: () => string | null): boolean {
    const recallers = recallersOf(id);
    const member = readMember();
    const answer = member === null ? recallers.length > 0 : recallers.includes(member);
    if (supplyIndex === undefined) return answer;
    if (supplyIndex !== null && isRecalled(supplyIndex, weigh, id.uri, member) === answer) return answer;
    throw new Reverted('RECALL_NEEDS_RULES_7');
  }

  /** Version 6 reads the state before the member's name, which may be malformed. */
  function recalled(id: Id, readMember: () => string | null): NativeResult {
    if (rulesVersion < KEYS_LISTED) return returnWord(BigInt(recalledInVersion6(id, readMember)));
    if (!isSupplyIndexed(state)) throw new Reverted('SUPPLY_NOT_INDEXED');
    return returnWord(BigInt(isRecalled(readerOfLists(state, weigh), weigh, id.uri, readMember())));
  }

  return dispatch(
    {
      '0x3b4c9891': args => returnText(memberOf(state, args.address(0)) ?? ''),
      '0x02825c60': args => holderOf(idAt(args, 0)),
      '0x95e4e819': args => amountOf(args, heldBy(nameAt(args, 2) as MemberId)),
      '0x6e30d45c': args => amountOf(args, insideOf(idAt(args, 2).uri)),
      '0x1ad74d43': args => recalled(idAt(args, 0), () => null),
      '0x31923083': args => recalled(idAt(args, 0), () => args.text(1)),
      ...(rulesVersion >= DELIVERIES_KEPT && {
        '0x243faed5': args => wasDelivered(idAt(args, 0), args.text(1), args.number(2)),
      }),
    },
    call,
  );
}
