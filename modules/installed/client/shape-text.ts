import type { Shape } from '../../../ledger/types/shape.ts';

const fieldsText = (shape: Shape): string[] =>
  shape.type === 'struct' ? Object.entries(shape.fields).map(([name, field]) => `${name}: ${shapeText(field)}`) : [];

/** Describes the JSON of a type for people, in one line. */
export function shapeText(shape: Shape): string {
  if (shape.meaning !== undefined) return shape.meaning;
  switch (shape.type) {
    case 'struct':
      return `{${fieldsText(shape).join(', ')}}`;
    case 'union':
      return Object.entries(shape.variants)
        .map(([type, variant]) => `{${[`type: "${type}"`, ...fieldsText(variant.shape)].join(', ')}}`)
        .join(' | ');
    case 'list':
      return `[up to ${shape.max} of ${shapeText(shape.item)}]`;
    case 'option':
      return `${shapeText(shape.item)} | null`;
    case 'oneOf':
      return shape.values.map(value => `"${value}"`).join(' | ');
    case 'text':
      return `text(${shape.bytesMax})`;
    case 'bytes':
      return `base64(${shape.bytesMax})`;
    case 'bigUint':
      return 'digits in quotes';
    case 'uint':
      return shape.max === Number.MAX_SAFE_INTEGER ? 'integer' : `integer(${shape.max})`;
    default:
      return shape.type;
  }
}
