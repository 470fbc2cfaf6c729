import type { Command } from 'commander';
import { registerLocks } from './locks.ts';
import { registerNamespaces } from './namespaces.ts';
import { registerProof } from './proof.ts';

export function registerCoordination(program: Command): void {
  const group = program
    .command('coordination')
    .description('inspect and prove what clients of etcd and ZooKeeper share');
  for (const add of [registerNamespaces, registerLocks, registerProof]) add(group);
}
