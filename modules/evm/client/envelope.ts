/** Wraps an Ethereum transaction in one of the ledger, and unwraps it. */
import { machine } from '#evm';
import { envelopeStepMs } from '../../../ledger/admission.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import type { Limits } from '../../../ledger/module/operation.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import type { ChainId, Millis } from '../../../ledger/types/ids.ts';
import { type IdentifiedTransaction, SALT_BYTES } from '../../../ledger/types/transaction.ts';
import { keylessAccountOf } from '../rules/addresses.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { transact } from '../rules/transact.ts';

/** It is valid for half of the network's window, and up to a step more. */
export function envelopeOf(
  { chainId, limits, now }: { readonly chainId: ChainId; readonly limits: Limits; readonly now: Millis },
  from: Hex,
  raw: Bytes,
): IdentifiedTransaction {
  const step = envelopeStepMs(limits);
  const body = {
    chainId,
    sender: keylessAccountOf(from),
    validUntil: Math.ceil((now + limits.windowMs / 2) / step) * step,
    salt: new Uint8Array(SALT_BYTES),
    after: null,
    operations: [{ kind: transact.kind, payload: encode(transact.schema, { raw }) }],
  };
  return identify({ body, signatures: [] });
}

/** For an envelope that was admitted. */
export const decodeEnvelope = ({ body }: IdentifiedTransaction): EthereumTransaction =>
  machine.decodeTransaction(
    decodeTrusted(transact.schema, body.operations.find(({ kind }) => kind === transact.kind)!.payload).raw,
    evmAddressOf(body.sender),
  ) as EthereumTransaction;
