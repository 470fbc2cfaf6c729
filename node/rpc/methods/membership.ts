import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { NODE_ROLES } from '../../../ledger/system/members/network-node.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import {
  heightNumber,
  keyText,
  named,
  note,
  nullable,
  oneOf,
  textLike,
  timeText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { VERSION } from '../../../server/version.ts';
import { formatTimestamp } from '../../json.ts';
import type { MemberRecord } from '../../membership/membership.ts';
import { MEMBER_STATES } from '../../membership/state.ts';
import type { ReadIndex } from '../../read-index/read-index.ts';
import { memberText } from '../accounts.ts';
import { type Method, method } from '../method.ts';
import { memoryPage, pageObject, pageParams } from '../pagination.ts';

const statusObject = named(
  'NodeLiveness',
  'A registered node, as the node that answers sees it. What it has not heard from that node is null.',
  v.object({
    nodeKey: keyText,
    name: textLike('node0'),
    member: memberText,
    role: oneOf(...NODE_ROLES),
    state: note('`left`: it was stopped cleanly. One that was never heard of is `failed`.', oneOf(...MEMBER_STATES)),
    connected: note('Whether the two nodes are connected directly.', v.boolean()),
    validatorKey: note('The validator that it acts for; null also while it reports `VOTES_LOST`.', nullable(keyText)),
    lastSeen: note('When it said what follows.', nullable(timeText)),
    height: nullable(heightNumber),
    version: nullable(textLike(VERSION)),
    clockAheadMs: note(
      'How far the clock of its machine is ahead of that of the node that answers; negative if it is behind.',
      nullable(v.pipe(v.number(), v.safeInteger())),
    ),
  }),
);

const present = ({
  nodeKey,
  validatorKey,
  lastSeen,
  isConnected,
  ...rest
}: MemberRecord): ValueOf<typeof statusObject> => ({
  nodeKey: publicKeyText(nodeKey),
  ...rest,
  connected: isConnected,
  validatorKey: validatorKey && publicKeyText(validatorKey),
  lastSeen: lastSeen === null ? null : formatTimestamp(lastSeen),
});

export const getMembers = (members: () => readonly MemberRecord[]): Method =>
  method({
    name: 'node_getMembers',
    summary: 'Lists the registered nodes in the order of their keys, each with whether it is alive.',
    params: pageParams,
    result: pageObject(statusObject),
    handler(request) {
      const sorted = members().toSorted((a, b) => compareText(a.nodeKey, b.nodeKey));
      const { items, next } = memoryPage(sorted, ({ nodeKey }) => nodeKey, request);
      return ok({ items: items.map(present), next });
    },
  });

const POLL_COST = 20;

export const pollValidators = (readIndex: Pick<ReadIndex, 'rollCall'> | null): Method =>
  method({
    name: 'node_pollValidators',
    summary: 'Asks each validator whether it can vote now. It waits three seconds for those that do not answer.',
    cost: String(POLL_COST),
    params: {},
    result: v.object({
      silent: note(
        'Validators that cannot vote, or are not connected to this node directly. There are none under `pow`.',
        v.array(keyText),
      ),
    }),
    async handler(_, context) {
      const refusal = context.charge(POLL_COST - 1);
      if (refusal !== null) return err(refusal);
      const silent = (await readIndex?.rollCall()) ?? [];
      return ok({ silent: silent.map(publicKeyText) });
    },
  });
