/**
 * Converts values of the ledger to the JSON of the API: hashes to hex, bytes to base64, large integers to decimal
 * strings, and times to RFC 3339 in UTC with milliseconds.
 */

import { formatTimestamp } from '../../client/text/timestamp.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import type { Rules } from '../../ledger/admission.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { installedSchemaOf } from '../../ledger/module/installed.ts';
import { leafToJson } from '../../ledger/module/json.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import { type Codec, decode } from '../../ledger/types/codec.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { mapLeaves, type Shape, shapeOf } from '../../ledger/types/shape.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import type {
  certificateObject,
  headerObject,
  operationObject,
  transactionObject,
  ValueOf,
} from '../../server/schemas.ts';

export function presentHeader(header: Header): ValueOf<typeof headerObject> {
  return {
    ...header,
    time: formatTimestamp(header.time),
    proposer: publicKeyText(header.proposer),
    seal: toBase64(header.seal),
  };
}

export function presentCertificate(certificate: Certificate): ValueOf<typeof certificateObject> {
  const { signatures, ...rest } = certificate;
  return { ...rest, signatures: signatures.map(({ index, signature }) => ({ index, signature: toBase64(signature) })) };
}

/** Unlike the JSON of modules, it has a form for every time. */
const presentLeaf = (value: unknown, shape: Shape): unknown =>
  shape.meaning === 'time' ? formatTimestamp(value as Millis) : leafToJson(value, shape);

/** Converts a value of a codec to JSON. */
export const presentValue = <T>(codec: Codec<T>, value: T): unknown => mapLeaves(shapeOf(codec), value, presentLeaf);

/** The operations that the node knows, by kind. */
export type KnownOperations = Rules['operations'];

function presentOperation({ kind, payload }: Operation, known: KnownOperations): ValueOf<typeof operationObject> {
  const schema: Codec<unknown> | undefined = known.get(kind)?.schema ?? installedSchemaOf(kind);
  const decoded = schema && decode(schema, payload);
  return { kind, payload: schema && decoded?.ok ? presentValue(schema, decoded.value) : null };
}

export function presentTransaction(
  transaction: IdentifiedTransaction,
  known: KnownOperations,
): ValueOf<typeof transactionObject> {
  const { body, signatures, id, size } = transaction;
  return {
    id,
    chainId: body.chainId,
    sender: body.sender,
    validUntil: formatTimestamp(body.validUntil),
    salt: toBase64(body.salt),
    after: body.after,
    operations: body.operations.map(operation => presentOperation(operation, known)),
    signatures: signatures.map(({ key, signature }) => ({
      key: publicKeyText(key),
      signature: toBase64(signature),
    })),
    bytes: size,
  };
}
