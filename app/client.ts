/** The clients of the modules, and the functions of the library that need all of them. */

import type { ModuleClients } from '../client/module.ts';
import { type VerifiedTransaction, verifyTransaction } from '../client/proofs/proof.ts';
import { createRpc, type Rpc, type RpcOptions } from '../client/rpc/rpc.ts';
import type { ProofOptions } from '../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../ledger/proof/trusted-genesis.ts';
import type { Fault, Result } from '../ledger/types/errors.ts';
import { collectionsClient } from '../modules/collections/client/module.ts';
import { dealsClient } from '../modules/deals/client/module.ts';
import { evmClient } from '../modules/evm/client/module.ts';
import { stakingClient } from '../modules/staking/client/module.ts';
import { supplyClient } from '../modules/supply/client/module.ts';
import { tokensClient } from '../modules/tokens/client/module.ts';

// biome-ignore format: one line for each module
export const MODULE_CLIENTS: ModuleClients = [
  tokensClient,
  stakingClient,
  supplyClient,
  dealsClient,
  evmClient,
  collectionsClient,
];

/** Creates a client. Throws a `FaultError` with the code BAD_URL if a URL is invalid. */
export const rpcClient = (options: RpcOptions): Rpc => createRpc(options, MODULE_CLIENTS);

/**
 * Verifies a `bundle` of `tx_getProof`, and returns what it proves: that the transaction `id` is final and took effect.
 * It needs no node, only the genesis of the network from a trusted source.
 *
 * Returns a fault for anything else: the code of the proof error if the proof is invalid, PROOF_OF_OTHER if it is about
 * something else, and TRANSACTION_REFUSED if the transaction is final but had no effect. For proofs of refused
 * transactions, use `verifyProof`.
 */
export const verifyTransactionProof = (
  bundle: string,
  id: string,
  genesis: TrustedGenesis,
  demand?: ProofOptions,
): Result<VerifiedTransaction, Fault> => verifyTransaction(MODULE_CLIENTS, bundle, id, genesis, demand);
