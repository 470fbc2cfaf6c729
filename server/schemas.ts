/**
 * Schemas for the values of the API. A description completes the sentence "it must be …". The annotations are for
 * `rpc.discover`, client/api.ts and the reference pages, and change nothing about validation.
 */
import * as v from 'valibot';

export interface Annotations {
  /** The name of its type. Applications import it, so it never changes. */
  readonly typeName?: string;
  readonly typeDoc?: string;
  /** An object whose fields it has too. */
  readonly base?: v.GenericSchema;
  /** Set for a page of a list: the schema of its items. */
  readonly pageOf?: v.GenericSchema;
  /** The type of the ledger that the client library gives this string in results; null: none. */
  readonly brand?: 'Address' | 'ChainId' | 'Hash' | 'TransactionId' | null;
  /** A word for the kind of a string or number, such as `time`. */
  readonly kind?: string;
  /** What the field or parameter means. */
  readonly note?: string;
  readonly example?: unknown;
}

export const annotated = <S extends v.GenericSchema>(schema: S, annotations: Annotations): S =>
  v.pipe(schema as v.GenericSchema, v.metadata({ ...annotations })) as unknown as S;

export const annotationsOf = (schema: v.GenericSchema): Annotations => v.getMetadata(schema);

export const named = <S extends v.GenericSchema>(typeName: string, typeDoc: string, schema: S): S =>
  annotated(schema, { typeName, typeDoc });

/** Explains a field or a parameter. Put it inside of `v.optional`. */
export const note = <S extends v.GenericSchema>(text: string, schema: S): S => annotated(schema, { note: text });

/** The value that examples show. */
export const showing = <S extends v.GenericSchema>(example: v.InferInput<S>, schema: S): S =>
  annotated(schema, { example });

/** Any string, with an example. */
export const textLike = (example: string) => showing(example, v.string());

/** An object with the fields of `base`, and more. */
export const extended = <B extends v.ObjectEntries, const M extends v.ObjectEntries>(
  base: v.ObjectSchema<B, undefined>,
  more: M,
) => annotated(v.object({ ...base.entries, ...more }), { base });

type Unchanging<T> = T extends object ? { readonly [K in keyof T]: Unchanging<T[K]> } : T;
/** A value of the API. Lists can be those of the ledger, which nobody may change. */
export type ValueOf<S extends v.GenericSchema> = Unchanging<v.InferOutput<S>>;

/** A string that matches `pattern`. */
export const text = (description: string, pattern: RegExp) =>
  v.pipe(v.string(), v.regex(pattern), v.description(description));

/** An integer from `min` to `max`. */
export const integer = (description: string, min = 0, max = Number.MAX_SAFE_INTEGER) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max), v.description(description));

const hexText = text('64 lower-case hex digits', /^[0-9a-f]{64}$/);
export const hashText = annotated(hexText, { brand: 'Hash', kind: 'hash', example: '9c'.repeat(32) });
export const transactionIdText = annotated(hexText, {
  brand: 'TransactionId',
  kind: 'transaction id',
  example: '4f'.repeat(32),
});
export const addressText = annotated(text('an address: qr1 and 61 more characters', /^qr1[02-9ac-hj-np-z]{61}$/), {
  brand: 'Address',
  kind: 'address',
  example: 'qr1qyqp54868mad56rdt8cffu5v4fzsumlv7mmhrcc5ag0qfnd6tpdq73qdd8mk5',
});
export const chainIdText = annotated(v.string(), { brand: 'ChainId', kind: 'chain id', example: 'example' });
export const tokenText = annotated(v.string(), { kind: 'symbol', example: 'QRT' });
/** Base64 in the standard alphabet, with padding. `fromBase64` decodes it, and refuses any other spelling. */
export const base64Text = annotated(v.pipe(v.string(), v.description('base64')), {
  kind: 'base64',
  example: 'Ny4yMA==',
});
export const keyText = annotated(v.pipe(v.string(), v.description('a key with its type, such as ed25519:… in hex')), {
  kind: 'public key',
  example: `ed25519:${'34'.repeat(32)}`,
});
export const heightNumber = annotated(integer('a height'), { kind: 'height', example: 7 });
export const countNumber = integer('a number from 0 on');
export const timeText = annotated(text('a time: RFC 3339 in UTC with ms', /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/), {
  kind: 'time',
  example: '2026-01-02T03:04:05.006Z',
});
/** A time as people write it, in any time zone. */
export const anyTimeText = text('a time: RFC 3339', /^.{1,64}$/su);
export const amountText = annotated(text('a decimal string', /^(0|[1-9][0-9]*)$/), { kind: 'amount', example: '1250' });
export const finalityDepthNumber = note(
  'The number of blocks that must follow a block before it is final; 0 if blocks are final at once.',
  showing(0, countNumber),
);
export const stateKeyText = showing('tokens/token/QRT', text('a text path of 1 to 512 characters', /^.{1,512}$/su));

