/** Schemas for the JSON of operations, as `presentValue` writes their payloads. */
import * as v from 'valibot';
import type { LedgerModule } from '../../../ledger/module/module.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { addressText, amountText, base64Text, integer, keyText, named, nullable, text, timeText } from '../schemas.ts';

const objectOf = (fields: Readonly<Record<string, Shape>>): v.ObjectEntries =>
  Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, schemaOf(field)]));

function schemaOf(shape: Shape): v.GenericSchema {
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
    case 'fixed':
      return base64Text;
    case 'text':
      return v.string();
    case 'hex':
      return text(`${2 * shape.length} lower-case hex digits`, new RegExp(`^[0-9a-f]{${2 * shape.length}}$`));
    case 'list':
    case 'set':
      return v.pipe(v.array(schemaOf(shape.item)), v.maxLength(shape.max));
    case 'option':
      return nullable(schemaOf(shape.item));
    case 'struct':
      return v.object(objectOf(shape.fields));
    case 'union':
      return v.union(
        Object.entries(shape.variants).map(([type, { shape: variant }]) =>
          v.object({ type: v.literal(type), ...objectOf(variant.type === 'struct' ? variant.fields : {}) }),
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

/** Any operation of these modules with the type of its payload, or one that cannot be decoded. */
export const typedOperation = (modules: readonly LedgerModule[]): v.GenericSchema =>
  v.union([
    ...modules
      .flatMap(module => module.operations)
      .map(({ kind, schema }) =>
        v.object({
          kind: v.literal(kind),
          payload: named(payloadName(kind), `The payload of ${kind}.`, schemaOf(shapeOf(schema))),
        }),
      ),
    v.object({ kind: v.string(), payload: v.null() }),
  ]);
