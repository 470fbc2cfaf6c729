import { assert } from './assert.ts';
import { bool, type Codec, list, struct, text, uint } from './codec.ts';
import type { Height } from './ids.ts';
import { HASH_LENGTH, hash, type TransactionId } from './ids.ts';
import type { Reader } from './reader.ts';

/** Most operations may emit fewer: see `ledger/execute.ts`. */
export const EVENTS_MAX = 16_000;
export const ATTRIBUTES_MAX = 16;
/** Bytes of an attribute's value. */
export const VALUE_BYTES_MAX = 1024;
/** All events of a receipt together, as the budget counts them. Earlier rules allowed up to 35 MB. */
export const EVENTS_BYTES_MAX = 8 * 1024 * 1024;
export const CONCERNS_BYTES_MAX = 1024;

/** An event that an operation emits for subscribers and indexes. */
export interface LedgerEvent {
  /** `module.pastTense`, such as `tokens.transferred`. */
  readonly kind: string;
  /** Attributes by name, in the order in which the operation lists them. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** The result of a recorded transaction. A failed transaction has changed nothing else. */
export interface Receipt {
  readonly transaction: TransactionId;
  readonly succeeded: boolean;
  /** Index of the refused operation; 0 for a success. */
  readonly operation: number;
  /** Stable upper-case identifier of the refusal; empty for a success. */
  readonly code: string;
  /** The id, event or number that the refusal concerns; empty for a success. */
  readonly concerns: string;
  /** Empty for a failure. */
  readonly events: readonly LedgerEvent[];
}

/** Names of this form keep their insertion order in an object, unlike integers, and cannot be `__proto__`. */
const attributeName = text(64, name => /^[a-z][A-Za-z0-9]*$/.test(name));
const attributeValue = text(VALUE_BYTES_MAX);

/** A list of pairs of name and value, without duplicate names. */
const attributes: Codec<LedgerEvent['attributes']> = {
  write(writer, value) {
    const names = Object.keys(value);
    assert(names.length <= ATTRIBUTES_MAX, 'more attributes than an event has');
    writer.varint(names.length);
    for (const name of names) {
      attributeName.write(writer, name);
      attributeValue.write(writer, value[name]!);
    }
  },
  read(reader) {
    const count = reader.varint();
    if (count > ATTRIBUTES_MAX) reader.fail(`more than ${ATTRIBUTES_MAX} attributes`);
    const value: Record<string, string> = {};
    for (let i = 0; i < count; i++) {
      const name = attributeName.read(reader);
      if (Object.hasOwn(value, name)) reader.fail('an attribute stands twice');
      value[name] = attributeValue.read(reader);
    }
    return value;
  },
};

// The next two codecs are structs with a hand-written `write`, in wire order, for speed: every node writes at least one
// of each for every transaction.

const eventFields = { kind: text(64), attributes };

const event: Codec<LedgerEvent> = {
  ...struct<LedgerEvent>(eventFields),
  write(writer, value) {
    eventFields.kind.write(writer, value.kind);
    eventFields.attributes.write(writer, value.attributes);
  },
};

const receiptFields = {
  transaction: hash,
  succeeded: bool,
  operation: uint(),
  code: text(64),
  concerns: text(CONCERNS_BYTES_MAX),
  events: list(event, EVENTS_MAX),
};

export const receipt: Codec<Receipt> = {
  ...struct<Receipt>(receiptFields),
  write(writer, value) {
    receiptFields.transaction.write(writer, value.transaction);
    receiptFields.succeeded.write(writer, value.succeeded);
    receiptFields.operation.write(writer, value.operation);
    receiptFields.code.write(writer, value.code);
    receiptFields.concerns.write(writer, value.concerns);
    receiptFields.events.write(writer, value.events);
  },
};

/** Moves a reader past a receipt without checking it. Only for bytes that {@link receipt} has written. */
export function skipReceipt(reader: Reader): void {
  reader.skip(HASH_LENGTH + 1); // transaction, succeeded
  reader.varint(); // operation
  reader.skipSized(); // code
  reader.skipSized(); // concerns
  for (let events = reader.varint(); events > 0; events--) {
    reader.skipSized(); // kind
    for (let left = 2 * reader.varint(); left > 0; left--) reader.skipSized(); // name and value of each attribute
  }
}

/** A receipt and its position in the ledger. */
export interface FinalReceipt {
  readonly receipt: Receipt;
  readonly height: Height;
  readonly index: number;
}
