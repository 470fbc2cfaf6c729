/** The choices of a comparison. `SEEDS=7,8` runs other seeds, and `REQUESTS` sets the length of each run. */
import { below, rng } from '../../../../../../consensus/rng.ts';

export const SEEDS: readonly number[] = (process.env.SEEDS ?? '1,2,3').split(',').map(Number);
export const REQUESTS: number = Number(process.env.REQUESTS ?? 1_000);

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
