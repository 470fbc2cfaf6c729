/**
 * Information about a network that is needed to build a transaction: from a node, or from genesis.json if no node is
 * reachable.
 */

import type { Rpc } from '../../client/rpc/rpc.ts';
import { parseAmount } from '../../client/text/amount.ts';
import { validUntilOf } from '../../client/transactions/transaction.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { addressOf, type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import type { Limits } from '../../ledger/module/operation.ts';
import type { Address } from '../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { ChainId, Hash, MemberId, Millis } from '../../ledger/types/ids.ts';
import { readTextBytes } from '../input/input-files.ts';

export interface ChainInfo {
  readonly chainId: ChainId;
  readonly genesisId: Hash;
  readonly engine: string;
  readonly limits: Limits;
  /** Returns the present time of the network. Compute the times in operations from it. */
  now(): Millis;
  /**
   * Returns the expiry time of a transaction that is created now, `validMs` from now (default: see
   * {@link validUntilOf}).
   */
  validUntil(validMs?: number): Millis;
  /** Throws UNKNOWN_TOKEN if the network has no such token. */
  decimalsOf(token: string): Promise<number>;
  /** Returns the member that owns the account; null if the account is not registered. */
  memberOf(account: Address): Promise<MemberId | null>;
}

/**
 * Asks a node. With `known`, from the genesis of the ledger, a dishonest node can change neither the ledger nor the
 * amounts that are signed for: throws WRONG_CHAIN if the node names another ledger, and takes no decimals from it.
 */
export async function chainInfoFromNode(rpc: Rpc, known: ChainInfo | null = null): Promise<ChainInfo> {
  const status = unwrap(await rpc.call('chain_getStatus', {}));
  if (known !== null) checkSameLedger(known, status);
  const nodeNow = Date.parse(status.now);
  const answeredAt = performance.now();
  // Somebody may read a long list of payments before typing the passphrase, so count the time since the answer.
  const now = () => nodeNow + Math.round(performance.now() - answeredAt);
  return {
    chainId: status.chainId,
    genesisId: status.genesisId,
    engine: status.engine,
    limits: status.limits,
    now,
    // If the local clock is ahead, the longest validity would end after the latest time that nodes accept.
    validUntil: validMs => Math.min(validUntilOf(now(), Date.now(), validMs), now() + status.limits.offlineWindowMs),
    async decimalsOf(token) {
      if (known !== null) return known.decimalsOf(token);
      const found = await rpc.call('token_get', { token });
      if (!found.ok && found.error.code === 'NOT_FOUND') throw unknownToken(token, status.chainId);
      return unwrap(found).decimals;
    },
    async memberOf(address) {
      return unwrap(await rpc.call('account_get', { address })).member as MemberId | null;
    },
  };
}

export const AMOUNT_OPTION = ['--amount <amount>', 'such as 12.5, with no more decimals than the token has'] as const;

/** Parses an amount of a token to base units. Throws UNKNOWN_TOKEN, and the faults of {@link parseAmount}. */
export const parseBaseUnits = async (text: string, token: string, decimalsOf: ChainInfo['decimalsOf']) =>
  unwrap(parseAmount(text, await decimalsOf(token), token));

export function readGenesis(path: string): Genesis {
  return unwrap(parseGenesis(readTextBytes(path)));
}

export function chainInfoFromGenesis(path: string): ChainInfo {
  const genesis = readGenesis(path);
  return {
    chainId: genesis.chainId,
    genesisId: genesisId(genesis),
    engine: genesis.consensus.engine,
    limits: genesis.limits,
    now: Date.now,
    validUntil: validMs => validUntilOf(Date.now(), Date.now(), validMs),
    async decimalsOf(symbol) {
      const known = genesis.tokens.find(token => token.symbol === symbol);
      if (known === undefined) throw unknownToken(symbol, path);
      return known.decimals;
    },
    async memberOf(address) {
      return memberAtGenesis(genesis, address)?.id ?? null;
    },
  };
}

/** Returns the member that an account belonged to at genesis. It may have been moved to another one since. */
export const memberAtGenesis = ({ members }: Genesis, account: Address): Genesis['members'][number] | undefined =>
  members.find(({ accounts }) => accounts.some(holders => addressOf(holders) === account));

/** Throws WRONG_CHAIN. A network that is created anew can have the same chain id, and takes the same signatures. */
export function checkSameLedger(
  wanted: { readonly chainId: ChainId; readonly genesisId: string | null },
  node: Pick<ChainInfo, 'chainId' | 'genesisId'>,
): void {
  const isOtherGenesis = wanted.chainId === node.chainId && (wanted.genesisId ?? node.genesisId) !== node.genesisId;
  if (wanted.chainId === node.chainId && !isOtherGenesis) return;
  const nameOf = ({ chainId, genesisId: id }: typeof wanted): string =>
    isOtherGenesis ? `${chainId} with the genesis ${id}` : chainId;
  throw new FaultError({
    code: 'WRONG_CHAIN',
    message: `the transaction is for the ledger ${nameOf(wanted)}, and the node belongs to ${nameOf(node)}`,
    hint: `send it to a node of ${nameOf(wanted)}: give its address with --rpc`,
  });
}

function unknownToken(token: string, source: string): FaultError {
  return new FaultError({
    code: 'UNKNOWN_TOKEN',
    message: `${source} has no token ${token}`,
    hint: 'see quorate token list: upper and lower case differ, and genesis.json has no tokens that were created later',
    data: { token },
  });
}
