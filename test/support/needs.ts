/** Every test that is skipped says why, and test/support/summary.ts prints that. */
import type { TestOptions } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** What the test cannot run without. */
    needs?: string;
  }
}

/** Options of a test or suite that cannot run without `what`. Where `TEST_SKIP_NOTHING` is set, a lack is an error. */
export function needs(what: string, isThere: boolean): TestOptions {
  if (!isThere && process.env.TEST_SKIP_NOTHING) throw new Error(`this test needs ${what}, and must not be skipped`);
  return isThere ? {} : { skip: true, meta: { needs: what } };
}

export const LINUX = needs('Linux', process.platform === 'linux');
export const AS_ROOT = needs('root', process.geteuid?.() === 0);