/**
 * Longest wait of a single call. Callers that want to wait longer repeat the call, so that no connection is blocked for
 * ever.
 */
const WAIT_MS_MAX = 60_000;
export const timeoutNumber = (defaultMs: number) =>
  v.optional(
    note('How long to wait, in ms.', integer(`an integer from 0 to ${WAIT_MS_MAX}`, 0, WAIT_MS_MAX)),
    defaultMs,
  );

export const nullable = <T extends v.GenericSchema>(type: T) => v.union([type, v.null()]);

/** One of the given words. */
export const oneOf = <const W extends string>(...words: W[]) =>
  v.pipe(v.picklist(words), v.description(`one of ${words.join(', ')}`));

export const headerObject = named(
  'BlockHeader',
  'The fields of a header, in the order of their encoding.',
  v.object({
    version: countNumber,
    chainId: chainIdText,
    height: heightNumber,
    parent: hashText,
    time: timeText,
    proposer: keyText,
    transactionsRoot: hashText,
    receiptsRoot: hashText,
    stateRoot: hashText,
    historyRoot: hashText,
    nextValidatorsHash: hashText,
    seal: showing('', base64Text),
  }),
);

export const successionObject = named(
  'NamedSuccession',
  'A block with which the network continued after it had lost its quorum for good. No quorum has signed it: ' +
    'clients trust it because genesis.json names it.',
  v.object({ height: heightNumber, block: hashText }),
);

export const certificateObject = named(
  'BlockCertificate',
  'The signatures of a quorum for a block, which show that it is final.',
  v.object({
    height: heightNumber,
    block: hashText,
    view: countNumber,
    phase: countNumber,
    signatures: v.array(
      v.object({
        index: note('That of the signer among the validators that decided the block.', countNumber),
        signature: base64Text,
      }),
    ),
  }),
);

export const operationObject = named(
  'OperationJson',
  'An operation with its decoded payload.',
  v.object({
    kind: textLike('tokens.burn'),
    payload: note(
      'The fields in the order of their encoding, as docs/reference/modules/ lists them; null if this node does ' +
        'not know the kind.',
      showing({ token: 'QRT', amount: '1250' }, v.unknown()),
    ),
  }),
);

export const transactionObject = named(
  'TransactionJson',
  'A decoded transaction.',
  v.object({
    id: transactionIdText,
    chainId: chainIdText,
    sender: addressText,
    validUntil: note('The transaction cannot be recorded in a block with a later time.', timeText),
    salt: base64Text,
    after: note('A transaction that must be recorded before this one.', showing(null, nullable(transactionIdText))),
    operations: v.array(operationObject),
    signatures: v.array(v.object({ key: keyText, signature: base64Text })),
    bytes: note('The size of the encoded transaction.', showing(212, countNumber)),
  }),
);

export const eventObject = named(
  'ReceiptEvent',
  'A change that a transaction made. docs/reference/modules/ lists the kinds.',
  v.object({
    kind: textLike('tokens.burnt'),
    attributes: note(
      'In the order of their encoding.',
      showing(
        { token: 'QRT', from: String(annotationsOf(addressText).example), amount: '1250' },
        v.record(v.string(), v.string()),
      ),
    ),
  }),
);

export const reasonText = v.optional(
  note('What a contract gave as the reason of a failure, if that is text.', v.string()),
);

export const receiptObject = named(
  'Receipt',
  'The outcome of a transaction. If it failed, none of its operations took effect.',
  v.object({
    transaction: transactionIdText,
    succeeded: showing(true, v.boolean()),
    operation: note('The index of the operation that was refused; 0 on success.', showing(0, countNumber)),
    code: note('Why the operation was refused, such as `INSUFFICIENT_BALANCE`; empty on success.', textLike('')),
    concerns: note('The id, event or number that `code` is about; empty on success.', textLike('')),
    reason: reasonText,
    events: v.array(eventObject),
  }),
);

export const finalReceiptObject = named(
  'FinalReceipt',
  'The receipt of a final transaction, with the height of its block and its index in that block, from 0.',
  extended(receiptObject, { height: heightNumber, index: countNumber }),
);
