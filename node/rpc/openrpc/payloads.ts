/** Schemas for the JSON of operations, as `presentValue` writes their payloads. */
import * as v from 'valibot';
import type { LedgerModule } from '../../../ledger/module/module.ts';
import type { OperationDefinition } from '../../../ledger/module/operation.ts';
import { type Meaning, type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import {
  addressText,
  amountText,
  base64Text,
  integer,
  keyText,
  named,
  nullable,
  showing,
  text,
  textLike,
  timeText,
} from '../../../server/schemas.ts';

/** `isInput` is for the JSON that callers write: they may leave out what is null, and may add nothing. */
function objectOf(
  fields: Readonly<Record<string, Shape>>,
  isInput: boolean,
  first: v.ObjectEntries = {},
): v.GenericSchema {
  const entries = { ...first };
  for (const [name, field] of Object.entries(fields))
    entries[name] = isInput && field.type === 'option' ? v.optional(schemaOf(field, true)) : schemaOf(field, isInput);
  return isInput ? v.strictObject(entries) : v.object(entries);
}

function hexOf(prefix: '' | '0x', bytes: number): v.GenericSchema {
  const digits = 2 * bytes;
  const schema =
    prefix === ''
      ? text(`${digits} lower-case hex digits`, new RegExp(`^[0-9a-f]{${digits}}$`))
      : text(`0x and ${digits} hex digits`, new RegExp(`^0x[0-9a-fA-F]{${digits}}$`));
  return showing(prefix + '9c'.repeat(bytes), schema);
}

const TEXT_EXAMPLES: Partial<Record<Meaning, string>> = { token: 'QRT', member: 'org0', chainId: 'example' };

export function schemaOf(shape: Shape, isInput: boolean): v.GenericSchema {
  if (shape.meaning === 'time') return timeText;
  switch (shape.type) {
    case 'bool':
      return v.boolean();
    case 'address':
      return addressText;
    case 'publicKey':
      return keyText;
    case 'uint':
      return integer(`an integer from 0 to ${shape.max}`, 0, shape.max);
    case 'bigUint':
      return amountText;
    case 'bytes':
      return base64Text;
    case 'fixed':
      return shape.isPrefixedHex ? hexOf('0x', shape.length) : base64Text;
    case 'text':
      return textLike((shape.meaning && TEXT_EXAMPLES[shape.meaning]) ?? 'example');
    case 'hex':
      return hexOf('', shape.length);
    case 'list':
    case 'set':
      return v.pipe(v.array(schemaOf(shape.item, isInput)), v.maxLength(shape.max));
    case 'option':
      return nullable(schemaOf(shape.item, isInput));
    case 'struct':
      return objectOf(shape.fields, isInput);
    case 'union':
      return v.union(
        Object.entries(shape.variants).map(([type, { shape: variant }]) =>
          objectOf(variant.type === 'struct' ? variant.fields : {}, isInput, { type: v.literal(type) }),
        ),
      );
    case 'oneOf':
      return v.picklist(shape.values as v.PicklistOptions);
    case 'flags':
      return v.array(v.picklist(shape.values as v.PicklistOptions));
    case 'custom':
      return v.unknown();
  }
}

/** `tokens.setAdmins` has a `TokensSetAdminsPayload`. */
const payloadName = (kind: string): string =>
  `${kind.replace(/(?:^|\.)(\w)/g, (_, letter: string) => letter.toUpperCase())}Payload`;

export const payloadSchema = ({ kind, schema }: OperationDefinition, isInput: boolean): v.GenericSchema =>
  named(payloadName(kind), `The payload of ${kind}.`, schemaOf(shapeOf(schema), isInput));

/** Any operation of these modules with the type of its payload, or one that cannot be decoded. */
export const typedOperation = (modules: readonly LedgerModule[]): v.GenericSchema =>
  v.union([
    ...modules
      .flatMap(module => module.operations)
      .map(operation => v.object({ kind: v.literal(operation.kind), payload: payloadSchema(operation, false) })),
    v.object({ kind: v.string(), payload: v.null() }),
  ]);
