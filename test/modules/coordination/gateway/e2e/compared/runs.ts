/** `SEEDS=7,8` runs other seeds, and `REQUESTS` sets the length of each run. */
export const SEEDS: readonly number[] = (process.env.SEEDS ?? '1,2,3').split(',').map(Number);
export const REQUESTS: number = Number(process.env.REQUESTS ?? 1_000);
