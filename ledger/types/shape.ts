/**
 * What a codec says about itself. The JSON of the API, what commands and pages display, and the reference pages follow
 * from it.
 */

/** What a number or a text stands for, where that decides how it is shown. */
export type Meaning =
  /** Milliseconds since 1970. */
  | 'time'
  /** Base units of a token. */
  | 'amount'
  | 'height'
  | 'hash'
  | 'address'
  /** In hex, with its type byte. */
  | 'publicKey'
  | 'member'
  | 'token'
  | 'chainId';

type Encoding =
  | { readonly type: 'bool' | 'address' | 'publicKey' }
  | { readonly type: 'uint'; readonly max: number }
  | { readonly type: 'bigUint' | 'bytes' | 'text'; readonly bytesMax: number }
  /** `hex` is text in memory. So is `fixed` with `isPrefixedHex`, which begins with 0x. */
  | { readonly type: 'fixed' | 'hex'; readonly length: number; readonly isPrefixedHex?: true }
  /** A `set` is a list in the ascending order of `compare`. */
  | { readonly type: 'list' | 'set'; readonly item: Shape; readonly max: number; compare?(a: never, b: never): number }
  | { readonly type: 'option'; readonly item: Shape }
  | { readonly type: 'struct'; readonly fields: Readonly<Record<string, Shape>> }
  | { readonly type: 'union'; readonly variants: Readonly<Record<string, Variant>> }
  | { readonly type: 'oneOf' | 'flags'; readonly values: readonly unknown[] }
  /** A hand-written codec. */
  | { readonly type: 'custom' };

export interface Variant {
  readonly tag: number;
  readonly shape: Shape;
}

export type Shape = Encoding & {
  readonly meaning?: Meaning;
  readonly isPositive?: true;
  /** Set if an installed module accepts only some texts, which it describes like this. */
  readonly form?: string;
};

const CUSTOM: Shape = { type: 'custom' };

/** A codec, as far as this file is concerned. */
interface Described {
  readonly shape?: Shape;
}

export const shapeOf = (codec: Described): Shape => codec.shape ?? CUSTOM;

/** The same encoding, for values that stand for something. */
export const meaning = <C extends Described>(what: Meaning, codec: C): C => ({
  ...codec,
  shape: { ...shapeOf(codec), meaning: what },
});

/**
 * Copies a decoded value, with what `convert` returns for each number, text, byte string and the like in it. A null and
 * the `type` of a union stay.
 */
export function mapLeaves(shape: Shape, value: unknown, convert: (leaf: unknown, shape: Shape) => unknown): unknown {
  switch (shape.type) {
    case 'option':
      return value === null ? null : mapLeaves(shape.item, value, convert);
    case 'list':
    case 'set':
      return (value as readonly unknown[]).map(item => mapLeaves(shape.item, item, convert));
    case 'union':
      return mapLeaves(shape.variants[(value as { type: string }).type]!.shape, value, convert);
    case 'struct': {
      const fields: Record<string, unknown> = { ...(value as object) };
      for (const name in fields) {
        const inner = shape.fields[name];
        if (inner !== undefined) fields[name] = mapLeaves(inner, fields[name], convert);
      }
      return fields;
    }
    default:
      return convert(value, shape);
  }
}
