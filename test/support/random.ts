/** Seeded choices, for comparisons with other implementations. */
import { below, rng } from '../../consensus/rng.ts';

export interface Random {
  below(bound: number): number;
  /** True once in so many times. */
  oneIn(times: number): boolean;
  pick<T>(items: readonly T[]): T;
  list<T>(lengthMax: number, item: () => T): T[];
}

export function randomOf(seed: number): Random {
  const generator = rng(BigInt(seed));
  return {
    below: bound => below(generator, bound),
    oneIn: times => below(generator, times) === 0,
    pick: items => items[below(generator, items.length)]!,
    list: (lengthMax, item) => Array.from({ length: below(generator, lengthMax + 1) }, item),
  };
}
