/** Bundles the library and `context/` into one script. As a command, it prints that. */
import { join } from 'node:path';
import { rolldown } from 'rolldown';

export async function bundleMachine(): Promise<{ file: string; code: string; moduleIds: readonly string[] }> {
  const build = await rolldown({
    platform: 'browser',
    input: join(import.meta.dirname, 'context', 'main.ts'),
    logLevel: 'silent',
  });
  const [script] = (await build.generate({ format: 'iife' })).output;
  return { file: 'evm.js', code: script.code, moduleIds: script.moduleIds };
}

if (import.meta.main) process.stdout.write((await bundleMachine()).code);
