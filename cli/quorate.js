#!/usr/bin/env node
// Use no recent JavaScript features in this file: an old Node must be able to run it and say which version is needed.
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import module from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const NODE_NEEDED = 26;
/** The number of helper threads that V8 uses by default. */
const V8_THREADS_MAX = 4;

/**
 * Flags that keep the memory of a node close to the size of its live data: the old generation about doubles before it
 * is collected, and the young generation is only large enough that most of what a block needs is garbage when it is
 * collected.
 *
 * Semi-spaces of 64 MB take some 50 MB more than those of 32 MB, and a twentieth less time for a transfer.
 */
const nodeFlags = () => [
  '--max-semi-space-size=64',
  // Percent. V8 starts concurrent marking once the heap can grow by less than the size of the young generation; if it
  // started later, the program would pause until marking is complete. With a lower value the heap could never grow by
  // more than that, and marking would never stop. `node start` sets a slightly lower, random value. It cannot be chosen
  // here, because the compile cache is only valid for one set of flags.
  '--heap-growing-percent=110',
  // V8 would otherwise create receipts in the old generation, because they live as long as their block is undecided.
  '--no-allocation-site-pretenuring',
  // Much code runs only once for each block. By default a quiet node would optimise it only after hours.
  // The highest tier keeps its default, because compiling such code for it takes longer than it saves.
  '--invocation-count-for-maglev=100',
  // Give the garbage collector and the compiler half of the cores, and leave the rest for work that clients and other
  // nodes wait for.
  `--v8-pool-size=${Math.max(1, Math.min(V8_THREADS_MAX, Math.floor(os.availableParallelism() / 2)))}`,
];

/** They work through whole ledgers, and get those flags. */
const LEDGER_COMMANDS = ['node start', 'node verify', 'export sql'];

const NODE_ENVIRONMENT = {
  // With the default of 4, the log waits behind readers of a slow disk. node/storage/level/checked-page.ts
  // leaves it some.
  UV_THREADPOOL_SIZE: '24',
  // Make the allocator of glibc return memory to the system. By default each arena keeps the most it ever had, and so
  // does the heap below the last block in use. The buffers of a block must stay below the thresholds: the system would
  // otherwise hand out and clear their pages again for every block.
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: String(4 * 2 ** 20),
  MALLOC_TRIM_THRESHOLD_: String(16 * 2 ** 20),
  // Transparent huge pages for that memory, from glibc 2.35 on: indexes and waiting transactions are read at random.
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
};

const ROOT = path.join(path.dirname(fileURLToPath(import.meta.url)), '..');
const BUILT = path.join(ROOT, 'program', 'main.js');
const SOURCE = path.join(ROOT, 'app', 'main.ts');
/** Everything that goes into the bundle. */
const SOURCES = [
  ...['app', 'cli', 'client', 'consensus', 'explorer', 'gateways', 'ledger', 'modules', 'node', 'scripts', 'server'],
  'package.json',
  'node_modules/.package-lock.json',
];
/** These commands load code from test/, which imports the sources: both have to use the same modules. */
const CHECKOUT_COMMANDS = ['bench', 'simulate'];
/** With these options run the sources, so that a debugger or profiler shows them. */
const DEBUG_OPTIONS = /--(inspect|prof|cpu-prof|heap-prof)/;

/** Prefers the bundle, which starts sooner. In a checkout it may be missing, or older than its sources. */
function programPath() {
  if (!existsSync(SOURCE)) return BUILT;
  const needsSources =
    CHECKOUT_COMMANDS.some(command => process.argv.includes(command)) ||
    DEBUG_OPTIONS.test([process.env.NODE_OPTIONS, ...process.execArgv].join(' '));
  return needsSources || isOutdated() ? SOURCE : BUILT;
}

function isOutdated() {
  const built = statSync(BUILT, { throwIfNoEntry: false });
  if (built === undefined) return true;
  const isNewer = name => {
    if (name.endsWith('.md')) return false;
    const entry = statSync(path.join(ROOT, name), { throwIfNoEntry: false });
    if (entry === undefined) return false;
    if (entry.mtimeMs > built.mtimeMs) return true;
    return entry.isDirectory() && readdirSync(path.join(ROOT, name)).some(inner => isNewer(path.join(name, inner)));
  };
  return SOURCES.some(isNewer);
}

/**
 * Returns the folder for the compile cache; null if other users could write to it. V8 runs any code that it finds
 * there, in a process that reads keys. Its default folder, in the system's temporary folder, belongs to whichever user
 * created it first.
 */
function cacheFolder() {
  const { XDG_CACHE_HOME: given = '' } = process.env;
  try {
    const [base, ...names] = path.isAbsolute(given) ? [given, 'quorate'] : [os.homedir(), '.cache', 'quorate'];
    let folder = base;
    for (const name of names) {
      if (!isOwn(folder)) return null;
      folder = path.join(folder, name);
      mkdirSync(folder, { recursive: true, mode: 0o700 });
    }
    return isOwn(folder) ? folder : null;
  } catch {
    // A service may have no home, or one that it cannot write to.
    return null;
  }
}

/** Whether only this user can write to the folder. Under sudo the home directory may belong to another user. */
function isOwn(folder) {
  const { uid, mode } = statSync(folder);
  return process.platform === 'win32' || (uid === process.geteuid() && (mode & 0o022) === 0);
}

function fail(text) {
  process.stderr.write(`error: ${text}\n`);
  process.exitCode = 1;
}

if (Number.parseInt(process.versions.node, 10) < NODE_NEEDED) {
  fail(
    `NODE_TOO_OLD: this is Node ${process.versions.node}, and quorate needs Node ${NODE_NEEDED} or newer; ` +
      'install it from nodejs.org',
  );
} else if (!existsSync(SOURCE) && !existsSync(BUILT)) {
  fail('NOT_BUILT: this package was packed without its program; pack or install it again without --ignore-scripts');
} else {
  // There may be options in front of the command.
  const holdsLedger = process.argv.some((each, i) => LEDGER_COMMANDS.includes(`${process.argv[i - 1]} ${each}`));
  // The size of the young generation is fixed when a process starts. So replace this process with one that has the
  // flags; the process id stays the same.
  if (holdsLedger && process.execArgv.length === 0 && process.platform !== 'win32')
    process.execve(process.execPath, [process.execPath, ...nodeFlags(), ...process.argv.slice(1)], {
      ...NODE_ENVIRONMENT,
      ...process.env,
    });
  const cache = cacheFolder();
  // Compiled code from an earlier start halves the time to start.
  if (cache !== null) module.enableCompileCache(cache);
  import(pathToFileURL(programPath()).href).then(({ main }) => main(process.argv.slice(2)));
}
