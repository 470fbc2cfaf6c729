import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { sized } from '../../../../support/long.ts';
import { COSTLY_CODE } from '../costly-code.ts';

it.each(sized(['deepMemory'], Object.keys(COSTLY_CODE)))('runs %s in 150 MB of heap and 500 MB in all', name => {
  // Not `maxRSS`, which a process inherits from its parent.
  const script = `const { costlyRun } = await import('${import.meta.resolve('../costly-code.ts')}');
      console.log(JSON.stringify([costlyRun('${name}').execution.outcome, process.memoryUsage.rss() / 2 ** 20]))`;
  const flags = ['--max-old-space-size=150', '--input-type=module', '--eval', script];
  const [outcome, megabytes] = JSON.parse(execFileSync(process.execPath, flags, { encoding: 'utf8' }));
  expect(outcome).toBe('halted');
  expect(megabytes).toBeLessThan(500);
});
