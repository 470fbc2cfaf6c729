/** A node of a ledger in memory that answers the calls of the deal client with the real methods of the API. */

import { expect } from 'vitest';
import { MODULES } from '../../../app/rules.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { genesis, genesisId } from '../../../ledger/genesis/genesis.ts';
import { operationsByKind } from '../../../ledger/module/module.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { transaction } from '../../../ledger/types/transaction.ts';
import { dealsApi } from '../../../modules/deals/api.ts';
import { tokensApi } from '../../../modules/tokens/api/index.ts';
import { accountMethods } from '../../../node/rpc/methods/account.ts';
import { stateMethods } from '../../../node/rpc/methods/state.ts';
import { txMethods } from '../../../node/rpc/methods/tx.ts';
import type { ChainReader, Prover, RecordedTransaction, StateReader, Submitter } from '../../../node/rpc/ports.ts';
import { fault } from '../../../server/errors.ts';
import { outcomeOf } from '../../support/modules.ts';
import type { ProvingLedger, Recorded } from '../ledger/proving-ledger.ts';
import { unlimited } from '../node/rpc/context.ts';

const context = unlimited;

/** `blockTime` returns the time for the next block. `recorded` are transactions that the node has already. */
export function createLedgerNode(
  ledger: ProvingLedger,
  blockTime: () => number,
  recorded: readonly Recorded[] = [],
): Rpc {
  const { chainId } = ledger;
  const records = new Map<TransactionId, Recorded>(recorded.map(each => [each.id, each]));
  const find = (id: TransactionId): RecordedTransaction | null => {
    const found = records.get(id);
    if (found === undefined) return null;
    const { receipt, block } = found;
    const { height, time } = block.header;
    return { transaction: block.transactions[0]!, receipt, height, index: 0, block: block.id, time };
  };
  const later = () => Math.max(1, blockTime() - ledger.now);
  const status = () => ({
    chainId,
    genesisId: genesisId(decodeTrusted(genesis, ledger.remoteGenesis.encoding)),
    successions: [],
    rulesVersion: rulesVersionOf(ledger),
    limits: ledger.limits,
    finalityDepth: 0,
    now: new Date(ledger.now + later()).toISOString(),
  });
  const chain = {
    outcomeOf,
    status,
    transaction: find,
    included: () => null,
    oldestHeight: 0,
  } as unknown as ChainReader;
  const state: StateReader = {
    range: () => ({ oldest: 0, newest: 0 }),
    at: () => ledger,
    newest: () => ledger,
    list: (prefix, after, limit) =>
      [...ledger.keys]
        .filter(key => key.startsWith(prefix) && (after === null || key > after) && ledger.get(key) !== null)
        .sort()
        .slice(0, limit)
        .map(key => [key, ledger.get(key)!] as const),
    tokens: () => null,
    past: { oldest: 0, at: () => ledger, heightOf: () => null },
    index: () => expect.unreachable(),
  };
  const submitter: Submitter = {
    async submit([bytes]) {
      const identified = identify(decodeTrusted(transaction, bytes!));
      const { id } = identified;
      const appended = records.get(id) ?? ledger.append(identified, later());
      if (appended === null) return [{ type: 'refused', fault: fault('EXPIRED', 'not admitted') }];
      records.set(id, appended);
      return [{ type: 'admitted', id }];
    },
    async wait(id) {
      const found = records.get(id);
      return found
        ? { type: 'final', final: { receipt: found.receipt, height: found.block.header.height, index: 0 } }
        : { type: 'admitted', id };
    },
    simulate: () => err(fault('BUSY', 'not here')),
  };
  const prover: Prover = {
    transaction: id => proofOf(records.get(id)),
    state: key => ok(ledger.prove(key)),
  };
  const methods = [
    ...dealsApi.methods!({ state, chain } as never),
    ...accountMethods({ state, chain }, []),
    ...tokensApi.methods!({ state, chain } as never),
    ...stateMethods(state, prover),
    ...txMethods({ chain, submitter, prover, pool: { get: () => null } as never }, operationsByKind(MODULES)),
  ];
  async function call(name: string, params: object): Promise<Result<unknown, Fault>> {
    if (name === 'chain_getStatus') return ok(status());
    const method = methods.find(each => each.name === name);
    // A real node handles this parameter before it calls the method.
    const { consistency: _, ...own } = params as { consistency?: string };
    return method!.call(own as never, context);
  }
  return { call } as unknown as Rpc;
}

const proofOf = (recorded: Recorded | undefined): Result<Bytes, Fault> =>
  recorded ? ok(recorded.proof()) : err(fault('NOT_FOUND', 'no such transaction'));
