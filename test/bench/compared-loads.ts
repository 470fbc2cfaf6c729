/** The loads under which `compare.ts` runs two versions. */
import { randomInt } from 'node:crypto';
import { publicKeyOf } from '#crypto';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import { newKey } from '../support/funded-network.ts';
import type { BenchNetworkOptions } from './bench-network.ts';
import { packCaptures } from './captures.ts';
import { signTransfer, VALID_MS } from './load.ts';
import { accountOperation, manager, signAsManager } from './onboarding.ts';
import { pack, type Sign } from './packed-transactions.ts';
import { packTransfers } from './packed-transfers.ts';
import { packPuts } from './puts.ts';
import { UNCHECKED_OPTION } from './unchecked-signatures.ts';

export interface ComparedLoad {
  readonly network: BenchNetworkOptions;
  /** Transactions of a round: a few seconds of work. */
  readonly count: number;
  readonly sign: Sign;
  /** If set, so many clients each send one transaction at a time. Otherwise transactions are sent in batches. */
  readonly clients?: number;
}

const NETWORK = { validators: 4, senders: 1_000 };
const TRANSACTIONS_PER_NEW_ACCOUNT = 100;

/** Transfers, among which a member keeps adding accounts. */
const packOnboarding: Sign = (chainId, senders, { count }) => {
  const validUntil = Date.now() + VALID_MS;
  return pack(count, i => {
    if (i % TRANSACTIONS_PER_NEW_ACCOUNT > 0) return encodeTransaction(signTransfer(chainId, senders, i, validUntil));
    return signAsManager(chainId, [accountOperation(publicKeyOf(newKey()))]);
  });
};

const MANY_ACCOUNTS = { ...NETWORK, senders: 50_000 };
const REGULARS = 2_000;
const REGULAR_SHARE = 0.8;

/** Transfers among accounts of which a few are in most. */
const packSkewed: Sign = (chainId, senders, plan, onProgress) => {
  const draw = () => senders[randomInt(Math.random() < REGULAR_SHARE ? REGULARS : senders.length)]!;
  return packTransfers(chainId, Array.from({ length: plan.count }, draw), plan, onProgress);
};

let putRounds = 0;
const packNewKeys: Sign = (chainId, senders, { count }) =>
  packPuts(chainId, senders, { count, valueBytes: 256, prefix: `r${putRounds++}-` });

/** Named after the benchmark with the same load, if there is one. */
export const LOADS: ReadonlyMap<string, ComparedLoad> = new Map([
  ['tps', { network: NETWORK, count: 10_000, sign: packTransfers }],
  ['clients', { network: NETWORK, count: 4_000, sign: packTransfers, clients: 400 }],
  ['kv', { network: { ...NETWORK, nodeOption: UNCHECKED_OPTION }, count: 15_000, sign: packTransfers }],
  ['raft3', { network: { ...NETWORK, validators: 3, engine: 'raft' }, count: 10_000, sign: packNewKeys }],
  ['events', { network: { ...NETWORK, senders: 100 }, count: 2_000, sign: packCaptures(1_024) }],
  ['skewed', { network: MANY_ACCOUNTS, count: 15_000, sign: packSkewed }],
  ['onboarding', { network: { ...NETWORK, moreAccounts: [[manager]] }, count: 10_000, sign: packOnboarding }],
]);
