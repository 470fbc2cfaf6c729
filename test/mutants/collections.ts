/** Rules that keep the replicas of a private collection equal, durable, closed and erased. */
import type { Mutant } from './mutant.ts';

const killedBy = {
  file: 'test/modules/collections/simulation/replication.test.ts',
  test: 'replicas converge, keep what they acknowledge, and show it to a quorum',
};

const mutant = (name: string, file: string, find: string, replace: string): Mutant => ({
  engine: 'all',
  name,
  file: `modules/collections/replication/${file}.ts`,
  find,
  replace,
  killedBy,
});

export const COLLECTION_MUTANTS: readonly Mutant[] = [
  mutant(
    'compares only the subtrees that a replica lacks entirely',
    'hash-tree',
    '!equalBytes(hashIn(theirs, at), hashIn(own, at))',
    'hashIn(own, at).every(byte => byte === 0)',
  ),
  mutant(
    'counts a member for a write that has not acknowledged it',
    'exchange',
    'ids.every(id => held?.includes(id))',
    'true',
  ),
  mutant(
    'counts a member for a read whose versions it has not fetched',
    'quorum',
    'if (held.length === theirs.length) return true;',
    'return true;',
  ),
  mutant('stores a version without checking its signature', 'exchange', ' || !isSigned(replica.chainId, version)', ''),
  mutant(
    'answers a node outside the collection',
    'replica',
    '({ member }) => members.includes(member)',
    '({ member }) => member',
  ),
  mutant('takes a version back that a purge has erased', 'store', 'time <= (floor?.time ?? -1)', 'false'),
];
