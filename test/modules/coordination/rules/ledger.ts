/** A ledger with the namespace `n`, which org0 has created. */
import { EMPTY, fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Receipt } from '../../../../ledger/types/receipt.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { grant } from '../../../../modules/coordination/rules/leases.ts';
import { create } from '../../../../modules/coordination/rules/namespace.ts';
import { nameOf } from '../../../../modules/coordination/rules/records.ts';
import { heads, holders, keys, type Protocol } from '../../../../modules/coordination/rules/state.ts';
import { type Branches, type TxnStep, txn } from '../../../../modules/coordination/rules/txn.ts';
import {
  alice,
  applyTransactions,
  createTestLedger,
  op,
  type TestAccount,
  transaction,
} from '../../../unit/ledger/fixtures.ts';

export const namespace = 'n';
export const id = (number: number): string => number.toString(16).padStart(16, '0');
export const KEEPER = id(100);

/** The code of a refusal, the reason why the last request was declined, or `ok`. */
const verdictOf = ({ succeeded, code, events }: Receipt): string =>
  succeeded ? (events.at(-1)?.attributes.reason ?? 'ok') : code;

export function start(protocol: Protocol = 'etcd', rulesVersion?: number) {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  const ledger = {
    state: start,
    receipt: null as unknown as Receipt,
    /** The next block comes this much later. */
    stepMs: 1,
    send(sender: TestAccount, ...operations: Operation[]): string {
      const time = ledger.state.header.time + ledger.stepMs;
      const sent = transaction(sender, operations, { validUntil: time + 1_000 });
      const { state, receipts } = applyTransactions(rules, ledger.state, [sent], time);
      Object.assign(ledger, { state, receipt: receipts[0], stepMs: 1 });
      return verdictOf(receipts[0]!);
    },
    wait(ms: number): void {
      ledger.stepMs = ms;
    },
    head: () => heads.get(ledger.state.tree, namespace)!,
    record: (key: string) => keys.get(ledger.state.tree, namespace, nameOf(utf8(key)))?.record ?? null,
    value: (key: string) => (ledger.record(key) ? fromUtf8(ledger.record(key)!.value) : null),
    holder: (lock: string) => holders.get(ledger.state.tree, namespace, lock),
    events: (kind: string) =>
      ledger.receipt.events.filter(each => each.kind === `coordination.${kind}`).map(each => each.attributes),
  };
  ledger.send(alice, op(create, { namespace, protocol, writers: null, readers: [] }));
  return ledger;
}

export const put = (key: string, value = '', lease: number | null = null): TxnStep & { type: 'put' } => ({
  type: 'put',
  key: utf8(key),
  value: utf8(value),
  lease: lease === null ? null : id(lease),
  keepsLease: false,
});

export const del = (key: string, end?: string): TxnStep => ({
  type: 'delete',
  key: utf8(key),
  end: end ? utf8(end) : EMPTY,
});

export const branching = (own: Partial<Branches>, nested: Branches[] = []): Operation =>
  op(txn, { namespace, compare: [], success: [], failure: [], ...own, nested });

export const writing = (...success: TxnStep[]): Operation => branching({ success });

export const granting = (lease: number, lockDelayMs = 0): Operation =>
  op(grant, { namespace, id: id(lease), keeper: KEEPER, ttlMs: 10_000, lockDelayMs, secret: null });
