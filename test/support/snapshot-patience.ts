/**
 * Loaded into a node before its program, this module makes it wait for a snapshot however long its peers take to create
 * one. Otherwise it replays blocks after two seconds, and on a busy machine has caught up before there is a snapshot.
 */

/** The option of Node with which the node has to be started. */
export const SNAPSHOT_PATIENCE_OPTION = `--import=${import.meta.url}`;

/** The callback of the timeout that ends the head start of a snapshot, in `node/sync/snapshot/sync.ts`. */
const END_OF_HEAD_START = 'endHeadStart';

if (process.argv.includes('start')) {
  const start = setTimeout;
  const startUnlessHeadStart = (run: () => void, ...rest: []) =>
    start(run.name === END_OF_HEAD_START ? () => {} : run, ...rest);
  globalThis.setTimeout = Object.assign(startUnlessHeadStart, start);
}
