/** Repeats on a real chain what the tests of supply events do on their minimal ledger, to record it. */

import type { Role } from '../../ledger/module/operation.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import { TRANSACTION_BYTES_MAX } from '../../ledger/types/transaction.ts';
import { retract } from '../../modules/supply/rules/admit.ts';
import type { Call } from '../modules/supply/rules/harness.ts';
import {
  account,
  applyTransactions,
  createTestLedger,
  type TestAccount,
  testAccount,
  transaction,
} from '../unit/ledger/fixtures.ts';
import { isRecording } from './recorder.ts';

type RecordCalls = (
  member: string,
  roles: readonly Role[],
  time: number,
  calls: readonly Call[],
  id: TransactionId,
) => void;

/** The roles for which each member has an account. */
const ROLES = [['submit', 'commission'], ['submit']] as const;

export function recordSupply(
  prefixes: Readonly<Record<string, readonly string[]>>,
  eventBytesMax: number,
): RecordCalls | null {
  if (!isRecording) return null;
  const accounts = new Map<string, TestAccount>();
  const members = Object.entries(prefixes).map(([id, gs1Prefixes], i) => ({
    id,
    name: id,
    roles: [...ROLES[0]],
    gs1Prefixes: [...gs1Prefixes],
    accounts: ROLES.map((roles, j) => {
      const own = testAccount(1, 1_000 + 2 * i + j);
      accounts.set(`${id} ${roles}`, own);
      return account(own, ...roles);
    }),
  }));
  const { rules, start } = createTestLedger(json => {
    json.members[0]!.gs1Prefixes = [];
    json.members[1]!.gs1Prefixes = [];
    json.members.push(...members);
    Object.assign(json.limits, { eventBytesMax, transactionBytesMax: TRANSACTION_BYTES_MAX });
  });
  let state = start;
  /** The ids of transactions on this chain, by those that the tests know. */
  const ids = new Map<string, TransactionId>();
  return (member, roles, time, calls, id) => {
    const sender = accounts.get(`${member} ${roles}`);
    if (!sender) return;
    const operations = calls.map(({ operation, payload }) => {
      const known = operation.kind === retract.kind && ids.get((payload as { admission: string }).admission);
      return { kind: operation.kind, payload: encode(operation.schema, known ? { admission: known } : payload) };
    });
    const at = Math.max(time, state.header.time + 1);
    const sent = transaction(sender, operations, { validUntil: at + 1 });
    state = applyTransactions(rules, state, [sent], at).state;
    ids.set(id, sent.id);
  };
}
