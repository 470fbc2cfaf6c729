/** Data that the ABI of a contract could decode. */

export interface Encoded {
  readonly type: 'call' | 'deployment' | 'log' | 'revert';
  readonly address: string;
  readonly data: string;
  readonly topics?: readonly string[];
}

/** A node decodes it in one step. In characters of hex: a selector, and 16 KiB of arguments. */
export const DATA_LENGTH_MAX = 10 + 32 * 1024;

/** Cuts data that is too long to what still gives a name. The arguments of a deployment are at its end. */
export function shortened(encoded: Encoded): Encoded {
  const { type, data } = encoded;
  if (data.length <= DATA_LENGTH_MAX) return encoded;
  if (type === 'deployment') return { ...encoded, data: `0x${data.slice(2 - DATA_LENGTH_MAX)}` };
  return { ...encoded, data: type === 'log' ? '0x' : data.slice(0, 10) };
}
