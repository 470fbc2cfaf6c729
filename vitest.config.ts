import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { PATHS } from './test/paths.ts';
import { summary } from './test/support/summary.ts';
import { TEST_TIMEOUT_MS, WAIT_TIMEOUT_MS } from './test/support/timeouts.ts';

export const LONG_FILES = 'test/**/*.long.test.ts';
export const SETUP = ['environment', 'equality', 'derived-keys', 'seed'].map(name => `test/support/${name}.ts`);
export const CLEAN_UP = 'test/support/clean-up.ts';
const UNIT_SETUP = [...SETUP, 'test/support/no-processes.ts'];

const UNIT = 'test/{unit,modules,gateways}/**/*.test.ts';
const INTEGRATION = 'test/**/{integration,e2e,byzantine}/**/*.test.ts';

/** Node imports the files itself, which is faster than through Vite. */
export const NATIVE_IMPORTS = { viteModuleRunner: false, nodeLoader: false };
/** These replace an export, which only Vite allows. */
export const REPLACING = [
  'test/integration/node/agreement/agreement.test.ts',
  'test/integration/node/network/libp2p/libp2p.test.ts',
  'test/modules/supply/gateway/integration/limits.test.ts',
];

const project = (name: string, include: readonly string[], exclude: readonly string[], setupFiles = SETUP) => ({
  name,
  include: [...include],
  exclude: [LONG_FILES, ...exclude],
  setupFiles,
  // These only end what hangs. Tests set no timeouts of their own.
  testTimeout: TEST_TIMEOUT_MS,
  hookTimeout: TEST_TIMEOUT_MS,
  expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
  // Starting a process for each file takes longer than running most of them. Tests must not leave global state behind.
  isolate: false,
  experimental: NATIVE_IMPORTS,
});

const startsNetworks = ({ moduleId }: TestSpecification): boolean => /\/(e2e|byzantine)\//.test(moduleId);

/** Starts the tests that run networks first. They take the longest, and would otherwise run alone at the end. */
class NetworksFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [...sorted.filter(startsNetworks), ...sorted.filter(file => !startsNetworks(file))];
  }
}

export default defineConfig({
  test: {
    projects: [
      { test: project('paths', PATHS, []) },
      // `npm test` leaves these two to .ci/run.
      { test: project('integration', [INTEGRATION], [...PATHS, ...REPLACING]) },
      { test: { ...project('integration with Vite', REPLACING, []), experimental: {} } },
      // The simulation, fuzzing, recorded rules, vectors and documents.
      { test: project('system', ['test/**/*.test.ts'], [UNIT, INTEGRATION]) },
      { test: project('unit', [UNIT], [INTEGRATION], UNIT_SETUP) },
    ],
    // Many tests start several processes, so each worker gets two cores. But many wait, so fewer leave cores idle.
    maxWorkers: Math.max(3, Math.floor(availableParallelism() / 2)),
    globalSetup: CLEAN_UP,
    sequence: { sequencer: NetworksFirst },
    reporters: ['default', summary],
  },
});
