import type { Command } from 'commander';
import { registerConfirm } from './confirm.ts';
import { registerDisclosure } from './disclosure.ts';
import { registerMembers } from './members.ts';
import { registerProof } from './proof.ts';
import { registerReads } from './read.ts';
import { registerWrites } from './write.ts';

export function registerCollection(program: Command): void {
  const group = program.command('collection').description('keep private data on the nodes of some members only');
  for (const register of [
    registerMembers,
    registerConfirm,
    registerWrites,
    registerReads,
    registerProof,
    registerDisclosure,
  ])
    register(group);
}
