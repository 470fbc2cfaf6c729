/** Ends a run with the slowest files, those that failed, and one line about the tests that were skipped. */
import type { Reporter, TestCase, TestModule } from 'vitest/node';

const SLOWEST_SHOWN = 5;

const slowest = (files: readonly TestModule[]): string[] =>
  files
    .map(file => ({ name: file.relativeModuleId, seconds: file.diagnostic().duration / 1000 }))
    .sort((a, b) => b.seconds - a.seconds)
    .slice(0, SLOWEST_SHOWN)
    .map(({ name, seconds }) => `${seconds.toFixed(1).padStart(9)} s  ${name}`);

function skippedLine(skipped: readonly TestCase[]): string {
  const byNeed = Map.groupBy(skipped, test => test.meta().needs);
  return `Skipped: ${[...byNeed].map(([need, tests]) => `${tests.length} that need ${need}`).join('; ')}.`;
}

export const summary: Reporter = {
  onTestRunEnd(files) {
    const failed = files.filter(file => !file.ok());
    // A failed hook skips the tests behind it, and a pattern of names all others.
    const skipped = files
      .filter(file => file.ok() && !file.project.globalConfig.testNamePattern)
      .flatMap(file => [...file.children.allTests('skipped')]);
    const lines = [
      ...(files.length > SLOWEST_SHOWN ? ['The slowest files:', ...slowest(files)] : []),
      ...failed.map(file => `Failed: ${file.relativeModuleId}`),
      ...(skipped.length > 0 ? [skippedLine(skipped)] : []),
    ];
    process.stdout.write(lines.map(line => `${line}\n`).join(''));
  },
};
