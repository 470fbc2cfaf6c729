/**
 * The ports of a node that is not running look free. So processes that create networks, such as tests that run in
 * parallel, hand out ports in rotation. Their shared counter is the size of a file: appending is atomic, and there is
 * no lock that a killed process could leave behind.
 */

import { randomInt } from 'node:crypto';
import { constants, fstatSync, readSync, writeSync } from 'node:fs';
import { orNull } from '../../ledger/types/errors.ts';
import { openFile } from '../input/input-files.ts';

/**
 * Below the range that systems use for outgoing connections, so that none of these takes the port of a node while it
 * restarts. Above 10080, the highest of the ports to which browsers and `fetch` refuse to connect.
 */
export const FREE_PORT_MIN = 10_081;
export const FREE_PORT_MAX = 32_000;
const RANGE = FREE_PORT_MAX - FREE_PORT_MIN + 1;

/** Not in TMPDIR, which differs between processes that share the ports. */
const COUNTER = `/tmp/quorate-ports-${process.getuid?.()}`;
/** Another attempt is needed if the ports would pass the end of the range. */
const ATTEMPTS_MAX = 3;

/**
 * Returns the first of `count` adjacent ports that no process of this user gets again before the rotation comes round.
 * Other programs may be using them. If the file `counter` cannot be written, the ports are random.
 */
export function reservePorts(count: number, counter = COUNTER): number {
  return FREE_PORT_MIN + (orNull(() => advance(counter, count)) ?? randomInt(RANGE - count));
}

function advance(counter: string, count: number): number | null {
  const { O_RDWR, O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = constants;
  // Another user may have put a link or a pipe there.
  using file = openFile(counter, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0o600);
  const stats = fstatSync(file.fd);
  if (!stats.isFile() || stats.nlink !== 1) return null;
  // Other users have counters of their own, and networks outlive this one.
  if (stats.size === 0) writeSync(file.fd, new Uint8Array(randomInt(RANGE)));
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    writeSync(file.fd, new Uint8Array(count));
    const first = (positionIn(file.fd) - count) % RANGE;
    if (first >= 0 && first + count <= RANGE) return first;
  }
  return null;
}

/** Where the last write has ended. Node has no `lseek`, so this counts what others have appended since. */
function positionIn(file: number): number {
  const buffer = new Uint8Array(4_096);
  for (let appended = 0; ;) {
    const { size } = fstatSync(file);
    const read = readSync(file, buffer);
    if (read === 0) return size - appended;
    appended += read;
  }
}
