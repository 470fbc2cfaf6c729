import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { summary } from './test/support/summary.ts';
import { TEST_TIMEOUT_MS, TIMEOUT_SCALE, WAIT_TIMEOUT_MS } from './test/support/timeouts.ts';
import { CLEAN_UP, LONG_FILES, NATIVE_IMPORTS, REPLACING, SETUP } from './vitest.config.ts';

/** Long tests take this many times as long as the others. */
const SCALE = 12;

const partlyLong = globSync('test/**/*.test.ts', { cwd: import.meta.dirname }).filter(file =>
  readFileSync(join(import.meta.dirname, file), 'utf8').includes("support/long.ts'"),
);

const project = (name: string, include: string[]) => ({
  name,
  include,
  env: { TEST_LONG: 'true', TEST_TIMEOUT_SCALE: String(SCALE * TIMEOUT_SCALE) },
  setupFiles: SETUP,
  testTimeout: SCALE * TEST_TIMEOUT_MS,
  hookTimeout: SCALE * TEST_TIMEOUT_MS,
  expect: { poll: { timeout: SCALE * WAIT_TIMEOUT_MS } },
});

const { native = [], vite = [] } = Object.groupBy(partlyLong, file => (REPLACING.includes(file) ? 'vite' : 'native'));

/** The tests that take minutes. Files run one at a time, so that the processes of one test do not slow down another. */
export default defineConfig({
  test: {
    projects: [
      { test: { ...project('long', [LONG_FILES, ...native]), experimental: NATIVE_IMPORTS } },
      { test: project('long with Vite', vite) },
    ],
    globalSetup: [CLEAN_UP, 'test/support/install.ts'],
    fileParallelism: false,
    reporters: ['default', summary],
  },
});
