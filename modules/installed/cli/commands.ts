import type { Command } from 'commander';
import { registerBundles } from './bundles.ts';
import { registerCalls } from './calls.ts';
import { registerList } from './list.ts';
import { registerNew } from './new.ts';

export function registerModule(program: Command): void {
  const group = program.command('module').description('write, install and use your own modules in TypeScript');
  for (const register of [registerNew, registerBundles, registerList, registerCalls]) register(group);
}
