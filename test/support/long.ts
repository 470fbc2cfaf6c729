/**
 * For files of which only a part is too slow for `npm test`. `npm run test:long` runs each test file that imports this
 * one in full. A file that is slow as a whole is named `*.long.test.ts` instead.
 */
const isLongRun = process.env.TEST_LONG === 'true';

/** Options of a test that only `npm run test:long` runs. */
export const LONG = isLongRun ? {} : { skip: true, meta: { needs: 'npm run test:long' } };

/** Chooses how many seeds or which cases to run: `short` in `npm test`, `long` in `npm run test:long`. */
export const sized = <T>(short: T, long: T): T => (isLongRun ? long : short);

/** The rows of a table that only `npm run test:long` runs. */
export const longCases = <const T>(...cases: T[]): T[] => sized([], cases);
